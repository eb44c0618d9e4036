import { expect, test } from 'vitest';
import { designOf } from '../advise/predict.ts';
import { loadTopology } from '../config/read-topology.ts';
import { hostsWithRole } from '../domain/description.ts';
import { describePlan, type Topology } from '../domain/topology/topology.ts';
import type { FaultEffect } from '../record/events.ts';
import { impact } from './impact.ts';
import type { CapabilityPrediction } from './prediction.ts';

const KUBEADM = loadTopology('kubeadm').topology;
const [HOLDER = '', STANDBY = ''] = hostsWithRole(KUBEADM, 'master').map(({ name }) => name);
const KEEPS_SESSIONS = { balancer: { port: 8443, noticeMs: 8_000, keepsSessions: true } } as const;

const off = (host: string): FaultEffect => ({ hostsDown: [host] });
const killed = (host: string, process: 'etcd' | 'kube-apiserver'): FaultEffect => ({
  processesDown: [{ host, process }],
});

function predicted(
  capability: string,
  effect: FaultEffect,
  changes: Partial<Topology> = {},
): CapabilityPrediction | undefined {
  const { topology, instances } = designOf(describePlan({ ...KUBEADM, ...changes }));
  return impact({ design: topology, vrrp: instances, holder: HOLDER }, [effect], [capability])[0];
}

test('a silent etcd member costs the apiservers that use it more than a killed one', () => {
  const silent = predicted('api', off(STANDBY), { etcdServers: 'all' });
  expect(silent?.transitionMs).toBe(44_000);
  expect(silent?.because).toContain(`the silent etcd member on ${STANDBY}`);
  for (const other of [
    predicted('api', killed(STANDBY, 'etcd'), { etcdServers: 'all' }),
    predicted('api', off(STANDBY)),
  ]) {
    expect(other?.transitionMs).toBeLessThanOrEqual(12_000);
    expect(other?.because).not.toContain('silent');
  }
});

test('open connections to a silent VIP holder wait for their ping', () => {
  expect(predicted('open-connections', off(HOLDER))).toMatchObject({
    transitionMs: 45_000,
    because: expect.stringContaining('watches miss changes') as string,
  });
});

test('sessions to a silent apiserver stop heartbeats, unless the balancer ends them', () => {
  expect(predicted('open-connections', off(STANDBY), KEEPS_SESSIONS)).toMatchObject({
    transitionMs: 45_000,
    because: expect.stringContaining('can stop for 55.0 s, and those nodes may become NotReady') as string,
  });
  expect(predicted('open-connections', off(STANDBY))?.transitionMs).toBe(
    predicted('api', off(STANDBY))?.transitionMs,
  );
  expect(predicted('open-connections', killed(STANDBY, 'kube-apiserver'), KEEPS_SESSIONS)?.transitionMs).toBe(
    8_000,
  );
});

test('kept sessions do not extend the limit of a run', () => {
  expect(predicted('api', off(STANDBY), KEEPS_SESSIONS)?.transitionMs).toBe(8_000);
});

import { describe, expect, test } from 'vitest';
import { HOLDER, MASTERS, NODES, TOPOLOGY, VRRP_INSTANCES } from '../../test/fixtures/runs/good-run-plan.ts';
import type { Description } from '../domain/description.ts';
import type { FaultEffect } from '../record/events.ts';
import { impact } from './impact.ts';
import type { CapabilityPrediction } from './prediction.ts';
import { allowedOutageMs } from './worst-case.ts';

/** Each apiserver uses the member on its own host. */
const STACKED: Description = {
  ...TOPOLOGY,
  cluster: {
    ...TOPOLOGY.cluster,
    etcd: { ...TOPOLOGY.cluster.etcd, servers: Object.fromEntries(MASTERS.map((host) => [host, [host]])) },
  },
  hosts: TOPOLOGY.hosts.map((host) => ({
    ...host,
    roles: host.roles.includes('master') ? ['master', 'etcd'] : ['node'],
  })),
};
const MACHINES = [TOPOLOGY.observer, ...TOPOLOGY.hosts].map(({ name }) => name);

/** Every way in which one host can be frozen, slow, deaf, mute or half connected. */
function faultsOf(host: string): readonly FaultEffect[] {
  const others = MACHINES.filter((name) => name !== host);
  const cuts = (peers: readonly string[]): FaultEffect[] => {
    const deaf = peers.map((from) => ({ from, to: host, traffic: 'all' as const }));
    const mute = peers.map((to) => ({ from: host, to, traffic: 'all' as const }));
    return [{ cuts: deaf }, { cuts: mute }, { cuts: [...deaf, ...mute] }];
  };
  return [
    { hostsFrozen: [host] },
    { impaired: [{ host, by: 'it is slow' }] },
    ...cuts(others),
    ...others.flatMap((one) => cuts([one])),
  ];
}

function writes(design: Description, effect: FaultEffect): CapabilityPrediction {
  const [prediction] = impact({ design, vrrp: VRRP_INSTANCES, holder: HOLDER }, [effect], ['api-write']);
  if (!prediction) throw new Error('no prediction');
  return prediction;
}

describe('the failure of one host', () => {
  test.each(STACKED.hosts.map(({ name }) => name))('has a limit if etcd has three members: %s', (host) => {
    const unlimited = faultsOf(host).filter((effect) => {
      const prediction = writes(STACKED, effect);
      return allowedOutageMs(prediction) === undefined && !prediction.isAvoidable;
    });
    expect(unlimited).toEqual([]);
  });

  test.each(STACKED.hosts.map(({ name }) => name))('has a limit for clients of Services too: %s', (host) => {
    const design = { ...STACKED, dns: 'deployment' as const };
    const ofServices = faultsOf(host)
      .flatMap((effect) => impact({ design, vrrp: VRRP_INSTANCES, holder: HOLDER }, [effect]))
      .filter(({ capability }) => /^(service|dns)\S* /.test(capability));
    expect(new Set(ofServices.map(({ capability }) => capability.split(' ')[0]))).toContain('dns-from');
    expect(ofServices.filter((one) => one.works === undefined && !one.atWorst && !one.mayBeLost)).toEqual([]);
  });

  test('names the weakness if the design cannot do without that host', () => {
    const { mayBeLost, atWorst } = writes(TOPOLOGY, { impaired: [{ host: NODES[0], by: 'it is slow' }] });
    expect([mayBeLost, atWorst]).toEqual([expect.stringContaining('2 etcd members need 2'), undefined]);
  });
});

test('a node whose pods restart costs Services at worst its loss, and the API nothing', () => {
  const [api, service] = impact(
    { design: STACKED, vrrp: VRRP_INSTANCES, holder: HOLDER },
    [{ podsRestart: [NODES[1]] }],
    ['api-write', `service ${NODES[0]}`],
  );
  expect(api).toMatchObject({ works: true, transitionMs: 0 });
  expect(service).toMatchObject({ works: undefined, atWorst: { kind: 'lost host' } });
});

test('an impaired leader of etcd affects every apiserver, and a follower only its own', () => {
  const [, slow = '', other = ''] = STACKED.hosts.map(({ name }) => name);
  const worksWith = (etcdLeader: string): boolean | undefined =>
    impact(
      { design: STACKED, vrrp: VRRP_INSTANCES, etcdLeader },
      [{ impaired: [{ host: slow, by: 'it is slow' }] }],
      [`apiserver ${other}`],
    )[0]?.works;
  expect([worksWith(slow), worksWith(HOLDER)]).toEqual([undefined, true]);
});

test('scheduling waits for a new leader only if the lost host may have led', () => {
  const [, standby = ''] = TOPOLOGY.hosts.map(({ name }) => name);
  const waitMs = (leaders?: readonly string[]): number | undefined =>
    impact(
      { design: TOPOLOGY, vrrp: VRRP_INSTANCES, placement: { leaders } },
      [{ hostsDown: [standby] }],
      ['scheduling'],
    )[0]?.transitionMs;
  expect([waitMs([HOLDER, HOLDER]), waitMs([HOLDER, standby]), waitMs()]).toEqual([0, 23_800, 23_800]);
});

test('a cut of ports costs a failover only if it separates the member of the holder from the leader', () => {
  const [, from = '', third = ''] = STACKED.hosts.map(({ name }) => name);
  const limitMs = (port: number, etcdLeader?: string): number | undefined =>
    impact(
      { design: STACKED, vrrp: VRRP_INSTANCES, holder: HOLDER, etcdLeader },
      [{ impaired: [{ host: from, by: 'a port is cut' }], portCuts: [{ from, to: HOLDER, ports: [port] }] }],
      ['api-write'],
    ).map(allowedOutageMs)[0];
  const failoverMs = writes(STACKED, { processesDown: [{ host: HOLDER, process: 'etcd' }] }).transitionMs;
  expect([limitMs(2380, from), limitMs(2380)]).toEqual([failoverMs, failoverMs]);
  for (const other of [limitMs(10250, from), limitMs(2380, third), limitMs(2380, HOLDER)])
    expect(other).toBeLessThan(failoverMs);
});

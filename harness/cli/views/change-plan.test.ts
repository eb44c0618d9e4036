import { expect, test } from 'vitest';
import {
  BALANCED,
  foundWithRoles,
  STACKED,
  STACKED_INSTANCES,
} from '../../../test/fixtures/runs/found-topology.ts';
import { TOPOLOGY, VRRP_INSTANCES } from '../../../test/fixtures/runs/good-run-plan.ts';
import { type ChangePlan, planChangeOfDesign } from '../../advise/change-plan.ts';
import { parseChanges } from '../../domain/topology/settings.ts';
import { designOfTopology } from '../../advise/designs.ts';
import { renderChangePlan } from './change-plan.ts';

const withPassword = STACKED_INSTANCES.map((one) => ({ ...one, authentication: 'PASS 1' }));

function planOf(text: string, scenarios: readonly string[] = []): Promise<ChangePlan> {
  return planChangeOfDesign({ topology: STACKED, instances: withPassword }, parseChanges([text]), scenarios);
}

test('a fraction of a second needs another version, on all hosts at once', async () => {
  const plan = await planOf('keepalived.advertInterval=500ms', [
    'stop-keepalived-on-vip-holder',
    'power-off-vip-holder',
  ]);
  expect(plan.hosts.map(({ host }) => host)).toEqual(['cp-1', 'cp-2', 'cp-3']);
  const text = renderChangePlan(plan);
  expect(text).toContain(`cp-1: /etc/ha/keepalived.conf
  global_defs:         (not set)             → vrrp_version 3
  vrrp_instance VI_1:  authentication { … }  → (remove it)
  vrrp_instance VI_1:  advert_int 1          → advert_int 0.5
  then: pkill -o -x keepalived, which kubelet then starts again
`);
  expect(text).toContain('Change keepalived on all hosts within seconds');
  // The election of etcd takes longer.
  expect(text).toMatch(/^ {2}power-off-vip-holder +4\.00 s, unchanged$/m);
  expect(text).toMatch(/^ {2}stop-keepalived-on-vip-holder +\S+ ms, then \S+ ms$/m);
});

test('only what differs has to be changed', async () => {
  const { hosts, advice } = await planOf('keepalived.check.interval=1s,keepalived.check.fall=1');
  const block = 'vrrp_script check_k8s_master';
  expect(hosts[0]?.lines).toEqual([{ block, now: 'interval 2', then: 'interval 1' }]);
  expect(advice).toEqual([]);
  expect(renderChangePlan(await planOf('keepalived.advertInterval=1s'))).toContain(
    'No host has to be changed',
  );
});

test('etcd has flags in its manifest, or variables of its unit', async () => {
  const { hosts, advice } = await planOf('etcd.electionTimeout=500ms,etcd.heartbeatInterval=50ms');
  expect(hosts).toHaveLength(3);
  expect(hosts[0]).toMatchObject({
    file: 'static pod manifest of etcd',
    lines: [
      { now: '--election-timeout=1000', then: '--election-timeout=500' },
      { then: '--heartbeat-interval=50' },
    ],
  });
  expect(advice).toEqual([expect.stringContaining('one etcd member after the other') as string]);
  const own = { topology: TOPOLOGY, instances: VRRP_INSTANCES };
  const { hosts: units } = await planChangeOfDesign(own, parseChanges(['etcd.electionTimeout=500ms']), []);
  expect(units[0]).toMatchObject({
    lines: [{ now: 'ETCD_ELECTION_TIMEOUT=1000', then: 'ETCD_ELECTION_TIMEOUT=500' }],
    apply: 'systemctl restart etcd',
  });
});

test('the lease of kube-vip has variables in its manifest', async () => {
  const now = designOfTopology('kube-vip');
  const plan = await planChangeOfDesign(now, parseChanges(['vip.leaseDuration=18s']), [
    'power-off-vip-holder',
  ]);
  expect(plan.hosts).toHaveLength(3);
  expect(plan.hosts[0]).toMatchObject({
    file: 'static pod manifest of kube-vip',
    lines: [{ now: 'vip_leaseduration: 15', then: 'vip_leaseduration: 18' }],
  });
  expect(plan.advice).toEqual([expect.stringContaining('holder of the VIP last') as string]);
  expect(plan.predicted[0]).toMatchObject({ before: '24.8 s', after: '27.8 s' });
});

test('more etcd members need new hosts', async () => {
  const { hosts } = await planOf('etcd.members=5');
  expect(hosts.map(({ apply }) => apply.split(' ').slice(0, 4).join(' '))).toEqual([
    'etcdctl member add etcd01',
    'etcdctl member add etcd02',
  ]);
});

test('apiservers of an external etcd have to learn of its new members', async () => {
  const changes = parseChanges(['etcd.members=3']);
  const plan = await planChangeOfDesign(foundWithRoles('master master master etcd'), changes, [
    'etcd-leader-down',
  ]);
  expect(plan.hosts.map(({ host }) => host)).toEqual(['a new host', 'a new host', 'cp-1', 'cp-2', 'cp-3']);
  expect(renderChangePlan(plan)).toContain('→ --etcd-servers=…,<URL of etcd01>,<URL of etcd02>');
  expect(plan.predicted[0]).toMatchObject({ before: 'until healed', after: '4.00 s' });
  const unknown = planChangeOfDesign(foundWithRoles('master master master node'), changes, []);
  await expect(unknown).rejects.toThrow('etcd.members=3: no known host of stacked runs etcd');
});

test('a cluster without keepalived has no use for its settings', async () => {
  const plan = planChangeOfDesign(
    { topology: BALANCED, instances: [] },
    parseChanges(['keepalived.advertInterval=1s']),
    [],
  );
  await expect(plan).rejects.toThrow('keepalived does not manage the VIP of balanced');
});

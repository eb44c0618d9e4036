import { expect, test, vi } from 'vitest';
import { SUITES } from '../../../scenarios/suites.ts';
import { loadTopology, parseTopology } from '../../config/read-topology.ts';
import type { Description } from '../../domain/description.ts';
import { adaptScenariosToDesign } from './adapt-suite.ts';
import { resolveRunRequest } from './complete-request.ts';

const NIGHTLY = SUITES['nightly'] ?? [];
const CONTROL_PLANE = ['master, etcd', 'master, etcd', 'master, etcd'];

function layout(...roles: readonly string[]): Description {
  const hosts = roles.map(
    (own, index) => `{ name: h${index}, address: 10.10.102.9${index}, roles: [${own}] }`,
  );
  return parseTopology(`balancer: {}\nhosts: [${hosts.join(', ')}]`, 'layout.yaml').topology;
}

const BALANCED = layout(...CONTROL_PLANE, 'node', 'node');
const WITH_FILES: Description = { ...BALANCED, userFiles: { folder: '/', hosts: {}, kubeadm: [] } };

test.each<[string, Description, readonly string[]]>([
  ['behind HAProxy', BALANCED, ['cut-vip-holder-from-etcd']],
  ["with the user's files", WITH_FILES, ['kube-dns-survives-master-loss', 'preflight-pitfalls']],
  [
    'with workers on the control plane',
    layout(...CONTROL_PLANE.map((roles) => `${roles}, node`)),
    ['roll-logapi-while-master2-down', 'join-with-bad-token', 'power-off-all-masters'],
  ],
  [
    'with separate balancers',
    layout(...CONTROL_PLANE, 'node', 'node', 'balancer', 'balancer'),
    ['kill-kubelet-on-vip-holder', 'power-off-two-masters', 'partition-masters'],
  ],
])('%s, nightly covers each kind of loss and names what it leaves out', async (_, topology, leftOut) => {
  const { scenarios, note } = await adaptScenariosToDesign(NIGHTLY, topology);
  const losses = [
    'kill-apiserver',
    'hang-apiserver',
    'power-off-node1',
    'power-off-master2',
    'etcd-leader-down',
  ];
  expect(scenarios).toEqual(expect.arrayContaining([...losses, 'every-standby-takes-over', 'soak']));
  expect(note).toContain('kill-apiserver-on-vip-holder is replaced by kill-apiserver\n');
  expect(scenarios.filter((name) => leftOut.includes(name))).toEqual([]);
  for (const name of leftOut) expect(note).toContain(`    ${name} is `);
});

test('a scenario whose host the topology lacks is left out', async () => {
  const names = ['power-off-master2', 'cold-boot-cluster'];
  expect(await adaptScenariosToDesign(names, loadTopology('single').topology)).toEqual({
    scenarios: ['cold-boot-cluster'],
    note: 'adapted to the design of single: 1 scenario to run\n  single has no master2:\n    power-off-master2 is left out',
  });
});

test('a run adapts nightly but not a scenario that the user names, and has the same seed unless it is given one', async () => {
  const resolve = (scenarios: readonly string[], seed?: number): ReturnType<typeof resolveRunRequest> =>
    resolveRunRequest({ scenarios, seed, topology: 'pair', kubernetes: 'v1.34.3' }, vi.fn(), true);
  const [first, second, seeded] = await Promise.all([
    resolve(['nightly']),
    resolve(['nightly', 'heal-logapi']),
    resolve(['soak'], 7),
  ]);
  expect([first, second].map(({ scenarios }) => scenarios.includes('heal-logapi'))).toEqual([false, true]);
  expect([second.seed, seeded.seed]).toEqual([first.seed, 7]);
});

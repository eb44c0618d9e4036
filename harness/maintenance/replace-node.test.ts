// test/night/clusters/safety.test.ts replaces a node of a real cluster.
import { expect, test } from 'vitest';
import { fakeLab, type FakeLab } from '../../test/support/hosts/fake-lab.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { loadTopology } from '../config/read-topology.ts';
import { replaceNode } from './replace-node.ts';

function clusterOf(name?: string): { readonly cluster: Cluster; readonly lab: FakeLab } {
  const { topology } = loadTopology(name);
  const request = (): Promise<object> => Promise.resolve({ status: 200, body: '{}' });
  const lab = fakeLab(topology);
  return { lab, cluster: { testbed: lab, topology, request } as unknown as Cluster };
}

test.each([
  ['reference', 'node', 'is not a control-plane node'],
  ['single', 'master', 'is the only control-plane node'],
] as const)('in the topology %s, a %s is left alone', async (name, role, reason) => {
  const { cluster, lab } = clusterOf(name);
  const host = cluster.topology.hosts.find(({ roles }) => roles.includes(role))?.name ?? '';
  expect(await replaceNode(cluster, host).obstacles?.()).toEqual([
    expect.stringContaining(`${host} ${reason}`),
  ]);
  expect(lab.host(host).commands).toEqual([]);
});

test.each(['failed', 'dead'])('a replacement whose unit is %s is not started again', async (state) => {
  const { cluster, lab } = clusterOf();
  const host = lab.host('10-10-102-91.master');
  host.when('sh -c', { stdout: `${state}\nleaving\n` }).when('tail', { stdout: 'cannot join\n' });
  await expect(replaceNode(cluster, host.name).finish()).rejects.toMatchObject({
    message: `the replacement of ${host.name} failed: cannot join`,
    hint: expect.stringMatching(/in \/var\/lib\/holdfast\/replaced-node.* stays out of service/) as string,
  });
});

test.each([
  [{ stdout: 'has no /etc/kubernetes/pki/ca.key\n' }, 'has no /etc/kubernetes/pki/ca.key'],
  [{ exitCode: 1, stderr: 'sudo: not allowed\n' }, 'could not be checked: sudo: not allowed'],
])('a node is left alone if its check answers %j', async (answer, clause) => {
  const { cluster, lab } = clusterOf();
  const host = lab.host('10-10-102-91.master').when('sh -euc', answer);
  expect(await replaceNode(cluster, host.name).obstacles?.()).toEqual([`${host.name} ${clause}`]);
  expect([host.commands.length, host.files.size]).toEqual([1, 0]);
});

// Clusters as people have them, seen with a kubeconfig alone. The snapshots are of real apiservers and controllers, whose nodes have no
// kubelets. The right answers are model-labelled.
import { expect, test } from 'vitest';
import {
  hasLintFailed,
  lintSnapshot,
  withUnmatchedAcceptances,
} from '../../../../harness/advise/lint-report.ts';
import { storedSnapshot } from './stored.ts';

const reportOf = (name: string, accept: Parameters<typeof lintSnapshot>[1] = []) =>
  lintSnapshot(storedSnapshot(`clusters/${name}`), accept);
const openIn = (name: string): string[] =>
  reportOf(name).findings.flatMap(({ id, severity }) => (severity === 'note' ? [] : id));

test.each([
  ['k3s-server-down', 'quorum', 'cp-a cp-b'],
  ['k3s-server-down-laptop', 'quorum', 'cp-a cp-b'],
  ['k3s-two-servers', 'quorum', 'cp-a cp-b'],
  ['k3s-one-server', 'quorum', 'cp-a'],
  ['kubeadm-node-down', 'quorum', 'cp-a cp-b'],
  ['kubeadm-two-nodes', 'quorum', 'cp-a cp-b'],
  ['node-down-view-role', 'quorum', 'cp-a cp-b'],
  ['node-down-insecure', 'quorum', 'cp-a cp-c'],
  ['etcd-pod-crashes', 'quorum', 'cp-a cp-b'],
  ['etcd-pod-crashes-laptop', 'quorum', 'cp-a cp-c'],
  ['control-single-node', 'quorum', 'kind'],
  ['two-schedulers-crash', 'controllers', 'cp-a'],
  ['webhook-one-replica', 'webhooks', 'w-3'],
  ['webhook-twice-on-one-node', 'webhooks', 'w-3'],
  ['webhook-second-node-down', 'webhooks', 'w-3'],
  ['dns-on-one-node', 'dns-pods', 'w-1'],
  ['managed-dns-on-one-node', 'dns-pods', 'w-1'],
  ['control-pinned-plugin', 'hidden-defects', 'cp-a'],
  ['insecure-kubeconfig', 'hidden-defects', 'cp-a'],
])('%s would lose %s with %s', (name, capability, hosts) => {
  const report = reportOf(name);
  const fatal = report.hosts?.filter(({ survives }) => survives === false) ?? [];
  expect([report.answer, hasLintFailed(report)]).toEqual(['would not survive', true]);
  expect(fatal.map(({ host, loses }) => [host, loses[0]])).toEqual(
    hosts.split(' ').map((host) => [host, capability]),
  );
});

test.each([
  'control-healthy',
  'k3s-healthy',
  'worker-down',
  'managed',
  'longhorn-budgets',
  'cnpg-budget',
  'namespaced-webhook',
  'webhook-fails-open',
  'finished-job',
  'secret-values',
])('%s survives', (name) => {
  expect([reportOf(name).answer, openIn(name)]).toEqual(['survives', []]);
});

test.each([
  ['view-role', 'list nodes'],
  ['namespaced-user', 'list nodes'],
  ['laptop', 'a direct connection'],
])('%s cannot be told, and the answer names the access that would tell', (name, access) => {
  const { answer, unknown } = reportOf(name);
  expect(answer).toBe('cannot tell');
  expect(unknown).toContainEqual(expect.stringContaining(access));
});

test.each([
  ['kubeadm-node-down', 'host-down'],
  ['k3s-server-down', 'host-down'],
  ['etcd-pod-crashes', 'etcd-member-missing'],
  ['webhook-dead', 'webhook-without-backend'],
  ['dns-dead', 'dns-down'],
])('what is broken in %s is one finding, %s', (name, id) => {
  const { answer, findings } = reportOf(name);
  const ofState = findings.map((one) => one.id).filter((one) => one !== 'etcd-stale-after-pause');
  expect([answer, ofState]).toEqual(['would not survive', [id]]);
});

test('the answer tells whether something is lost already', () => {
  const names = ['dns-dead', 'webhook-dead', 'kubeadm-node-down'];
  expect(names.map((name) => reportOf(name).isBroken)).toEqual([true, true, undefined]);
});

test('a managed control plane is called that, and has no hosts', () => {
  expect(reportOf('managed')).toMatchObject({ isManaged: true, hosts: [] });
});

test('an accepted finding leaves the answer, and takes the failure', () => {
  const { id = '', where = '' } = reportOf('webhook-one-replica').findings[0] ?? {};
  const accept = [
    { id, where, reason: 'a second replica is ordered' },
    { id: 'dns-down', where: '*', reason: 'repaired since' },
  ];
  const [report] = withUnmatchedAcceptances([reportOf('webhook-one-replica', accept)], accept);
  expect(report).toMatchObject({ answer: 'would not survive', unmatchedAcceptances: [accept[1]] });
  expect(report?.findings.at(-1)).toMatchObject({ id, accepted: 'a second replica is ordered' });
  expect(report && hasLintFailed(report)).toBe(false);
});

test('the JSON has the keys of earlier versions', () => {
  const report = reportOf('control-pinned-plugin');
  const keysOf = (value: object = {}): string[] => Object.keys(value);
  const having = (...keys: string[]): unknown => expect.arrayContaining(keys);
  expect(keysOf(report)).toEqual(
    having('subject', 'findings', 'checked', 'notChecked', 'needsAccess', 'hosts'),
  );
  expect(keysOf(report.hosts?.[0])).toEqual(having('host', 'survives', 'comesBack', 'sentence'));
  expect(keysOf(report.findings[0])).toEqual(
    having('id', 'severity', 'where', 'what', 'consequence', 'remedy', 'proof'),
  );
});

// Which findings a lab itself has caused.
import { expect, test } from 'vitest';
import { written } from '../../../test/no-lab/unit/advice/files.ts';
import { readableUserFiles } from '../../config/lab-files/readable.ts';
import { loadTopology } from '../../config/read-topology.ts';
import type { Description } from '../../domain/description.ts';
import type { LintFinding } from '../../domain/finding.ts';
import { dnsOnOneNodeFinding } from '../cluster/dns.ts';
import { lintEtcdVersion } from '../cluster/etcd-versions.ts';
import { lintWebhooks } from '../cluster/webhooks.ts';
import { findingsOfUser } from './findings.ts';

const BY_COMMANDS = { folder: '', commands: [], digest: '', outcome: { hasLeftCluster: true, added: [] } };

function severitiesIn(
  findings: readonly LintFinding[],
  { workers = 1, kubeadm = '', provision = undefined as unknown } = {},
): string[] {
  const hosts = [
    ...[1, 2, 3].map((n) => `{ name: cp-${n}, address: 10.9.0.1${n}, roles: [master, etcd] }`),
    ...[1, 2].slice(0, workers).map((n) => `{ name: w-${n}, address: 10.9.0.2${n}, roles: [node] }`),
  ];
  const [path = ''] = written({
    'lab.yaml': `vip: 10.9.0.10\nhosts: [${hosts.join()}]\nkubeadm: [kubeadm.yaml]\n`,
    'kubeadm.yaml': `apiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\n${kubeadm}`,
  });
  const { topology } = loadTopology(path);
  if (!topology.userFiles) throw new Error('the lab has no files');
  const design = { ...topology, provision } as Description;
  return findingsOfUser(findings, design, readableUserFiles(topology.userFiles)).map((one) => one.severity);
}

test.each(['cp-1', 'w-1'])(
  "the user's DNS on %s counts with one worker, but holdfast's never does",
  (node) => {
    const findings = [dnsOnOneNodeFinding(node)];
    expect(severitiesIn(findings, { provision: BY_COMMANDS })).toEqual(['weakness']);
    expect(severitiesIn(findings)).toEqual([]);
  },
);

test.each([
  [['w-1', 'w-1'], 1, []],
  [['w-1', 'w-1'], 2, ['weakness']],
  [['w-1'], 1, ['weakness']],
  [['cp-1', 'cp-1'], 1, ['weakness']],
])('a webhook with pods on %j, in a lab with %i workers, gives %j', (readyOn, workers, expected) => {
  const findings = lintWebhooks([{ name: 'check', where: 'check', blocks: [], service: 'a/b', readyOn }]);
  expect(severitiesIn(findings, { workers })).toEqual(expected);
});

test.each([
  ['workload-on-one-node', 'w-1', 1, []],
  ['workload-on-one-node', 'w-1', 2, ['note']],
  ['workload-on-one-node', 'cp-1', 1, ['weakness']],
  ['pinned-to-one-node', 'w-1', 1, []],
  ['pinned-to-one-node', 'cp-1', 1, ['weakness']],
  ['pinned-to-one-node', undefined, 1, ['weakness']],
])('%s with the crowded node %s and %i workers gives %j', (id, crowdedNode, workers, expected) => {
  const texts = { where: 'shop/web', what: '', consequence: '', remedy: '' };
  const finding: LintFinding = { id, severity: 'weakness', ...texts, ...(crowdedNode && { crowdedNode }) };
  expect(severitiesIn([finding], { workers })).toEqual(expected);
});

test("the defects of etcd's version count if the user's files have chosen it", () => {
  const findings = lintEtcdVersion({ host: 'cp-1', version: '3.5.0' }, true);
  expect(severitiesIn(findings)).toEqual([]);
  expect(severitiesIn(findings, { kubeadm: 'etcd: { local: { imageTag: 3.5.0-0 } }' })).not.toEqual([]);
});

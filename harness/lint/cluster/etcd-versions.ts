// Finds etcd versions with published bugs that a crash, a pause or a restart can trigger. The version ranges are from etcd's changelogs.
import { mergeAndSortFindings, type LintFinding, type Severity } from '../../domain/finding.ts';
import type { EtcdMemberState } from '../../domain/inspection.ts';
import { valueIfRead } from '../../domain/snapshot.ts';
import { defineRuleSet } from '../rule.ts';

interface KnownEtcdBug {
  readonly id: string;
  readonly severity: Severity;
  /** Maps each affected minor release to the first patch release with the bug and the first patch release with the fix. */
  readonly patches: Readonly<Record<string, readonly [from: number, fixed: number]>>;
  readonly consequence: string;
  readonly seenIn: readonly string[];
  readonly onlyAlone?: true;
}

const etcdIssueUrl = (number: number): string => `https://github.com/etcd-io/etcd/issues/${number}`;

const KNOWN_ETCD_BUGS: readonly KnownEtcdBug[] = [
  {
    id: 'etcd-loses-consistency',
    severity: 'mistake',
    patches: { '3.5': [0, 3] },
    consequence: 'if it is killed under load, its data can differ from that of the other members',
    seenIn: [etcdIssueUrl(13766)],
  },
  {
    id: 'etcd-corrupts-on-restart',
    severity: 'mistake',
    patches: { '3.4': [0, 8] },
    consequence: 'after a restart, its data can be corrupt, or its log and snapshot do not match',
    seenIn: [etcdIssueUrl(11652), etcdIssueUrl(11888)],
  },
  {
    id: 'etcd-loses-write',
    severity: 'weakness',
    patches: { '3.4': [0, 21], '3.5': [0, 5] },
    consequence: 'a single member can lose an acknowledged write when it crashes',
    seenIn: [etcdIssueUrl(14370)],
    onlyAlone: true,
  },
  {
    id: 'etcd-crash-in-defragmentation',
    severity: 'weakness',
    patches: { '3.5': [0, 6] },
    consequence:
      'after a crash during a defragmentation, its revision can differ from that of the other members',
    seenIn: [etcdIssueUrl(14685)],
  },
  {
    id: 'etcd-crash-in-compaction',
    severity: 'note',
    patches: { '3.4': [0, 32], '3.5': [0, 14] },
    consequence: 'after a crash during a compaction, its revision can go back',
    seenIn: [etcdIssueUrl(17780)],
  },
  {
    id: 'etcd-watch-misses-delete',
    severity: 'note',
    patches: { '3.4': [0, 36], '3.5': [0, 18] },
    consequence: 'a watch that is opened at the revision of a compaction can miss a deletion',
    seenIn: [etcdIssueUrl(19179)],
  },
  {
    id: 'etcd-snapshot-in-defragmentation',
    severity: 'note',
    patches: { '3.4': [0, 38], '3.5': [0, 23], '3.6': [0, 5] },
    consequence: 'a member that catches up from a snapshot during a defragmentation can corrupt its data',
    seenIn: [etcdIssueUrl(20650)],
  },
  {
    id: 'etcd-stale-after-pause',
    severity: 'note',
    patches: { '3.4': [20, 42], '3.5': [0, 28], '3.6': [0, 9] },
    consequence: 'after its process was paused, a consistent read can return old data',
    seenIn: [etcdIssueUrl(20418)],
  },
  {
    id: 'etcd-start-after-promotion',
    severity: 'weakness',
    patches: { '3.6': [0, 4] },
    consequence: 'a member can fail to start while it replays the promotion of a learner',
    seenIn: [etcdIssueUrl(20387)],
  },
  {
    id: 'etcd-before-3.6',
    severity: 'note',
    patches: { '3.5': [0, 26] },
    consequence:
      'an upgrade to 3.6, which comes with Kubernetes v1.34, can bring back members that were removed long ago, and cost the quorum',
    seenIn: [etcdIssueUrl(20967), 'https://github.com/k3s-io/k3s/issues/13485'],
  },
];

export const ETCD_VERSION_RULES = defineRuleSet({
  subject: 'etcd',
  needs: ['etcdStatus'],
  rules: Object.fromEntries(
    KNOWN_ETCD_BUGS.map(({ id, severity, consequence }) => [
      id,
      {
        severity,
        summary: `This version of etcd has a published defect: ${consequence}.`,
        remedy: 'Upgrade to the latest patch release.',
      },
    ]),
  ),
  check: ({ etcdStatus: { members }, etcd }) =>
    members.flatMap((member) => lintEtcdVersion(member, (valueIfRead(etcd) ?? members).length === 1)),
});

/**
 * Reports only the most severe bugs of this version, because the remedy is the same for all of them.
 * @param isSingleMember whether etcd has only one member
 */
export function lintEtcdVersion(
  { host: where, version }: EtcdMemberState,
  isSingleMember: boolean,
): readonly LintFinding[] {
  const [, minor = '', patch] = /^(\d+\.\d+)\.(\d+)/.exec(version) ?? [];
  const firstFixedPatch = Math.max(...KNOWN_ETCD_BUGS.map(({ patches }) => patches[minor]?.[1] ?? 0));
  const remedy = `upgrade to ${minor}.${firstFixedPatch} or a later ${minor}, one member at a time and after a snapshot`;
  const found = mergeAndSortFindings(
    KNOWN_ETCD_BUGS.flatMap(({ patches, onlyAlone, ...defect }) => {
      const [from, fixed] = patches[minor] ?? [0, 0];
      const applies = Number(patch) >= from && Number(patch) < fixed && (isSingleMember || !onlyAlone);
      return applies ? [{ ...defect, where, what: `etcd has version ${version}`, remedy }] : [];
    }),
  );
  return found.filter(({ severity }) => severity === found[0]?.severity);
}

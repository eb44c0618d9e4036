// Finds problems of a running etcd from its own status.
import type { LintFinding } from '../../model/finding.ts';
import type { EtcdMemberState, EtcdState } from '../../model/inspection.ts';
import { lintVersion } from './etcd-defects.ts';

const MIB = 1024 * 1024;
/** Of the quota. */
const NEARLY_FULL = 0.8;
/** A defragmentation helps if less than this share of the database is in use. */
const FRAGMENTED = 0.7;
const ONE_BY_ONE = 'one member at a time, the leader last, because a member does not answer meanwhile';

const FULL = ['https://github.com/k3s-io/k3s/issues/4787', 'https://github.com/beclab/Olares/issues/3142'];
const INCONSISTENT = ['https://github.com/etcd-io/etcd/issues/13766'];

export function lintEtcd({
  members,
  alarms,
  silent,
  learners,
  unstarted,
}: EtcdState): readonly LintFinding[] {
  const versions = [...new Set(members.map(({ version }) => version))];
  const differ: LintFinding = {
    id: 'etcd-versions-differ',
    severity: 'weakness',
    where: members.map(({ host }) => host).join(', '),
    what: `etcd's members have versions ${versions.join(' and ')}`,
    consequence: 'a member that restarts during an unfinished upgrade may not join again',
    remedy: 'finish the upgrade',
  };
  return [
    ...silent.map((host) => missing(host, 'the etcd member does not answer', 'start it, or replace it')),
    ...unstarted.map((url) =>
      missing(
        url,
        'an etcd member was added, but never started',
        'start it, or remove it with etcdctl member remove',
      ),
    ),
    ...learners.map((name) =>
      missing(
        name,
        'an etcd member is a learner, which does not vote',
        'promote it with etcdctl member promote',
      ),
    ),
    ...(versions.length > 1 ? [differ] : []),
    ...alarms.map(lintAlarm),
    ...members.flatMap((member) => [
      ...lintSize(member),
      ...lintVersion(member, members.length + silent.length === 1),
    ]),
  ];
}

function missing(where: string, what: string, remedy: string): LintFinding {
  return {
    id: 'etcd-member-missing',
    severity: 'weakness',
    where,
    what,
    consequence: 'etcd tolerates fewer failures than its number of members suggests',
    remedy,
  };
}

function lintAlarm({ alarm, host }: EtcdState['alarms'][number]): LintFinding {
  const isFull = alarm === 'NOSPACE';
  return {
    id: 'etcd-alarm',
    severity: 'mistake',
    where: host ?? 'etcd',
    what: `etcd has the alarm ${alarm}`,
    consequence: isFull
      ? 'the API rejects every write, until the alarm is disarmed'
      : 'members have different data, so that answers depend on the member that is asked',
    remedy: isFull
      ? `compact, defragment (${ONE_BY_ONE}), then run etcdctl alarm disarm`
      : 'replace the member whose data differs (etcd.io: "Data Corruption")',
    seenIn: isFull ? FULL : INCONSISTENT,
  };
}

export function lintSize({
  host,
  sizeBytes = 0,
  usedBytes,
  quotaBytes,
}: EtcdMemberState): readonly LintFinding[] {
  if (quotaBytes === undefined || sizeBytes < NEARLY_FULL * quotaBytes) return [];
  const isFragmented = usedBytes !== undefined && usedBytes < FRAGMENTED * sizeBytes;
  return [
    {
      id: 'etcd-nearly-full',
      severity: 'weakness',
      where: host,
      what: `etcd's database has ${mebibytes(sizeBytes)} of at most ${mebibytes(quotaBytes)}`,
      consequence: 'when it is full, the API rejects every write',
      remedy: isFragmented
        ? `only ${mebibytes(usedBytes)} are in use: defragment (${ONE_BY_ONE})`
        : 'find out which objects fill it, or raise --quota-backend-bytes (etcd recommends at most 8 GiB)',
      seenIn: FULL,
    },
  ];
}

/** "21 MiB" */
export function mebibytes(bytes: number): string {
  return `${Math.round(bytes / MIB)} MiB`;
}

/** "21 MiB of 2048 MiB" */
export function databaseSize({ sizeBytes = 0, quotaBytes }: Partial<EtcdMemberState>): string {
  return `${mebibytes(sizeBytes)}${quotaBytes === undefined ? '' : ` of ${mebibytes(quotaBytes)}`}`;
}

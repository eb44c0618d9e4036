// Finds problems in the status that a running etcd reports.
import type { LintFinding } from '../../domain/finding.ts';
import type { EtcdMemberState, EtcdStatus } from '../../domain/inspection.ts';
import { count } from '../../util/text.ts';
import { mistake, ruleSet, weakness } from '../rule.ts';

export const ETCD_RULES = ruleSet({
  subject: 'etcd',
  needs: ['etcdStatus'],
  rules: {
    'etcd-alarm': mistake(
      'etcd has raised the alarm NOSPACE or CORRUPT.',
      'Compact, defragment and disarm, or replace the corrupt member.',
      { isBrokenNow: true },
    ),
    'etcd-nearly-full': weakness(
      'The database has reached 80 % of its quota.',
      'Defragment, delete objects, or raise the quota.',
    ),
    'etcd-versions-differ': weakness('The members run different versions.', 'Finish the upgrade.'),
  },
  check: ({ etcdStatus }) => ({ findings: lintEtcd(etcdStatus), checked: [describeEtcd(etcdStatus)] }),
});

const MIB = 1024 * 1024;
/** The database counts as nearly full from this share of its quota. */
const NEARLY_FULL = 0.8;
/** A defragmentation helps if less than this share of the database is in use. */
const FRAGMENTED = 0.7;
const ONE_BY_ONE = 'one member at a time, the leader last, because a member does not answer meanwhile';

const FULL = ['https://github.com/k3s-io/k3s/issues/4787', 'https://github.com/beclab/Olares/issues/3142'];
const INCONSISTENT = ['https://github.com/etcd-io/etcd/issues/13766'];

export function lintEtcd({ members, alarms, database }: EtcdStatus): readonly LintFinding[] {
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
    ...(versions.length > 1 ? [differ] : []),
    ...alarms.map(lintAlarm),
    ...[...members, ...(database ? [database] : [])].flatMap(lintSize),
  ];
}

/** Returns a text such as "etcd 3.5.16 with 3 members; largest database: 21 MiB of 2048 MiB". */
function describeEtcd({ members, database }: EtcdStatus): string {
  const versions = [...new Set(members.map(({ version }) => version))].join(', ');
  const named = members.length === 0 ? 'etcd' : `etcd ${versions} with ${count(members.length, 'member')}`;
  if (database) return `${named}; database: ${databaseSize(database)}`;
  const [largest] = members.toSorted((one, other) => (other.sizeBytes ?? 0) - (one.sizeBytes ?? 0));
  return largest?.sizeBytes === undefined ? named : `${named}; largest database: ${databaseSize(largest)}`;
}

function lintAlarm({ alarm, host }: EtcdStatus['alarms'][number]): LintFinding {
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

/** Returns a text such as "21 MiB". */
export function mebibytes(bytes: number): string {
  return `${Math.round(bytes / MIB)} MiB`;
}

/** Returns a text such as "21 MiB of 2048 MiB". */
export function databaseSize({ sizeBytes = 0, quotaBytes }: Partial<EtcdMemberState>): string {
  return `${mebibytes(sizeBytes)}${quotaBytes === undefined ? '' : ` of ${mebibytes(quotaBytes)}`}`;
}

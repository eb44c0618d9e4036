// Finds problems in the status that a running etcd reports.
import { atLocations, type LintFinding } from '../../domain/finding.ts';
import type { EtcdMemberState, EtcdStatus } from '../../domain/inspection.ts';
import { pluralize } from '../../util/text.ts';
import { mistakeRule, defineRuleSet, weaknessRule } from '../rule.ts';

export const ETCD_STATUS_RULES = defineRuleSet({
  subject: 'etcd',
  needs: ['etcdStatus'],
  rules: {
    'etcd-alarm': mistakeRule(
      'etcd has raised the alarm NOSPACE or CORRUPT.',
      'Compact, defragment and disarm, or replace the corrupt member.',
      { isBrokenNow: true },
    ),
    'etcd-nearly-full': weaknessRule(
      'The database has reached 80 % of its quota.',
      'Defragment, delete objects, or raise the quota.',
    ),
    'etcd-quota-small': weaknessRule(
      'The quota of the database is less than a quarter of the default of 2 GiB.',
      'Raise --quota-backend-bytes, or remove it.',
    ),
    'etcd-versions-differ': weaknessRule('The members run different versions.', 'Finish the upgrade.'),
  },
  check: ({ etcdStatus }) => ({ findings: lintEtcd(etcdStatus), checked: [describeEtcd(etcdStatus)] }),
});

const MIB = 1024 * 1024;
/** The database counts as nearly full from this share of its quota. */
const NEARLY_FULL_QUOTA_SHARE = 0.8;
const DEFAULT_QUOTA_BYTES = 2048 * MIB;
/** A defragmentation helps if less than this share of the database is in use. */
const FRAGMENTED_BELOW_USED_SHARE = 0.7;
const DEFRAGMENT_ORDER_ADVICE =
  'one member at a time, the leader last, because a member does not answer meanwhile';

const FULL_DATABASE_INCIDENT_URLS = [
  'https://github.com/k3s-io/k3s/issues/4787',
  'https://github.com/beclab/Olares/issues/3142',
];
const CORRUPTION_INCIDENT_URLS = ['https://github.com/etcd-io/etcd/issues/13766'];

export function lintEtcd({ members, alarms, database }: EtcdStatus): readonly LintFinding[] {
  const versions = [...new Set(members.map(({ version }) => version))];
  const differ: LintFinding = {
    id: 'etcd-versions-differ',
    severity: 'weakness',
    ...atLocations(members.map(({ host }) => host)),
    what: `etcd's members have versions ${versions.join(' and ')}`,
    consequence: 'a member that restarts during an unfinished upgrade may not join again',
    remedy: 'finish the upgrade',
  };
  return [
    ...(versions.length > 1 ? [differ] : []),
    ...alarms.map(etcdAlarmFinding),
    ...lintQuota(members),
    ...[...members, ...(database ? [database] : [])].flatMap(lintDatabaseSize),
  ];
}

/** Returns a text such as "etcd 3.5.16 with 3 members; largest database: 21 MiB of 2048 MiB". */
function describeEtcd({ members, database }: EtcdStatus): string {
  const versions = [...new Set(members.map(({ version }) => version))].join(', ');
  const named =
    members.length === 0 ? 'etcd' : `etcd ${versions} with ${pluralize(members.length, 'member')}`;
  if (database) return `${named}; database: ${describeDatabaseSize(database)}`;
  const [largest] = members.toSorted((one, other) => (other.sizeBytes ?? 0) - (one.sizeBytes ?? 0));
  return largest?.sizeBytes === undefined
    ? named
    : `${named}; largest database: ${describeDatabaseSize(largest)}`;
}

function etcdAlarmFinding({ alarm, host }: EtcdStatus['alarms'][number]): LintFinding {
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
      ? `compact, defragment (${DEFRAGMENT_ORDER_ADVICE}), then run etcdctl alarm disarm`
      : 'replace the member whose data differs (etcd.io: "Data Corruption")',
    seenIn: isFull ? FULL_DATABASE_INCIDENT_URLS : CORRUPTION_INCIDENT_URLS,
  };
}

/** Such a small quota usually comes from a wrong unit or a lost digit. */
function lintQuota(members: readonly EtcdMemberState[]): readonly LintFinding[] {
  const small = members.filter(({ quotaBytes = Infinity }) => quotaBytes < DEFAULT_QUOTA_BYTES / 4);
  return small.slice(0, 1).map(({ quotaBytes = 0 }) => ({
    id: 'etcd-quota-small',
    severity: 'weakness',
    ...atLocations(small.map(({ host }) => host)),
    what: `etcd's database may grow only to ${formatMebibytes(quotaBytes)}`,
    consequence: 'when it is full, the API rejects every write',
    remedy: `set quota-backend-bytes to at least ${DEFAULT_QUOTA_BYTES}, which is the default of 2 GiB`,
    seenIn: FULL_DATABASE_INCIDENT_URLS,
  }));
}

export function lintDatabaseSize({
  host,
  sizeBytes = 0,
  usedBytes,
  quotaBytes,
}: EtcdMemberState): readonly LintFinding[] {
  if (quotaBytes === undefined || sizeBytes < NEARLY_FULL_QUOTA_SHARE * quotaBytes) return [];
  const isFragmented = usedBytes !== undefined && usedBytes < FRAGMENTED_BELOW_USED_SHARE * sizeBytes;
  return [
    {
      id: 'etcd-nearly-full',
      severity: 'weakness',
      where: host,
      what: `etcd's database has ${formatMebibytes(sizeBytes)} of at most ${formatMebibytes(quotaBytes)}`,
      consequence: 'when it is full, the API rejects every write',
      remedy: isFragmented
        ? `only ${formatMebibytes(usedBytes)} are in use: defragment (${DEFRAGMENT_ORDER_ADVICE})`
        : 'find out which objects fill it, or raise --quota-backend-bytes (etcd recommends at most 8 GiB)',
      seenIn: FULL_DATABASE_INCIDENT_URLS,
    },
  ];
}

/** Returns a text such as "21 MiB". */
export function formatMebibytes(bytes: number): string {
  return `${Math.round(bytes / MIB)} MiB`;
}

/** Returns a text such as "21 MiB of 2048 MiB". */
export function describeDatabaseSize({ sizeBytes = 0, quotaBytes }: Partial<EtcdMemberState>): string {
  return `${formatMebibytes(sizeBytes)}${quotaBytes === undefined ? '' : ` of ${formatMebibytes(quotaBytes)}`}`;
}

// Compares the writes that the API acknowledged with what is stored afterwards. Losing a write that was refused or got no clear answer is
// not a failure, because its client had no guarantee.
import type { LedgerRead, ScenarioRecord } from '../../../record/events.ts';
import { pluralize } from '../../../util/text.ts';
import {
  type Check,
  fail,
  inconclusive,
  invalid,
  type CheckJudgement,
  listing,
  pass,
  withDetails,
} from '../check.ts';
import { dataLossOf, judgeDataLoss } from '../drill/data-loss.ts';
import { drillPlanOf } from '../../timeline/drill-view.ts';
import { judgeEtcdMembers } from '../etcd-members.ts';
import {
  auditLedger,
  ledgerWritesOf,
  recordsDroppedByRestore,
  type LedgerAudit,
  finalLedgerRead,
} from '../../timeline/ledger.ts';
import { faultLifecycles } from '../../timeline/scenario-view.ts';
import { byWorstVerdict } from '../../result/verdict.ts';

const WRITES_LIMIT_TEXT = 'all acknowledged records stored once and in order, no refused record stored';

export const acknowledgedWritesKept = {
  name: 'acknowledged-writes-kept',
  question: 'Was every acknowledged write kept, exactly once and in order?',
  limit: WRITES_LIMIT_TEXT,
  subject: 'data',
  judge(record) {
    const writes = judgeWrites(record);
    const members = judgeEtcdMembers(record);
    if (!members) return writes;
    const [worse, other] = byWorstVerdict(writes, members) <= 0 ? [writes, members] : [members, writes];
    return {
      ...writes,
      limit: `${writes.limit ?? WRITES_LIMIT_TEXT}, and the same data on all etcd members`,
      summary: writes.summary ?? members.summary,
      verdict: worse.verdict,
      ...withDetails(worse, other.explanation),
    };
  },
} as const satisfies Check;

function judgeWrites(record: ScenarioRecord): CheckJudgement {
  const appends = ledgerWritesOf(record);
  if (appends.length === 0) return inconclusive('No record was written to the ledger.');
  const read = finalLedgerRead(record);
  if (!read) return inconclusive('The ledger was not read back, so lost writes cannot be detected.');

  const account = auditLedger(appends, read);
  const { acknowledged, refused, indeterminate, indeterminateKept, lost } = account;
  // Records with the same number cannot be distinguished, so no other result of this check would be reliable.
  const doubled = describeRecords(account.repeated, 'with a duplicate number');
  if (doubled.length > 0) return invalid(listing(doubled));
  const loss = drillPlanOf(record) && dataLossOf(record);
  if (loss) {
    const judged = judgeDataLoss(loss);
    const gaps = judged.verdict === 'pass' ? ledgerCoverageProblems(record, account, read) : [];
    return gaps.length > 0 ? inconclusive(listing(gaps), judged.measured) : judged;
  }
  const measured = {
    value: lost.length,
    unit: `of ${pluralize(acknowledged.length, 'acknowledged record')} lost`,
  };
  const forgotten = recordsDroppedByRestore(record, acknowledged);
  const gone = lost.filter((name) => !forgotten.has(name));
  const breaches = [
    ...describeRecords(gone, 'acknowledged but missing'),
    ...describeRecords(
      [...forgotten].filter((name) => !lost.includes(name)),
      'written after the snapshot to which etcd was restored, but still served',
    ),
    ...describeRecords(account.duplicated, 'stored more than once'),
    ...describeRecords(account.reordered, 'out of order'),
    ...describeRecords(account.refusedKept, 'refused by the server but stored'),
  ];
  if (breaches.length > 0) {
    const summary =
      gone.length > 0 ? `${pluralize(gone.length, 'acknowledged write')} lost` : 'writes stored wrongly';
    return { ...fail(listing(breaches), measured), summary };
  }
  const unsent = describeRecords(account.unsentKept, 'stored although recorded as never sent');
  if (unsent.length > 0) return invalid(listing(unsent), measured);
  const doubts = ledgerCoverageProblems(record, account, read);
  if (doubts.length > 0) return inconclusive(listing(doubts), measured);
  const missing =
    forgotten.size === 0 ? 'none' : `only the ${forgotten.size} written after the snapshot of etcd`;
  return pass(
    `holdfast's own writes to the API: ${pluralize(acknowledged.length - lost.length, 'acknowledged record')} read back from ${read.host}, ${missing} missing. ` +
      `Refused: ${refused.length} (none stored). Without a clear answer: ${indeterminate.length} (${indeterminateKept} stored).`,
    measured,
  );
}

function ledgerCoverageProblems(
  record: ScenarioRecord,
  { acknowledged, unaccounted }: LedgerAudit,
  read: LedgerRead,
): string[] {
  const faults = faultLifecycles(record);
  const injectedMs = Math.min(...faults.map(({ injected }) => injected?.fromMs ?? Infinity));
  const healedMs = Math.max(
    ...faults.map(({ injected, healed }) => healed?.atMs ?? injected?.toMs ?? -Infinity),
  );
  const late = acknowledged.filter(({ endedMs }) => endedMs >= read.atMs);
  const doubts: string[] = [];
  if (!acknowledged.some(({ endedMs }) => endedMs < injectedMs)) {
    doubts.push('No record was acknowledged before the fault');
  }
  if (read.atMs <= healedMs) doubts.push('The ledger was read back before the fault was healed');
  if (late.length > 0) {
    doubts.push(`${pluralize(late.length, 'record')} acknowledged after the ledger was read back`);
  }
  return [...doubts, ...describeRecords(unaccounted, 'without a recorded outcome')];
}

const MAX_NAMED_RECORDS = 3;

/** Returns a text such as "2 records acknowledged but missing: record 17 (k1); record 18 (k2)". Only the first few records are named. */
function describeRecords(names: readonly string[], what: string): string[] {
  if (names.length === 0) return [];
  const more = names.length > MAX_NAMED_RECORDS ? ` and ${names.length - MAX_NAMED_RECORDS} more` : '';
  return [
    `${pluralize(names.length, 'record')} ${what}: ${names.slice(0, MAX_NAMED_RECORDS).join('; ')}${more}`,
  ];
}

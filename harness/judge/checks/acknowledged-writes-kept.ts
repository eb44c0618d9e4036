// Compares the writes that the API acknowledged with what is stored afterwards. Losing a write that was refused or got no clear answer is
// not a failure, because its client had no guarantee.
import type { LedgerRead, ScenarioRecord } from '../../record/events.ts';
import { count } from '../../util/text.ts';
import {
  type Check,
  fail,
  inconclusive,
  invalid,
  type Judgement,
  listing,
  pass,
  withDetails,
} from '../check.ts';
import { judgeEtcdMembers } from '../etcd-members.ts';
import { accountOf, appendsOf, forgottenIn, type LedgerAccount, ledgerReadOf } from '../ledger.ts';
import { faultCourses } from '../scenario-view.ts';
import { byVerdict } from '../verdict.ts';

const LIMIT = 'all acknowledged records stored once and in order, no refused record stored';

export const acknowledgedWritesKept = {
  name: 'acknowledged-writes-kept',
  question: 'Was every acknowledged write kept, exactly once and in order?',
  limit: LIMIT,
  subject: 'data',
  judge(record) {
    const writes = judgeWrites(record);
    const members = judgeEtcdMembers(record);
    if (!members) return writes;
    const [worse, other] = byVerdict(writes, members) <= 0 ? [writes, members] : [members, writes];
    return {
      ...writes,
      limit: `${LIMIT}, and the same data on all etcd members`,
      summary: writes.summary ?? members.summary,
      verdict: worse.verdict,
      ...withDetails(worse, other.explanation),
    };
  },
} as const satisfies Check;

function judgeWrites(record: ScenarioRecord): Judgement {
  const appends = appendsOf(record);
  if (appends.length === 0) return inconclusive('No record was written to the ledger.');
  const read = ledgerReadOf(record);
  if (!read) return inconclusive('The ledger was not read back, so lost writes cannot be detected.');

  const account = accountOf(appends, read);
  const { acknowledged, refused, indeterminate, indeterminateKept, lost } = account;
  // Records with the same number cannot be distinguished, so no other result of this check would be reliable.
  const doubled = found(account.repeated, 'with a duplicate number');
  if (doubled.length > 0) return invalid(listing(doubled));
  const measured = {
    value: lost.length,
    unit: `of ${count(acknowledged.length, 'acknowledged record')} lost`,
  };
  const forgotten = forgottenIn(record, acknowledged);
  const gone = lost.filter((name) => !forgotten.has(name));
  const breaches = [
    ...found(gone, 'acknowledged but missing'),
    ...found(
      [...forgotten].filter((name) => !lost.includes(name)),
      'written after the snapshot to which etcd was restored, but still served',
    ),
    ...found(account.duplicated, 'stored more than once'),
    ...found(account.reordered, 'out of order'),
    ...found(account.refusedKept, 'refused by the server but stored'),
  ];
  if (breaches.length > 0) {
    const summary =
      gone.length > 0 ? `${count(gone.length, 'acknowledged write')} lost` : 'writes stored wrongly';
    return { ...fail(listing(breaches), measured), summary };
  }
  const unsent = found(account.unsentKept, 'stored although recorded as never sent');
  if (unsent.length > 0) return invalid(listing(unsent), measured);
  const doubts = doubtsAbout(record, account, read);
  if (doubts.length > 0) return inconclusive(listing(doubts), measured);
  const missing =
    forgotten.size === 0 ? 'none' : `only the ${forgotten.size} written after the snapshot of etcd`;
  return pass(
    `${count(acknowledged.length - lost.length, 'acknowledged record')} read back from ${read.host}, ${missing} missing. ` +
      `Refused: ${refused.length} (none stored). Without a clear answer: ${indeterminate.length} (${indeterminateKept} stored).`,
    measured,
  );
}

function doubtsAbout(
  record: ScenarioRecord,
  { acknowledged, unaccounted }: LedgerAccount,
  read: LedgerRead,
): string[] {
  const faults = faultCourses(record);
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
    doubts.push(`${count(late.length, 'record')} acknowledged after the ledger was read back`);
  }
  return [...doubts, ...found(unaccounted, 'without a recorded outcome')];
}

const NAMED = 3;

/** Returns a text such as "2 records acknowledged but missing: record 17 (k1); record 18 (k2)". Only the first few records are named. */
function found(names: readonly string[], what: string): string[] {
  if (names.length === 0) return [];
  const more = names.length > NAMED ? ` and ${names.length - NAMED} more` : '';
  return [`${count(names.length, 'record')} ${what}: ${names.slice(0, NAMED).join('; ')}${more}`];
}

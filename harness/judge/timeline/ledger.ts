// Compares the outcome of every write with what was read back afterwards.
import type { LedgerRead, Sample, ScenarioRecord } from '../../record/events.ts';
import type { WritesResult } from '../result/result.ts';
import { eventsOfType, injectedFaults } from './scenario-view.ts';

export type LedgerEntry = LedgerRead['entries'][number];

/** One write, as seen by its client. */
export interface LedgerWrite extends NonNullable<Sample['append']> {
  /** The earliest time at which the write may have been sent. */
  readonly beganMs: number;
  /** The latest time at which the client learned the outcome of the write. */
  readonly endedMs: number;
  /** The HTTP status, if the server refused the write. */
  readonly status?: number | undefined;
}

/** The writes of a scenario, compared with the stored records. Lists name a record by number and key, such as "record 17 (k1)". */
export interface LedgerAudit extends Omit<WritesResult, 'acknowledged' | 'refused' | 'indeterminate'> {
  readonly acknowledged: readonly LedgerWrite[];
  readonly refused: readonly LedgerWrite[];
  readonly indeterminate: readonly LedgerWrite[];
  /** Records that are stored although the server refused them. */
  readonly refusedKept: readonly string[];
  /** Records that are stored although the client logged them as never sent, which means that the client's log is wrong. */
  readonly unsentKept: readonly string[];
  /** Record numbers for which the journal has no outcome. */
  readonly unaccounted: readonly string[];
  /** Record numbers that were used more than once, which happens if two writers share a ledger. */
  readonly repeated: readonly string[];
}

/** Returns all writes of a scenario, sorted by record number. */
export function ledgerWritesOf({ events }: ScenarioRecord): LedgerWrite[] {
  return eventsOfType(events, 'sample')
    .flatMap(({ append, atMs, durationMs, failure, status }): LedgerWrite[] => {
      if (!append) return [];
      const refusedWith = failure === 'status' ? status : undefined;
      return [{ ...append, beganMs: atMs, endedMs: atMs + durationMs, status: refusedWith }];
    })
    .toSorted((one, other) => one.record - other.record);
}

/** Returns the final read of a scenario's ledger, plus the records that earlier reads had fetched and removed. */
export function finalLedgerRead({ events }: ScenarioRecord): LedgerRead | undefined {
  const readings = eventsOfType(events, 'ledger.read');
  const last = readings.at(-1);
  const earlier = readings.slice(0, -1).filter(({ removed }) => removed);
  return last && { ...last, entries: [...earlier, last].flatMap(({ entries }) => entries) };
}

/** Summarizes the writes for result.json. Returns undefined if nothing was written or read back. */
export function summarizeWrites(record: ScenarioRecord): WritesResult | undefined {
  const appends = ledgerWritesOf(record);
  const read = finalLedgerRead(record);
  if (appends.length === 0 || !read) return undefined;
  const account = auditLedger(appends, read);
  const { indeterminateKept, lost, duplicated, reordered } = account;
  return {
    acknowledged: account.acknowledged.length,
    refused: account.refused.length,
    indeterminate: account.indeterminate.length,
    indeterminateKept,
    lost,
    duplicated,
    reordered,
  };
}

/** @param appends the writes, sorted by record number */
export function auditLedger(
  appends: readonly LedgerWrite[],
  { entries: all, atMs }: Pick<LedgerRead, 'entries' | 'atMs'>,
): LedgerAudit {
  // The ledger may have been in use before the scenario began.
  const first = appends[0]?.record ?? 1;
  const entries = all.filter(({ record }) => record >= first);
  const storedRevisions = new Map(
    [...Map.groupBy(entries, ledgerRecordName)].map(([name, found]) => [
      name,
      found.map(({ revision }) => revision),
    ]),
  );
  const isStored = (one: LedgerEntry | LedgerWrite): boolean => storedRevisions.has(ledgerRecordName(one));
  const withOutcome = (outcome: LedgerWrite['outcome']): LedgerWrite[] =>
    appends.filter((one) => one.outcome === outcome);
  const acknowledged = withOutcome('acknowledged');
  const refused = withOutcome('refused');
  const indeterminate = withOutcome('indeterminate');
  const refusedKept = refused.filter(isStored);
  return {
    acknowledged,
    refused,
    indeterminate,
    indeterminateKept: indeterminate.filter(isStored).length,
    lost: lostWritesOf(appends, { entries, atMs }).map(ledgerRecordName),
    duplicated: [...storedRevisions].filter(([, revisions]) => revisions.length > 1).map(([name]) => name),
    reordered: [
      ...recordsAtWrongRevision(acknowledged, storedRevisions),
      ...recordsOutOfOrder(appends, storedRevisions),
    ],
    refusedKept: refusedKept.filter(({ status }) => status !== undefined).map(ledgerRecordName),
    unsentKept: refusedKept.filter(({ status }) => status === undefined).map(ledgerRecordName),
    ...auditRecordNumbers(appends, entries),
  };
}

/** Returns the writes that were acknowledged before the ledger was read, and are not in it. */
export function lostWritesOf(
  appends: readonly LedgerWrite[],
  { entries, atMs }: Pick<LedgerRead, 'entries' | 'atMs'>,
): readonly LedgerWrite[] {
  const stored = new Set(entries.map(ledgerRecordName));
  return appends.filter(
    (one) => one.outcome === 'acknowledged' && one.endedMs < atMs && !stored.has(ledgerRecordName(one)),
  );
}

/** Returns the acknowledged records that `restoreEtcd` is expected to drop in a scenario that is no drill. */
export function recordsDroppedByRestore(
  record: ScenarioRecord,
  acknowledged: readonly LedgerWrite[],
): ReadonlySet<string> {
  const forgotten = injectedFaults(record).flatMap(({ effect, injected }) => {
    const { etcdRestoredTo = Infinity } = effect ?? {};
    return acknowledged.filter(
      ({ beganMs, revision = 0 }) => revision > etcdRestoredTo && beganMs < injected.fromMs,
    );
  });
  return new Set(forgotten.map(ledgerRecordName));
}

function ledgerRecordName({ record, key }: Pick<LedgerEntry, 'record' | 'key'>): string {
  return `record ${record} (${key})`;
}

/** Describes the records that are stored at another revision than was acknowledged, and so are not the object that the client wrote. */
function recordsAtWrongRevision(
  acknowledged: readonly LedgerWrite[],
  storedRevisions: ReadonlyMap<string, readonly number[]>,
): string[] {
  return acknowledged.flatMap((append) => {
    const { revision } = append;
    const found = storedRevisions.get(ledgerRecordName(append));
    if (revision === undefined || !found || found.includes(revision)) return [];
    return [`${ledgerRecordName(append)} acknowledged at revision ${revision}, found at ${found.join(', ')}`];
  });
}

interface WriteWithRevision {
  readonly append: LedgerWrite;
  readonly revision: number;
}

/**
 * Checks the real-time order for each key (linearizability, as far as a client can see it): a write that started after
 * another was acknowledged must have a higher revision. Concurrent writes may be stored in either order.
 */
function recordsOutOfOrder(
  appends: readonly LedgerWrite[],
  storedRevisions: ReadonlyMap<string, readonly number[]>,
): string[] {
  const placed = appends.flatMap((append): WriteWithRevision[] => {
    const revision = append.revision ?? storedRevisions.get(ledgerRecordName(append))?.[0];
    return revision === undefined ? [] : [{ append, revision }];
  });
  return [...Map.groupBy(placed, ({ append }) => append.key).values()].flatMap(orderViolationsOfKey);
}

function orderViolationsOfKey(placed: readonly WriteWithRevision[]): string[] {
  const byStart = placed.toSorted((one, other) => one.append.beganMs - other.append.beganMs);
  const byEnd = placed
    .filter(({ append }) => append.outcome === 'acknowledged')
    .toSorted((one, other) => one.append.endedMs - other.append.endedMs);
  const problems: string[] = [];
  let newest: WriteWithRevision | undefined;
  let next = 0;
  for (const later of byStart) {
    for (
      let earlier = byEnd[next];
      earlier && earlier.append.endedMs < later.append.beganMs;
      earlier = byEnd[++next]
    ) {
      if (!newest || earlier.revision > newest.revision) newest = earlier;
    }
    if (newest && newest.revision >= later.revision) {
      problems.push(
        `${ledgerRecordName(later.append)} at revision ${later.revision}, not after ${ledgerRecordName(newest.append)} at ${newest.revision}`,
      );
    }
  }
  return problems;
}

/** Writers number records without gaps, so a gap means a missing sample. */
function auditRecordNumbers(
  appends: readonly LedgerWrite[],
  entries: readonly LedgerEntry[],
): Pick<LedgerAudit, 'unaccounted' | 'repeated'> {
  const appended = Map.groupBy(appends, ({ record }) => record);
  const [first = 1, highest = 0] = [appends[0]?.record, appends.at(-1)?.record];
  const missing = Array.from({ length: highest - first + 1 }, (_, index) => first + index).filter(
    (number) => !appended.has(number),
  );
  const unknown = entries.map(({ record }) => record).filter((number) => number > highest);
  const name = (number: number): string => `record ${number}`;
  return {
    unaccounted: [...missing, ...unknown].map(name),
    repeated: [...appended].filter(([, same]) => same.length > 1).map(([number]) => name(number)),
  };
}

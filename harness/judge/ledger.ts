// Compares the outcome of every write with what was read back afterwards.
import type { LedgerRead, Sample, ScenarioRecord } from '../record/events.ts';
import { groupedBy } from '../util/grouped.ts';
import type { WritesResult } from './result.ts';
import { eventsOfType, injectedFaults } from './scenario-view.ts';

export type LedgerEntry = LedgerRead['entries'][number];

/** One write, as seen by its client. */
export interface Append extends NonNullable<Sample['append']> {
  /** The earliest time at which the write may have been sent. */
  readonly beganMs: number;
  /** The latest time at which the client learned the outcome of the write. */
  readonly endedMs: number;
  /** The HTTP status, if the server refused the write. */
  readonly status?: number | undefined;
}

/** The writes of a scenario, compared with the stored records. Lists name a record by number and key, such as "record 17 (k1)". */
export interface LedgerAccount extends Omit<WritesResult, 'acknowledged' | 'refused' | 'indeterminate'> {
  readonly acknowledged: readonly Append[];
  readonly refused: readonly Append[];
  readonly indeterminate: readonly Append[];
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
export function appendsOf({ events }: ScenarioRecord): Append[] {
  return eventsOfType(events, 'sample')
    .flatMap(({ append, atMs, durationMs, failure, status }): Append[] => {
      if (!append) return [];
      const refusedWith = failure === 'status' ? status : undefined;
      return [{ ...append, beganMs: atMs, endedMs: atMs + durationMs, status: refusedWith }];
    })
    .toSorted((one, other) => one.record - other.record);
}

/** Returns the final read of a scenario's ledger, plus the records that earlier reads had fetched and removed. */
export function ledgerReadOf({ events }: ScenarioRecord): LedgerRead | undefined {
  const readings = eventsOfType(events, 'ledger.read');
  const last = readings.at(-1);
  const earlier = readings.slice(0, -1).filter(({ removed }) => removed);
  return last && { ...last, entries: [...earlier, last].flatMap(({ entries }) => entries) };
}

/** Summarizes the writes for result.json. Returns undefined if nothing was written or read back. */
export function writesOf(record: ScenarioRecord): WritesResult | undefined {
  const appends = appendsOf(record);
  const read = ledgerReadOf(record);
  if (appends.length === 0 || !read) return undefined;
  const account = accountOf(appends, read);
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
export function accountOf(
  appends: readonly Append[],
  { entries: all, atMs }: Pick<LedgerRead, 'entries' | 'atMs'>,
): LedgerAccount {
  // The ledger may have been in use before the scenario began.
  const first = appends[0]?.record ?? 1;
  const entries = all.filter(({ record }) => record >= first);
  const kept = new Map(
    [...groupedBy(entries, nameOf)].map(([name, found]) => [name, found.map(({ revision }) => revision)]),
  );
  const isKept = (one: LedgerEntry | Append): boolean => kept.has(nameOf(one));
  const withOutcome = (outcome: Append['outcome']): Append[] =>
    appends.filter((one) => one.outcome === outcome);
  const acknowledged = withOutcome('acknowledged');
  const refused = withOutcome('refused');
  const indeterminate = withOutcome('indeterminate');
  const refusedKept = refused.filter(isKept);
  return {
    acknowledged,
    refused,
    indeterminate,
    indeterminateKept: indeterminate.filter(isKept).length,
    lost: acknowledged.filter((one) => one.endedMs < atMs && !isKept(one)).map(nameOf),
    duplicated: [...kept].filter(([, revisions]) => revisions.length > 1).map(([name]) => name),
    reordered: [...movedRecords(acknowledged, kept), ...overtakenRecords(appends, kept)],
    refusedKept: refusedKept.filter(({ status }) => status !== undefined).map(nameOf),
    unsentKept: refusedKept.filter(({ status }) => status === undefined).map(nameOf),
    ...numberingOf(appends, entries),
  };
}

/**
 * Returns the acknowledged records that a restore of etcd is expected to drop: the records written between the snapshot and the restore.
 */
export function forgottenIn(record: ScenarioRecord, acknowledged: readonly Append[]): ReadonlySet<string> {
  const forgotten = injectedFaults(record).flatMap(({ effect, injected }) => {
    const { etcdRestoredTo = Infinity } = effect ?? {};
    return acknowledged.filter(
      ({ beganMs, revision = 0 }) => revision > etcdRestoredTo && beganMs < injected.fromMs,
    );
  });
  return new Set(forgotten.map(nameOf));
}

function nameOf({ record, key }: Pick<LedgerEntry, 'record' | 'key'>): string {
  return `record ${record} (${key})`;
}

/** Describes the records that are stored at another revision than was acknowledged, and so are not the object that the client wrote. */
function movedRecords(
  acknowledged: readonly Append[],
  kept: ReadonlyMap<string, readonly number[]>,
): string[] {
  return acknowledged.flatMap((append) => {
    const { revision } = append;
    const found = kept.get(nameOf(append));
    if (revision === undefined || !found || found.includes(revision)) return [];
    return [`${nameOf(append)} acknowledged at revision ${revision}, found at ${found.join(', ')}`];
  });
}

interface Placed {
  readonly append: Append;
  readonly revision: number;
}

/**
 * Checks the real-time order for each key (linearizability, as far as a client can see it): a write that started after
 * another was acknowledged must have a higher revision. Concurrent writes may be stored in either order.
 */
function overtakenRecords(
  appends: readonly Append[],
  kept: ReadonlyMap<string, readonly number[]>,
): string[] {
  const placed = appends.flatMap((append): Placed[] => {
    const revision = append.revision ?? kept.get(nameOf(append))?.[0];
    return revision === undefined ? [] : [{ append, revision }];
  });
  return [...groupedBy(placed, ({ append }) => append.key).values()].flatMap(overtakenOfKey);
}

function overtakenOfKey(placed: readonly Placed[]): string[] {
  const byStart = placed.toSorted((one, other) => one.append.beganMs - other.append.beganMs);
  const byEnd = placed
    .filter(({ append }) => append.outcome === 'acknowledged')
    .toSorted((one, other) => one.append.endedMs - other.append.endedMs);
  const findings: string[] = [];
  let newest: Placed | undefined;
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
      findings.push(
        `${nameOf(later.append)} at revision ${later.revision}, not after ${nameOf(newest.append)} at ${newest.revision}`,
      );
    }
  }
  return findings;
}

/** Writers number records without gaps, so a gap means a missing sample. */
function numberingOf(
  appends: readonly Append[],
  entries: readonly LedgerEntry[],
): Pick<LedgerAccount, 'unaccounted' | 'repeated'> {
  const appended = groupedBy(appends, ({ record }) => record);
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

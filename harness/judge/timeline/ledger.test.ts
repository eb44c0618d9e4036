// The ledger, tested with simulated stores that keep or lose writes.
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { auditLedger, type LedgerWrite, type LedgerEntry } from './ledger.ts';

interface Write {
  readonly gapMs: number;
  readonly tookMs: number;
  /** When the store wrote it, as a share of that time. */
  readonly moment: number;
  readonly outcome: LedgerWrite['outcome'];
  /** Whether the store carried out a write with an indeterminate outcome. */
  readonly carriedOut: boolean;
}

const anyWrite = fc.record<Write>({
  gapMs: fc.integer({ min: 1, max: 50 }),
  tookMs: fc.integer({ min: 1, max: 400 }),
  moment: fc.double({ min: 0, max: 1, noNaN: true }),
  outcome: fc.constantFrom('acknowledged', 'acknowledged', 'acknowledged', 'refused', 'indeterminate'),
  carriedOut: fc.boolean(),
});

/** A store that writes each record once, between request and response, with increasing revisions. */
function correctStore(writes: readonly Write[]): {
  appends: LedgerWrite[];
  entries: LedgerEntry[];
  atMs: number;
} {
  let beganMs = 0;
  const placed = writes.map(({ gapMs, tookMs, moment, outcome, carriedOut }, index) => {
    beganMs += gapMs;
    const isWritten = outcome === 'acknowledged' || (outcome === 'indeterminate' && carriedOut);
    const endedMs = beganMs + tookMs;
    const record = index + 1;
    const append = { key: `k${record % 3}`, record, outcome, beganMs, endedMs };
    return { append, isWritten, writtenMs: beganMs + moment * tookMs };
  });
  const written = placed
    .filter(({ isWritten }) => isWritten)
    .toSorted((one, other) => one.writtenMs - other.writtenMs);
  const revisions = new Map(written.map(({ append }, index) => [append.record, 100 + 3 * index]));
  const appends = placed.map(({ append }): LedgerWrite => {
    const revision = revisions.get(append.record);
    const hasRevision = append.outcome === 'acknowledged' && revision !== undefined;
    return hasRevision ? { ...append, revision } : append;
  });
  const entries = written.map(({ append: { key, record } }) => ({
    key,
    record,
    revision: revisions.get(record) ?? 0,
  }));
  return { appends, entries, atMs: Math.max(0, ...appends.map(({ endedMs }) => endedMs)) + 1 };
}

const CLEAN = {
  lost: [],
  duplicated: [],
  reordered: [],
  refusedKept: [],
  unsentKept: [],
  unaccounted: [],
  repeated: [],
};

describe('a ledger', () => {
  test('of a correct store has no findings, even with concurrent writes', async () => {
    await fc.assert(
      fc.property(fc.array(anyWrite, { maxLength: 40 }), (writes) => {
        const { appends, ...read } = correctStore(writes);
        const account = auditLedger(appends, read);
        expect(account).toMatchObject(CLEAN);
        const { acknowledged, refused, indeterminate, indeterminateKept } = account;
        expect(acknowledged.length + refused.length + indeterminate.length).toBe(writes.length);
        expect(acknowledged.length + indeterminateKept).toBe(read.entries.length);
      }),
    );
  });

  test('reports exactly the missing acknowledged records as lost', async () => {
    await fc.assert(
      fc.property(fc.array(anyWrite, { maxLength: 40 }), fc.func(fc.boolean()), (writes, isGone) => {
        const { appends, entries, atMs } = correctStore(writes);
        const gone = new Set(entries.filter(({ record }) => isGone(record)).map(({ record }) => record));
        const left = entries.filter(({ record }) => !gone.has(record));
        const expected = appends.filter(
          ({ record, outcome }) => gone.has(record) && outcome === 'acknowledged',
        );
        const account = auditLedger(appends, { entries: left, atMs });
        expect(account.lost).toEqual(expected.map(({ record, key }) => `record ${record} (${key})`));
        expect(account.reordered).toEqual([]);
      }),
    );
  });

  test('reports a record that is stored before an earlier one with the same key', async () => {
    await fc.assert(
      fc.property(fc.array(anyWrite, { minLength: 2, maxLength: 30 }), (writes) => {
        const { appends, entries, atMs } = correctStore(writes);
        const pair = orderedPair(appends);
        fc.pre(pair !== undefined);
        const { earlier, later } = pair;
        const swapped = appends.map((one) => {
          if (one === earlier) return { ...one, revision: later.revision };
          return one === later ? { ...one, revision: earlier.revision } : one;
        });
        const revisions = new Map(swapped.map(({ record, revision }) => [record, revision]));
        const moved = entries.map((one) => ({ ...one, revision: revisions.get(one.record) ?? one.revision }));
        const { reordered } = auditLedger(swapped, { entries: moved, atMs });
        expect(reordered.some((name) => name.startsWith(`record ${later.record} (`))).toBe(true);
      }),
    );
  });

  test('accepts any order of concurrent records', () => {
    const overlapping = [append(1, 0, 50, { revision: 8 }), append(4, 49, 90, { revision: 7 })];
    expect(overtaken(overlapping)).toEqual([]);
    const apart = [append(1, 0, 50, { revision: 8 }), append(4, 51, 90, { revision: 7 })];
    expect(overtaken(apart)).toEqual(['record 4 (k1) at revision 7, not after record 1 (k1) at 8']);
  });

  test('orders an indeterminate record only after records acknowledged before it', () => {
    const indeterminate = { outcome: 'indeterminate' } as const;
    const appends = [append(1, 0, 5, { revision: 8 }), append(4, 10, 90, indeterminate)];
    const found = (revision: number): readonly string[] =>
      auditLedger(appends, { atMs: 1000, entries: [entry(1, 8), entry(4, revision)] }).reordered;
    expect(found(7)).toHaveLength(1);
    // It may have been stored long after its client gave up.
    expect(found(900)).toEqual([]);
    const followed = [append(1, 0, 5, indeterminate), append(4, 10, 90, { revision: 8 })];
    expect(auditLedger(followed, { atMs: 1000, entries: [entry(1, 900), entry(4, 8)] }).reordered).toEqual(
      [],
    );
  });

  test('distinguishes stored records that the server refused from those that were never sent', () => {
    const appends = [
      append(1, 0, 5, { outcome: 'refused', status: 403 }),
      append(2, 10, 15, { outcome: 'refused' }),
    ];
    const account = auditLedger(appends, { atMs: 1000, entries: [entry(1, 8), entry(2, 9)] });
    expect(account).toMatchObject({ refusedKept: ['record 1 (k1)'], unsentKept: ['record 2 (k2)'] });
  });

  test('identifies a record by its number and its key', () => {
    const read = { atMs: 1000, entries: [{ record: 1, key: 'k2', revision: 8 }] };
    expect(auditLedger([append(1, 0, 5, { revision: 8 })], read).lost).toEqual(['record 1 (k1)']);
  });

  test('does not count a record as lost if it was acknowledged after the read had started', () => {
    const read = { atMs: 5, entries: [] };
    expect(auditLedger([append(1, 0, 5, { revision: 8 })], read).lost).toEqual([]);
  });

  test('reports numbers that were used by two writers', () => {
    const appends = [append(1, 0, 5, { revision: 8 }), append(1, 10, 15, { revision: 9 })];
    expect(auditLedger(appends, { atMs: 1000, entries: [] }).repeated).toEqual(['record 1']);
  });

  test('reports numbers without an outcome, also above the highest one with an outcome', () => {
    const appends = [append(1, 0, 5, { revision: 8 }), append(3, 10, 15, { revision: 9 })];
    const read = { atMs: 1000, entries: [entry(1, 8), entry(3, 9), entry(5, 10)] };
    expect(auditLedger(appends, read).unaccounted).toEqual(['record 2', 'record 5']);
  });
});

function append(
  record: number,
  beganMs: number,
  endedMs: number,
  more: Partial<LedgerWrite> = {},
): LedgerWrite {
  return { record, key: `k${record % 3}`, outcome: 'acknowledged', beganMs, endedMs, ...more };
}

function entry(record: number, revision: number): LedgerEntry {
  return { record, key: `k${record % 3}`, revision };
}

function overtaken(appends: readonly LedgerWrite[]): readonly string[] {
  const entries = appends.map(({ key, record, revision = 0 }) => ({ key, record, revision }));
  return auditLedger(appends, { entries, atMs: 1000 }).reordered;
}

/** Two acknowledged records with the same key, the later one sent after the earlier one was acknowledged. */
function orderedPair(
  appends: readonly LedgerWrite[],
): { readonly earlier: LedgerWrite; readonly later: LedgerWrite } | undefined {
  const acknowledged = appends.filter(({ outcome }) => outcome === 'acknowledged');
  for (const earlier of acknowledged) {
    const later = acknowledged.find(({ key, beganMs }) => key === earlier.key && beganMs > earlier.endedMs);
    if (later) return { earlier, later };
  }
  return undefined;
}

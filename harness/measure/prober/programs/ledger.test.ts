// The ledger writer against an API with scripted responses.
import { describe, expect, it } from 'vitest';
import { LEDGER_TIMEOUT_MS, LedgerBench } from '../../../../test/support/probes/ledger-bench.ts';
import type { LedgerAppend } from '../../../record/events.ts';

describe('the writer of the ledger', () => {
  it('writes numbered and labelled records, distributed over its keys', async () => {
    const bench = await LedgerBench.make();
    for (let record = 1; record <= 4; record += 1) {
      const { append } = await bench.append();
      expect(append).toEqual({
        key: `k${record % 3}`,
        record,
        outcome: 'acknowledged',
        revision: bench.revisionOf(record),
      });
    }
    expect(bench.records().map(({ metadata }) => metadata.labels)).toEqual(
      [1, 2, 3, 4].map((record) => ({
        'holdfast.ledger': 'try',
        'holdfast.key': `k${record % 3}`,
        'holdfast.record': String(record),
      })),
    );
    expect(bench.records()[0]?.metadata.name).toMatch(/^ledger-k1-1-./);
  });

  it('writes nothing to warm up', async () => {
    const bench = await LedgerBench.make();
    await bench.writer.warmUp?.();
    // One connection per key.
    expect(bench.api.urls).toEqual(Array(3).fill('/api/v1/namespaces/holdfast'));
    expect((await bench.append()).append?.record).toBe(1);
  });

  it.each<[number, LedgerAppend['outcome']]>([
    [400, 'refused'],
    [401, 'refused'],
    [403, 'refused'],
    [404, 'refused'],
    [422, 'refused'],
    [429, 'refused'],
    [408, 'indeterminate'],
    [409, 'indeterminate'],
    [500, 'indeterminate'],
    [503, 'indeterminate'],
    [504, 'indeterminate'],
  ])('after status %i reports the record as %s', async (status, outcome) => {
    const bench = await LedgerBench.make();
    bench.api.create = status;
    expect(await bench.append()).toMatchObject({ failure: 'status', status, append: { outcome } });
  });

  it('reports a record as refused if the connection was refused', async () => {
    const bench = await LedgerBench.make();
    await bench.api.close();
    expect(await bench.append()).toMatchObject({ failure: 'refused', append: { outcome: 'refused' } });
  });

  it.each(['lost', 'written, unanswered'] as const)(
    'reports a record without a response as indeterminate (%s)',
    async (script) => {
      const bench = await LedgerBench.make(LEDGER_TIMEOUT_MS);
      bench.api.create = script;
      expect(await bench.append()).toMatchObject({
        failure: 'timeout',
        append: { outcome: 'indeterminate' },
      });
      expect(bench.records()).toHaveLength(script === 'lost' ? 0 : 1);
    },
  );

  it('reports a record as indeterminate if the connection was reset', async () => {
    const bench = await LedgerBench.make();
    bench.api.create = 'reset';
    expect(await bench.append()).toMatchObject({ failure: 'reset', append: { outcome: 'indeterminate' } });
  });

  it('replaces the connections of all keys after a reset, once', async () => {
    const bench = await LedgerBench.make();
    await bench.writer.warmUp?.();
    bench.api.create = 'reset';
    await bench.append();
    bench.api.create = 'good';
    const connected: boolean[] = [];
    while (connected.length < 6) connected.push((await bench.append()).connectMs !== undefined);
    expect(connected).toEqual([true, true, true, false, false, false]);
  });

  it('does not accept the response to another request', async () => {
    const bench = await LedgerBench.make();
    bench.api.create = 'another answer';
    expect(await bench.append()).toMatchObject({ failure: 'other', append: { outcome: 'indeterminate' } });
  });

  it('reports records that were never sent as refused, and never retries', async () => {
    const bench = await LedgerBench.make(LEDGER_TIMEOUT_MS);
    bench.api.create = 'written, unanswered';
    const readings = await Promise.all([1, 2, 3, 4, 5, 6].map(() => bench.append()));
    // Three keys with one connection each, on which the second record waits for the first.
    const outcomes = readings.map(({ append }) => append?.outcome);
    expect(outcomes).toEqual([
      ...Array<string>(3).fill('indeterminate'),
      ...Array<string>(3).fill('refused'),
    ]);
    bench.api.create = 'good';
    expect((await bench.append()).append).toMatchObject({ record: 7, outcome: 'acknowledged' });
    expect(bench.recordNumbers()).toEqual([1, 2, 3, 7]);
    expect(bench.api.creates).toBe(4);
  });
});

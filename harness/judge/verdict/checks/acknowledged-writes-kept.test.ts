import { describe, expect, test } from 'vitest';
import { goodRun, MOMENTS } from '../../../../test/fixtures/runs/good-run.ts';
import { LEDGER_RUNS } from '../../../../test/fixtures/runs/ledger-runs.ts';
import { recordOf } from '../../../../test/fixtures/runs/record-of.ts';
import type { JournalEvent } from '../../../record/events.ts';
import { ledgerWritesOf, summarizeWrites } from '../../timeline/ledger.ts';
import { acknowledgedWritesKept } from './acknowledged-writes-kept.ts';

/** etcd is restored from a snapshot in the place of the fault. `gone` are the numbers of the records that are missing afterwards. */
function restoredTo(revision: number, gone: (record: number) => boolean): JournalEvent[] {
  return goodRun().map((event) => {
    if (event.type === 'fault.prepared') return { ...event, effect: { etcdRestoredTo: revision } };
    if (event.type !== 'ledger.read') return event;
    return { ...event, entries: event.entries.filter(({ record }) => !gone(record)) };
  });
}

describe('acknowledged writes', () => {
  test('are all kept in the good run', () => {
    const record = recordOf(goodRun());
    const judged = acknowledgedWritesKept.judge(record);
    expect(judged.verdict).toBe('pass');
    expect(judged.measured).toMatchObject({ value: 0 });
    const writes = summarizeWrites(record);
    expect(writes).toMatchObject({ lost: [], duplicated: [], reordered: [] });
    expect(writes?.indeterminateKept).toBe(1);
    expect(judged.explanation).toContain(`${writes?.acknowledged} acknowledged records read back from`);
  });

  test('are counted when lost, and the first ones are named', () => {
    const lost = LEDGER_RUNS.find(({ wrong }) => wrong.includes('restored to an earlier state'));
    const record = recordOf(lost?.events() ?? []);
    const { explanation, measured } = acknowledgedWritesKept.judge(record);
    const names = summarizeWrites(record)?.lost ?? [];
    expect(names.slice(0, 2)).toEqual(['record 30 (k2)', 'record 31 (k3)']);
    expect(explanation).toContain(
      `${names.length} records acknowledged but missing: record 30 (k2); record 31 (k3); record 32 (k0) and ${names.length - 3} more.`,
    );
    expect(measured?.value).toBe(names.length);
  });

  test('are missing from the result when the ledger was not read back', () => {
    expect(summarizeWrites(recordOf(goodRun().filter(({ type }) => type !== 'ledger.read')))).toBeUndefined();
  });

  describe('after etcd was restored from a snapshot', () => {
    const appends = ledgerWritesOf(recordOf(goodRun()));
    const last = appends.findLast(({ endedMs }) => endedMs < MOMENTS.faultFromMs)?.record ?? 0;
    const snapshot = appends.find(({ record }) => record === 10)?.revision ?? 0;

    test('may be missing if they are younger than the snapshot, and are all named', () => {
      const record = recordOf(restoredTo(snapshot, (number) => number > 10 && number <= last));
      const { verdict, explanation, measured } = acknowledgedWritesKept.judge(record);
      expect([verdict, measured?.value]).toEqual(['pass', last - 10]);
      expect(explanation).toContain(`only the ${last - 10} written after the snapshot of etcd missing`);
      expect(summarizeWrites(record)?.lost).toHaveLength(last - 10);
    });

    test.each([
      [
        'one from before the snapshot',
        (number: number) => number > 9 && number <= last,
        'acknowledged but missing: record 10',
      ],
      [
        'one from after the restore',
        (number: number) => number > 10 && number !== last + 40,
        'acknowledged but missing',
      ],
      ['none', () => false, 'still served: record 11'],
    ])('are not as expected if %s is missing', (_, gone, explanation) => {
      const judged = acknowledgedWritesKept.judge(recordOf(restoredTo(snapshot, gone)));
      expect(judged.verdict).toBe('fail');
      expect(judged.explanation).toContain(explanation);
    });
  });
});

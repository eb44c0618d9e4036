// A function probe discards the calls that fail while its process is blocked.
import { expect, test } from 'vitest';
import { injectedFaults } from '../../../harness/judge/timeline/scenario-view.ts';
import type { JournalEvent } from '../../../harness/record/events.ts';
import { renderTerminal } from '../../../harness/report/reporters/terminal.ts';
import { summarizeScenario } from '../../../harness/run/handle/summary.ts';
import { journalRecord, reportOfRecord } from './stored.ts';

test.each(['orders outage 5s', 'orders availability 99%'])(
  'discarded failures do not keep the limit %s',
  (limit) => {
    const record = journalRecord('applications/power-cut');
    const fromMs = (injectedFaults(record)[0]?.beganMs ?? NaN) + 500;
    let calls = 0;
    const events = record.events.map((event): JournalEvent => {
      if (event.type === 'machine') return { ...event, busyCores: 0.5 };
      if (event.type !== 'sample' || event.probe !== 'orders') return event;
      const { probe, atMs } = event;
      return atMs >= fromMs && atMs < fromMs + 12_000 && ++calls % 2 === 0
        ? { type: 'sample.discarded', probe, atMs }
        : { type: 'sample', probe, atMs, ok: true, durationMs: 1, lateMs: 0 };
    });
    const report = reportOfRecord({ ...record, started: { ...record.started, limits: [limit] }, events });
    const [result] = report.result.scenarios;
    expect(result?.verdict).toBe('inconclusive');
    expect(`${result && summarizeScenario(result)}${renderTerminal(report, { isBrief: true })}`).not.toMatch(
      /orders: no outage|no outage of|without an outage/i,
    );
  },
);

import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { recordedWithLimit } from '../../test/fixtures/runs/recorded/read.ts';
import { injectedFaults } from '../judge/timeline/scenario-view.ts';
import type { JournalEvent } from '../record/events.ts';
import type { RunClock } from '../util/clock.ts';
import { scenario } from './definition.ts';
import { createCertainFailureTest, followNextScenario } from './early-end.ts';

const LIMIT = 'api outage 15s';
const definition = scenario({ hypothesis: 'It holds.', faults: {}, body: () => Promise.resolve() });

/** Writes a recorded journal again, and returns the seconds after the fault at which the wait ends, with the notes. */
function replay(limits: readonly string[]): { readonly seconds?: number; readonly notes: JournalEvent[] } {
  const [record] = recordedWithLimit('../cases/haproxy-checks-every-10s', LIMIT).scenarios;
  const [fault] = record ? injectedFaults(record) : [];
  if (!record || !fault) throw new Error('no fault');
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-early-end-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const journal = join(folder, 'journal.jsonl');
  writeFileSync(journal, `${JSON.stringify({ ...record.run, lint: { accept: [] } })}\n`);
  const notes: JournalEvent[] = [];
  let nowMs = 0;
  const hasFailed = createCertainFailureTest({
    definition,
    limits,
    recordSoFar: followNextScenario(journal, record.run.topology),
    recorder: { append: (event) => notes.push(event) },
    clock: { now: () => nowMs } as RunClock,
  });
  for (const event of [record.started, ...record.events]) {
    if (event.type === 'fault.healed') break;
    appendFileSync(journal, `${JSON.stringify(event)}\n`);
    nowMs = Math.max(nowMs, event.atMs);
    if (hasFailed(fault.injected.fromMs)) return { seconds: (nowMs - fault.injected.fromMs) / 1000, notes };
  }
  return { notes };
}

test('the wait for a slow balancer ends a few seconds after the limit, and says so', () => {
  const { seconds, notes } = replay([LIMIT]);
  expect(seconds).toBeGreaterThan(17);
  expect(seconds).toBeLessThan(22);
  expect(notes).toMatchObject([
    { isCaveat: true, text: expect.stringContaining('limit of 15.0 s') as unknown },
  ]);
});

test('without a limit, the scenario is not judged while it runs', () => {
  expect(replay([])).toEqual({ notes: [] });
});

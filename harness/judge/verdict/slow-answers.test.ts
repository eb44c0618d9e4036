import { expect, test } from 'vitest';
import { goodRun } from '../../../test/fixtures/runs/good-run.ts';
import { recordOf } from '../../../test/fixtures/runs/record-of.ts';
import { selectProbes } from '../../measure/probes/selection.ts';
import type { JournalEvent, Sample, ScenarioRecord } from '../../record/events.ts';
import { limitsKept } from './checks/limits-kept.ts';
import { probeResults } from '../assembly/probe-results.ts';
import { probeSeriesOf } from '../timeline/scenario-view.ts';

const PROBE = 'api-read-patient';

/** @param answers one every 500 ms: how long it took, or that it failed */
function recordWith(answers: readonly (number | 'refused')[], limit?: string): ScenarioRecord {
  const record = recordOf(goodRun());
  const { started, run } = record;
  const probes = selectProbes(run, { only: [PROBE] });
  const samples = answers.map((answer, index): Sample => {
    const result =
      answer === 'refused' ? { ok: false, failure: answer, durationMs: 1 } : { ok: true, durationMs: answer };
    return { type: 'sample', probe: PROBE, atMs: started.atMs + 500 * index, lateMs: 0, ...result };
  });
  const events: JournalEvent[] = [{ type: 'probes.started', atMs: started.atMs, probes }, ...samples];
  return { ...record, events, started: { ...started, ...(limit !== undefined && { limits: [limit] }) } };
}

const SLOW = [5, 5, 3_100, 2_600, 2_100, 1_600, 1_100, 600, 5];

test('answers that come later than clients wait are an outage of their own, with their true latency', () => {
  const record = recordWith(SLOW);
  expect(probeSeriesOf(record)[0]?.streaks).toMatchObject([
    { lowerMs: 2_000, upperMs: 3_000, failureKinds: new Map([['slow', 5]]) },
  ]);
  expect(probeResults(record)).toMatchObject([{ failures: 0, latencyMs: { max: 3_100 } }]);
});

test('requests that fail are not slow', () => {
  expect(probeSeriesOf(recordWith([5, 'refused', 'refused', 5]))[0]?.streaks).toEqual([]);
});

test.each([
  ['api-latency outage 1s', 'fail'],
  ['api-latency outage 4s', 'pass'],
])('the limit "%s" gives %s', (limit, verdict) => {
  expect(limitsKept.judge(recordWith(SLOW, limit)).verdict).toBe(verdict);
});

import { describe, expect, test } from 'vitest';
import { goodRun } from '../../../fixtures/runs/good-run.ts';
import { reportOf } from '../../../fixtures/runs/record-of.ts';
import { plain } from '../reporters/sections/blocks.ts';
import { sinceLastTime } from './last-time.ts';
import { type Night, nightOf } from './measures.ts';

const night = nightOf(reportOf(goodRun()).result);

function runWith(takeover: number, verdict: 'pass' | 'fail' = 'pass'): Night {
  return { ...night, scenarios: night.scenarios.map((one) => ({ ...one, verdict, measures: { takeover } })) };
}

/** The newest first. */
function earlier(takeovers: readonly number[], verdict: 'pass' | 'fail' = 'pass'): Night[] {
  return takeovers.map((takeover, index) => {
    const startedAt = new Date(Date.parse(night.startedAt) - (index + 1) * 86_400_000).toISOString();
    return { ...runWith(takeover, verdict), id: `${index}`, startedAt };
  });
}

const textOf = (now: Night, before: readonly Night[]): string =>
  sinceLastTime(now, before).texts.map(plain).join(' ');

const USUAL = Array.from({ length: 19 }, (_, index) => 3000 + index * 20);

describe('since last time', () => {
  test('a run is worse if a scenario failed that had passed', () => {
    const { isWorse } = sinceLastTime(runWith(3100, 'fail'), earlier([3100]));
    expect(isWorse).toBe(true);
    expect(textOf(runWith(3100, 'fail'), earlier([3100]))).toBe(
      'Worse than last time power-off-vip-holder failed, but passed before.',
    );
  });

  test('a run is worse if clients waited significantly longer', () => {
    expect(textOf(runWith(4800), earlier(USUAL))).toBe(
      'Worse than last time takeover in power-off-vip-holder 4.8 s, usually 3.2 s.',
    );
  });

  test('a run is not worse if it is as usual, or failed before too', () => {
    expect(textOf(runWith(3100), earlier(USUAL))).toBe('Not worse than the last 19 runs.');
    expect(textOf(runWith(3100, 'fail'), earlier(USUAL, 'fail'))).toBe('Not worse than the last 19 runs.');
  });

  test('times are not compared with too few runs', () => {
    expect(textOf(runWith(60_000), earlier([3100]))).toBe(
      'No new failures since the last run (2026-01-30 06:27 UTC); too few runs for a trend.',
    );
  });

  test('a failure of a scenario that no earlier run had is not compared', () => {
    const now = runWith(3100);
    const scenarios = [
      ...now.scenarios,
      { name: 'soak', verdict: 'fail', retried: false, measures: {} } as const,
    ];
    expect(textOf({ ...now, scenarios }, earlier([3100]))).toBe(
      'Not compared: no earlier run has a result for soak, which failed.',
    );
  });

  test('nothing is said without an earlier run of the same scenarios', () => {
    const other = earlier([3100]).map((one) => ({ ...one, scenarios: [] }));
    expect(sinceLastTime(runWith(3100), other).texts).toEqual([]);
    expect(sinceLastTime(runWith(3100)).texts).toEqual([]);
  });
});

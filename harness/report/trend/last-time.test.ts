import { describe, expect, test } from 'vitest';
import { goodRun } from '../../../test/fixtures/runs/good-run.ts';
import { reportOf } from '../../../test/fixtures/runs/record-of.ts';
import { checkRunForRegressions } from './last-time.ts';
import { type TrendRun, toTrendRun } from './measures.ts';

const night = toTrendRun(reportOf(goodRun()).result);

function runWith(takeover: number, verdict: 'pass' | 'fail' = 'pass'): TrendRun {
  return { ...night, scenarios: night.scenarios.map((one) => ({ ...one, verdict, measures: { takeover } })) };
}

/** The newest first. */
function earlier(takeovers: readonly number[], verdict: 'pass' | 'fail' = 'pass'): TrendRun[] {
  return takeovers.map((takeover, index) => {
    const startedAt = new Date(Date.parse(night.startedAt) - (index + 1) * 86_400_000).toISOString();
    return { ...runWith(takeover, verdict), id: `${index}`, startedAt };
  });
}

const textsOf = (now: TrendRun, before: readonly TrendRun[]): string[] =>
  checkRunForRegressions(now, before).regressions.map(({ text }) => text);

const USUAL = Array.from({ length: 19 }, (_, index) => 3000 + index * 20);

describe('since last time', () => {
  test('a run is worse if a scenario failed that had passed', () => {
    expect(textsOf(runWith(3100, 'fail'), earlier([3100]))).toEqual([
      'power-off-vip-holder has a new failure (verdict).',
    ]);
  });

  test('a run is worse if clients waited significantly longer', () => {
    expect(textsOf(runWith(4800), earlier(USUAL))).toEqual([
      'power-off-vip-holder: takeover went from 3.4 s to 4.8 s (tolerated: 4.4 s).',
    ]);
  });

  test('a run is not worse if it is as usual, or failed before too', () => {
    for (const verdict of ['pass', 'fail'] as const)
      expect(checkRunForRegressions(runWith(3100, verdict), earlier(USUAL, verdict))).toMatchObject({
        regressions: [],
        isCompared: true,
        notCompared: [],
      });
  });

  test('a lasting regression is still worse', () => {
    expect(checkRunForRegressions(runWith(60_000), earlier([60_000, 60_000, 3100])).regressions).toHaveLength(
      1,
    );
  });

  test('a failure of a scenario that no earlier run had is not compared', () => {
    const now = runWith(3100);
    const scenarios = [
      ...now.scenarios,
      { name: 'soak', verdict: 'fail', retried: false, measures: {} } as const,
    ];
    expect(checkRunForRegressions({ ...now, scenarios }, earlier([3100]))).toMatchObject({
      regressions: [],
      notCompared: ['soak'],
    });
  });

  test('nothing is compared without an earlier run of the same scenarios', () => {
    const other = earlier([3100]).map((one) => ({ ...one, scenarios: [] }));
    expect(checkRunForRegressions(runWith(3100), other).isCompared).toBe(false);
    expect(checkRunForRegressions(runWith(3100)).isCompared).toBe(false);
  });
});

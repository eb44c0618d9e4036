import { describe, expect, test } from 'vitest';
import { goodRun } from '../../../test/fixtures/runs/good-run.ts';
import { reportOf } from '../../../test/fixtures/runs/record-of.ts';
import { type TrendRun, toTrendRun } from './measures.ts';
import { computeTrend, type TrendRow } from './trend.ts';

const night = toTrendRun(reportOf(goodRun()).result);

/** One night per takeover time, on consecutive days. */
function nights(takeovers: readonly number[], change: Partial<TrendRun> = {}): TrendRun[] {
  return takeovers.map((takeover, index) => ({
    ...night,
    id: `night-${index}`,
    startedAt: new Date(Date.parse(night.startedAt) + index * 86_400_000).toISOString(),
    scenarios: night.scenarios.map((one) => ({ ...one, measures: { takeover } })),
    ...change,
  }));
}

function rowOf(takeovers: readonly number[], newest = 1): TrendRow | undefined {
  return computeTrend(nights(takeovers), { last: 30, newest })?.rows[0];
}

const USUAL = Array.from({ length: 19 }, (_, index) => 2700 + index * 50);

test('the measures of a run include the takeover and the outages of clients', () => {
  expect(night.scenarios[0]?.measures).toMatchObject({ takeover: 3480, 'service outage': 0 });
  expect(night.scenarios[0]?.measures['API outage']).toBeCloseTo(3398, -1);
});

test('the measure "time down" counts only outages after the fault', () => {
  const { result } = reportOf(goodRun());
  const waited = result.scenarios.map((one) => ({ ...one, finishedAtMs: (one.finishedAtMs ?? 0) + 60_000 }));
  const before = result.scenarios.map((one) => ({
    ...one,
    outages: [
      ...one.outages,
      { probe: 'api-vip-new', startMs: 1, endMs: 900, lowerMs: 800, upperMs: 1000, failures: 9 },
    ],
  }));
  const [scenario] = night.scenarios;
  expect(scenario?.measures['time down']).toBeCloseTo(scenario?.measures['API outage'] ?? NaN);
  expect(toTrendRun({ ...result, scenarios: waited }).scenarios[0]?.measures).toEqual(scenario?.measures);
  expect(toTrendRun({ ...result, scenarios: before }).scenarios[0]?.measures).toEqual(scenario?.measures);
});

describe('the newest night', () => {
  test('is worse if it is much slower than nineteen others', () => {
    expect(rowOf([...USUAL, 4800])).toMatchObject({ state: 'worse', pastMedian: 3150, freshMedian: 4800 });
  });

  test('is steady if it is only slightly slower than all others', () => {
    expect(rowOf([...USUAL, 3700])?.state).toBe('steady');
  });

  test('is steady if others were as slow', () => {
    expect(rowOf([3000, 5000, ...USUAL, 4800])?.state).toBe('steady');
  });

  test.each([1, 3])('needs one earlier night, with --newest %i', (newest) => {
    expect(rowOf([3000, 28_500], newest)?.state).toBe('worse');
    expect(rowOf([28_500], newest)?.state).toBe('not enough data');
  });

  test.each([{ topology: 'three-etcd' }, { profile: 'release-v1.36.2' }, { provider: 'vagrant' }])(
    'is never compared with runs of another kind: %j',
    (change) => {
      const latest = nights([9000]).map((one) => ({ ...one, startedAt: '2027-01-01T00:00:00.000Z' }));
      const all = [...nights(USUAL, change), ...latest];
      expect(computeTrend(all, { last: 30, newest: 1 })?.past).toEqual([]);
      expect(computeTrend(all, { last: 30, newest: 1, against: 'night-1' })?.past).toEqual([]);
    },
  );

  test('can be compared with a single given run', () => {
    const trend = computeTrend(nights([3000, 9000, 3100]), { last: 30, newest: 1, against: 'night-1' });
    expect(trend?.past.map(({ id }) => id)).toEqual(['night-1']);
    expect(trend?.rows[0]).toMatchObject({ pastMedian: 9000, freshMedian: 3100 });
  });
});

test('a scenario is flaky if its verdict changes or it was retried', () => {
  const mixed = nights([3000, 3100, 3200]).map((one, index) => ({
    ...one,
    scenarios: one.scenarios.map(
      (scenario) => ({ ...scenario, verdict: index === 1 ? 'fail' : scenario.verdict }) as const,
    ),
  }));
  expect(computeTrend(mixed, { last: 30, newest: 1 })?.flaky).toMatchObject([
    { verdicts: ['pass', 'fail', 'pass'], retries: 0 },
  ]);
  expect(computeTrend(nights([3000, 3100]), { last: 30, newest: 1 })?.flaky).toEqual([]);
});

test('a scenario that has begun to fail and keeps failing is not flaky', () => {
  const broken = nights([3000, 3100, 3200]).map((one, index) => ({
    ...one,
    scenarios: one.scenarios.map(
      (scenario) => ({ ...scenario, verdict: index > 0 ? 'fail' : 'pass' }) as const,
    ),
  }));
  expect(computeTrend(broken, { last: 30, newest: 1 })).toMatchObject({
    flaky: [],
    regressions: [{ kind: 'failure' }],
  });
});

import { describe, expect, test } from 'vitest';
import { changed, failed, isBetween } from '../../../fixtures/runs/altered.ts';
import { FOUND } from '../../../fixtures/runs/found-topology.ts';
import { goodRun, HOLDER, MOMENTS, SUCCESSOR } from '../../../fixtures/runs/good-run.ts';
import { recordOf } from '../../../fixtures/runs/record-of.ts';
import type { ClusterTimers } from '../../design/topology.ts';
import type { Prediction } from '../expectations/expectations.ts';
import { seriesOf } from '../scenario-view.ts';
import { compareScheduling, compareVip } from '../expectations/comparison-of-states.ts';
import { capabilityOf, compareSeries, type Comparison } from '../expectations/comparison.ts';
import { type FaultSpan, faultSpans } from '../expectations/fault-spans.ts';

const SPAN: FaultSpan = {
  fromMs: 64_310,
  toMs: 64_352,
  untilMs: 95_000,
  nextFaultMs: Infinity,
  effects: [],
  predictions: [],
  apartUntilMs: 95_000,
  starved: [],
};

describe('a series that must fail', () => {
  test('fails its check if it succeeds, and the successes are counted', () => {
    expect(compare('logapi-10-10-103-96.node', { settled: false, transitionMs: 1_000 })).toMatchObject({
      verdict: 'fail',
      text: expect.stringMatching(
        /^logapi-10-10-103-96.node answered 10\d\d ms after the fault \(and 29\d more times\)/,
      ) as string,
    });
  });

  test('passes its check if it fails', () => {
    const untilMs = MOMENTS.apiserverBackMs - 10;
    expect(compare(`apiserver-${HOLDER}`, { settled: false, transitionMs: 1_000 }, untilMs).verdict).toBe(
      'pass',
    );
  });

  test('is not judged if the fault was healed before the series had to fail', () => {
    expect(compare(`apiserver-${HOLDER}`, { settled: false, transitionMs: 99_000 }).verdict).toBeUndefined();
  });
});

describe('a series that must not fail', () => {
  test('is inconclusive without samples, unless the fault was shorter than the probe interval', () => {
    const record = recordOf(goodRun().filter((event) => event.type !== 'sample' || event.atMs < 64_000));
    const [series] = seriesOf(record);
    if (!series) throw new Error('no series');
    expect(compareSeries(series, predictionOf({ settled: true }), SPAN).verdict).toBe('inconclusive');
    const empty = { ...series, samples: [] };
    const prediction = predictionOf({ settled: true });
    expect(compareSeries(empty, prediction, SPAN).verdict).toBe('inconclusive');
    expect(compareSeries(empty, prediction, { ...SPAN, untilMs: SPAN.toMs + 50 }).verdict).toBeUndefined();
  });

  test('proves nothing if the fault ended before the limit, while the series was still down', () => {
    const untilMs = MOMENTS.takenOverMs - 1_000;
    const allowed = { settled: true, transitionMs: 3_879 };
    const [series] = seriesOf(recordOf(goodRun())).filter(
      ({ definition }) => definition.name === 'api-vip-new',
    );
    if (!series) throw new Error('no series');
    const healed = compareSeries(series, predictionOf(allowed), { ...SPAN, untilMs });
    expect(healed).toMatchObject({
      verdict: 'inconclusive',
      text: expect.stringMatching(
        /^api-vip-new was still down \d+ ms after the fault, when it was healed;/,
      ) as string,
    });
    const followed = compareSeries(series, predictionOf(allowed), { ...SPAN, untilMs, nextFaultMs: untilMs });
    expect(followed.verdict).toBeUndefined();
    expect(compare('api-vip-new', { settled: true, transitionMs: 1_000 }, untilMs).verdict).toBe('fail');
  });
});

test('a request that fails during the healing does not prolong an outage that was over', () => {
  const untilMs = MOMENTS.takenOverMs + 900;
  const events = changed('sample', (sample) =>
    sample.probe === 'api-vip-new' && isBetween(sample, untilMs, untilMs + 100) ? failed(sample) : sample,
  );
  const [series] = seriesOf(recordOf(events));
  if (!series) throw new Error('no series');
  expect(series.outages[0]?.lastFailedMs).toBeGreaterThan(untilMs);
  const prediction = predictionOf({ settled: true, transitionMs: 3_600 });
  expect(compareSeries(series, prediction, { ...SPAN, untilMs }).verdict).toBe('pass');
});

test('no fault is blamed for a service that was down before the first one', () => {
  const downFrom = (fromMs: number): Comparison => {
    const record = recordOf(
      changed('sample', (sample) => (isBetween(sample, fromMs, 80_000) ? failed(sample) : sample)),
    );
    const series = seriesOf(record).find(({ definition }) => definition.name === 'api-vip-new');
    const spans = faultSpans(record);
    const [span] = 'unknown' in spans ? [] : spans;
    if (!series || !span) throw new Error('no series');
    return compareSeries(series, predictionOf({ settled: true }), span);
  };
  expect(downFrom(SPAN.fromMs - 2_000).text).toMatch(/^api-vip-new was already down \d+ ms before the fault/);
  expect([downFrom(SPAN.fromMs - 2_000).verdict, downFrom(SPAN.fromMs).verdict]).toEqual(['invalid', 'fail']);
});

test('an outage just before the next fault is judged only up to that fault', () => {
  const series = seriesOf(recordOf(goodRun())).find(({ definition }) => definition.name === 'api-vip-new');
  const untilMs = (series?.outages[0]?.startMs ?? 0) + 200;
  if (!series) throw new Error('no series');
  const verdictWith = (nextFaultMs: number): unknown =>
    compareSeries(series, predictionOf({ settled: true }), { ...SPAN, untilMs, nextFaultMs }).verdict;
  expect([verdictWith(Infinity), verdictWith(untilMs)]).toEqual(['inconclusive', 'pass']);
});

describe('leases', () => {
  const record = recordOf(goodRun());
  const renewed = { settled: true, transitionMs: 23_800 };

  test('pass if renewed, fail if not, and are inconclusive if the cluster was not watched', () => {
    expect(compareScheduling(record, predictionOf(renewed), { ...SPAN, untilMs: 99_000 }).verdict).toBe(
      'pass',
    );
    const notRenewed = recordOf(goodRun().filter((event) => event.type !== 'lease' || event.atMs < 65_000));
    expect(compareScheduling(notRenewed, predictionOf(renewed), { ...SPAN, untilMs: 99_000 })).toMatchObject({
      verdict: 'fail',
      text: expect.stringContaining('The lease kube-controller-manager was not renewed') as string,
    });
    const unwatched = recordOf(
      goodRun().filter(
        (event) =>
          (event.type !== 'lease' && event.type !== 'cluster.watch') ||
          event.atMs < 65_000 ||
          (event.type === 'cluster.watch' && event.change === 'closed'),
      ),
    );
    expect(compareScheduling(unwatched, predictionOf(renewed), { ...SPAN, untilMs: 99_000 }).verdict).toBe(
      'inconclusive',
    );
  });

  test('may be renewed as rarely as the cluster is configured, and are not judged if that is unknown', () => {
    const every26s = goodRun().filter(
      (event) => event.type !== 'lease' || event.atMs < 65_000 || isBetween(event, 80_000, 84_000),
    );
    const verdictWith = (timers?: ClusterTimers): Comparison['verdict'] => {
      const run = recordOf(every26s);
      const topology = { ...run.run.topology, cluster: { ...FOUND, ...(timers && { timers }) } };
      const span = { ...SPAN, untilMs: 99_000 };
      const settled = predictionOf({ settled: true, transitionMs: 1_000 });
      return compareScheduling({ ...run, run: { ...run.run, topology } }, settled, span).verdict;
    };
    expect(verdictWith()).toBe('fail');
    expect(verdictWith({ leaseRenewDeadline: { value: 26_000, from: 'cp-1' } })).toBe('pass');
    expect(verdictWith({})).toBeUndefined();
  });

  test('fail if they are renewed although writes must fail', () => {
    const { verdict } = compareScheduling(
      record,
      predictionOf({ settled: false, transitionMs: 1_000 }),
      SPAN,
    );
    expect(verdict).toBe('fail');
    const early = { ...SPAN, untilMs: 79_000 };
    expect(
      compareScheduling(record, predictionOf({ settled: false, transitionMs: 1_000 }), early).verdict,
    ).toBe('pass');
  });

  test('are not judged if no renewal was due or they were not watched', () => {
    expect(
      compareScheduling(record, predictionOf(renewed), { ...SPAN, untilMs: 74_000 }).verdict,
    ).toBeUndefined();
    const withoutLeases = recordOf(goodRun().filter(({ type }) => type !== 'lease'));
    expect(compareScheduling(withoutLeases, predictionOf(renewed), SPAN).verdict).toBeUndefined();
  });
});

describe('the VIP', () => {
  const record = recordOf(goodRun());
  const settled = { ...SPAN, untilMs: 74_000 };
  const transitionMs = 3_879;

  test('fails with exactly one holder if two or none are expected', () => {
    const two = { ...predictionOf({ settled: false, transitionMs }), capability: 'vip-unique' };
    expect(compareVip(record, two, settled)).toMatchObject({
      verdict: 'fail',
      text: expect.stringContaining('Two hosts held the VIP for only 0 ms of 5769 ms') as string,
    });
    const none = { ...predictionOf({ settled: false, transitionMs }), capability: 'vip' };
    expect(compareVip(record, none, settled).verdict).toBe('fail');
    const one = { ...predictionOf({ settled: true, transitionMs }), capability: 'vip' };
    expect(compareVip(record, one, settled).verdict).toBe('pass');
  });
});

test('every series except the control series has an expectation', () => {
  const spans = faultSpans(recordOf(goodRun()));
  if ('unknown' in spans) throw new Error(spans.unknown);
  const predicted = spans[0]?.predictions.map(({ capability }) => capability) ?? [];
  for (const { definition } of seriesOf(recordOf(goodRun()))) {
    const capability = capabilityOf(definition);
    if (definition.capability === 'control') expect(predicted).not.toContain(capability);
    else expect(predicted).toContain(capability);
  }
  expect(predicted).toContain(`apiserver ${SUCCESSOR}`);
});

function predictionOf(change: Partial<Prediction>): Prediction {
  return {
    capability: 'any',
    expected: 'may-fail',
    because: 'why',
    settled: true,
    transitionMs: 0,
    ...change,
  };
}

function compare(probe: string, change: Partial<Prediction>, untilMs: number = SPAN.untilMs): Comparison {
  const series = seriesOf(recordOf(goodRun())).find(({ definition }) => definition.name === probe);
  if (!series) throw new Error(`no series ${probe}`);
  return compareSeries(series, predictionOf(change), { ...SPAN, untilMs });
}

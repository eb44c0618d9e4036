import { describe, expect, test } from 'vitest';
import { changed, failed, isBetween } from '../../../fixtures/runs/altered.ts';
import { FOUND } from '../../../fixtures/runs/found-topology.ts';
import { goodRun, HOLDER, MOMENTS, NODES, SUCCESSOR } from '../../../fixtures/runs/good-run.ts';
import { recordOf } from '../../../fixtures/runs/record-of.ts';
import type { ClusterTimers, ProcessName } from '../../design/topology.ts';
import type { JournalEvent } from '../../record/events.ts';
import type { Prediction } from '../expectations/expectations.ts';
import { seriesOf } from '../scenario-view.ts';
import { compareScheduling, compareVip } from '../expectations/comparison-of-states.ts';
import { capabilityOf, compareSeries, type Comparison } from '../expectations/comparison.ts';
import { expectationsFor, type FaultSpan, faultSpans } from '../expectations/fault-spans.ts';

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

describe('the span of a fault', () => {
  test('ends when healing starts, which is estimated for older records', () => {
    const spanOf = (events: readonly JournalEvent[]): FaultSpan => {
      const spans = faultSpans(recordOf(events));
      const [span] = 'unknown' in spans ? [] : spans;
      if (!span) throw new Error('no span');
      return span;
    };
    expect(spanOf(goodRun()).untilMs).toBe(MOMENTS.healedMs - 860);
    const older = changed('fault.healed', ({ type, atMs, id, by }) => ({ type, atMs, id, by }));
    expect(spanOf(older).untilMs).toBe(MOMENTS.healedMs - 3_000);
    expect(spanOf(goodRun().filter(({ type }) => type !== 'fault.healed')).untilMs).toBeGreaterThan(97_000);
  });

  test.each([false, true])(
    'ends with an attempt to heal that fails; a second one succeeds: %s',
    (isHealed) => {
      const fromMs = MOMENTS.healedMs - 5_000;
      const events = goodRun().flatMap((event): JournalEvent[] => {
        if (event.type !== 'fault.healed') return [event];
        const failed = { id: event.id, fromMs, atMs: fromMs + 1_000, reason: 'timed out' };
        return [{ type: 'healing.failed', ...failed }, ...(isHealed ? [event] : [])];
      });
      expect(faultSpans(recordOf(events))).toMatchObject([{ untilMs: fromMs }]);
    },
  );

  test('ends when another fault is injected, and the next span has the effects of both', () => {
    const events = goodRun().flatMap((event): JournalEvent[] => {
      if (event.type === 'fault.prepared') {
        return [event, { ...event, id: 'fault-2', target: NODES[0], effect: { hostsDown: [NODES[0]] } }];
      }
      if (event.type === 'fault.injected') {
        return [event, { ...event, id: 'fault-2', fromMs: 69_000, toMs: 69_040 }];
      }
      return event.type === 'fault.healed' ? [event, { ...event, id: 'fault-2' }] : [event];
    });
    const spans = faultSpans(recordOf(events));
    if ('unknown' in spans) throw new Error(spans.unknown);
    expect(spans.map(({ fromMs, untilMs, effects }) => [fromMs, untilMs, effects.length])).toEqual([
      [64_310, 69_000, 1],
      [69_000, MOMENTS.healedMs - 860, 2],
    ]);
    const writes = spans.map((span) => span.predictions.find(({ capability }) => capability === 'api-write'));
    expect(writes.map((one) => one?.expected)).toEqual(['may-fail', 'must-fail']);
    expect(expectationsFor(recordOf(events))?.find(({ capability }) => capability === 'api')).toEqual({
      capability: 'api',
      expected: 'must-fail',
      reason: `2 etcd members need 2 for quorum; ${NODES[0]} is down, 1 is left.`,
    });
  });
});

test('with several faults in a row, the worst expectation for each capability applies', () => {
  const first = { id: 'fault-0', target: SUCCESSOR };
  const events = goodRun().flatMap((event): JournalEvent[] => {
    if (event.type !== 'fault.prepared') return [event];
    const { atMs } = event;
    const effect = { processesDown: [{ host: SUCCESSOR, process: 'kubelet' as const }] };
    return [
      { ...event, ...first, atMs: atMs - 3_000, effect },
      { type: 'fault.injected', id: 'fault-0', atMs: atMs - 2_900, fromMs: atMs - 2_950, toMs: atMs - 2_940 },
      { type: 'fault.healed', id: 'fault-0', atMs: atMs - 1_000, fromMs: atMs - 1_100, by: 'scenario' },
      { type: 'steady', atMs: atMs - 500, when: 'between', ok: true, findings: [] },
      event,
    ];
  });
  const expectedOf = (some: readonly JournalEvent[]): unknown =>
    expectationsFor(recordOf(some))?.find(({ capability }) => capability === 'api');
  expect(expectedOf(events)).toMatchObject({ expected: 'may-fail' });
  expect(expectedOf(events)).toEqual(expectedOf(goodRun()));
});

describe('a second fault after the first was healed', () => {
  const SECOND_MS = 86_000;
  function apiInSecondSpan(
    more: readonly JournalEvent[],
    down: { readonly host: string; readonly process: ProcessName } = { host: SUCCESSOR, process: 'kubelet' },
  ): Prediction | undefined {
    const later = { id: 'fault-2', target: SUCCESSOR };
    const events = goodRun().flatMap((event): JournalEvent[] => {
      if (event.type === 'fault.prepared') {
        return [event, { ...event, ...later, atMs: SECOND_MS - 10, effect: { processesDown: [down] } }];
      }
      if (event.type === 'fault.injected') {
        return [event, { ...event, id: 'fault-2', fromMs: SECOND_MS, toMs: SECOND_MS + 40 }];
      }
      return [event];
    });
    const spans = faultSpans(recordOf([...events.slice(0, -4), ...more, ...events.slice(-4)]));
    if ('unknown' in spans) throw new Error(spans.unknown);
    return spans[1]?.predictions.find(({ capability }) => capability === 'api');
  }

  test('has expectations that allow for remaining effects of the first', () => {
    expect(apiInSecondSpan([])).toMatchObject({
      expected: 'may-fail',
      settled: undefined,
      because: expect.stringContaining('an earlier fault may still have an effect') as string,
    });
  });

  test('allows for a VIP that is just returning to the host with the second fault', () => {
    expect(apiInSecondSpan([], { host: HOLDER, process: 'kube-apiserver' })).toMatchObject({
      expected: 'may-fail',
      transitionMs: expect.closeTo(7_879, 0) as number,
    });
  });

  test('has its own expectations if the cluster was steady in between', () => {
    const steady = { type: 'steady', ok: true, findings: [] } as const;
    const between: JournalEvent = { ...steady, atMs: SECOND_MS - 1_000, when: 'between' };
    expect(apiInSecondSpan([between])).toMatchObject({ settled: true });
    expect(apiInSecondSpan([{ ...between, ok: false }])?.settled).toBeUndefined();
    expect(apiInSecondSpan([{ ...between, atMs: MOMENTS.healedMs - 5_000 }])?.settled).toBeUndefined();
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

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { goodRun, HOLDER, MOMENTS, SUCCESSOR } from '../../../test/fixtures/runs/good-run.ts';
import { recordOf } from '../../../test/fixtures/runs/record-of.ts';
import { sampleAt } from '../../../test/fixtures/runs/sample-at.ts';
import { storedRecord } from '../../../test/no-lab/journals/stored.ts';
import { additionalScenarioFacts } from '../../report/reporters/sections/more-facts.ts';
import type { JournalEvent } from '../../record/events.ts';
import type { ProbeResult } from '../result/result.ts';
import { judgeScenario } from './judge.ts';
import {
  latencyPercentiles,
  probeResults,
  summarizeSamples,
  summarizeFaultWindows,
} from './probe-results.ts';

describe('the result of a series', () => {
  test('splits the samples at injection and healing, and has bounds for the availability', () => {
    const { samples, windows, available, perSecond } = resultOf('api-vip-new', goodRun());
    const { before, during, after } = windows ?? {};
    expect((before?.samples ?? 0) + (during?.samples ?? 0) + (after?.samples ?? 0)).toBe(samples);
    expect(before).toMatchObject({ failures: 0, availability: 1 });
    expect(after).toMatchObject({ failures: 0, availability: 1 });
    expect(during?.failures).toBeGreaterThan(30);
    // The outage lasts from 30 ms after the earliest injection time until 15 ms after the takeover.
    const downMs = MOMENTS.takenOverMs + 15 - (MOMENTS.faultFromMs + 30);
    const times = timesOf('api-vip-new', goodRun());
    const trueAvailability = 1 - downMs / (Math.max(...times) - Math.min(...times));
    expect(available?.lower).toBeLessThan(trueAvailability);
    expect(available?.upper).toBeGreaterThan(trueAvailability);
    expect(perSecond).toMatchObject({ disruptions: 1 });
    expect([3, 4]).toContain(perSecond?.disruptedS);
  });

  test('counts successful responses for each host', () => {
    const answeredBy = resultOf('api-vip-new', goodRun()).answeredBy ?? {};
    expect(Object.keys(answeredBy).toSorted()).toEqual([HOLDER, SUCCESSOR]);
    const failed = goodRun().map((event): JournalEvent =>
      event.type === 'sample' && event.answeredBy === SUCCESSOR ? { ...event, ok: false } : event,
    );
    expect(Object.keys(resultOf('api-vip-new', failed).answeredBy ?? {})).toEqual([HOLDER]);
    const events = goodRun().map((event): JournalEvent =>
      event.type === 'sample' ? { ...event, answeredBy: undefined } : event,
    );
    expect(resultOf('api-vip-new', events).answeredBy).toBeUndefined();
  });

  test('has no availability without samples', () => {
    const events = goodRun().filter((event) => event.type !== 'sample' || event.probe !== 'api-vip-new');
    expect(resultOf('api-vip-new', events)).toMatchObject({
      samples: 0,
      availability: undefined,
      available: undefined,
      perSecond: undefined,
      windows: { before: { samples: 0 }, during: { samples: 0 }, after: { samples: 0 } },
    });
  });

  test('has only the window "before" if no fault was injected', () => {
    const events = goodRun().filter(({ type }) => type !== 'fault.injected');
    expect(Object.keys(resultOf('api-vip-new', events).windows ?? {})).toEqual(['before']);
  });

  test('has no window "after" if one of several faults was not healed', () => {
    const second: JournalEvent[] = [
      {
        type: 'fault.prepared',
        atMs: 66_000,
        id: 'fault-2',
        kind: 'power-off',
        target: SUCCESSOR,
        params: {},
      },
      { type: 'fault.injected', atMs: 66_020, id: 'fault-2', fromMs: 66_010, toMs: 66_015 },
    ];
    const events = [...goodRun()];
    events.splice(
      events.findIndex(({ type }) => type === 'fault.healed'),
      0,
      ...second,
    );
    expect(Object.keys(resultOf('api-vip-new', events).windows ?? {})).toEqual(['before', 'during']);
  });
});

describe('a summary of samples', () => {
  test('has no availability and no latency if there are none', () => {
    expect(summarizeSamples([])).toEqual({
      samples: 0,
      failures: 0,
      availability: undefined,
      latencyMs: undefined,
    });
  });

  test('has the latency of successful samples only', () => {
    const samples = [sampleAt(0), sampleAt(100, false, 1000), sampleAt(200, false, 1000), sampleAt(300)];
    expect(summarizeSamples(samples)).toMatchObject({
      samples: 4,
      failures: 2,
      availability: 0.5,
      latencyMs: { p50: 5, max: 5 },
    });
    expect(summarizeSamples([sampleAt(0, false)]).latencyMs).toBeUndefined();
  });
});

describe('the windows of a series', () => {
  const samples = [sampleAt(0), sampleAt(100), sampleAt(200, false), sampleAt(300, true, 50), sampleAt(400)];

  test('contain samples by their start, not by their response', () => {
    const windows = summarizeFaultWindows([sampleAt(99, false, 1000), ...samples], {
      fromMs: 100,
      toMs: 400,
    });
    expect(windows.before).toMatchObject({ samples: 2, failures: 1 });
    expect(windows.during).toMatchObject({ samples: 3, failures: 1, latencyMs: { max: 50 } });
    expect(windows.after).toMatchObject({ samples: 1, failures: 0, availability: 1 });
  });

  test('consist only of "before" without a fault', () => {
    expect(summarizeFaultWindows(samples, undefined)).toEqual({ before: summarizeSamples(samples) });
  });

  test('do not include "after" if the fault was not healed', () => {
    expect(Object.keys(summarizeFaultWindows(samples, { fromMs: 100, toMs: undefined }))).toEqual([
      'before',
      'during',
    ]);
  });

  test('include those without samples', () => {
    const { during } = summarizeFaultWindows([sampleAt(0), sampleAt(900)], { fromMs: 100, toMs: 800 });
    expect(during).toEqual({ samples: 0, failures: 0, availability: undefined, latencyMs: undefined });
  });

  test('contain every sample exactly once, for any fault', async () => {
    const anySamples = fc.array(
      fc.tuple(fc.integer({ min: 0, max: 1000 }), fc.boolean()).map(([atMs, ok]) => sampleAt(atMs, ok)),
    );
    const anyFault = fc.option(
      fc.record({
        fromMs: fc.integer({ min: -100, max: 1100 }),
        forMs: fc.option(fc.integer({ min: 0, max: 1100 }), { nil: undefined }),
      }),
      { nil: undefined },
    );
    await fc.assert(
      fc.property(anySamples, anyFault, (series, fault) => {
        const windows = summarizeFaultWindows(
          series,
          fault && { ...fault, toMs: fault.forMs === undefined ? undefined : fault.fromMs + fault.forMs },
        );
        const sum = (of: 'samples' | 'failures'): number =>
          Object.values(windows).reduce((total, window) => total + (window?.[of] ?? 0), 0);
        expect(sum('samples')).toBe(series.length);
        expect(sum('failures')).toBe(series.filter(({ ok }) => !ok).length);
      }),
    );
  });

  test('never have a higher availability with one more failure', async () => {
    await fc.assert(
      fc.property(fc.array(fc.boolean(), { minLength: 1 }), fc.nat(), (oks, nth) => {
        const of = (marks: readonly boolean[]): number =>
          summarizeSamples(marks.map((ok, index) => sampleAt(index, ok))).availability ?? NaN;
        expect(of(oks.with(nth % oks.length, false))).toBeLessThanOrEqual(of(oks));
      }),
    );
  });
});

const durationMs = fc.integer({ min: 0, max: 60_000_000 }).map((microseconds) => microseconds / 1000);
const durationsMs = fc.array(durationMs, { minLength: 1, maxLength: 300 });

/** The exact percentile (nearest-rank method). */
function nearestRank(values: readonly number[], share: number): number {
  const sorted = values.toSorted((one, other) => one - other);
  return sorted[Math.max(1, Math.ceil(share * sorted.length)) - 1] ?? NaN;
}

describe('a latency summary', () => {
  test('has the exact percentiles', async () => {
    await fc.assert(
      fc.property(durationsMs, (values) => {
        const { p50, p95, p99 } = latencyPercentiles(taking(values)) ?? {};
        expect([p50, p95, p99]).toEqual([0.5, 0.95, 0.99].map((share) => nearestRank(values, share)));
      }),
    );
  });

  test('has increasing percentiles and the exact maximum', async () => {
    await fc.assert(
      fc.property(durationsMs, (values) => {
        const { p50 = NaN, p95 = NaN, p99 = NaN, max = NaN } = latencyPercentiles(taking(values)) ?? {};
        expect(p50).toBeLessThanOrEqual(p95);
        expect(p95).toBeLessThanOrEqual(p99);
        expect(p99).toBeLessThanOrEqual(max);
        expect(max).toBe(Math.max(...values));
      }),
    );
  });

  test('has the right percentiles, and is undefined without durations', () => {
    const hundred = Array.from({ length: 100 }, (_, index) => index + 1);
    const { p50 = NaN, p95 = NaN, p99 = NaN, max = NaN } = latencyPercentiles(taking(hundred)) ?? {};
    expect([p50, p95, p99, max].map(Math.round)).toEqual([50, 95, 99, 100]);
    expect(latencyPercentiles([])).toBeUndefined();
  });
});

function taking(durationsMs: readonly number[]): { readonly durationMs: number }[] {
  return durationsMs.map((durationMs) => ({ durationMs }));
}

function resultOf(probe: string, events: readonly JournalEvent[]): ProbeResult {
  const found = probeResults(recordOf(events)).find(({ name }) => name === probe);
  if (!found) throw new Error(`no result of ${probe}`);
  return found;
}

function timesOf(probe: string, events: readonly JournalEvent[]): number[] {
  return events.flatMap((event) => (event.type === 'sample' && event.probe === probe ? [event.atMs] : []));
}

test('a pod that was pending at the end is no sample, and the report gives its age', () => {
  const record = storedRecord('power-off-vip-holder');
  const others = record.events.filter(({ type }) => type !== 'sample.pending');
  const pending = {
    type: 'sample.pending',
    atMs: record.started.atMs,
    probe: 'new-pod',
    waitedMs: 4_200,
  } as const;
  const podsIn = (events: readonly JournalEvent[]): ProbeResult | undefined =>
    probeResults({ ...record, events }).find(({ name }) => name === 'new-pod');
  expect(podsIn([...others, pending])).toEqual({ ...podsIn(others), pendingMs: [4_200] });
  const result = judgeScenario({ ...record, events: [...others, pending] });
  expect(JSON.stringify(additionalScenarioFacts(result))).toContain(
    '1 more still pending at the end, for up to 4.2 s',
  );
});

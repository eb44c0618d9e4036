// Computes the result of each probe series for result.json.
import type { ProbeDefinition, Sample, ScenarioRecord } from '../../record/events.ts';
import { representedSampleCount } from '../../record/folding.ts';
import type { LatencySummary } from '../result/load.ts';
import type { TimeBounds, ProbeResult, ProbeWindow } from '../result/result.ts';
import {
  eventsOfType,
  injectedFaults,
  probeSeriesOf,
  unmeasuredPeriodsOf,
} from '../timeline/scenario-view.ts';
import { countOpenShiftDisruptions } from '../timeline/per-second.ts';
import { availabilityBounds } from '../timeline/streaks.ts';
import { totalSpanMs } from '../timeline/span.ts';

/** Series without any samples are included too. */
export function probeResults(record: ScenarioRecord): ProbeResult[] {
  const faultTime = overallFaultTime(record);
  const unmeasuredMs = totalSpanMs(unmeasuredPeriodsOf(record));
  return probeSeriesOf(record).map(({ definition, samples }) => ({
    ...probeIdentityFields(definition),
    ...summarizeSamples(samples),
    ...pendingSampleAges(record, definition.name),
    available: availabilityBounds(samples, unmeasuredMs),
    windows: summarizeFaultWindows(samples, faultTime),
    answeredBy: countAnswersByHost(samples),
    perSecond: countOpenShiftDisruptions(samples),
  }));
}

/** Returns the fields of a probe's definition that identify its series in result.json. */
function probeIdentityFields(definition: ProbeDefinition): Omit<ProbeResult, 'samples' | 'failures'> {
  const { name, capability, host, from, connection, httpVersion, cached, authenticated, partOf } = definition;
  return { name, capability, host, from, connection, httpVersion, cached, authenticated, partOf };
}

/** Returns the time from the first injection to the last healing, or undefined without faults. */
function overallFaultTime(record: ScenarioRecord): TimeBounds | undefined {
  const faults = injectedFaults(record);
  if (faults.length === 0) return undefined;
  const toMs = Math.max(...faults.map(({ healed }) => healed?.atMs ?? Infinity));
  return {
    fromMs: Math.min(...faults.map(({ beganMs }) => beganMs)),
    toMs: Number.isFinite(toMs) ? toMs : undefined,
  };
}

export function summarizeSamples(samples: readonly Sample[]): ProbeWindow {
  const good = samples.filter(({ ok }) => ok);
  const [all, answered] = [samples, good].map((some) =>
    some.reduce((sum, one) => sum + representedSampleCount(one), 0),
  );
  return {
    samples: all ?? 0,
    failures: (all ?? 0) - (answered ?? 0),
    availability: all ? (answered ?? 0) / all : undefined,
    latencyMs: latencyPercentiles(good),
  };
}

/**
 * Summarizes the samples that started before, during and after the faults. Empty windows are included with 0 samples.
 * @param faultTime undefined if there was no fault, so that all samples count as "before"
 */
export function summarizeFaultWindows(
  samples: readonly Sample[],
  faultTime: TimeBounds | undefined,
): NonNullable<ProbeResult['windows']> {
  if (!faultTime) return { before: summarizeSamples(samples) };
  const { fromMs, toMs } = faultTime;
  const between = (startMs: number, endMs: number): ProbeWindow =>
    summarizeSamples(samples.filter(({ atMs }) => atMs >= startMs && atMs < endMs));
  return {
    before: between(-Infinity, fromMs),
    during: between(fromMs, toMs ?? Infinity),
    ...(toMs !== undefined && { after: between(toMs, Infinity) }),
  };
}

/** Counts the successful samples of each responding host. Returns undefined if responses do not identify their host. */
function countAnswersByHost(samples: readonly Sample[]): ProbeResult['answeredBy'] {
  const counts = new Map<string, number>();
  for (const sample of samples) {
    const { ok, answeredBy: host } = sample;
    if (ok && host !== undefined) counts.set(host, (counts.get(host) ?? 0) + representedSampleCount(sample));
  }
  return counts.size === 0 ? undefined : Object.fromEntries(counts);
}

/**
 * Computes percentiles by nearest rank, so each percentile is a measured value. The latencies of folded samples are rounded to two digits.
 * @returns undefined if there are no samples
 */
export function latencyPercentiles(
  samples: readonly Pick<Sample, 'durationMs' | 'folded'>[],
): LatencySummary | undefined {
  const counts = new Map<number, number>();
  const add = (ms: number, count: number): void => void counts.set(ms, (counts.get(ms) ?? 0) + count);
  for (const { durationMs, folded } of samples) {
    add(durationMs, 1);
    for (const [ms, count] of Object.entries(folded?.latenciesMs ?? {})) add(Number(ms), count);
  }
  const sorted = Float64Array.from(counts.keys()).sort();
  const max = sorted.at(-1);
  if (max === undefined) return undefined;
  const total = [...counts.values()].reduce((sum, count) => sum + count, 0);
  const percentile = (share: number): number => {
    let rank = Math.ceil(share * total);
    for (const ms of sorted) {
      rank -= counts.get(ms) ?? 0;
      if (rank <= 0) return ms;
    }
    return max;
  };
  return { p50: percentile(0.5), p95: percentile(0.95), p99: percentile(0.99), max };
}

function pendingSampleAges({ events }: ScenarioRecord, name: string): Pick<ProbeResult, 'pendingMs'> {
  const pending = eventsOfType(events, 'sample.pending').filter(({ probe }) => probe === name);
  return pending.length === 0 ? {} : { pendingMs: pending.map(({ waitedMs }) => waitedMs) };
}

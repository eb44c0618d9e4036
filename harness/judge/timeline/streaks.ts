// Computes streaks and availability from the samples of one series, which may be in any order.
//
// A streak is a period in which every new request fails. Samples show its start and end only to within the time between two samples, so its
// duration has a lower and an upper bound.
import type { FailureKind, Sample } from '../../record/events.ts';
import { representedSampleCount } from '../../record/folding.ts';
import type { OutageResult } from '../result/result.ts';

/** The fields that streaks are computed from. The samples of other tools have these fields too (bench/peers-clients.ts). */
type SampleResult = Pick<Sample, 'atMs' | 'uncertaintyMs' | 'ok' | 'failure' | 'folded'>;

/** It has the fields of an outage in result.json, and those that checks need. */
export interface Streak extends Omit<
  OutageResult,
  'probe' | 'samples' | 'cause' | 'reason' | 'failureKind' | 'status' | 'failureKinds'
> {
  /** The start of the last failed sample. */
  readonly lastFailedMs: number;
  /** The start of the last good sample before the streak, or undefined if there is none. */
  readonly lastGoodMs: number | undefined;
  readonly failureKinds: ReadonlyMap<FailureKind, number>;
  /**
   * The uncertainty of the streak's timestamps compared with other clocks. Absent if they are exact. `lowerMs` and `upperMs` are not
   * affected, because they are durations on the sampler's own clock.
   */
  readonly uncertaintyMs?: number;
}

/** An isolated success does not end a streak if at least this many requests of the streak failed for each such success. */
const FAILURES_PER_ISOLATED_SUCCESS = 4;

/** Returns the streaks of one series, in order of time. Isolated successes within a streak do not count towards its length. */
export function streaksOf(samples: readonly SampleResult[]): Streak[] {
  const streaks: { readonly streak: Streak; readonly lucky: number; readonly servedMs: number }[] = [];
  // A folded sample stands for many answers, so it is never an isolated success.
  const folded = new Set<number | undefined>(samples.flatMap((one) => (one.folded ? one.atMs : [])));
  for (const next of consecutiveFailureRuns(samples)) {
    const last = streaks.at(-1);
    const isLucky =
      last !== undefined &&
      last.streak.endMs === next.lastGoodMs &&
      !folded.has(next.lastGoodMs) &&
      last.streak.failures + next.failures >= FAILURES_PER_ISOLATED_SUCCESS * (last.lucky + 1);
    if (isLucky) {
      streaks[streaks.length - 1] = {
        streak: mergeStreaks(last.streak, next),
        lucky: last.lucky + 1,
        servedMs: last.servedMs + (next.startMs - last.streak.lastFailedMs) / 2,
      };
    } else streaks.push({ streak: next, lucky: 0, servedMs: 0 });
  }
  return streaks.map(({ streak, servedMs }) => ({
    ...streak,
    lowerMs: streak.lowerMs - servedMs,
    upperMs: streak.upperMs === undefined ? undefined : streak.upperMs - servedMs,
  }));
}

/** Returns each run of consecutive failed samples as a streak. */
export function consecutiveFailureRuns(samples: readonly SampleResult[]): Streak[] {
  const gaps: Streak[] = [];
  let lastGood: SampleResult | undefined;
  let failed: SampleResult[] = [];
  const close = (end: SampleResult | undefined): void => {
    if (failed.length > 0) gaps.push(streakOfFailedSamples(failed, lastGood, end));
    failed = [];
  };
  for (const sample of sortedByTime(samples)) {
    if (sample.ok) {
      close(sample);
      lastGood = sample;
    } else failed.push(sample);
  }
  close(undefined);
  return gaps;
}

function streakOfFailedSamples(
  failed: readonly SampleResult[],
  lastGood: SampleResult | undefined,
  end: SampleResult | undefined,
): Streak {
  const failureKinds = new Map<FailureKind, number>();
  for (const sample of failed) {
    const { failure = 'other' } = sample;
    failureKinds.set(failure, (failureKinds.get(failure) ?? 0) + representedSampleCount(sample));
  }
  const failures = failed.reduce((sum, sample) => sum + representedSampleCount(sample), 0);
  const startMs = failed[0]?.atMs ?? NaN;
  const lastFailedMs = failed.at(-1)?.atMs ?? NaN;
  const [lastGoodMs, endMs] = [lastGood?.atMs, end?.atMs];
  const seen = { startMs, lastFailedMs, lastGoodMs, endMs, failures, failureKinds };
  return withDurationBounds({ ...seen, ...maxClockUncertainty([lastGood, ...failed, end]) });
}

function maxClockUncertainty(
  stamps: readonly (SampleResult | Streak | undefined)[],
): Pick<Streak, 'uncertaintyMs'> {
  const uncertaintyMs = stamps.reduce((most, stamp) => Math.max(most, stamp?.uncertaintyMs ?? 0), 0);
  return uncertaintyMs > 0 ? { uncertaintyMs } : {};
}

export function mergeStreaks(one: Streak, next: Streak): Streak {
  const failureKinds = new Map(one.failureKinds);
  for (const [kind, count] of next.failureKinds)
    failureKinds.set(kind, (failureKinds.get(kind) ?? 0) + count);
  const { lastFailedMs, endMs } = next;
  const failures = one.failures + next.failures;
  return withDurationBounds({
    ...one,
    lastFailedMs,
    endMs,
    failures,
    failureKinds,
    ...maxClockUncertainty([one, next]),
  });
}

function withDurationBounds(seen: Omit<Streak, 'lowerMs' | 'upperMs'>): Streak {
  const { startMs, lastFailedMs, lastGoodMs, endMs } = seen;
  return {
    ...seen,
    lowerMs: lastFailedMs - startMs,
    upperMs: lastGoodMs === undefined || endMs === undefined ? undefined : endMs - lastGoodMs,
  };
}

/** Sorts samples or events by time. The journal is not in that order, because a request that times out is recorded late. */
export function sortedByTime<T extends { readonly atMs: number }>(samples: readonly T[]): readonly T[] {
  // Most lists are already in order, and checking that is ten times faster than sorting.
  if (samples.every(({ atMs }, index) => index === 0 || atMs >= (samples[index - 1]?.atMs ?? atMs)))
    return samples;
  return samples.toSorted((one, other) => one.atMs - other.atMs);
}

/**
 * Returns the bounds of the share of time, from the first sample to the last, in which the series was up. Outages and recoveries that are
 * shorter than the gap between samples can be missed.
 * @param unmeasuredMs the part of that time in which nothing was measured
 * @returns undefined with fewer than two samples
 */
export function availabilityBounds(
  samples: readonly SampleResult[],
  unmeasuredMs = 0,
): { readonly lower: number; readonly upper: number } | undefined {
  const times = samples.map(({ atMs }) => atMs);
  const firstMs = times.reduce((least, atMs) => Math.min(least, atMs), Infinity);
  const lastMs = times.reduce((most, atMs) => Math.max(most, atMs), -Infinity);
  const measuredMs = lastMs - firstMs - unmeasuredMs;
  if (!(measuredMs > 0)) return undefined;
  const gaps = consecutiveFailureRuns(samples);
  const certainlyDownMs = gaps.reduce((sum, { lowerMs }) => sum + lowerMs, 0);
  const possiblyDownMs = gaps.reduce(
    (sum, { lastGoodMs = firstMs, endMs = lastMs }) => sum + endMs - lastGoodMs,
    0,
  );
  return { lower: Math.max(0, 1 - possiblyDownMs / measuredMs), upper: 1 - certainlyDownMs / measuredMs };
}

/** Returns the streak or outage with the highest lower bound. */
export function longestOutageOf<One extends Pick<Streak, 'lowerMs'>>(
  streaks: readonly One[],
): One | undefined {
  return streaks.toSorted((one, other) => other.lowerMs - one.lowerMs)[0];
}

/** Returns how long the failed requests of a streak would have lasted at least, if they had been consecutive. */
export function failedRequestTimeMs({ failures }: Pick<Streak, 'failures'>, intervalMs: number): number {
  return (failures - 1) * intervalMs;
}

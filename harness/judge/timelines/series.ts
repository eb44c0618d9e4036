// Computes outages and availability from the samples of one series, in any order.
//
// An outage is the period in which new requests fail. Samples only show when it started and ended at the latest and at the
// earliest, so its duration has a lower and an upper bound.
import type { FailureKind, Sample } from '../../record/events.ts';
import { weightOf } from '../../record/folding.ts';
import type { OutageResult } from '../result.ts';

/** All that the samples of other programs have, too (bench/peers-clients.ts). */
type SampleResult = Pick<Sample, 'atMs' | 'uncertaintyMs' | 'ok' | 'failure' | 'folded'>;

/** An outage as in result.json, with what checks need in addition. */
export interface Outage extends Omit<
  OutageResult,
  'probe' | 'cause' | 'reason' | 'failureKind' | 'status' | 'failureKinds'
> {
  /** Start of the last failed sample. */
  readonly lastFailedMs: number;
  /** Start of the last good sample before; undefined when there is none. */
  readonly lastGoodMs: number | undefined;
  readonly failureKinds: ReadonlyMap<FailureKind, number>;
  /**
   * Uncertainty of its times when compared with other clocks. The bounds are durations on the sampler's own clock, so
   * they are not affected. Absent: exact.
   */
  readonly uncertaintyMs?: number;
}

/** Outages that are less than this apart form a bad stretch. */
export const MERGE_GAP_MS = 1000;
/** A single answer is lucky, and ends no outage, if at least so many requests of that outage failed for each such answer. */
const FAILURES_PER_LUCKY_ANSWER = 4;

/** The outages of one series, in order. The time of a lucky answer is not part of their length. */
export function outagesOf(samples: readonly SampleResult[]): Outage[] {
  const outages: { readonly outage: Outage; readonly lucky: number; readonly servedMs: number }[] = [];
  // Each of these stands for many answers.
  const folded = new Set<number | undefined>(samples.flatMap((one) => (one.folded ? one.atMs : [])));
  for (const next of gapsOf(samples)) {
    const last = outages.at(-1);
    const isLucky =
      last !== undefined &&
      last.outage.endMs === next.lastGoodMs &&
      !folded.has(next.lastGoodMs) &&
      last.outage.failures + next.failures >= FAILURES_PER_LUCKY_ANSWER * (last.lucky + 1);
    if (isLucky) {
      outages[outages.length - 1] = {
        outage: joined(last.outage, next),
        lucky: last.lucky + 1,
        servedMs: last.servedMs + (next.startMs - last.outage.lastFailedMs) / 2,
      };
    } else outages.push({ outage: next, lucky: 0, servedMs: 0 });
  }
  return outages.map(({ outage, servedMs }) => ({
    ...outage,
    lowerMs: outage.lowerMs - servedMs,
    upperMs: outage.upperMs === undefined ? undefined : outage.upperMs - servedMs,
  }));
}

/**
 * Failures that are less than `mergeGapMs` apart, from the first good sample to the next failed one. The bounds include the answers in
 * between, so they are no time without service.
 */
export function stretchesOf(samples: readonly SampleResult[], mergeGapMs = MERGE_GAP_MS): Outage[] {
  const stretches: Outage[] = [];
  for (const next of gapsOf(samples)) {
    const previous = stretches.at(-1);
    const gapMs = previous?.endMs === undefined ? Infinity : next.startMs - previous.endMs;
    if (previous && gapMs < mergeGapMs) stretches[stretches.length - 1] = joined(previous, next);
    else stretches.push(next);
  }
  return stretches;
}

/** Failures in a row. */
function gapsOf(samples: readonly SampleResult[]): Outage[] {
  const gaps: Outage[] = [];
  let lastGood: SampleResult | undefined;
  let failed: SampleResult[] = [];
  const close = (end: SampleResult | undefined): void => {
    if (failed.length > 0) gaps.push(outageFrom(failed, lastGood, end));
    failed = [];
  };
  for (const sample of inOrder(samples)) {
    if (sample.ok) {
      close(sample);
      lastGood = sample;
    } else failed.push(sample);
  }
  close(undefined);
  return gaps;
}

function outageFrom(
  failed: readonly SampleResult[],
  lastGood: SampleResult | undefined,
  end: SampleResult | undefined,
): Outage {
  const failureKinds = new Map<FailureKind, number>();
  for (const sample of failed) {
    const { failure = 'other' } = sample;
    failureKinds.set(failure, (failureKinds.get(failure) ?? 0) + weightOf(sample));
  }
  const failures = failed.reduce((sum, sample) => sum + weightOf(sample), 0);
  const startMs = failed[0]?.atMs ?? NaN;
  const lastFailedMs = failed.at(-1)?.atMs ?? NaN;
  const [lastGoodMs, endMs] = [lastGood?.atMs, end?.atMs];
  const seen = { startMs, lastFailedMs, lastGoodMs, endMs, failures, failureKinds };
  return withBounds({ ...seen, ...clockDoubt([lastGood, ...failed, end]) });
}

function clockDoubt(stamps: readonly (SampleResult | Outage | undefined)[]): Pick<Outage, 'uncertaintyMs'> {
  const uncertaintyMs = stamps.reduce((most, stamp) => Math.max(most, stamp?.uncertaintyMs ?? 0), 0);
  return uncertaintyMs > 0 ? { uncertaintyMs } : {};
}

export function joined(one: Outage, next: Outage): Outage {
  const failureKinds = new Map(one.failureKinds);
  for (const [kind, count] of next.failureKinds)
    failureKinds.set(kind, (failureKinds.get(kind) ?? 0) + count);
  const { lastFailedMs, endMs } = next;
  const failures = one.failures + next.failures;
  return withBounds({ ...one, lastFailedMs, endMs, failures, failureKinds, ...clockDoubt([one, next]) });
}

function withBounds(seen: Omit<Outage, 'lowerMs' | 'upperMs'>): Outage {
  const { startMs, lastFailedMs, lastGoodMs, endMs } = seen;
  return {
    ...seen,
    lowerMs: lastFailedMs - startMs,
    upperMs: lastGoodMs === undefined || endMs === undefined ? undefined : endMs - lastGoodMs,
  };
}

/** Sorts samples by start, because timeouts are recorded late. */
export function inOrder<T extends { readonly atMs: number }>(samples: readonly T[]): readonly T[] {
  // Most are already in order, and checking that is ten times faster than sorting.
  if (samples.every(({ atMs }, index) => index === 0 || atMs >= (samples[index - 1]?.atMs ?? atMs)))
    return samples;
  return samples.toSorted((one, other) => one.atMs - other.atMs);
}

/**
 * Bounds of the share of the observed time, from the first sample to the last, in which the series was up. Outages and recoveries
 * that are shorter than the gap between samples can be missed.
 * @param unmeasuredMs part of that time in which nothing was measured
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
  const gaps = gapsOf(samples);
  const certainlyDownMs = gaps.reduce((sum, { lowerMs }) => sum + lowerMs, 0);
  const possiblyDownMs = gaps.reduce(
    (sum, { lastGoodMs = firstMs, endMs = lastMs }) => sum + endMs - lastGoodMs,
    0,
  );
  return { lower: Math.max(0, 1 - possiblyDownMs / measuredMs), upper: 1 - certainlyDownMs / measuredMs };
}

/** By how long it lasted at least. */
export function longestOf<One extends Pick<Outage, 'lowerMs'>>(outages: readonly One[]): One | undefined {
  return outages.toSorted((one, other) => other.lowerMs - one.lowerMs)[0];
}

/** How long the failed requests of a stretch would have taken in a row, at least. */
export function failedMs({ failures }: Pick<Outage, 'failures'>, intervalMs: number): number {
  return (failures - 1) * intervalMs;
}

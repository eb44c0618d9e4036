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
export interface Outage extends Omit<OutageResult, 'probe' | 'cause'> {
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

export interface OutageOptions {
  /**
   * Merges two outages if the service recovered for less than this in between, from the first good sample to the next
   * failed one. 0 merges nothing.
   */
  readonly mergeGapMs: number;
  /** Outages before and after this time are never merged. */
  readonly dividedAtMs?: number;
}

interface AvailabilityOptions extends OutageOptions {
  /** Part of the time between the first and the last sample in which nothing was measured. */
  readonly unmeasuredMs?: number;
}

/**
 * Used for reports and checks: service counts as restored after one second without failures. Otherwise a single good sample
 * would split a long outage into two short ones.
 */
export const MERGE_GAP_MS = 1000;

/** The outages of one series, in order. */
export function outagesOf(samples: readonly SampleResult[], options: OutageOptions): Outage[] {
  const outages: Outage[] = [];
  let lastGood: SampleResult | undefined;
  let failed: SampleResult[] = [];
  const close = (end: SampleResult | undefined): void => {
    if (failed.length > 0) outages.push(outageFrom(failed, lastGood, end));
    failed = [];
  };
  for (const sample of inOrder(samples)) {
    if (sample.ok) {
      close(sample);
      lastGood = sample;
    } else failed.push(sample);
  }
  close(undefined);
  return merged(outages, options);
}

function merged(outages: readonly Outage[], { mergeGapMs, dividedAtMs = Infinity }: OutageOptions): Outage[] {
  const kept: Outage[] = [];
  for (const next of outages) {
    const previous = kept.at(-1);
    const gapMs = previous?.endMs === undefined ? Infinity : next.startMs - previous.endMs;
    const isDivided = next.startMs >= dividedAtMs && (previous?.lastFailedMs ?? Infinity) < dividedAtMs;
    if (previous && gapMs < mergeGapMs && !isDivided) kept[kept.length - 1] = joined(previous, next);
    else kept.push(next);
  }
  return kept;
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

function joined(one: Outage, next: Outage): Outage {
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
 * @returns undefined with fewer than two samples
 */
export function availabilityBounds(
  samples: readonly SampleResult[],
  options: AvailabilityOptions,
): { readonly lower: number; readonly upper: number } | undefined {
  const times = samples.map(({ atMs }) => atMs);
  const firstMs = times.reduce((least, atMs) => Math.min(least, atMs), Infinity);
  const lastMs = times.reduce((most, atMs) => Math.max(most, atMs), -Infinity);
  const watchedMs = lastMs - firstMs - (options.unmeasuredMs ?? 0);
  if (!(watchedMs > 0)) return undefined;
  const outages = outagesOf(samples, options);
  const certainlyDownMs = outages.reduce((sum, { lowerMs }) => sum + lowerMs, 0);
  const possiblyDownMs = outages.reduce(
    (sum, { lastGoodMs = firstMs, endMs = lastMs }) => sum + endMs - lastGoodMs,
    0,
  );
  return { lower: Math.max(0, 1 - possiblyDownMs / watchedMs), upper: 1 - certainlyDownMs / watchedMs };
}

/** By how long it lasted at least. */
export function longestOf<One extends Pick<Outage, 'lowerMs'>>(outages: readonly One[]): One | undefined {
  return outages.toSorted((one, other) => other.lowerMs - one.lowerMs)[0];
}

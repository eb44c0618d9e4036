// Adjusts the samples and outages of a series to what a real client would experience.
import { isApiserverDraining } from '../../record/failures.ts';
import type { ProbeDefinition, Sample } from '../../record/observations.ts';
import type { Streak } from './streaks.ts';

/** Clients retry a throttled request after this time, which is the apiserver's shortest Retry-After. */
const THROTTLED_RETRY_MS = 1_000;

/**
 * Counts the answers of a draining apiserver as successes, because it still serves its clients (see the journal watch-graceful-restart).
 */
export function countDrainingAsSuccess(
  { capability }: ProbeDefinition,
  samples: readonly Sample[],
): readonly Sample[] {
  if (capability === 'apiserver' || !samples.some(isApiserverDraining)) return samples;
  return samples.map((sample) => (isApiserverDraining(sample) ? { ...sample, ok: true } : sample));
}

/**
 * Counts throttled requests (HTTP 429) as successes, unless a retry would have been throttled too.
 * @param samples samples in order of time
 */
export function excuseBriefThrottling(samples: readonly Sample[]): readonly Sample[] {
  const served = new Set<Sample>();
  let failed: Sample[] = [];
  for (const sample of [...samples, undefined]) {
    if (sample && !sample.ok) failed.push(sample);
    else if (failed.length > 0) {
      const isShort = (failed.at(-1)?.atMs ?? 0) - (failed[0]?.atMs ?? 0) < THROTTLED_RETRY_MS;
      if (isShort && failed.every(({ status }) => status === 429)) failed.forEach((one) => served.add(one));
      failed = [];
    }
  }
  return served.size === 0
    ? samples
    : samples.map((sample) => (served.has(sample) ? { ...sample, ok: true } : sample));
}

/**
 * Widens the bounds of outages by the duration of requests, because a sample has the timestamp of its start. The first failed sample may
 * have started before the outage, and the first good sample may have waited for the outage to end.
 */
export function widenByRequestDuration<One extends Streak>(
  { usualMs }: ProbeDefinition,
  samples: readonly Sample[],
  outages: readonly One[],
): readonly One[] {
  if (usualMs === undefined || outages.length === 0) return outages;
  const ends = new Set(outages.map(({ endMs }) => endMs));
  const waitedMs = new Map(
    samples.filter(({ atMs }) => ends.has(atMs)).map(({ atMs, durationMs }) => [atMs, durationMs]),
  );
  return outages.map((outage) => ({
    ...outage,
    lowerMs: Math.max(0, outage.lowerMs - usualMs),
    upperMs: outage.upperMs && outage.upperMs + (waitedMs.get(outage.endMs ?? NaN) ?? 0),
  }));
}

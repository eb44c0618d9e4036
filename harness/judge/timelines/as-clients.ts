// What the samples of a series mean for a real client.
import { isDraining } from '../../record/failures.ts';
import type { ProbeDefinition, Sample } from '../../record/observations.ts';
import type { Outage } from './series.ts';

/** After which clients repeat a request that was throttled: the apiserver's shortest Retry-After. */
const RETRY_MS = 1_000;

/** An apiserver that drains serves its clients (the journal watch-graceful-restart). */
export function withoutDraining(
  { capability }: ProbeDefinition,
  samples: readonly Sample[],
): readonly Sample[] {
  if (capability === 'apiserver' || !samples.some(isDraining)) return samples;
  return samples.map((sample) => (isDraining(sample) ? { ...sample, ok: true } : sample));
}

/** Throttling is an outage only if a repeated request would have failed too. @param samples in order */
export function withoutThrottling(samples: readonly Sample[]): readonly Sample[] {
  const served = new Set<Sample>();
  let failed: Sample[] = [];
  for (const sample of [...samples, undefined]) {
    if (sample && !sample.ok) failed.push(sample);
    else if (failed.length > 0) {
      const isShort = (failed.at(-1)?.atMs ?? 0) - (failed[0]?.atMs ?? 0) < RETRY_MS;
      if (isShort && failed.every(({ status }) => status === 429)) failed.forEach((one) => served.add(one));
      failed = [];
    }
  }
  return served.size === 0
    ? samples
    : samples.map((sample) => (served.has(sample) ? { ...sample, ok: true } : sample));
}

/**
 * Samples have the time of their start, but take a while. The first failed one may have started before the outage, and the first good one may
 * have waited for its end.
 */
export function withTravel<One extends Outage>(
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

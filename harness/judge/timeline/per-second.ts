// Counts disruptions as OpenShift's disruption monitors would, so that the figures can be compared.
import type { Sample } from '../../record/events.ts';
import type { ProbeResult } from '../result/result.ts';

const SECOND_MS = 1000;

/**
 * Follows the definitions of openshift/origin:
 * - There is one sample a second, stamped at its start (pkg/disruption/backend/sampler; pkg/monitor/backenddisruption: produceSamples).
 * - A disruption lasts from the start of the first failed sample to the start of the next good sample, and at least one second. A
 * disruption that is open at the end lasts until one second after its last sample (intervalTracker in
 * pkg/disruption/backend/disruption/interval.go).
 * - The sum is in whole seconds (Intervals.Duration and BackendDisruptionSeconds in pkg/monitor/monitorapi).
 *
 * Unlike in origin, a change of the error text does not start a new disruption. If a series has several samples per second, the first
 * sample of each second counts. A second without samples does not end a disruption.
 * @returns undefined if there are no samples
 */
export function countOpenShiftDisruptions(samples: readonly Sample[]): ProbeResult['perSecond'] {
  const seconds = firstSampleOfEachSecond(samples);
  let disruptions = 0;
  let disruptedS = 0;
  for (const [index, { second, ok }] of seconds.entries()) {
    if (ok) continue;
    if (seconds[index - 1]?.ok !== false) disruptions += 1;
    disruptedS += (seconds[index + 1]?.second ?? second + 1) - second;
  }
  return seconds.length === 0 ? undefined : { disruptions, disruptedS };
}

/** Returns the first sample of each second, in order of time. `second` counts from the first sample. */
function firstSampleOfEachSecond(
  samples: readonly Sample[],
): { readonly second: number; readonly ok: boolean }[] {
  const firstMs = samples.reduce((least, { atMs }) => Math.min(least, atMs), Infinity);
  const firstOf = new Map<number, Sample>();
  for (const sample of samples) {
    const second = Math.floor((sample.atMs - firstMs) / SECOND_MS);
    const earliest = firstOf.get(second);
    if (!earliest || sample.atMs < earliest.atMs) firstOf.set(second, sample);
  }
  return [...firstOf]
    .map(([second, { ok }]) => ({ second, ok }))
    .toSorted((one, other) => one.second - other.second);
}

// Decides how long all probes must have succeeded before a fault is injected.
import { FULL_PROBE_PACE, type ProbePace } from '../../domain/pace.ts';
import type { ProbeDefinition } from '../../record/events.ts';

/** The length at full pace. */
const BASELINE_MS = 3_000;
/** The baseline must cover this many samples of the slowest series, which is one more than the check baseline-load requires. */
const MIN_BASELINE_SAMPLES = 6;

export function baselineLengthMs(
  pace: Pick<ProbePace, 'intervalMs'> | undefined,
  ownProbes: readonly Pick<ProbeDefinition, 'intervalMs' | 'timeoutMs'>[],
): number {
  return Math.max(
    BASELINE_MS,
    (BASELINE_MS * (pace?.intervalMs ?? 0)) / FULL_PROBE_PACE.intervalMs,
    ...ownProbes.map(({ intervalMs }) => MIN_BASELINE_SAMPLES * intervalMs),
    // A probe that hangs fails only after its timeout, and the fault would get the blame.
    ...ownProbes.map(({ intervalMs, timeoutMs }) => timeoutMs + 2 * intervalMs),
  );
}

// Finds times when other work on the machine may have distorted the measurement.
import type { MachineLoad, ScenarioRecord } from '../../record/events.ts';
import { eventsOfType } from '../scenario-view.ts';
import { clipped, overlap, type Span, totalMs } from '../timelines/span.ts';
import type { Verdict } from '../verdict.ts';

/** Share of all cores from which processes have to wait for a CPU. */
const SATURATED_SHARE = 0.9;
/** Share of all cores; the container engine and the kernel alone use less. */
const OTHER_SHARE = 0.2;

/** CPU cores used by neither the lab nor holdfast. */
export function otherCores({ busyCores, labCores, harnessCores }: MachineLoad): number {
  return Math.max(0, busyCores - labCores - harnessCores);
}

/** A time when all cores were busy, a significant part of them with work of neither the lab nor holdfast. */
export interface Starved extends Span {
  /** CPU seconds per second. */
  readonly otherCores: number;
  readonly cores: number;
}

/** The times when all cores were busy, with whatever work. */
export function saturatedTimes({ events }: ScenarioRecord): readonly Starved[] {
  return eventsOfType(events, 'machine')
    .filter(({ cores, busyCores }) => busyCores >= SATURATED_SHARE * cores)
    .map((load) => ({
      fromMs: load.atMs - load.windowMs,
      toMs: load.atMs,
      otherCores: otherCores(load),
      cores: load.cores,
    }));
}

export function starvedTimes(record: ScenarioRecord): readonly Starved[] {
  return saturatedTimes(record).filter(({ otherCores: other, cores }) => other >= OTHER_SHARE * cores);
}

/**
 * A time limit exceeded while the machine was overloaded is inconclusive, unless that is too short to explain it.
 * @param excessMs by how much it was exceeded
 */
export function unlessStarved(
  verdict: Verdict,
  starved: readonly Starved[],
  time: Span,
  excessMs = 0,
): Verdict {
  const isExplained = worstIn(starved, time) !== undefined && totalMs(clipped(starved, time)) >= excessMs;
  return verdict === 'fail' && isExplained ? 'inconclusive' : verdict;
}

/** A sentence with a leading space; empty when the machine was not overloaded. */
export function starvedRemark(starved: readonly Starved[], time: Span): string {
  const worst = worstIn(starved, time);
  if (!worst) return '';
  const { otherCores: other, cores } = worst;
  return `Other work on the machine (${other.toFixed(1)} of ${cores} cores) may have caused this.`;
}

function worstIn(starved: readonly Starved[], time: Span): Starved | undefined {
  return starved
    .filter((span) => overlap(span, time))
    .toSorted((one, other) => other.otherCores - one.otherCores)[0];
}

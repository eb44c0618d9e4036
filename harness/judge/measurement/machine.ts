// Finds times when other work on the machine may have distorted the measurement.
import type { MachineLoad, ScenarioRecord } from '../../record/events.ts';
import { eventsOfType } from '../scenario-view.ts';
import { clipped, overlap, type Span, totalMs } from '../timelines/span.ts';
import type { Verdict } from '../verdict.ts';

/** When this share of all cores is busy, processes have to wait for a CPU. */
const SATURATED_SHARE = 0.9;
/** Other work counts as significant from this share of all cores. The container engine and the kernel alone use less. */
const OTHER_SHARE = 0.2;

/** Returns the number of CPU cores used by neither the lab nor holdfast. */
export function otherCores({ busyCores, labCores, harnessCores }: MachineLoad): number {
  return Math.max(0, busyCores - labCores - harnessCores);
}

/** A period in which all cores of the machine were busy. */
export interface Starved extends Span {
  /** The cores used by neither the lab nor holdfast, in CPU seconds per second. */
  readonly otherCores: number;
  readonly cores: number;
}

/** Returns the periods in which all cores were busy, even if only the lab and holdfast used them. */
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
 * Changes a failed time limit to inconclusive if the machine was overloaded for long enough to explain the excess.
 * @param excessMs by how much the limit was exceeded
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

/** Returns a sentence about the overload, with a leading space. Empty if the machine was not overloaded at that time. */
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

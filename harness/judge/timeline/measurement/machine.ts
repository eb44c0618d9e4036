// Finds times when other work on the machine may have distorted the measurement.
import type { MachineLoad, ScenarioRecord } from '../../../record/events.ts';
import { eventsOfType } from '../scenario-view.ts';
import { clipSpans, spansOverlap, type Span, totalSpanMs } from '../span.ts';
import type { Verdict } from '../../result/verdict.ts';

/** When this share of all cores is busy, processes have to wait for a CPU. */
const SATURATED_CPU_SHARE = 0.9;
/** Other work counts as significant from this share of all cores. The container engine and the kernel alone use less. */
const MIN_OTHER_WORK_SHARE = 0.2;

/** Returns the number of CPU cores used by neither the lab nor holdfast. */
export function coresUsedByOtherWork({ busyCores, labCores, harnessCores }: MachineLoad): number {
  return Math.max(0, busyCores - labCores - harnessCores);
}

/** A period in which all cores of the machine were busy. */
export interface BusyCpuPeriod extends Span {
  /** The cores used by neither the lab nor holdfast, in CPU seconds per second. */
  readonly otherCores: number;
  readonly cores: number;
}

/** Returns the periods in which all cores were busy, even if only the lab and holdfast used them. */
export function cpuSaturatedPeriods({ events }: ScenarioRecord): readonly BusyCpuPeriod[] {
  return eventsOfType(events, 'machine')
    .filter(({ cores, busyCores }) => busyCores >= SATURATED_CPU_SHARE * cores)
    .map((load) => ({
      fromMs: load.atMs - load.windowMs,
      toMs: load.atMs,
      otherCores: coresUsedByOtherWork(load),
      cores: load.cores,
    }));
}

export function overloadPeriods(record: ScenarioRecord): readonly BusyCpuPeriod[] {
  return cpuSaturatedPeriods(record).filter(
    ({ otherCores: other, cores }) => other >= MIN_OTHER_WORK_SHARE * cores,
  );
}

/**
 * Changes a failed time limit to inconclusive if the machine was overloaded for long enough to explain the excess.
 * @param excessMs by how much the limit was exceeded
 */
export function inconclusiveIfOverloaded(
  verdict: Verdict,
  starved: readonly BusyCpuPeriod[],
  time: Span,
  excessMs = 0,
): Verdict {
  const isExplained =
    worstOverloadDuring(starved, time) !== undefined && totalSpanMs(clipSpans(starved, time)) >= excessMs;
  return verdict === 'fail' && isExplained ? 'inconclusive' : verdict;
}

/** Returns a sentence about the overload, with a leading space. Empty if the machine was not overloaded at that time. */
export function overloadRemark(starved: readonly BusyCpuPeriod[], time: Span): string {
  const worst = worstOverloadDuring(starved, time);
  if (!worst) return '';
  const { otherCores: other, cores } = worst;
  return `Other work on the machine (${other.toFixed(1)} of ${cores} cores) may have caused this.`;
}

function worstOverloadDuring(starved: readonly BusyCpuPeriod[], time: Span): BusyCpuPeriod | undefined {
  return starved
    .filter((span) => spansOverlap(span, time))
    .toSorted((one, other) => other.otherCores - one.otherCores)[0];
}

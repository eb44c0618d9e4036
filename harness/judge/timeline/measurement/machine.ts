// Finds the times in which the machine had no free core.
import type { MachineLoad, ScenarioRecord } from '../../../record/events.ts';
import { eventsOfType } from '../scenario-view.ts';
import type { Span } from '../span.ts';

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

/** Returns the periods in which all cores were busy, partly with other work than the lab and holdfast. */
export function overloadPeriods(record: ScenarioRecord): readonly BusyCpuPeriod[] {
  return cpuSaturatedPeriods(record).filter(
    ({ otherCores: other, cores }) => other >= MIN_OTHER_WORK_SHARE * cores,
  );
}

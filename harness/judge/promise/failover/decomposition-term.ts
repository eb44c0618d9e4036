// Interval arithmetic for the steps of a failover: when each step happened, and how long it took.
import type { RunTimestamp } from '../../../util/clock.ts';
import type { FailoverDecomposition, TimeBounds } from '../../result/result.ts';
import type { DurationBounds } from '../../result/verdict.ts';

export type FailoverStepResult = FailoverDecomposition['terms'][number];

export interface FailoverStep {
  readonly name: string;
  /** Undefined if the step was not observed; `detail` then gives the reason. */
  readonly moment: TimeBounds | undefined;
  /** The clock that timestamped the step. Its uncertainty is ignored between two steps of the same clock. Absent if the time is exact. */
  readonly stamped?: SourceClock | undefined;
  readonly detail: string;
  /** Set for steps that clients notice. */
  readonly client?: true;
}

interface SourceClock {
  /** The name of the host whose clock took the timestamp. */
  readonly by: string;
  readonly uncertaintyMs: number;
}

/** Describes the clock of the host that reported an event. Returns undefined if the event's time is exact. */
export function sourceClockOf(
  by: string,
  { uncertaintyMs }: Pick<RunTimestamp, 'uncertaintyMs'>,
): SourceClock | undefined {
  return uncertaintyMs === undefined || uncertaintyMs === 0 ? undefined : { by, uncertaintyMs };
}

/** Widens a moment by its clock's uncertainty, so that it can be compared with times from other clocks. */
export function widenByUncertainty({ fromMs, toMs }: TimeBounds, uncertaintyMs = 0): TimeBounds {
  return { fromMs: fromMs - uncertaintyMs, ...(toMs !== undefined && { toMs: toMs + uncertaintyMs }) };
}

export function exactMoment(atMs: number): TimeBounds {
  return { fromMs: atMs, toMs: atMs };
}

/** Returns a step that happened at the time of an event, as timestamped by the host `by`. */
export function observedStep(
  name: string,
  event: Pick<RunTimestamp, 'atMs' | 'uncertaintyMs'>,
  by: string,
  rest: Omit<FailoverStep, 'name' | 'moment' | 'stamped'>,
): FailoverStep {
  return { name, moment: exactMoment(event.atMs), stamped: sourceClockOf(by, event), ...rest };
}

export function unobservedStep(name: string, why: string): FailoverStep {
  return { name, moment: undefined, detail: `not seen: ${why}` };
}

/** Returns the bounds of the time from one moment to a later moment. The bounds are never negative. */
export function durationBetween(from: TimeBounds, to: TimeBounds): DurationBounds {
  const lowerMs = from.toMs === undefined ? 0 : Math.max(0, to.fromMs - from.toMs);
  return to.toMs === undefined ? { lowerMs } : { lowerMs, upperMs: Math.max(0, to.toMs - from.fromMs) };
}

/**
 * Measures each step from the fault, and from the last observed step before it.
 * @param injection when the fault was injected
 */
export function measureFailoverSteps(
  steps: readonly FailoverStep[],
  injection: TimeBounds,
): FailoverDecomposition {
  let previous: ObservedStepTime | undefined;
  const terms = steps.map(({ name, client, moment: own, stamped, detail }): FailoverStepResult => {
    if (!own) return { name, ...(client && { client }), detail };
    const moment = widenByUncertainty(own, stamped?.uncertaintyMs);
    const sincePrevious = previous && durationBetweenSteps(previous, { own, stamped, moment });
    if (moment.toMs !== undefined) previous = { own, stamped, moment };
    const sinceFault = durationBetween(injection, moment);
    return {
      name,
      ...(client && { client }),
      moment,
      ...(sincePrevious && { sincePrevious }),
      sinceFault,
      detail,
    };
  });
  return { terms };
}

interface ObservedStepTime {
  /** The time of the step, by the clock that timestamped it. */
  readonly own: TimeBounds;
  readonly stamped: SourceClock | undefined;
  /** The time of the step, widened by the clock's uncertainty for comparison with other clocks. */
  readonly moment: TimeBounds;
}

function durationBetweenSteps(from: ObservedStepTime, to: ObservedStepTime): DurationBounds {
  const isOneClock = from.stamped !== undefined && from.stamped.by === to.stamped?.by;
  return isOneClock ? durationBetween(from.own, to.own) : durationBetween(from.moment, to.moment);
}

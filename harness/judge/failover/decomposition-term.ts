// Interval arithmetic for the steps of a failover: when each step happened, and whether it exceeded its limit.
import type { RunTimestamp } from '../../util/clock.ts';
import type { FailoverDecomposition, TimeBounds } from '../result.ts';
import type { DurationBounds } from '../verdict.ts';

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
  /** The time that the step may take after the previous step. */
  readonly allowedMs?: number | undefined;
  /** A deadline in run time, for a step whose limit does not depend on the previous step. */
  readonly dueMs?: number | undefined;
  /** For a first step that happens before the fault: how long before the fault it may be. */
  readonly leadMs?: number | undefined;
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

export function unobservedStep(name: string, why: string, allowedMs?: number): FailoverStep {
  return { name, moment: undefined, detail: `not seen: ${why}`, allowedMs };
}

/** Returns the bounds of the time from one moment to a later moment. The bounds are never negative. */
export function durationBetween(from: TimeBounds, to: TimeBounds): DurationBounds {
  const lowerMs = from.toMs === undefined ? 0 : Math.max(0, to.fromMs - from.toMs);
  return to.toMs === undefined ? { lowerMs } : { lowerMs, upperMs: Math.max(0, to.toMs - from.fromMs) };
}

/**
 * Measures each step from the last observed step before it. A step overruns if its lower bound exceeds its limit, and the result names the
 * largest overrun. A step that was not observed adds its limit to the next step. Steps after a step that never happened are not judged.
 * @param injection when the fault was injected
 */
export function measureFailoverSteps(
  terms: readonly FailoverStep[],
  injection: TimeBounds,
): FailoverDecomposition {
  const decomposed: FailoverStepResult[] = [];
  let previous: ObservedStepTime | undefined;
  let skippedMs = 0;
  let isStuck = false;
  let worst = { excessMs: 0, name: undefined as string | undefined };
  for (const term of terms) {
    const { name, detail, stamped } = term;
    const client = term.client && { client: term.client };
    if (!term.moment) {
      decomposed.push({ name, ...client, overran: false, detail });
      skippedMs += term.allowedMs ?? 0;
      continue;
    }
    const seen: ObservedStepTime = {
      own: term.moment,
      stamped,
      moment: widenByUncertainty(term.moment, stamped?.uncertaintyMs),
    };
    const { moment } = seen;
    const limit = isStuck ? undefined : stepLimitAndDuration(term, seen, previous, injection, skippedMs);
    const excessMs = limit ? limit.tookMs - limit.allowedMs : 0;
    if (excessMs > worst.excessMs) worst = { excessMs, name };
    decomposed.push({
      name,
      ...client,
      moment,
      ...(previous && { sincePrevious: durationBetweenSteps(previous, seen) }),
      sinceFault: durationBetween(injection, moment),
      ...(limit && { allowedMs: limit.allowedMs }),
      overran: excessMs > 0,
      detail,
    });
    skippedMs = 0;
    if (moment.toMs === undefined) isStuck = true;
    else previous = seen;
  }
  return { terms: decomposed, ...(worst.name !== undefined && { overrun: worst.name }) };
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

/** Returns the limit of a step and the lower bound of its duration, or undefined if the step has no limit. */
function stepLimitAndDuration(
  { allowedMs, dueMs, leadMs }: FailoverStep,
  seen: ObservedStepTime,
  previous: ObservedStepTime | undefined,
  injection: TimeBounds,
  skippedMs: number,
): { readonly allowedMs: number; readonly tookMs: number } | undefined {
  const { moment } = seen;
  if (leadMs !== undefined) return { allowedMs: leadMs, tookMs: durationBetween(moment, injection).lowerMs };
  const from = previous?.moment ?? injection;
  if (dueMs !== undefined) {
    const dueAfterMs = Math.max(0, dueMs - (from.toMs ?? from.fromMs));
    return { allowedMs: dueAfterMs, tookMs: durationBetween(from, moment).lowerMs };
  }
  if (allowedMs === undefined) return undefined;
  const sincePrevious = previous ? durationBetweenSteps(previous, seen) : durationBetween(injection, moment);
  return { allowedMs: allowedMs + skippedMs, tookMs: sincePrevious.lowerMs };
}

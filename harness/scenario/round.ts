// Orders and runs the entries of a YAML scenario. Each entry, called a round, consists of one fault and the faults that overlap it.
import type { Stage } from './definition.ts';
import type { Injection } from './injections.ts';
import type { FaultOrderStep } from './order.ts';

export interface YamlRoundFault {
  /** The name under which the scenario declares the fault. */
  readonly name: string;
  /** The path of the fault's entry in the YAML file, for error messages. */
  readonly path: readonly (string | number)[];
  /** The fault's kind, target and parameters. */
  readonly which: object;
  /** The time of the injection, counted from the start of the round. */
  readonly fromMs: number;
  readonly toMs: number;
}

export interface YamlRound {
  readonly lengthMs: number;
  readonly faults: readonly YamlRoundFault[];
}

/** The faults always run in this order, even if a step takes longer than the wait after it. */
export function faultOrderOfRound({ faults }: YamlRound): readonly FaultOrderStep[] {
  const starts = faults.map(({ name, fromMs }) => ({ name, atMs: fromMs, isStart: true }));
  // If faults end at the same time, the one that is listed last is healed first. It may keep a host switched off on which another fault has
  // to be undone.
  const ends = faults
    .map(({ name, fromMs, toMs }) => ({ name, atMs: toMs, isStart: false, lasts: toMs > fromMs }))
    .reverse();
  // Healings come before injections at the same time, so that a fault that begins when another ends does not overlap it.
  const steps = [...ends.filter(({ lasts }) => lasts), ...starts, ...ends.filter(({ lasts }) => !lasts)];
  return steps
    .toSorted((one, other) => one.atMs - other.atMs)
    .flatMap(({ name, atMs, isStart }, index, all) => {
      const waitMs = atMs - (all[index - 1]?.atMs ?? 0);
      return [...(waitMs > 0 ? [{ waitMs }] : []), isStart ? { inject: name } : { heal: name }];
    });
}

/**
 * Runs an order by the clock, so that the time for evidence and healing does not delay later faults. The times of a round count from the
 * moment at which its first fault was complete. A fault that begins late still lasts for as long as planned.
 */
export async function runFaultOrder(
  order: readonly FaultOrderStep[],
  { inject, injectAfter, observe, steadyAgain }: Stage,
  recoveryMs: number,
): Promise<void> {
  /** `originMs` is when the round would have begun, had that fault been on time. */
  const round = new Map<string, { readonly injection: Injection; readonly originMs: number }>();
  let plannedMs = 0;
  for (const step of order) {
    const nowMs = performance.now();
    if (step === 'steadyAgain') {
      round.clear();
      await steadyAgain(recoveryMs);
    } else if ('waitMs' in step) plannedMs += step.waitMs;
    else if ('inject' in step) {
      const [first] = round.values();
      const injection = await (first
        ? injectAfter(first.originMs + plannedMs - nowMs, step.inject)
        : inject(step.inject));
      round.set(step.inject, {
        injection,
        originMs: nowMs + injection.leadMs + injection.completionMs - plannedMs,
      });
    } else {
      const fault = round.get(step.heal);
      if (!fault) continue;
      await observe(Math.max(0, fault.originMs + plannedMs - nowMs));
      await fault.injection.heal();
    }
  }
}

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

/** The waits do not account for the time that injecting and healing take, so the faults always run in the planned order. */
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

export async function runFaultOrder(
  order: readonly FaultOrderStep[],
  { inject, observe, steadyAgain }: Stage,
  recoveryMs: number,
): Promise<void> {
  const injected = new Map<string, Injection>();
  for (const step of order) {
    if (step === 'steadyAgain') await steadyAgain(recoveryMs);
    else if ('waitMs' in step) await observe(step.waitMs);
    else if ('inject' in step) injected.set(step.inject, await inject(step.inject));
    else await injected.get(step.heal)?.heal();
  }
}

// Orders and plays the entries of a YAML scenario. Each is a fault, and the faults that overlap it.
import type { Stage } from './definition.ts';
import type { Injection } from './injections.ts';
import type { OrderStep } from './order.ts';

export interface Planned {
  /** As the scenario declares it. */
  readonly name: string;
  /** Of its entry in the file. */
  readonly path: readonly (string | number)[];
  /** Its kind, target and parameters. */
  readonly which: object;
  /** Since the start of the round. */
  readonly fromMs: number;
  readonly toMs: number;
}

export interface Round {
  readonly lengthMs: number;
  readonly faults: readonly Planned[];
}

/** The time that injections and healings take is not counted, so the order is always the planned one. */
export function orderOfRound({ faults }: Round): readonly OrderStep[] {
  const starts = faults.map(({ name, fromMs }) => ({ name, atMs: fromMs, isStart: true }));
  // Of faults that end together, the last one is healed first: it may keep a host off that another one has to be undone on.
  const ends = faults
    .map(({ name, fromMs, toMs }) => ({ name, atMs: toMs, isStart: false, lasts: toMs > fromMs }))
    .reverse();
  // A fault that begins when another one ends does not overlap it.
  const steps = [...ends.filter(({ lasts }) => lasts), ...starts, ...ends.filter(({ lasts }) => !lasts)];
  return steps
    .toSorted((one, other) => one.atMs - other.atMs)
    .flatMap(({ name, atMs, isStart }, index, all) => {
      const waitMs = atMs - (all[index - 1]?.atMs ?? 0);
      return [...(waitMs > 0 ? [{ waitMs }] : []), isStart ? { inject: name } : { heal: name }];
    });
}

export async function play(
  order: readonly OrderStep[],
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

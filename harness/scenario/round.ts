// Plays one entry of a YAML scenario: a fault, and the faults that overlap it.
import type { Stage } from './definition.ts';
import type { Injection } from './injections.ts';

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
export async function play(
  { faults }: Round,
  { inject, observe }: Pick<Stage, 'inject' | 'observe'>,
): Promise<void> {
  const starts = faults.map(({ name, fromMs }) => ({ name, atMs: fromMs, isStart: true }));
  // Of faults that end together, the last one is healed first: it may keep a host off that another one has to be undone on.
  const ends = faults
    .map(({ name, fromMs, toMs }) => ({ name, atMs: toMs, isStart: false, lasts: toMs > fromMs }))
    .reverse();
  // A fault that begins when another one ends does not overlap it.
  const steps = [...ends.filter(({ lasts }) => lasts), ...starts, ...ends.filter(({ lasts }) => !lasts)];
  const injected = new Map<string, Injection>();
  let nowMs = 0;
  for (const { name, atMs, isStart } of steps.toSorted((one, other) => one.atMs - other.atMs)) {
    if (atMs > nowMs) await observe(atMs - nowMs);
    nowMs = atMs;
    if (isStart) injected.set(name, await inject(name));
    else await injected.get(name)?.heal();
  }
}

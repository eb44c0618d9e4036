// Computes a schedule of random, overlapping faults from the seed, and runs the schedule.
import { asError } from '../util/errors.ts';
import { formatVerdictTime } from '../util/text.ts';
import type { Stage } from './definition.ts';
import type { RandomSource } from './targets.ts';

export interface SoakChoice {
  /** The name under which the scenario declares the fault. */
  readonly fault: string;
  /** The hosts on which the fault may be injected. */
  readonly on: readonly string[];
}

export interface SoakFault {
  readonly fault: string;
  readonly host: string;
  /** The time of the injection, counted from the start of the schedule. */
  readonly fromMs: number;
  readonly untilMs: number;
}

/** With more faults at once, it would be hard to tell which fault caused an outage. */
const MAX_CONCURRENT_FAULTS = 2;
/** The time between two injections. It is usually shorter than a fault lasts, so that faults overlap. */
const INJECTION_INTERVAL_RANGE_MS: DurationRange = [4_000, 14_000];
const FAULT_DURATION_RANGE_MS: DurationRange = [8_000, 20_000];

type DurationRange = readonly [least: number, most: number];

/**
 * The same random numbers give the same schedule. Two faults never overlap on one host, because undoing one could affect the other. All
 * faults end within the duration.
 * @throws RangeError if the duration is too short for a single fault
 */
export function soakSchedule(
  choices: readonly SoakChoice[],
  { durationMs, random }: { readonly durationMs: number; readonly random: RandomSource },
): readonly SoakFault[] {
  const between = ([least, most]: DurationRange): number => Math.round(least + random() * (most - least));
  const schedule: SoakFault[] = [];
  for (let fromMs = 0; ; fromMs += between(INJECTION_INTERVAL_RANGE_MS)) {
    const untilMs = fromMs + between(FAULT_DURATION_RANGE_MS);
    if (untilMs > durationMs) break;
    const activeFaults = schedule.filter((one) => one.untilMs > fromMs);
    const busy = new Set(activeFaults.map(({ host }) => host));
    const possible = choices.flatMap(({ on, ...choice }) =>
      on.filter((host) => !busy.has(host)).map((host) => ({ ...choice, host })),
    );
    const drawn = possible[Math.floor(random() * possible.length)];
    if (drawn && activeFaults.length < MAX_CONCURRENT_FAULTS) schedule.push({ ...drawn, fromMs, untilMs });
  }
  if (schedule.length === 0)
    throw new RangeError(`a duration of ${formatVerdictTime(durationMs)} is too short for a single fault`);
  return schedule;
}

/**
 * Injects and heals the faults at their scheduled times, and resolves when the last fault is healed. A late fault does not postpone the
 * later ones.
 */
export async function performSchedule(
  { inject, observe, note }: Pick<Stage, 'inject' | 'observe' | 'note'>,
  schedule: readonly SoakFault[],
): Promise<void> {
  const startedMs = performance.now();
  const until = (atMs: number): Promise<void> => observe(Math.max(0, startedMs + atMs - performance.now()));
  const begun: { host: string; untilMs: number; healed: Promise<Error | undefined> }[] = [];
  for (const { fault, host, fromMs, untilMs } of schedule) {
    await until(fromMs);
    // Healing takes seconds, so the host's previous fault may still be active after its planned end.
    for (const earlier of begun) if (earlier.host === host && earlier.untilMs <= fromMs) await earlier.healed;
    note(`${(fromMs / 1000).toFixed(1)} s: ${fault} on ${host} until ${(untilMs / 1000).toFixed(1)} s`);
    const injection = await inject(fault, host);
    const healed = until(untilMs)
      .then(() => injection.heal())
      .then(() => undefined, asError);
    begun.push({ host, untilMs, healed });
  }
  const errors = await Promise.all(begun.map(({ healed }) => healed));
  const failed = errors.filter((error) => error !== undefined);
  if (failed.length > 0) throw new AggregateError(failed, 'some faults could not be healed');
}

// An outage is a period in which all requests of one probe failed, or a share of them. Limits, reports and the trend all use this
// measure. record/failure-groups.ts decides which failures belong together.
import type { Sample } from '../../record/events.ts';
import { groupIntoOutages, mayContinue, type ProbeTiming } from '../../record/failure-groups.ts';
import { representedSampleCount } from '../../record/folding.ts';
import { type Streak, consecutiveFailureRuns, mergeStreaks } from './streaks.ts';
import type { Span } from './span.ts';

/** Clients that retry do not notice an outage that is shorter than this. */
export const MIN_NOTICEABLE_OUTAGE_MS = 1000;

export interface Outage extends Streak {
  /** The number of requests from the first failure to the last. */
  readonly samples: number;
}

/**
 * The last outage is open, and has no `endMs`, unless enough good requests follow it.
 * @param samples the samples of one series, in order of time
 * @param actionsMs when faults were injected and healed
 */
export function outagesOf(
  samples: readonly Sample[],
  pace: ProbeTiming,
  actionsMs: readonly number[] = [],
): Outage[] {
  const groups = groupIntoOutages(consecutiveFailureRuns(samples), pace, actionsMs);
  const open = groups.findIndex((group) =>
    mayContinue(group, samples.at(-1)?.atMs ?? Infinity, pace, actionsMs),
  );
  const wholes = groups.map((group) => group.reduce(mergeStreaks));
  if (open !== -1) wholes.push(withoutEnd(wholes.splice(open).reduce(mergeStreaks)));
  let next = 0;
  return wholes.map((whole) => {
    let count = 0;
    for (let sample = samples[next]; sample && sample.atMs <= whole.lastFailedMs; sample = samples[++next]) {
      if (sample.atMs >= whole.startMs) count += representedSampleCount(sample);
    }
    return { ...whole, samples: count };
  });
}

/** Returns the outages in a part of a series. The series goes on after that part, so a short pause at its end leaves no outage open. */
export function outagesWithin(samples: readonly Sample[], pace: ProbeTiming, time: Span): Streak[] {
  const within = samples.filter(({ atMs }) => atMs >= time.fromMs && atMs <= time.toMs);
  return groupIntoOutages(consecutiveFailureRuns(within), pace, []).map((group) =>
    group.reduce(mergeStreaks),
  );
}

export function withoutEnd<One extends Streak>(outage: One): One {
  return { ...outage, endMs: undefined, upperMs: undefined };
}

/** From this share of failed requests, an outage counts as a complete outage with a few successes at its edges. */
const COMPLETE_OUTAGE_SHARE = 0.9;

/** Returns the share of the requests that failed, or undefined if nearly all failed. */
export function partialFailureShare({
  failures,
  samples,
}: Pick<Outage, 'failures' | 'samples'>): number | undefined {
  return failures < COMPLETE_OUTAGE_SHARE * samples ? failures / samples : undefined;
}

/**
 * Merges all failures between two times into one outage, whatever the pauses between them. Returns undefined if no request failed.
 * @param samples samples in order of time
 */
export function outageBetween(samples: readonly Sample[], fromMs: number, toMs: number): Outage | undefined {
  const first = samples.findIndex(({ ok, atMs }) => !ok && atMs >= fromMs);
  const last = samples.findLastIndex(({ ok, atMs }) => !ok && atMs <= toMs);
  if (first === -1 || last < first) return undefined;
  const own = samples.slice(first, last + 1);
  const edges = [samples[first - 1], samples[last + 1]].flatMap((one) => (one ? { ...one, ok: true } : []));
  const whole = consecutiveFailureRuns([...own, ...edges]).reduce(mergeStreaks);
  return { ...whole, samples: own.reduce((sum, one) => sum + representedSampleCount(one), 0) };
}

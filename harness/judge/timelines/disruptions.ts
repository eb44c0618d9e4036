// A disruption is the time in which one kind of client lost all of its requests, or a share of them. Limits, reports and the trend all read
// this measure.
//
// Failures belong together if the pause between them is short, compared with the failures on both sides of it. A balancer that takes turns
// therefore causes the same disruption as one that fails in bursts, and a stray failure does not lengthen an outage. More failures can only
// join and lengthen disruptions.
import type { ProbeDefinition, Sample } from '../../record/events.ts';
import { weightOf } from '../../record/folding.ts';
import { joined, type Outage, stretchesOf } from './series.ts';

export interface Disruption extends Outage {
  /** The number of requests from its first failure to its last. */
  readonly samples: number;
}

/** Clients retry after about a second, so a shorter pause is of no use to them. */
const USELESS_PAUSE_MS = 1_000;
/** With one of five servers lost, four requests succeed for each that fails. */
const SUCCESSES_PER_FAILURE = 4;
/** After a longer pause, clients have been served, however long they waited before. */
const MAX_PAUSE_MS = 8_000;
/** After a longer pause, the failures that follow an injection or a healing are the cost of that action. */
const MAX_PAUSE_AT_ACTION_MS = 2_000;
/** Fewer failures with successes between them show no share of anything. */
const MIN_FAILURES = 4;

type Pace = Pick<ProbeDefinition, 'intervalMs' | 'timeoutMs'>;
type Failures = Pick<Outage, 'startMs' | 'endMs' | 'failures'>;

/**
 * @param samples of one series, in order
 * @param actionsMs when faults were injected and healed
 */
export function disruptionsOf(
  samples: readonly Sample[],
  pace: Pace,
  actionsMs: readonly number[] = [],
): Disruption[] {
  let next = 0;
  return groupedFailures(stretchesOf(samples, 0), pace, actionsMs).map((group) => {
    const whole = group.reduce(joined);
    let count = 0;
    for (let sample = samples[next]; sample && sample.atMs <= whole.lastFailedMs; sample = samples[++next]) {
      if (sample.atMs >= whole.startMs) count += weightOf(sample);
    }
    return { ...whole, samples: count };
  });
}

/** Divides the outages of one series into its disruptions. @param outages in order */
export function groupedFailures<One extends Failures>(
  outages: readonly One[],
  pace: Pace,
  actionsMs: readonly number[],
): (readonly One[])[] {
  const groups: (Failures & { readonly first: number })[] = [];
  for (const [first, { startMs, endMs, failures }] of outages.entries()) {
    let group = { first, startMs, endMs, failures };
    for (let index = groups.length - 1; index >= 0; index -= 1) {
      const earlier = groups[index];
      if (!earlier || pauseMs(earlier, group, pace) > MAX_PAUSE_MS) break;
      if (!belongTogether(earlier, group, pace, actionsMs)) continue;
      const inAll = groups.splice(index).reduce((sum, one) => sum + one.failures, group.failures);
      group = { ...earlier, endMs, failures: inAll };
    }
    groups.push(group);
  }
  return groups.flatMap(({ first, failures }, index) => {
    const own = outages.slice(first, groups[index + 1]?.first);
    return failures >= MIN_FAILURES ? [own] : own.map((one) => [one]);
  });
}

/** In whole intervals, so that a request that starts a little late decides nothing. */
function pauseMs({ endMs = Infinity }: Failures, { startMs }: Failures, { intervalMs }: Pace): number {
  return Math.round((startMs - endMs) / intervalMs) * intervalMs;
}

function belongTogether(
  earlier: Failures,
  later: Failures,
  pace: Pace,
  actionsMs: readonly number[],
): boolean {
  const failedMs = Math.min(earlier.failures, later.failures) * pace.intervalMs;
  // An action also ends the requests that are under way.
  const hasAction = actionsMs.some(
    (atMs) => atMs >= (earlier.endMs ?? Infinity) && atMs <= later.startMs + pace.timeoutMs,
  );
  const maxMs = hasAction ? MAX_PAUSE_AT_ACTION_MS : MAX_PAUSE_MS;
  return (
    pauseMs(earlier, later, pace) <= Math.min(maxMs, USELESS_PAUSE_MS + SUCCESSES_PER_FAILURE * failedMs)
  );
}

/** Above this share, the successes are the ragged edges of a complete outage. */
const NEARLY_ALL = 0.9;

/** The share of the requests that failed; undefined if nearly all did. */
export function partialShare({
  failures,
  samples,
}: Pick<Disruption, 'failures' | 'samples'>): number | undefined {
  return failures < NEARLY_ALL * samples ? failures / samples : undefined;
}

/** The failures among these samples as one disruption, whatever the pauses; undefined if none failed. @param samples in order */
export function disruptionBetween(
  samples: readonly Sample[],
  fromMs: number,
  toMs: number,
): Disruption | undefined {
  const first = samples.findIndex(({ ok, atMs }) => !ok && atMs >= fromMs);
  const last = samples.findLastIndex(({ ok, atMs }) => !ok && atMs <= toMs);
  if (first === -1 || last < first) return undefined;
  const own = samples.slice(first, last + 1);
  const edges = [samples[first - 1], samples[last + 1]].flatMap((one) => (one ? { ...one, ok: true } : []));
  const [whole] = stretchesOf([...own, ...edges], Infinity);
  return whole && { ...whole, samples: own.reduce((sum, one) => sum + weightOf(one), 0) };
}

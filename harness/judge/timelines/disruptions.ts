// A disruption is a period in which all requests of one probe failed, or a share of them. Limits, reports and the trend all use this
// measure.
//
// Failures belong to one disruption if the pause between them is short compared with the failures on both sides. A round-robin balancer
// therefore causes the same disruption as a balancer that fails in bursts, and a stray failure does not lengthen an outage. Additional
// failures can only merge and lengthen disruptions.
import type { ProbeDefinition, Sample } from '../../record/events.ts';
import { representedSampleCount } from '../../record/folding.ts';
import { mergeOutages, type Outage, outageClustersOf } from './series.ts';

export interface Disruption extends Outage {
  /** The number of requests from the first failure to the last. */
  readonly samples: number;
}

/** Clients retry after about a second, so a shorter pause between failures does not help them. */
const ALWAYS_MERGED_PAUSE_MS = 1_000;
/** With one of five servers lost, four requests succeed for each that fails. */
const SUCCESSES_PER_FAILURE = 4;
/** A longer pause between failures always ends a disruption, however long the disruption has lasted. */
const MAX_PAUSE_MS = 8_000;
/** If a fault is injected or healed during a longer pause, the failures after that pause are a new disruption. */
const MAX_PAUSE_AT_ACTION_MS = 2_000;
/** With fewer failures than this, separate outages are not merged, because their share of the requests would mean nothing. */
const MIN_FAILURES_TO_MERGE = 4;

type ProbeTiming = Pick<ProbeDefinition, 'intervalMs' | 'timeoutMs'>;
type FailureGroup = Pick<Outage, 'startMs' | 'endMs' | 'failures'>;

/**
 * @param samples the samples of one series, in order of time
 * @param actionsMs when faults were injected and healed
 */
export function disruptionsOf(
  samples: readonly Sample[],
  pace: ProbeTiming,
  actionsMs: readonly number[] = [],
): Disruption[] {
  let next = 0;
  return groupIntoDisruptions(outageClustersOf(samples, 0), pace, actionsMs).map((group) => {
    const whole = group.reduce(mergeOutages);
    let count = 0;
    for (let sample = samples[next]; sample && sample.atMs <= whole.lastFailedMs; sample = samples[++next]) {
      if (sample.atMs >= whole.startMs) count += representedSampleCount(sample);
    }
    return { ...whole, samples: count };
  });
}

/**
 * Groups the outages of one series into disruptions.
 * @param outages outages in order of time
 */
export function groupIntoDisruptions<One extends FailureGroup>(
  outages: readonly One[],
  pace: ProbeTiming,
  actionsMs: readonly number[],
): (readonly One[])[] {
  const groups: (FailureGroup & { readonly first: number })[] = [];
  for (const [first, { startMs, endMs, failures }] of outages.entries()) {
    let group = { first, startMs, endMs, failures };
    for (let index = groups.length - 1; index >= 0; index -= 1) {
      const earlier = groups[index];
      if (!earlier || pauseBetweenFailuresMs(earlier, group, pace) > MAX_PAUSE_MS) break;
      if (!belongToSameDisruption(earlier, group, pace, actionsMs)) continue;
      const inAll = groups.splice(index).reduce((sum, one) => sum + one.failures, group.failures);
      group = { ...earlier, endMs, failures: inAll };
    }
    groups.push(group);
  }
  return groups.flatMap(({ first, failures }, index) => {
    const own = outages.slice(first, groups[index + 1]?.first);
    return failures >= MIN_FAILURES_TO_MERGE ? [own] : own.map((one) => [one]);
  });
}

/** Returns the pause between two outages, rounded to whole probe intervals so that a slightly late request does not change the result. */
function pauseBetweenFailuresMs(
  { endMs = Infinity }: FailureGroup,
  { startMs }: FailureGroup,
  { intervalMs }: ProbeTiming,
): number {
  return Math.round((startMs - endMs) / intervalMs) * intervalMs;
}

function belongToSameDisruption(
  earlier: FailureGroup,
  later: FailureGroup,
  pace: ProbeTiming,
  actionsMs: readonly number[],
): boolean {
  const failedMs = Math.min(earlier.failures, later.failures) * pace.intervalMs;
  // An injection or healing also breaks requests in flight, so the failures can start up to one timeout before it.
  const hasAction = actionsMs.some(
    (atMs) => atMs >= (earlier.endMs ?? Infinity) && atMs <= later.startMs + pace.timeoutMs,
  );
  const maxMs = hasAction ? MAX_PAUSE_AT_ACTION_MS : MAX_PAUSE_MS;
  return (
    pauseBetweenFailuresMs(earlier, later, pace) <=
    Math.min(maxMs, ALWAYS_MERGED_PAUSE_MS + SUCCESSES_PER_FAILURE * failedMs)
  );
}

/** From this share of failed requests, a disruption counts as a complete outage with a few successes at its edges. */
const COMPLETE_OUTAGE_SHARE = 0.9;

/** Returns the share of the requests that failed, or undefined if nearly all failed. */
export function partialFailureShare({
  failures,
  samples,
}: Pick<Disruption, 'failures' | 'samples'>): number | undefined {
  return failures < COMPLETE_OUTAGE_SHARE * samples ? failures / samples : undefined;
}

/**
 * Merges all failures between two times into one disruption, whatever the pauses between them. Returns undefined if no request failed.
 * @param samples samples in order of time
 */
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
  const [whole] = outageClustersOf([...own, ...edges], Infinity);
  return whole && { ...whole, samples: own.reduce((sum, one) => sum + representedSampleCount(one), 0) };
}

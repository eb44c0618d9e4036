// Decides which failures of a series form one outage, and when it is over. The judge and the running scenario share these rules, so
// that a run measures for as long as the judge needs.
//
// Failures belong to one outage if the pause between them is short compared with the failures on both sides. A round-robin balancer
// therefore causes the same outage as a balancer that fails in bursts, and a stray failure does not lengthen an outage. Additional
// failures can only merge and lengthen outages.
import type { ProbeDefinition } from './events.ts';

/** Clients retry after about a second, so a shorter pause between failures does not help them. */
export const ALWAYS_MERGED_PAUSE_MS = 1_000;
/** With one of five servers lost, four requests succeed for each that fails. */
const SUCCESSES_PER_FAILURE = 4;
/** At the full pace, a longer pause between failures always ends an outage, however long the outage has lasted. */
export const MAX_PAUSE_MS = 8_000;
/**
 * At a slower pace, it takes this many good requests in a row. Probes can fall into step with a balancer's turns, and then miss a lost
 * server twenty times in a row (test/fixtures/runs/cases/dns-cause-hidden.jsonl.gz).
 */
const MAX_PAUSE_REQUESTS = 25;
/** If a fault is injected or healed during a longer pause, the failures after that pause are a new outage. */
const MAX_PAUSE_AT_ACTION_MS = 2_000;
/** With fewer failures than this, separate streaks are not merged, because their share of the requests would mean nothing. */
const MIN_FAILURES_TO_MERGE = 4;
/** The failures in this last part of an outage show how it would continue. */
export const RECENT_FAILURES_MS = 30_000;

export type ProbeTiming = Pick<ProbeDefinition, 'intervalMs' | 'timeoutMs' | 'task'>;

export interface FailureGroup {
  readonly startMs: number;
  /** The start of the first good request after the failures, or undefined if there is none. */
  readonly endMs?: number | undefined;
  readonly failures: number;
}

/** Returns the pause that ends any outage of this series. */
function maxPauseMs({ intervalMs, task }: ProbeTiming): number {
  return Math.max(MAX_PAUSE_MS, (task === 'new-pod' ? 1 : MAX_PAUSE_REQUESTS) * intervalMs);
}

/** Returns the pause after which no further failure is expected, whatever came before. */
export function endingPauseMs(pace: ProbeTiming): number {
  return Math.min(maxPauseMs(pace), Math.max(MAX_PAUSE_MS, 2 * SUCCESSES_PER_FAILURE * pace.intervalMs));
}

/**
 * Groups the streaks of one series into outages.
 * @param streaks streaks in order of time
 */
export function groupIntoOutages<One extends FailureGroup>(
  streaks: readonly One[],
  pace: ProbeTiming,
  actionsMs: readonly number[],
): (readonly One[])[] {
  const groups: (FailureGroup & { readonly first: number })[] = [];
  for (const [first, { startMs, endMs, failures }] of streaks.entries()) {
    let group = { first, startMs, endMs, failures };
    for (let index = groups.length - 1; index >= 0; index -= 1) {
      const earlier = groups[index];
      if (!earlier || pauseBetweenFailuresMs(earlier, group, pace) > maxPauseMs(pace)) break;
      if (!belongToSameOutage(earlier, group, pace, actionsMs)) continue;
      const inAll = groups.splice(index).reduce((sum, one) => sum + one.failures, group.failures);
      group = { ...earlier, endMs, failures: inAll };
    }
    groups.push(group);
  }
  return groups.flatMap(({ first, failures }, index) => {
    const own = streaks.slice(first, groups[index + 1]?.first);
    return failures >= MIN_FAILURES_TO_MERGE ? [own] : own.map((one) => [one]);
  });
}

/** Returns the pause between two streaks, rounded to whole probe intervals so that a slightly late request does not change the result. */
function pauseBetweenFailuresMs(
  { endMs = Infinity }: FailureGroup,
  { startMs }: FailureGroup,
  { intervalMs }: ProbeTiming,
): number {
  return Math.round((startMs - endMs) / intervalMs) * intervalMs;
}

function belongToSameOutage(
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
  const maxMs = hasAction
    ? Math.min(maxPauseMs(pace), Math.max(MAX_PAUSE_AT_ACTION_MS, SUCCESSES_PER_FAILURE * pace.intervalMs))
    : maxPauseMs(pace);
  return (
    pauseBetweenFailuresMs(earlier, later, pace) <=
    Math.min(maxMs, ALWAYS_MERGED_PAUSE_MS + SUCCESSES_PER_FAILURE * failedMs)
  );
}

/**
 * Whether the good requests after an outage are too few to end it, because failures like its recent ones could still follow and would be
 * merged with it. A single run of failures ends with the second good request. A new pod needs every part of the control plane, so the first
 * one that runs is enough.
 * @param streaks the runs of consecutive failures in one outage
 * @param lastSampleMs the start of the last request of the series
 */
export function mayContinue(
  streaks: readonly FailureGroup[],
  lastSampleMs: number,
  pace: ProbeTiming,
  actionsMs: readonly number[],
): boolean {
  const last = streaks.at(-1);
  if (last?.endMs === undefined) return last !== undefined;
  if (pace.task === 'new-pod') return false;
  if (streaks.reduce((sum, { failures }) => sum + failures, 0) < MIN_FAILURES_TO_MERGE) return false;
  const sinceMs = last.endMs - RECENT_FAILURES_MS;
  const recent = streaks.filter(({ endMs = Infinity }) => endMs >= sinceMs);
  const pausesMs = recent.flatMap((one, index) => {
    const later = recent[index + 1];
    return later ? pauseBetweenFailuresMs(one, later, pace) : [];
  });
  // Only a pause or a run of failures that has occurred twice is expected again
  // (test/fixtures/runs/scenarios/slow-disk-of-etcd-leader.jsonl.gz).
  const usualPauseMs = pausesMs.length > 1 ? secondLargest(pausesMs) + 2 * pace.intervalMs : pace.intervalMs;
  const repeated = secondLargest(recent.map(({ failures }) => failures));
  const next = { startMs: lastSampleMs + pace.intervalMs, failures: repeated };
  return (
    pauseBetweenFailuresMs(last, next, pace) <= Math.min(usualPauseMs, endingPauseMs(pace)) &&
    belongToSameOutage({ ...last, failures: repeated }, next, pace, actionsMs)
  );
}

/**
 * Whether a further failure could still join an outage in which a share of the requests failed. `mayContinue` must decide with the samples
 * that a record has, but a run can wait until chance cannot explain the pause.
 */
export function canStillGrow(
  streaks: readonly FailureGroup[],
  lastSampleMs: number,
  pace: ProbeTiming,
): boolean {
  const last = streaks.at(-1);
  if (mayContinue(streaks, lastSampleMs, pace, [])) return true;
  if (!last || streaks.length < MIN_FAILURES_TO_MERGE) return false;
  const failures = streaks.reduce((sum, one) => sum + one.failures, 0);
  const next = { startMs: lastSampleMs + pace.intervalMs, failures };
  return (
    pauseBetweenFailuresMs(last, next, pace) <= endingPauseMs(pace) &&
    belongToSameOutage({ ...last, failures }, next, pace, [])
  );
}

function secondLargest(values: readonly number[]): number {
  return values.toSorted((one, other) => other - one)[1] ?? 0;
}

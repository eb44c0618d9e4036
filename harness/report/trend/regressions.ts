// Defines when a run counts as worse. The last value of each series is compared with a reference, and a worse run never becomes the
// reference.
import { DATA_CHECKS } from '../../judge/checks/index.ts';
import type { Night } from './measures.ts';
import { type Outcome, outcomeSeries, type Subject, type Time, timeSeries } from './series.ts';

/** Promises that differ by less than this are treated as equal, because they vary with the priority of the host that takes over. */
const PROMISE_TOLERANCE_MS = 200;
/**
 * How much longer than its reference a measured time may be. The length of a failover depends on the phase of the timers at the fault;
 * docs/ci.md has the recorded spread.
 */
const TOLERANCE = { times: 1.5, timesWithRepair: 2, plusMs: 1500 };
/**
 * After `runs` good runs the spread is known, so a time may exceed the longest of them only by `share` of it, or by `leastMs` if that is
 * more.
 */
const SETTLED = { runs: 10, share: 0.2, leastMs: 1000 };

/** The state of one cluster that the user has accepted. It takes precedence over the history. */
export interface Baseline {
  /** The accepted failed checks of each scenario. The list is empty for a scenario that passes. */
  readonly failedChecks: Readonly<Record<string, readonly string[]>>;
  /** The accepted times, keyed by the group and then by the name of their series. */
  readonly timesMs: Readonly<Record<string, Readonly<Record<string, number>>>>;
}

interface Compared<Value> {
  /**
   * The result of the comparison. `better` means clearly better than the baseline, and `new` means that there was nothing to compare with.
   */
  readonly state: 'worse' | 'steady' | 'better' | 'new';
  /** The value from the newest run that has one, which is not always the newest run overall. */
  readonly last: Value;
  /** The run that provides the reference value, or undefined if the baseline provides it. */
  readonly referenceNight: Night | undefined;
  /** The runs that must be kept to reproduce this comparison after all other runs are deleted. */
  readonly decisive: readonly Night[];
}

export interface ComparedTime extends Compared<Time>, Subject {
  readonly referenceMs: number;
  readonly limitMs: number;
}

export interface ComparedOutcome extends Compared<Outcome> {
  readonly scenario: string;
  readonly newlyFailed: readonly string[];
  readonly losesData: boolean;
}

export interface Comparison {
  readonly outcomes: readonly ComparedOutcome[];
  readonly times: readonly ComparedTime[];
}

/**
 * Compares the latest outcome and times of each scenario with their references.
 * @param trendRuns runs with the same topology, release and provider, oldest first
 */
export function compareNights(nights: readonly Night[], baseline?: Baseline): Comparison {
  return {
    outcomes: [...outcomeSeries(nights)].flatMap(
      ([scenario, outcomes]) => compareOutcomes(scenario, outcomes, baseline?.failedChecks[scenario]) ?? [],
    ),
    times: timeSeries(nights).flatMap(
      ({ subject, times }) =>
        compareTimes(subject, times, baseline?.timesMs[subject.group]?.[subject.name]) ?? [],
    ),
  };
}

function compareOutcomes(
  scenario: string,
  outcomes: readonly Outcome[],
  accepted: readonly string[] | undefined,
): ComparedOutcome | undefined {
  const [first, last] = [outcomes[0], outcomes.at(-1)];
  if (!first || !last) return undefined;
  // A scenario that has passed once must keep passing.
  const reference = outcomes.find(({ failedChecks }) => failedChecks.length === 0) ?? first;
  const known = accepted ?? reference.failedChecks;
  // Lost data is always a regression, even if earlier runs lost data too.
  const newlyFailed = last.failedChecks.filter(
    (check) => DATA_CHECKS.includes(check) || !known.includes(check),
  );
  return {
    scenario,
    state: stateOf({
      isWorse: newlyFailed.length > 0,
      isNew: !accepted && first === last,
      isBetter: known.length > 0 && last.failedChecks.length === 0,
    }),
    last,
    newlyFailed,
    losesData: newlyFailed.some((check) => DATA_CHECKS.includes(check)),
    referenceNight: accepted ? undefined : reference.night,
    decisive: [reference.night, last.night],
  };
}

function compareTimes(
  subject: Subject,
  times: readonly Time[],
  acceptedMs: number | undefined,
): ComparedTime | undefined {
  const [first, ...later] = times;
  if (!first) return undefined;
  // The first good run remains the reference, so that small deteriorations add up. Only a clearly better run replaces it.
  let good: [Time, ...Time[]] = [first];
  const decisive = [first.night];
  for (const time of later) {
    // Use the widest tolerance here. Otherwise the luckiest run would become the reference for all others.
    const luckMs = limitOf(subject, [time], { ...time, includesRepair: true });
    if (!time.hasFailed && good[0].ms > luckMs) good = [time];
    else if (good.length < SETTLED.runs && time.ms <= limitOf(subject, good, time)) good.push(time);
    else continue;
    decisive.push(time.night);
  }
  const last = later.at(-1) ?? first;
  const referenceMs = acceptedMs ?? good[0].ms;
  const limitMs = Math.max(
    limitOf(subject, acceptedMs === undefined ? good : [{ ms: acceptedMs }], last),
    last.byChanceMs === undefined ? 0 : last.byChanceMs + TOLERANCE.plusMs,
  );
  return {
    ...subject,
    state: stateOf({
      isWorse: last.ms > limitMs,
      isNew: acceptedMs === undefined && first === last,
      isBetter: acceptedMs !== undefined && acceptedMs > limitOf(subject, [last], last),
    }),
    last,
    referenceMs,
    limitMs,
    referenceNight: acceptedMs === undefined ? good[0].night : undefined,
    decisive: [...decisive, last.night],
  };
}

/**
 * Returns the longest time that does not count as a regression.
 * @param good the reference, followed by the good runs after it
 */
function limitOf({ measure }: Subject, good: readonly [Pick<Time, 'ms'>, ...Time[]], judged: Time): number {
  const [{ ms }] = good;
  if (measure === undefined) return ms + PROMISE_TOLERANCE_MS;
  if (judged.includesRepair) return ms * TOLERANCE.timesWithRepair + TOLERANCE.plusMs;
  const wideMs = ms * TOLERANCE.times + TOLERANCE.plusMs;
  if (good.length < SETTLED.runs) return wideMs;
  const longestMs = Math.max(...good.map((time) => time.ms));
  return Math.min(wideMs, longestMs + Math.max(SETTLED.leastMs, SETTLED.share * longestMs));
}

function stateOf({
  isWorse,
  isNew,
  isBetter,
}: Record<'isWorse' | 'isNew' | 'isBetter', boolean>): ComparedTime['state'] {
  if (isWorse) return 'worse';
  if (isNew) return 'new';
  return isBetter ? 'better' : 'steady';
}

/**
 * Returns a baseline that accepts the current state. Times that differ only by noise keep their old value, so that a diff of the file shows
 * only real changes.
 */
export function baselineOf({ outcomes, times }: Comparison, former?: Baseline): Baseline {
  const [failedChecks, timesMs] = [{ ...former?.failedChecks }, { ...former?.timesMs }];
  for (const { scenario, state, last } of outcomes) {
    const kept = state === 'better' ? [] : (failedChecks[scenario] ?? []);
    failedChecks[scenario] = [...new Set([...kept, ...last.failedChecks])].sort();
  }
  for (const { group, name, state, last, referenceMs } of times)
    timesMs[group] = { ...timesMs[group], [name]: state === 'steady' ? referenceMs : last.ms };
  return { failedChecks, timesMs };
}

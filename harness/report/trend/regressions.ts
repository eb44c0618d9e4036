// Defines when a run counts as worse. The last value of each series is compared with a reference, and a worse run never becomes the
// reference.
import { DATA_CHECK_NAMES } from '../../judge/verdict/checks/index.ts';
import type { TrendRun } from './measures.ts';
import {
  type TrendOutcomePoint,
  buildOutcomeSeries,
  type TrendSeriesId,
  type TrendTimePoint,
  buildTimeSeries,
} from './series.ts';

/** Promises that differ by less than this are treated as equal, because they vary with the priority of the host that takes over. */
const PROMISE_TOLERANCE_MS = 200;
/**
 * How much longer than its reference a measured time may be. The length of a failover depends on the phase of the timers at the fault;
 * docs/measuring.md has the recorded spread.
 */
const MEASURED_TIME_TOLERANCE = { times: 1.5, timesWithRepair: 2, plusMs: 1500 };
/**
 * After `runs` good runs the spread is known, so a time may exceed the longest of them only by `share` of it, or by `leastMs` if that is
 * more.
 */
const LONG_HISTORY_TOLERANCE = { runs: 10, share: 0.2, leastMs: 1000 };

/** The state of one cluster that the user has accepted. It takes precedence over the history. */
export interface AcceptedBaseline {
  readonly rules?: TrendRun['rules'];
  /** The accepted failed checks of each scenario. The list is empty for a scenario that passes. */
  readonly failedChecks: Readonly<Record<string, readonly string[]>>;
  /** The accepted kinds of violations of each failing scenario. Older baseline files have none. */
  readonly violations?: Readonly<Record<string, readonly string[]>> | undefined;
  /** The accepted times, keyed by the group and then by the name of their series. */
  readonly timesMs: Readonly<Record<string, Readonly<Record<string, number>>>>;
}

interface SeriesComparison<Value> {
  /**
   * The result of the comparison. `better` means clearly better than the baseline, and `new` means that there was nothing to compare with.
   */
  readonly state: 'worse' | 'steady' | 'better' | 'new';
  /** The value from the newest run that has one, which is not always the newest run overall. */
  readonly last: Value;
  /** Every value, oldest first. */
  readonly points: readonly Value[];
  /** If the state is `worse`, the first of the runs that have been worse ever since, and the run before it. */
  readonly onset: { readonly first: TrendRun; readonly before: TrendRun | undefined } | undefined;
  /** The run that provides the reference value, or undefined if the baseline provides it. */
  readonly referenceNight: TrendRun | undefined;
  /** The runs that must be kept to reproduce this comparison after all other runs are deleted. */
  readonly decisive: readonly TrendRun[];
}

export interface TimeSeriesComparison extends SeriesComparison<TrendTimePoint>, TrendSeriesId {
  readonly referenceMs: number;
  readonly limitMs: number;
}

export interface OutcomeSeriesComparison extends SeriesComparison<TrendOutcomePoint> {
  readonly scenario: string;
  /** Whether the scenario failed in its reference too. */
  readonly hadFailed: boolean;
  readonly newlyFailed: readonly string[];
  readonly newViolations: readonly string[];
  readonly losesData: boolean;
}

export interface TrendComparison {
  readonly rules: TrendRun['rules'];
  /** Set if the run before the newest, or the baseline, was left out because other rules had judged it. */
  readonly leftOut: 'runs' | 'baseline' | undefined;
  readonly outcomes: readonly OutcomeSeriesComparison[];
  readonly times: readonly TimeSeriesComparison[];
}

/**
 * Compares the latest outcome and times of each scenario with their references. Only what the rules of the newest run have judged counts.
 * @param allRuns runs with the same topology, release and provider, oldest first
 */
export function compareRunHistory(
  allRuns: readonly TrendRun[],
  accepted?: AcceptedBaseline,
): TrendComparison {
  const rules = allRuns.at(-1)?.rules;
  const trendRuns = allRuns.filter((run) => run.rules === rules);
  const baseline = accepted?.rules === rules ? accepted : undefined;
  const isFirst = trendRuns.length === 1 && allRuns.length > 1 && !baseline;
  return {
    rules,
    leftOut: accepted === baseline ? (isFirst ? 'runs' : undefined) : 'baseline',
    outcomes: [...buildOutcomeSeries(trendRuns)].flatMap(
      ([scenario, outcomes]) => compareOutcomeSeries(scenario, outcomes, baseline) ?? [],
    ),
    times: buildTimeSeries(trendRuns).flatMap(
      ({ subject, times }) =>
        compareTimeSeries(subject, times, baseline?.timesMs[subject.group]?.[subject.name]) ?? [],
    ),
  };
}

function compareOutcomeSeries(
  scenario: string,
  outcomes: readonly TrendOutcomePoint[],
  baseline: AcceptedBaseline | undefined,
): OutcomeSeriesComparison | undefined {
  const [first, last] = [outcomes[0], outcomes.at(-1)];
  if (!first || !last) return undefined;
  const accepted = baseline?.failedChecks[scenario];
  // A scenario that has passed once must keep passing.
  const reference = outcomes.find(({ failedChecks }) => failedChecks.length === 0) ?? first;
  const known = accepted ?? reference.failedChecks;
  // Lost data is always a regression, even if earlier runs lost data too.
  const newlyFailed = last.failedChecks.filter(
    (check) => DATA_CHECK_NAMES.includes(check) || !known.includes(check),
  );
  // Older results and baselines name only checks, which then stand for any violation.
  const knownViolations = accepted ? baseline.violations?.[scenario] : reference.violations;
  const isNew = (kind: string): boolean => known.length === 0 || knownViolations?.includes(kind) === false;
  const newViolations = (last.violations ?? []).filter(isNew);
  const onset = onsetOf(
    outcomes,
    ({ failedChecks, violations = [] }) =>
      newlyFailed.some((check) => failedChecks.includes(check)) ||
      newViolations.some((kind) => violations.includes(kind)),
  );
  return {
    scenario,
    state: comparisonState({
      isWorse: newlyFailed.length > 0 || newViolations.length > 0,
      isNew: !accepted && first === last,
      isBetter: known.length > 0 && last.failedChecks.length === 0,
    }),
    last,
    points: outcomes,
    onset,
    hadFailed: known.length > 0,
    newlyFailed,
    newViolations,
    losesData: newlyFailed.some((check) => DATA_CHECK_NAMES.includes(check)),
    referenceNight: accepted ? undefined : reference.night,
    decisive: [reference.night, ...runsOfOnset(onset), last.night],
  };
}

function compareTimeSeries(
  subject: TrendSeriesId,
  times: readonly TrendTimePoint[],
  acceptedMs: number | undefined,
): TimeSeriesComparison | undefined {
  const [first, ...later] = times;
  if (!first) return undefined;
  // The first good run remains the reference, so that small deteriorations add up. Only a clearly better run replaces it.
  let good: [TrendTimePoint, ...TrendTimePoint[]] = [first];
  const decisive = [first.night];
  for (const time of later) {
    // Use the widest tolerance here. Otherwise the luckiest run would become the reference for all others.
    const luckMs = regressionThresholdMs(subject, [time], { ...time, includesRepair: true });
    if (!time.hasFailed && good[0].ms > luckMs) good = [time];
    else if (
      good.length < LONG_HISTORY_TOLERANCE.runs &&
      time.ms <= regressionThresholdMs(subject, good, time)
    )
      good.push(time);
    else continue;
    decisive.push(time.night);
  }
  const last = later.at(-1) ?? first;
  const referenceMs = acceptedMs ?? good[0].ms;
  const limitMs = Math.max(
    regressionThresholdMs(subject, acceptedMs === undefined ? good : [{ ms: acceptedMs }], last),
    last.byChanceMs === undefined ? 0 : last.byChanceMs + MEASURED_TIME_TOLERANCE.plusMs,
  );
  const onset = onsetOf(times, ({ ms }) => ms > limitMs);
  return {
    ...subject,
    state: comparisonState({
      isWorse: last.ms > limitMs,
      isNew: acceptedMs === undefined && first === last,
      isBetter: acceptedMs !== undefined && acceptedMs > regressionThresholdMs(subject, [last], last),
    }),
    last,
    points: times,
    onset,
    referenceMs,
    limitMs,
    referenceNight: acceptedMs === undefined ? good[0].night : undefined,
    decisive: [...decisive, ...runsOfOnset(onset), last.night],
  };
}

type Onset = SeriesComparison<never>['onset'];

function onsetOf<Point extends { readonly night: TrendRun }>(
  points: readonly Point[],
  isWorse: (point: Point) => boolean,
): Onset {
  const lastGood = points.findLastIndex((point) => !isWorse(point));
  const first = points[lastGood + 1]?.night;
  return first && { first, before: points[lastGood]?.night };
}

function runsOfOnset(onset: Onset): TrendRun[] {
  return [onset?.before, onset?.first].filter((run) => run !== undefined);
}

/**
 * Returns the longest time that does not count as a regression.
 * @param good the reference, followed by the good runs after it
 */
function regressionThresholdMs(
  { measure }: TrendSeriesId,
  good: readonly [Pick<TrendTimePoint, 'ms'>, ...TrendTimePoint[]],
  judged: TrendTimePoint,
): number {
  const [{ ms }] = good;
  if (measure === undefined) return ms + PROMISE_TOLERANCE_MS;
  if (judged.includesRepair)
    return ms * MEASURED_TIME_TOLERANCE.timesWithRepair + MEASURED_TIME_TOLERANCE.plusMs;
  const wideMs = ms * MEASURED_TIME_TOLERANCE.times + MEASURED_TIME_TOLERANCE.plusMs;
  if (good.length < LONG_HISTORY_TOLERANCE.runs) return wideMs;
  const longestMs = Math.max(...good.map((time) => time.ms));
  return Math.min(
    wideMs,
    longestMs + Math.max(LONG_HISTORY_TOLERANCE.leastMs, LONG_HISTORY_TOLERANCE.share * longestMs),
  );
}

function comparisonState({
  isWorse,
  isNew,
  isBetter,
}: Record<'isWorse' | 'isNew' | 'isBetter', boolean>): TimeSeriesComparison['state'] {
  if (isWorse) return 'worse';
  if (isNew) return 'new';
  return isBetter ? 'better' : 'steady';
}

/**
 * Returns a baseline that accepts the current state. Times that differ only by noise keep their old value, so that a diff of the file shows
 * only real changes.
 */
export function baselineFromComparison(
  { rules, outcomes, times }: TrendComparison,
  accepted?: AcceptedBaseline,
): AcceptedBaseline {
  const former = accepted?.rules === rules ? accepted : undefined;
  const [failedChecks, timesMs] = [{ ...former?.failedChecks }, { ...former?.timesMs }];
  const violations = new Map(Object.entries(former?.violations ?? {}));
  for (const { scenario, state, last } of outcomes) {
    const kept = state === 'better' ? [] : (failedChecks[scenario] ?? []);
    failedChecks[scenario] = [...new Set([...kept, ...last.failedChecks])].sort();
    if (kept.length === 0) violations.delete(scenario);
    if (last.failedChecks.length > 0 && last.violations)
      violations.set(
        scenario,
        [...new Set([...(violations.get(scenario) ?? []), ...last.violations])].sort(),
      );
  }
  for (const { group, name, state, last, referenceMs } of times)
    timesMs[group] = { ...timesMs[group], [name]: state === 'steady' ? referenceMs : last.ms };
  return {
    ...(rules !== undefined && { rules }),
    failedChecks,
    ...(violations.size > 0 && { violations: Object.fromEntries(violations) }),
    timesMs,
  };
}

// Compares the newest runs with earlier runs, for each scenario and measure.
import { findChangedFiles } from './changed-files.ts';
import type { ChangedFiles } from './file-changes.ts';
import {
  sortRunsByStartTime,
  comparableRunKey,
  type TrendMeasure,
  TREND_MEASURES,
  type TrendRun,
} from './measures.ts';
import { type AcceptedBaseline, compareRunHistory, type TimeSeriesComparison } from './regressions.ts';
import { passedOrFailedScenarios } from './series.ts';
import { type ConfidenceInterval, median, medianConfidenceInterval, rankSumPValue } from './statistics.ts';
import { beginningOf, type RegressionSummary, summariseComparison } from './summary.ts';

/** The confidence level of the interval that is displayed. It has no effect on whether a value counts as a regression. */
const DISPLAYED_CONFIDENCE_LEVEL = 0.95;

export const DEFAULT_EARLIER_RUNS = 30;

/** Whether the latest value is a regression, as decided in regressions.ts. */
export type TrendState = 'worse' | 'steady' | 'not enough data';

export interface TrendRow {
  readonly scenario: string;
  readonly measure: TrendMeasure;
  /** The values of the earlier runs, oldest first. */
  readonly past: readonly number[];
  /** The values of the newest runs. A repeated scenario has several values in each run. */
  readonly fresh: readonly number[];
  readonly pastMedian: number;
  /** The confidence interval of `pastMedian`, or undefined if there are too few runs. */
  readonly pastInterval: ConfidenceInterval | undefined;
  readonly freshMedian: number;
  /** The p-value of the rank-sum test. It is provided for scripts, and has no effect on `state`. */
  readonly p: number;
  readonly state: TrendState;
}

export interface Trend extends RegressionSummary {
  readonly fresh: readonly TrendRun[];
  readonly past: readonly TrendRun[];
  readonly rows: readonly TrendRow[];
  readonly flaky: readonly FlakyScenario[];
  /** A description of how the design of the newest run promises less than its reference, if it does. */
  readonly worseDesign?: string | undefined;
  /** The user's files that differ from those of the last good run. Absent if the newest run is good. */
  readonly changedFiles?: ChangedFiles;
}

/** A scenario whose verdict changes back and forth, or that needed retries. A single lasting change is a regression or its repair. */
export interface FlakyScenario {
  readonly scenario: string;
  /** The verdicts of the scenario, oldest first. */
  readonly verdicts: readonly TrendRun['verdict'][];
  readonly retries: number;
}

export interface TrendOptions {
  /** The maximum number of earlier runs in the rows. The reference run may be older than these. */
  readonly last: number;
  /** The number of newest runs whose median the rows show. */
  readonly newest: number;
  /** The ID of a single run to compare with, instead of the earlier runs and the baseline. */
  readonly against?: string | undefined;
  /** The accepted baselines, keyed by topology, release and provider. */
  readonly baselines?: Readonly<Record<string, AcceptedBaseline>> | undefined;
}

/**
 * Computes the trend of the newest run.
 * @param runs the runs, in any order; only those that are comparable with the newest run count
 * @returns undefined if there are no runs
 */
export function computeTrend(
  runs: readonly TrendRun[],
  { last, newest, against, baselines }: TrendOptions,
): Trend | undefined {
  const ordered = sortRunsByStartTime(runs);
  const latest = ordered.at(-1);
  if (!latest) return undefined;
  const alike = ordered.filter((one) => comparableRunKey(one) === comparableRunKey(latest));
  const judgedAlike = alike.filter(({ rules }) => rules === latest.rules);
  const fresh = judgedAlike.slice(-newest);
  const before = judgedAlike.slice(0, -fresh.length).slice(-last);
  const past = against === undefined ? before : alike.filter(({ id }) => id === against);
  const scenarios = [...new Set(fresh.flatMap((night) => night.scenarios.map(({ name }) => name)))];
  const values = (of: readonly TrendRun[], scenario: string, measure: TrendMeasure): number[] =>
    of.flatMap((night) => measureValuesInRun(night, scenario, measure));
  const comparison =
    against === undefined
      ? compareRunHistory(alike, baselines?.[comparableRunKey(latest)])
      : compareRunHistory([...past, latest]);
  const summary = withFindings(summariseComparison(comparison, latest), alike);
  const isGood = summary.regressions.length === 0 && latest.verdict === 'pass';
  const changedFiles = isGood ? undefined : findChangedFiles(latest, ordered.slice(0, -1), baselines);
  return {
    fresh,
    past,
    ...summary,
    ...(changedFiles && { changedFiles }),
    worseDesign: summary.regressions.find(({ kind }) => kind === 'design')?.text,
    rows: scenarios.flatMap((scenario) =>
      TREND_MEASURES.flatMap((measure) => {
        const now = values(fresh, scenario, measure);
        const state = trendRowState(
          comparison.times.filter((one) => one.scenario === scenario && one.measure === measure),
        );
        return now.length === 0
          ? []
          : [{ scenario, measure, ...trendRowStatistics(values(past, scenario, measure), now), state }];
      }),
    ),
    flaky: scenarios.flatMap((scenario) => detectFlakyScenario(scenario, [...past, ...fresh]) ?? []),
  };
}

/** A finding needs no reference: it is a regression until it is repaired, or accepted in holdfast.yaml. */
function withFindings(summary: RegressionSummary, runs: readonly TrendRun[]): RegressionSummary {
  const latest = runs.at(-1);
  if (!latest?.findings) return summary;
  const found = latest.findings.map((text) => {
    const [first = latest, before] = onsetOfFinding(runs, text);
    const began = beginningOf(first, before);
    return { kind: 'finding', run: latest.id, referenceRun: undefined, began, text } as const;
  });
  return { ...summary, regressions: [...summary.regressions, ...found] };
}

/** Returns the run since which the finding stands, and the run before it. */
export function onsetOfFinding(runs: readonly TrendRun[], text: string): (TrendRun | undefined)[] {
  const lastGood = runs.findLastIndex(({ findings }) => !findings?.includes(text));
  return [runs[lastGood + 1], runs[lastGood]];
}

function measureValuesInRun(night: TrendRun, scenario: string, measure: TrendMeasure): number[] {
  return passedOrFailedScenarios(night)
    .filter(({ name }) => name === scenario)
    .flatMap(({ measures }) => measures[measure] ?? []);
}

function trendRowStatistics(
  past: readonly number[],
  fresh: readonly number[],
): Omit<TrendRow, 'scenario' | 'measure' | 'state'> {
  return {
    past,
    fresh,
    pastMedian: median(past),
    pastInterval: medianConfidenceInterval(past, DISPLAYED_CONFIDENCE_LEVEL),
    freshMedian: median(fresh),
    p: rankSumPValue(past, fresh),
  };
}

function trendRowState(times: readonly TimeSeriesComparison[]): TrendState {
  if (times.some(({ state }) => state === 'worse')) return 'worse';
  return times.some(({ state }) => state !== 'new') ? 'steady' : 'not enough data';
}

function detectFlakyScenario(scenario: string, runs: readonly TrendRun[]): FlakyScenario | undefined {
  const seen = runs.flatMap(({ scenarios }) => scenarios.filter(({ name }) => name === scenario));
  const verdicts = seen.map(({ verdict }) => verdict);
  const retries = seen.filter(({ retried }) => retried).length;
  const changes = verdicts.filter((verdict, index) => index > 0 && verdict !== verdicts[index - 1]).length;
  const differsWithinRun = runs.some(
    ({ scenarios }) =>
      new Set(scenarios.flatMap((one) => (one.name === scenario ? one.verdict : []))).size > 1,
  );
  return changes > 1 || differsWithinRun || retries > 0 ? { scenario, verdicts, retries } : undefined;
}

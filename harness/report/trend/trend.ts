// Compares the newest runs with earlier runs, for each scenario and measure.
import { inOrder, kindOf, type Measure, MEASURES, type Night } from './measures.ts';
import { type Baseline, compareNights, type ComparedTime } from './regressions.ts';
import { decidedIn } from './series.ts';
import { type Interval, median, medianInterval, rankSumP } from './statistics.ts';
import { type Summary, summaryOf } from './summary.ts';

/** The confidence level of the interval that is displayed. It has no effect on whether a value counts as a regression. */
const CONFIDENCE = 0.95;

/** Whether the latest value is a regression, as decided in regressions.ts. */
export type TrendState = 'worse' | 'steady' | 'not enough data';

export interface TrendRow {
  readonly scenario: string;
  readonly measure: Measure;
  /** The values of the earlier runs, oldest first. */
  readonly past: readonly number[];
  /** The values of the newest runs. A repeated scenario has several values in each run. */
  readonly fresh: readonly number[];
  readonly pastMedian: number;
  /** The confidence interval of `pastMedian`, or undefined if there are too few runs. */
  readonly pastInterval: Interval | undefined;
  readonly freshMedian: number;
  /** The p-value of the rank-sum test. It is provided for scripts, and has no effect on `state`. */
  readonly p: number;
  readonly state: TrendState;
}

export interface Trend extends Summary {
  readonly fresh: readonly Night[];
  readonly past: readonly Night[];
  readonly rows: readonly TrendRow[];
  readonly flaky: readonly Flake[];
  /** A description of how the design of the newest run promises less than its reference, if it does. */
  readonly worseDesign?: string | undefined;
}

/** A scenario whose verdict changes between runs, or that needed retries. */
export interface Flake {
  readonly scenario: string;
  /** The verdicts of the scenario, oldest first. */
  readonly verdicts: readonly Night['verdict'][];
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
  readonly baselines?: Readonly<Record<string, Baseline>> | undefined;
}

/**
 * Computes the trend of the newest run.
 * @param runs the runs, in any order; only those that are comparable with the newest run count
 * @returns undefined if there are no runs
 */
export function trendOf(
  nights: readonly Night[],
  { last, newest, against, baselines }: TrendOptions,
): Trend | undefined {
  const ordered = inOrder(nights);
  const latest = ordered.at(-1);
  if (!latest) return undefined;
  const alike = ordered.filter((one) => kindOf(one) === kindOf(latest));
  const fresh = alike.slice(-newest);
  const before = alike.slice(0, alike.length - fresh.length).slice(-last);
  const past = against === undefined ? before : alike.filter(({ id }) => id === against);
  const scenarios = [...new Set(fresh.flatMap((night) => night.scenarios.map(({ name }) => name)))];
  const values = (of: readonly Night[], scenario: string, measure: Measure): number[] =>
    of.flatMap((night) => valuesIn(night, scenario, measure));
  const comparison =
    against === undefined
      ? compareNights(alike, baselines?.[kindOf(latest)])
      : compareNights([...past, latest]);
  const summary = summaryOf(comparison, latest);
  return {
    fresh,
    past,
    ...summary,
    worseDesign: summary.regressions.find(({ kind }) => kind === 'design')?.text,
    rows: scenarios.flatMap((scenario) =>
      MEASURES.flatMap((measure) => {
        const now = values(fresh, scenario, measure);
        const state = stateOf(
          comparison.times.filter((one) => one.scenario === scenario && one.measure === measure),
        );
        return now.length === 0
          ? []
          : [{ scenario, measure, ...statisticsOf(values(past, scenario, measure), now), state }];
      }),
    ),
    flaky: scenarios.flatMap((scenario) => flakeOf(scenario, [...past, ...fresh]) ?? []),
  };
}

function valuesIn(night: Night, scenario: string, measure: Measure): number[] {
  return decidedIn(night)
    .filter(({ name }) => name === scenario)
    .flatMap(({ measures }) => measures[measure] ?? []);
}

function statisticsOf(
  past: readonly number[],
  fresh: readonly number[],
): Omit<TrendRow, 'scenario' | 'measure' | 'state'> {
  return {
    past,
    fresh,
    pastMedian: median(past),
    pastInterval: medianInterval(past, CONFIDENCE),
    freshMedian: median(fresh),
    p: rankSumP(past, fresh),
  };
}

function stateOf(times: readonly ComparedTime[]): TrendState {
  if (times.some(({ state }) => state === 'worse')) return 'worse';
  return times.some(({ state }) => state !== 'new') ? 'steady' : 'not enough data';
}

function flakeOf(scenario: string, nights: readonly Night[]): Flake | undefined {
  const seen = nights.flatMap(({ scenarios }) => scenarios.filter(({ name }) => name === scenario));
  const verdicts = seen.map(({ verdict }) => verdict);
  const retries = seen.filter(({ retried }) => retried).length;
  return new Set(verdicts).size > 1 || retries > 0 ? { scenario, verdicts, retries } : undefined;
}

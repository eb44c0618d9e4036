// Compares the newest runs with earlier ones, per scenario and measure. "Night" stands for one run of a nightly series.
import { inOrder, kindOf, type Measure, MEASURES, type Night } from './measures.ts';
import { type Baseline, compareNights, type ComparedTime } from './regressions.ts';
import { decidedIn } from './series.ts';
import { type Interval, median, medianInterval, rankSumP } from './statistics.ts';
import { type Summary, summaryOf } from './summary.ts';

/** For the interval that is shown; it does not decide the state. */
const CONFIDENCE = 0.95;

/** The state of the last value, by the rule in regressions.ts. */
export type TrendState = 'worse' | 'steady' | 'not enough data';

export interface TrendRow {
  readonly scenario: string;
  readonly measure: Measure;
  /** Values of the earlier nights, oldest first. */
  readonly past: readonly number[];
  /** Values of the newest nights; a repeated scenario has several per night. */
  readonly fresh: readonly number[];
  readonly pastMedian: number;
  /** Confidence interval of the past median; undefined when there are too few nights. */
  readonly pastInterval: Interval | undefined;
  readonly freshMedian: number;
  /** Result of the rank-sum test, for scripts. It does not decide the state. */
  readonly p: number;
  readonly state: TrendState;
}

export interface Trend extends Summary {
  readonly fresh: readonly Night[];
  readonly past: readonly Night[];
  readonly rows: readonly TrendRow[];
  readonly flaky: readonly Flake[];
  /** How the design of the newest night promises less than its reference, if it does. */
  readonly worseDesign?: string | undefined;
}

/** A scenario whose verdict changes between nights, or that needed retries. */
export interface Flake {
  readonly scenario: string;
  /** Oldest first. */
  readonly verdicts: readonly Night['verdict'][];
  readonly retries: number;
}

export interface TrendOptions {
  /** Maximum number of earlier nights in the rows. The reference may be older. */
  readonly last: number;
  /** Number of newest nights whose median the rows show. */
  readonly newest: number;
  /** Id of a single comparable run, instead of the earlier nights and the baseline. */
  readonly against?: string | undefined;
  /** By the kind of run. */
  readonly baselines?: Readonly<Record<string, Baseline>> | undefined;
}

/**
 * @param nights in any order; only those comparable with the newest count
 * @returns undefined when there are no nights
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

// Compares the newest runs with earlier ones, per scenario and measure. "Night" stands for one run of a nightly series.
import { promisesLess } from './design.ts';
import { kindOf, type Measure, MEASURES, type Night } from './measures.ts';
import { type Interval, leastP, median, medianInterval, rankSumP } from './statistics.ts';

/** Significance level of the rank test. The minimum difference below removes most false alarms. */
export const ALPHA = 0.05;
/** For the interval that is shown; it does not decide the state. */
const CONFIDENCE = 0.95;
/** Smaller differences are ignored even if they are significant: two sampling intervals, or a fifth. */
const LEAST_MS = 200;
const LEAST_SHARE = 0.2;

/** worse: significant and large enough to matter. steady: anything else. */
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
  /** Result of the rank-sum test. */
  readonly p: number;
  readonly state: TrendState;
}

export interface Trend {
  readonly fresh: readonly Night[];
  readonly past: readonly Night[];
  readonly rows: readonly TrendRow[];
  readonly flaky: readonly Flake[];
  /** How the design of the newest night promises less than that of the last earlier one, if it does. */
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
  /** Maximum number of earlier nights. */
  readonly last: number;
  /** Number of newest nights judged together: three need only three earlier nights for a significant result. */
  readonly newest: number;
  /** Id of a single comparable run, instead of the earlier nights. */
  readonly against?: string | undefined;
}

/**
 * @param nights in any order; only those comparable with the newest count
 * @returns undefined when there are no nights
 */
export function trendOf(
  nights: readonly Night[],
  { last, newest, against }: TrendOptions,
): Trend | undefined {
  const ordered = nights.toSorted((one, other) => one.startedAt.localeCompare(other.startedAt));
  const latest = ordered.at(-1);
  if (!latest) return undefined;
  const alike = ordered.filter((one) => kindOf(one) === kindOf(latest));
  const fresh = alike.slice(-newest);
  const before = alike.slice(0, alike.length - fresh.length).slice(-last);
  const past = against === undefined ? before : alike.filter(({ id }) => id === against);
  const scenarios = [...new Set(fresh.flatMap((night) => night.scenarios.map(({ name }) => name)))];
  const values = (of: readonly Night[], scenario: string, measure: Measure): number[] =>
    of.flatMap((night) => valuesIn(night, scenario, measure));
  const previous = past.at(-1);
  return {
    fresh,
    past,
    worseDesign: previous && promisesLess(previous, latest),
    rows: scenarios.flatMap((scenario) =>
      MEASURES.flatMap((measure) => {
        const now = values(fresh, scenario, measure);
        return now.length === 0 ? [] : [rowOf(scenario, measure, values(past, scenario, measure), now)];
      }),
    ),
    flaky: scenarios.flatMap((scenario) => flakeOf(scenario, [...past, ...fresh]) ?? []),
  };
}

/** Inconclusive and invalid scenarios are left out. */
function valuesIn({ scenarios }: Night, scenario: string, measure: Measure): number[] {
  return scenarios
    .filter(({ name, verdict }) => name === scenario && (verdict === 'pass' || verdict === 'fail'))
    .flatMap(({ measures }) => measures[measure] ?? []);
}

function rowOf(
  scenario: string,
  measure: Measure,
  past: readonly number[],
  fresh: readonly number[],
): TrendRow {
  const [pastMedian, freshMedian] = [median(past), median(fresh)];
  const p = rankSumP(past, fresh);
  const isWorse = p <= ALPHA && freshMedian > pastMedian + Math.max(LEAST_MS, LEAST_SHARE * pastMedian);
  return {
    scenario,
    measure,
    past,
    fresh,
    pastMedian,
    pastInterval: medianInterval(past, CONFIDENCE),
    freshMedian,
    p,
    state: leastP(past.length, fresh.length) > ALPHA ? 'not enough data' : isWorse ? 'worse' : 'steady',
  };
}

function flakeOf(scenario: string, nights: readonly Night[]): Flake | undefined {
  const seen = nights.flatMap(({ scenarios }) => scenarios.filter(({ name }) => name === scenario));
  const verdicts = seen.map(({ verdict }) => verdict);
  const retries = seen.filter(({ retried }) => retried).length;
  return new Set(verdicts).size > 1 || retries > 0 ? { scenario, verdicts, retries } : undefined;
}

/** Number of earlier nights needed for a significant result with this many fresh ones. */
export function nightsNeeded(fresh: number): number {
  for (let past = 1; ; past += 1) if (leastP(past, fresh) <= ALPHA) return past;
}

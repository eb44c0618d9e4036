// Summarises a comparison of runs for `holdfast trend --gate` and for reports: what is worse, and what was not compared.
import { formatRoundedTime } from '../../util/text.ts';
import { describeWeakerPromise } from './design.ts';
import type { TrendMeasure, TrendRun } from './measures.ts';
import type { OutcomeSeriesComparison, TimeSeriesComparison, TrendComparison } from './regressions.ts';

export interface Regression {
  readonly kind: 'data' | 'failure' | 'finding' | 'design' | 'time';
  readonly scenario?: string | undefined;
  readonly measure?: TrendMeasure | undefined;
  readonly referenceMs?: number;
  /** The ID of the newest run that shows the regression. No later run has measured this value. */
  readonly run: string;
  /** The ID of the reference run, or undefined if the reference comes from the baseline file. */
  readonly referenceRun: string | undefined;
  readonly text: string;
}

export interface RegressionSummary {
  /** The regressions, the most severe first. */
  readonly regressions: readonly Regression[];
  /** How many scenario outcomes and times of the newest run had a reference. */
  readonly compared: number;
  /** Scenarios of the newest run without a result, or with a value that has no reference. */
  readonly notCompared: readonly string[];
  /** How many values are clearly better than the baseline file. */
  readonly betterThanAccepted: number;
  /** Says that an upgrade of holdfast has made earlier runs or the baseline incomparable. */
  readonly startsAgain?: string | undefined;
}

const STARTS_AGAIN = {
  runs: 'The comparison starts again with this run: holdfast judged the earlier runs by other rules.',
  baseline:
    'The comparison starts again without the baseline, which holdfast judged by other rules. Renew it with holdfast trend --accept.',
};

export function summariseComparison(
  { outcomes, times, leftOut }: TrendComparison,
  newest: TrendRun,
): RegressionSummary {
  const current = [...outcomes, ...times].filter(({ last }) => last.night === newest);
  const isCompared = (name: string): boolean => {
    const own = current.filter(({ scenario }) => scenario === name);
    return own.length > 0 && own.every(({ state }) => state !== 'new');
  };
  const failures = outcomes.filter(({ state }) => state === 'worse');
  const longer = times
    .filter(({ state }) => state === 'worse')
    .toSorted((one, other) => other.last.ms / other.limitMs - one.last.ms / one.limitMs);
  const regressions = [
    ...failures
      .toSorted((one, other) => Number(other.losesData) - Number(one.losesData))
      .map(newFailureRegression),
    // One timer affects many promises, so only the promise that deteriorated most is reported.
    ...longer
      .filter(({ measure }) => measure === undefined)
      .slice(0, 1)
      .map(weakerPromiseRegression),
    ...longer.filter(({ measure }) => measure !== undefined).map(longerTimeRegression),
  ];
  return {
    regressions: regressions.map((one) =>
      one.run === newest.id ? one : { ...one, text: `${one.text} It was last measured in run ${one.run}.` },
    ),
    compared: current.filter(({ state }) => state !== 'new').length,
    notCompared: [...new Set(newest.scenarios.map(({ name }) => name))].filter((name) => !isCompared(name)),
    betterThanAccepted: current.filter(({ state }) => state === 'better').length,
    startsAgain: leftOut && STARTS_AGAIN[leftOut],
  };
}

function regressionRunIds({
  last,
  referenceNight,
}: OutcomeSeriesComparison | TimeSeriesComparison): Pick<Regression, 'run' | 'referenceRun'> {
  return { run: last.night.id, referenceRun: referenceNight?.id };
}

function newFailureRegression(outcome: OutcomeSeriesComparison): Regression {
  const { scenario, newlyFailed, newViolations, losesData } = outcome;
  const text =
    newlyFailed.length > 0
      ? `${scenario} ${losesData ? 'has lost or wrong data' : 'has a new failure'} (${newlyFailed.join(', ')}).`
      : `${scenario} has a new violation (${newViolations.join(', ')}).`;
  return { kind: losesData ? 'data' : 'failure', scenario, ...regressionRunIds(outcome), text };
}

function weakerPromiseRegression(time: TimeSeriesComparison): Regression {
  return { kind: 'design', ...regressionRunIds(time), text: describeWeakerPromise(time) };
}

function longerTimeRegression(time: TimeSeriesComparison): Regression {
  const { scenario = '', name, measure, last, referenceMs, limitMs } = time;
  const text = `${scenario}: ${name} went from ${formatRoundedTime(referenceMs)} to ${formatRoundedTime(last.ms)} (tolerated: ${formatRoundedTime(limitMs)}).`;
  return { kind: 'time', scenario, measure, referenceMs, ...regressionRunIds(time), text };
}

// Summarises a comparison of runs for `holdfast trend --gate` and for reports: what is worse, and what was not compared.
import { formatRoundedTime } from '../../util/text.ts';
import { describeWeakerPromise } from './design.ts';
import { type ChangedFiles, compareFiles } from './file-changes.ts';
import type { TrendMeasure, TrendRun } from './measures.ts';
import type { OutcomeSeriesComparison, TimeSeriesComparison, TrendComparison } from './regressions.ts';

/** The first of the runs that have had a regression ever since, and what had changed by then. */
export interface Beginning {
  readonly run: string;
  readonly startedAt: string;
  readonly commit?: string | undefined;
  /** The commit of the run before. */
  readonly goodCommit?: string | undefined;
  readonly changedFiles?: ChangedFiles | undefined;
}

export interface Regression {
  readonly kind: 'data' | 'failure' | 'finding' | 'design' | 'time';
  readonly scenario?: string | undefined;
  readonly measure?: TrendMeasure | undefined;
  readonly referenceMs?: number;
  readonly latestMs?: number;
  /** The longest time that would not be a regression. */
  readonly toleratedMs?: number;
  /** Set if the scenario failed in the reference too, in another way. */
  readonly hadFailed?: boolean;
  readonly began: Beginning;
  /** The ID of the newest run that shows the regression. No later run has measured this value. */
  readonly run: string;
  /** The ID of the reference run, or undefined if the reference comes from the baseline file. */
  readonly referenceRun: string | undefined;
  readonly text: string;
}

export interface RegressionSummary {
  /** The regressions, the most severe first. A scenario has at most one, however many of its measures are worse. */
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

/** If one of these is worse, it stands for the other measures of its scenario, because the rows of a report show it. */
export const MAIN_MEASURES: readonly (TrendMeasure | undefined)[] = [
  'own probe outage',
  'API outage',
  'time to recover',
  'data loss',
];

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
  const slower = new Map(
    [
      ...Map.groupBy(
        longer.filter(({ measure }) => measure !== undefined),
        ({ scenario }) => scenario,
      ),
    ].map(([scenario, same]) => [
      scenario,
      same.find(({ measure }) => MAIN_MEASURES.includes(measure)) ?? same[0],
    ]),
  );
  const regressions = [
    ...failures
      .toSorted((one, other) => Number(other.losesData) - Number(one.losesData))
      .map((outcome) => newFailureRegression(outcome, slower.get(outcome.scenario))),
    // One timer affects many promises, so only the promise that deteriorated most is reported.
    ...longer
      .filter(({ measure }) => measure === undefined)
      .slice(0, 1)
      .map(weakerPromiseRegression),
    ...[...slower].flatMap(([scenario, time]) =>
      time && failures.every((one) => one.scenario !== scenario) ? longerTimeRegression(time) : [],
    ),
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

export function beginningOf(first: TrendRun, before: TrendRun | undefined): Beginning {
  const { id: run, startedAt, commit } = first;
  return {
    run,
    startedAt,
    commit,
    goodCommit: before?.commit,
    changedFiles: before && compareFiles(before, first),
  };
}

function regressionRuns({
  last,
  referenceNight,
  onset,
}: OutcomeSeriesComparison | TimeSeriesComparison): Pick<Regression, 'run' | 'referenceRun' | 'began'> {
  const began = beginningOf(onset?.first ?? last.night, onset?.before);
  return { run: last.night.id, referenceRun: referenceNight?.id, began };
}

function regressionTimes({ measure, referenceMs, last, limitMs }: TimeSeriesComparison): Partial<Regression> {
  return { measure, referenceMs, latestMs: last.ms, toleratedMs: limitMs };
}

function newFailureRegression(
  outcome: OutcomeSeriesComparison,
  time: TimeSeriesComparison | undefined,
): Regression {
  const { scenario, newlyFailed, newViolations, losesData, hadFailed } = outcome;
  const text =
    newlyFailed.length > 0
      ? `${scenario} ${losesData ? 'has lost or wrong data' : 'has a new failure'} (${newlyFailed.join(', ')}).`
      : `${scenario} has a new violation (${newViolations.join(', ')}).`;
  return {
    ...(time && regressionTimes(time)),
    kind: losesData ? 'data' : 'failure',
    scenario,
    hadFailed,
    ...regressionRuns(outcome),
    text: time ? `${text} Its ${describeLongerTime(time)}` : text,
  };
}

function weakerPromiseRegression(time: TimeSeriesComparison): Regression {
  return {
    ...regressionTimes(time),
    kind: 'design',
    ...regressionRuns(time),
    text: describeWeakerPromise(time),
  };
}

function longerTimeRegression(time: TimeSeriesComparison): Regression {
  const { scenario = '' } = time;
  const text = `${scenario}: ${describeLongerTime(time)}`;
  return { ...regressionTimes(time), kind: 'time', scenario, ...regressionRuns(time), text };
}

function describeLongerTime({ name, last, referenceMs, limitMs }: TimeSeriesComparison): string {
  return `${name} went from ${formatRoundedTime(referenceMs)} to ${formatRoundedTime(last.ms)} (tolerated: ${formatRoundedTime(limitMs)}).`;
}

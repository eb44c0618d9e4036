// Builds the summary table of a run, with one row for each kind of failure across all scenarios. Failures with the same cause share a row.
import { type Cost, type Failure, OUTCOMES } from '../../judge/failure-schema.ts';
import { counts, type ScenarioResult } from '../../judge/result.ts';
import { byGravity } from '../../judge/violations/violations.ts';
import type { Description } from '../../domain/description.ts';
import type { Designed } from '../../model/schema.ts';
import { groupedBy } from '../../util/grouped.ts';
import type { ScenarioReport } from '../report.ts';
import type { Night } from '../trend/measures.ts';
import { columnOf } from './clients.ts';
import { MUCH_LONGER_MS, nameOf, NOTE_LENGTH } from './digest.ts';
import { byCost, worstCost, worstOfEach } from './failures.ts';
import { labelOf, lossOf } from './loss.ts';
import { causeTitles, type ViolationOfRun } from './worst-news.ts';
import { shortened, withoutFullStop } from '../../util/text.ts';

export interface FailureRow extends Omit<Failure, 'violations'> {
  /** The violations of all failures in this row, the most severe first. */
  readonly violations: readonly ViolationOfRun[];
  /** The scenario in which this failure had its worst result. Absent if the design predicts the failure and no scenario tested it. */
  readonly scenario?: ScenarioResult;
  /** The labels of all failures in this row. */
  readonly labels: readonly string[];
  /** How often this outcome occurred. It is set only if the same failure had a better outcome at other times. */
  readonly share?: { readonly times: number; readonly of: number };
}

/** Builds the rows of the summary table, worst first. Attempts that were retried are ignored. */
export function rowsOf(results: readonly ScenarioResult[]): FailureRow[] {
  const kinds = [...groupedBy(results.filter(counts).flatMap(failuresIn), ({ label }) => label).values()];
  const rows = kinds.flatMap(ofOneKind).toSorted(byNews);
  return [...groupedBy(rows, causeOf).values()].flatMap(merged).toSorted(byNews);
}

/** Builds the rows of one scenario. Every violation appears in a row, and a scenario that did not pass always has a row. */
function failuresIn(scenario: ScenarioResult): FailureRow[] {
  const { verdict, checks, violations: all = [], failures = [] } = scenario;
  const { explanation = '', reason = explanation } = checks.find((check) => check.verdict === verdict) ?? {};
  const unplaced = [...all.keys()].filter(
    (index) => !failures.some(({ violations }) => violations?.includes(index)),
  );
  const whole: Failure = {
    label: nameOf(scenario),
    outcome: verdict === 'fail' ? 'fails' : verdict === 'pass' ? 'weakness' : 'unclear',
    // Without figures, the row has only this to say. Later sentences often have the remedy.
    because: shortened(
      withoutFullStop(explanation.length <= NOTE_LENGTH ? explanation : reason),
      2 * NOTE_LENGTH,
    ),
    violations: unplaced,
  };
  const needsWhole = unplaced.length > 0 || (failures.length === 0 && verdict !== 'pass');
  return (needsWhole ? [...failures, whole] : failures).map((failure) => {
    const violations = all.flatMap((one, index) =>
      failure.violations?.includes(index) ? { ...one, scenario } : [],
    );
    const [title] = violations[0] && failure.outcome !== 'unclear' ? causeTitles(violations[0]) : [];
    return { ...failure, because: title ?? failure.because, scenario, labels: [failure.label], violations };
  });
}

function ofOneKind(same: readonly FailureRow[]): FailureRow[] {
  const sorted = same.toSorted(byNews);
  const telling = sorted.filter((row) => !isMerelyUntold(row));
  const alike = telling.filter(({ outcome }) => outcome === telling[0]?.outcome);
  const share = alike.length < telling.length ? { times: alike.length, of: telling.length } : undefined;
  // Inconclusive trials do not override conclusive trials, but they keep a separate row if their outage was much longer.
  const untold = sorted.filter(
    (row) => isMerelyUntold(row) && telling.every((one) => isMuchLonger(row, one)),
  );
  const accepted = sorted.filter((row) => row.violations.length > 0 && !alike.includes(row));
  const others = worstOfEach(same.flatMap((row) => row.others ?? []));
  return [
    ...merged(alike).map((row) => ({ ...row, others, ...(share && { share }) })),
    ...merged(accepted),
    ...merged(untold),
  ];
}

function isMuchLonger({ api }: FailureRow, other: FailureRow): boolean {
  return other.outcome === 'survives' && (api?.lowerMs ?? 0) > (other.api?.upperMs ?? 0) + MUCH_LONGER_MS;
}

/** Whether the scenario passed but proved nothing about this failure. */
export function isMerelyUntold({
  outcome,
  scenario,
}: Pick<Failure, 'outcome'> & { readonly scenario?: Pick<ScenarioResult, 'verdict'> }): boolean {
  return outcome === 'unclear' && scenario?.verdict === 'pass';
}

/**
 * Returns the key by which rows are merged. Harmless combinations of faults share one key, because `soak` adds a new combination every few
 * seconds.
 */
function causeOf(row: FailureRow): string {
  const { label, parts, outcome, because } = row;
  if (because !== undefined && (outcome === 'fails' || outcome === 'weakness'))
    return `${outcome} ${because}`;
  return isUnnoticed(row) && parts ? 'harmless combinations' : `label ${outcome} ${label}`;
}

function isUnnoticed({ outcome, api, application, others = [] }: FailureRow): boolean {
  return outcome === 'survives' && [api, application, ...others].every((cost) => !cost || cost.upperMs === 0);
}

/**
 * Merges rows into a single row that is based on the first. Returns an empty list if there are no rows.
 * @param rows the rows to merge, worst first
 */
function merged(rows: readonly FailureRow[]): FailureRow[] {
  return rows.slice(0, 1).map((worst) => ({
    ...worst,
    labels: [...new Set(rows.flatMap(({ labels }) => labels))],
    application: worst.violations.some((one) => columnOf(one) === 'application')
      ? worst.application
      : worstCost(rows.map(({ application }) => application)),
    others: worstOfEach(rows.flatMap(({ others = [] }) => others)),
    violations: rows.flatMap(({ violations }) => violations).toSorted(byGravity),
  }));
}

/**
 * Sorts rows from worst to best. Inconclusive rows of passed scenarios come near the end, and failures that no client noticed come last.
 */
function byNews(one: FailureRow, other: FailureRow): number {
  const rank = (row: FailureRow): number => {
    if (isUnnoticed(row)) return OUTCOMES.length + 1;
    return isMerelyUntold(row) ? OUTCOMES.length : OUTCOMES.indexOf(row.outcome);
  };
  return (
    rank(one) - rank(other) ||
    byGravity(one.violations[0], other.violations[0]) ||
    byCost(one.api, other.api) ||
    byCost(one.application, other.application)
  );
}

/** Builds rows for the single failures that the design is known not to survive, except those that a scenario has already demonstrated. */
export function untriedRows(
  design: readonly Designed[],
  topology: Description,
  scenarios: readonly ScenarioReport[],
): FailureRow[] {
  const shown = scenarios.flatMap(({ trials }) =>
    trials.flatMap(({ outcome, losses }) => (outcome === 'lost' && losses.length === 1 ? losses : [])),
  );
  const fatal = design
    .filter(({ withinMs }) => withinMs === undefined)
    .map(({ lost, host, reason, mainReason = reason }) => {
      const fault =
        lost === 'host'
          ? { kind: 'power-off', params: {} }
          : { kind: 'kill-process', params: { process: 'kube-apiserver', stays: true } };
      return { ...lossOf({ ...fault, target: host }, topology, []), mainReason };
    });
  return [...groupedBy(fatal, (loss) => labelOf([loss]))].flatMap(([label, same]): FailureRow[] => {
    const isShown = same.some(({ event, hosts }) =>
      shown.some((one) => one.event === event && one.hosts.join() === hosts.join()),
    );
    const because = same[0]?.mainReason;
    return isShown ? [] : [{ label, labels: [label], outcome: 'weakness', because, violations: [] }];
  });
}

/**
 * Returns the outages that the same failures caused in the most recent run that tested any of them.
 * @param earlier the earlier runs, newest first
 */
export function lastTime(
  row: FailureRow,
  earlier: readonly Night[],
): Readonly<Record<'api' | 'application', Cost | undefined>> {
  const same = (isMerelyUntold(row) ? [] : earlier)
    .map(({ scenarios }) =>
      scenarios.flatMap((scenario) =>
        (scenario.failures ?? []).filter(
          ({ label, outcome }) => row.labels.includes(label) && !isMerelyUntold({ outcome, scenario }),
        ),
      ),
    )
    .find((found) => found.length > 0);
  return {
    api: worstCost((same ?? []).map(({ api }) => api)),
    application: worstCost((same ?? []).map(({ application }) => application)),
  };
}

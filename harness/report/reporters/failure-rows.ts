// Builds the summary table of a run, with one row for each kind of failure across all scenarios. Failures with the same cause share a row.
import type { Description } from '../../domain/description.ts';
import { NOTE_LENGTH } from '../../judge/check.ts';
import { byOutageSeverity, mostSevereOutage } from '../../judge/impact/failures.ts';
import { failureLabel, classifyFault } from '../../judge/impact/labels.ts';
import { type FailureCost, type FailureResult, FAILURE_OUTCOMES } from '../../judge/impact/schema.ts';
import { countsTowardsVerdict, type ScenarioResult } from '../../judge/result.ts';
import { byViolationSeverity, SIGNIFICANT_OUTAGE_DIFF_MS } from '../../judge/violations/violations.ts';
import type { SingleLossPromise } from '../../model/schema.ts';
import { API_ACCESS_CAPABILITIES } from '../../record/capabilities.ts';
import { groupBy } from '../../util/grouped.ts';
import { truncateMiddle, withoutFullStop } from '../../util/text.ts';
import type { TrendRun } from '../trend/measures.ts';
import { scenarioDisplayName } from './digest.ts';
import { causeTitles, summaryColumnOfViolation, type ViolationWithScenario } from './worst-news.ts';

export interface FailureRow extends Omit<FailureResult, 'violations'> {
  /** The violations of all failures in this row, the most severe first. */
  readonly violations: readonly ViolationWithScenario[];
  /** The scenario in which this failure had its worst result. Absent if the design predicts the failure and no scenario tested it. */
  readonly scenario?: ScenarioResult;
  /** The labels of all failures in this row. */
  readonly labels: readonly string[];
  /** How often this outcome occurred. It is set only if the same failure had a better outcome at other times. */
  readonly share?: { readonly times: number; readonly of: number };
}

/** Builds the rows of the summary table, worst first. Attempts that were retried are ignored. */
export function buildFailureRows(results: readonly ScenarioResult[]): FailureRow[] {
  const kinds = [
    ...groupBy(
      results.filter(countsTowardsVerdict).flatMap(failureRowsOfScenario),
      ({ label }) => label,
    ).values(),
  ];
  const rows = kinds.flatMap(mergeRowsWithSameLabel).toSorted(byRowSeverity);
  return [...groupBy(rows, rowMergeKey).values()].flatMap(mergeFailureRows).toSorted(byRowSeverity);
}

/** Builds the rows of one scenario. Every violation appears in a row, and a scenario that did not pass always has a row. */
function failureRowsOfScenario(scenario: ScenarioResult): FailureRow[] {
  const { verdict, checks, violations: all = [], failures = [] } = scenario;
  const { explanation = '', reason = explanation } = checks.find((check) => check.verdict === verdict) ?? {};
  const unplaced = [...all.keys()].filter(
    (index) => !failures.some(({ violations }) => violations?.includes(index)),
  );
  const whole: FailureResult = {
    label: scenarioDisplayName(scenario),
    outcome: verdict === 'fail' ? 'fails' : verdict === 'pass' ? 'weakness' : 'unclear',
    // Without figures, the row has only this to say. Later sentences often have the remedy.
    because: truncateMiddle(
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

function mergeRowsWithSameLabel(same: readonly FailureRow[]): FailureRow[] {
  const sorted = same.toSorted(byRowSeverity);
  const conclusive = sorted.filter((row) => !isPassedButInconclusive(row));
  const alike = conclusive.filter(({ outcome }) => outcome === conclusive[0]?.outcome);
  const share = alike.length < conclusive.length ? { times: alike.length, of: conclusive.length } : undefined;
  // Inconclusive trials do not override conclusive trials, but they keep a separate row if their outage was much longer.
  const inconclusive = sorted.filter(
    (row) => isPassedButInconclusive(row) && conclusive.every((one) => hasMuchLongerApiOutage(row, one)),
  );
  const accepted = sorted.filter((row) => row.violations.length > 0 && !alike.includes(row));
  const others = worstOutagePerClient(same.flatMap((row) => row.others ?? []));
  return [
    ...mergeFailureRows(alike).map((row) => ({ ...row, others, ...(share && { share }) })),
    ...mergeFailureRows(accepted),
    ...mergeFailureRows(inconclusive),
  ];
}

/** Returns the worst outage of each kind of client, worst first. */
function worstOutagePerClient(costs: readonly FailureCost[]): FailureCost[] {
  return [...groupBy(costs, ({ of }) => of).values()]
    .flatMap((same) => mostSevereOutage(same) ?? [])
    .toSorted(byOutageSeverity);
}

function hasMuchLongerApiOutage({ api }: FailureRow, other: FailureRow): boolean {
  return (
    other.outcome === 'survives' &&
    (api?.lowerMs ?? 0) > (other.api?.upperMs ?? 0) + SIGNIFICANT_OUTAGE_DIFF_MS
  );
}

/** Whether the scenario passed but proved nothing about this failure. */
export function isPassedButInconclusive({
  outcome,
  scenario,
}: Pick<FailureResult, 'outcome'> & { readonly scenario?: Pick<ScenarioResult, 'verdict'> }): boolean {
  return outcome === 'unclear' && scenario?.verdict === 'pass';
}

/**
 * Returns the key by which rows are merged. Harmless combinations of faults share one key, because `soak` adds a new combination every few
 * seconds.
 */
function rowMergeKey(row: FailureRow): string {
  const { label, parts, outcome, because } = row;
  if (because !== undefined && (outcome === 'fails' || outcome === 'weakness'))
    return `${outcome} ${because}`;
  return isUnnoticedByClients(row) && parts ? 'harmless combinations' : `label ${outcome} ${label}`;
}

function isUnnoticedByClients({ outcome, api, application, others = [], twoHoldersMs }: FailureRow): boolean {
  const costs = [api, application, ...others];
  return outcome === 'survives' && !twoHoldersMs && costs.every((cost) => !cost || cost.upperMs === 0);
}

/**
 * Merges rows into a single row that is based on the first. Returns an empty list if there are no rows.
 * @param rows the rows to merge, worst first
 */
function mergeFailureRows(rows: readonly FailureRow[]): FailureRow[] {
  return rows.slice(0, 1).map((worst) => ({
    ...worst,
    labels: [...new Set(rows.flatMap(({ labels }) => labels))],
    application: worst.violations.some((one) => summaryColumnOfViolation(one) === 'application')
      ? worst.application
      : mostSevereOutage(rows.map(({ application }) => application)),
    twoHoldersMs: Math.max(...rows.map(({ twoHoldersMs = 0 }) => twoHoldersMs)) || undefined,
    others: worstOutagePerClient(rows.flatMap(({ others = [] }) => others)),
    violations: rows.flatMap(({ violations }) => violations).toSorted(byViolationSeverity),
  }));
}

/**
 * Sorts rows from worst to best. Inconclusive rows of passed scenarios come near the end, and failures that no client noticed come last.
 */
function byRowSeverity(one: FailureRow, other: FailureRow): number {
  const rank = (row: FailureRow): number => {
    if (isUnnoticedByClients(row)) return FAILURE_OUTCOMES.length + 1;
    return isPassedButInconclusive(row) ? FAILURE_OUTCOMES.length : FAILURE_OUTCOMES.indexOf(row.outcome);
  };
  return (
    rank(one) - rank(other) ||
    byViolationSeverity(one.violations[0], other.violations[0]) ||
    byOutageSeverity(one.api, other.api) ||
    byOutageSeverity(one.application, other.application)
  );
}

/** Builds rows for the single failures that the design is known not to survive, except those that a scenario has already demonstrated. */
export function untestedWeaknessRows(
  design: readonly SingleLossPromise[],
  topology: Description,
  scenarios: readonly ScenarioResult[],
): FailureRow[] {
  const shown = scenarios
    .flatMap(({ impact = [] }) => impact)
    .filter(
      ({ faults, clients }) =>
        faults.length === 1 &&
        clients.some(
          (one) =>
            API_ACCESS_CAPABILITIES.has(one.capability) &&
            one.outage?.end === 'with the repair' &&
            one.outcome !== 'unclear',
        ),
    )
    .flatMap(({ faults }) => faults);
  const fatal = design
    .filter(({ withinMs }) => withinMs === undefined)
    .map(({ lost, host, reason, mainReason = reason }) => {
      const fault =
        lost === 'host'
          ? { kind: 'power-off', params: {} }
          : { kind: 'kill-process', params: { process: 'kube-apiserver', stays: true } };
      return { ...classifyFault({ ...fault, target: host }, topology, []), mainReason };
    });
  return [...groupBy(fatal, (loss) => failureLabel([loss]))].flatMap(([label, same]): FailureRow[] => {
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
export function outagesInPreviousRun(
  row: FailureRow,
  earlier: readonly TrendRun[],
): Readonly<Record<'api' | 'application', FailureCost | undefined>> {
  const same = (isPassedButInconclusive(row) ? [] : earlier)
    .map(({ scenarios }) =>
      scenarios.flatMap((scenario) =>
        (scenario.failures ?? []).filter(
          ({ label, outcome }) =>
            row.labels.includes(label) && !isPassedButInconclusive({ outcome, scenario }),
        ),
      ),
    )
    .find((found) => found.length > 0);
  return {
    api: mostSevereOutage((same ?? []).map(({ api }) => api)),
    application: mostSevereOutage((same ?? []).map(({ application }) => application)),
  };
}

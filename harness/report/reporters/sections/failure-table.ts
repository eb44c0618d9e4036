// Builds the summary table of a report: the outage that each kind of failure caused, next to the limit and the previous run.
import { violationSubjectName } from '../../../judge/impact/clients.ts';
import type { FailureCost, FailureResult } from '../../../judge/impact/schema.ts';
import type { ScenarioResult } from '../../../judge/result.ts';
import { formatRoundedTime } from '../../../util/text.ts';
import type { RunReport } from '../../report.ts';
import { checkRunForRegressions } from '../../trend/last-time.ts';
import { type TrendMeasure, toTrendRun } from '../../trend/measures.ts';
import { scenarioDisplayName } from '../digest.ts';
import {
  type FailureRow,
  isPassedButInconclusive,
  outagesInPreviousRun,
  buildFailureRows,
  untestedWeaknessRows,
} from '../failure-rows.ts';
import { describeClientOutage, describeOutageWithLimit } from '../outage-text.ts';
import { summaryColumnOfViolation, violationLines } from '../worst-news.ts';
import { type OutageTableCell, type OutageTable, type StyledText, toElementId } from './blocks.ts';

const OUTCOME_BADGES: Readonly<Record<FailureResult['outcome'], StyledText>> = {
  fails: { text: 'Fails', badge: 'fail' },
  weakness: { text: 'Known weakness', badge: 'inconclusive' },
  impaired: { text: 'Impaired', badge: 'inconclusive' },
  unclear: { text: 'Unclear', badge: 'unknown' },
  survives: { text: 'Survives', badge: 'pass' },
  expected: { text: 'Expected', badge: 'pass' },
};

/** Returns the rows for measured failures, followed by the rows for known weaknesses that no scenario tested. */
export function measuredAndUntestedRows({ result, topology }: RunReport): FailureRow[] {
  const measured = buildFailureRows(result.scenarios);
  return measured.length === 0
    ? []
    : [...measured, ...untestedWeaknessRows(result.design ?? [], topology, result.scenarios)];
}

export function failureTable(
  rows: readonly FailureRow[],
  { result, earlier = [], baseline }: RunReport,
): OutageTable {
  const { regressions } = checkRunForRegressions(toTrendRun(result), earlier, baseline);
  return {
    kind: 'costs',
    head: ['failure', 'API outage', 'application outage'],
    rows: rows.map((row) => {
      const { scenario, api, application } = row;
      const last = outagesInPreviousRun(row, earlier);
      const worseThanMs = (...measures: (TrendMeasure | undefined)[]): number | undefined =>
        regressions.find(
          (one) =>
            one.run === result.run.id && one.scenario === scenario?.name && measures.includes(one.measure),
        )?.referenceMs;
      return {
        label: failureRowLabel(row),
        parts: isSummarized(row) ? undefined : row.parts,
        href: scenario && `#${toElementId(scenarioDisplayName(scenario))}`,
        answer: rowOutcomeBadge(row),
        notes: failureRowNotes(row),
        cells: scenario
          ? [
              api &&
                buildOutageCell(
                  api,
                  last.api,
                  worseThanMs('API outage', 'API write outage', 'API read outage'),
                ),
              application &&
                buildOutageCell(
                  application,
                  last.application,
                  worseThanMs(
                    'own probe outage',
                    ...(scenario.applicationWorkloads ? [] : (['service outage'] as const)),
                  ),
                ),
            ]
          : [{ text: 'not tried' }, undefined],
      };
    }),
  };
}

function rowOutcomeBadge({ outcome, scenario, violations }: FailureRow): StyledText {
  if (outcome === 'weakness' && violations.length > 0) return { text: 'Accepted', badge: 'inconclusive' };
  const verdict = scenario?.verdict;
  if (verdict === 'invalid') return { text: 'Invalid', badge: verdict };
  return verdict === 'inconclusive' ? { text: 'Inconclusive', badge: verdict } : OUTCOME_BADGES[outcome];
}

function isSummarized({ labels, outcome }: FailureRow): boolean {
  return labels.length > 1 && outcome === 'survives';
}

function failureRowLabel(row: FailureRow): string {
  return isSummarized(row) ? `${row.labels.length} combinations of faults` : row.label;
}

function failureRowNotes(row: FailureRow): string[] {
  const broken = row.violations.map((one) => violationSubjectName(one, one.scenario));
  const others = (row.others ?? []).flatMap(({ of = '', ...cost }) =>
    broken.includes(of) ? [] : describeOutageWithLimit(of, cost),
  );
  const { twoHoldersMs } = row;
  if (
    twoHoldersMs !== undefined &&
    !['fails', 'unclear'].includes(row.outcome) &&
    !broken.includes('two holders of the VIP')
  )
    others.push(`Several hosts held the VIP for ${formatRoundedTime(twoHoldersMs)}`);
  return [...failureRowReasons(row), ...(others.length === 0 ? [] : [others.join('. ')])];
}

function failureRowReasons(row: FailureRow): string[] {
  const { outcome, because, share, labels, violations, scenario, api } = row;
  const others = labels.slice(1);
  if (outcome === 'survives' || outcome === 'expected') return [];
  if (isPassedButInconclusive(row))
    return [because === undefined ? 'repaired too early to tell' : 'no limit applies'];
  const lines = violationLines(violations, api && scenario);
  const [first, ...more] =
    lines.length === 0 || outcome === 'unclear' ? [because ?? [], lines].flat() : lines;
  const times = share && `${share.times} of ${share.of} times`;
  const also = others.length === 0 ? undefined : `same cause: ${others.join('; ')}`;
  return [[first, times, also].filter((note) => note !== undefined).join('; '), ...more].filter(
    (line) => line !== '',
  );
}

/** @param worseThanMs if the outage is a regression, the reference value; it replaces the previous run, which may have been just as bad */
function buildOutageCell(
  cost: FailureCost,
  previous: FailureCost | undefined,
  worseThanMs: number | undefined,
): OutageTableCell {
  const { kind, lowerMs, upperMs = lowerMs, limitMs, judged } = cost;
  const isWorse = worseThanMs !== undefined && (cost.upperMs ?? Infinity) > 0;
  return {
    text: describeClientOutage(cost),
    ...(kind === 'until repair' || kind === 'no recovery' || cost.lastsUntilRepair
      ? { isOpen: true }
      : { ms: judged?.lowerMs ?? upperMs }),
    limitMs: kind === 'outage' && upperMs === 0 ? undefined : limitMs,
    previous: isWorse
      ? `${formatRoundedTime(worseThanMs)}, now worse`
      : previous && describePreviousOutage(previous, cost),
    isWorse,
  };
}

/** Describes the outage in the previous run. If that outage is of the same kind as the current one, only its length is shown. */
function describePreviousOutage(previous: FailureCost, { kind }: FailureCost): string {
  const { upperMs } = previous;
  if (previous.kind !== kind || kind === 'partial' || !upperMs)
    return describeClientOutage({
      ...previous,
      of: undefined,
      judged: undefined,
      lastsUntilRepair: undefined,
    });
  return `${kind === 'until repair' ? '+ ' : ''}${formatRoundedTime(upperMs)}`;
}

/** Returns one line for each row, such as "Survives – VIP holder: power off (API outage: 2.9–3.1 s)". */
export function failureRowLines(rows: readonly FailureRow[]): string[] {
  return rows.map((row) => {
    const { api, application, violations } = row;
    const figure = (column: 'api' | 'application', name: string, cost: FailureCost): string =>
      violations.some((one) => summaryColumnOfViolation(one) === column)
        ? describeOutageWithLimit(cost.of === undefined ? name : `${name} (${cost.of})`, cost)
        : `${name}: ${describeClientOutage(cost)}`;
    const isHarmed = application && violations.some((one) => summaryColumnOfViolation(one) === 'application');
    const details = [
      ...(api ? [figure('api', 'API outage', api)] : []),
      ...(isHarmed ? [figure('application', 'application outage', application)] : []),
      ...failureRowNotes(row),
    ];
    return `${rowOutcomeBadge(row).text} – ${failureRowLabel(row)}${details.length === 0 ? '' : ` (${details.join('; ')})`}`;
  });
}

export function scenarioFailureLines(result: ScenarioResult): string[] {
  return failureRowLines(buildFailureRows([result]));
}

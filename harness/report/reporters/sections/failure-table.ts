// Builds the summary table of a report: the outage that each kind of failure caused, next to the limit and the previous run.
import type { Cost, Failure } from '../../../judge/failure-schema.ts';
import type { ScenarioResult } from '../../../judge/result.ts';
import { readableTime } from '../../../util/text.ts';
import type { RunReport } from '../../report.ts';
import { sinceLastTime } from '../../trend/last-time.ts';
import { type Measure, nightOf } from '../../trend/measures.ts';
import { columnOf, subjectName } from '../clients.ts';
import { nameOf } from '../digest.ts';
import { type FailureRow, isMerelyUntold, lastTime, rowsOf, untriedRows } from '../failure-rows.ts';
import { costText, costWithLimit } from '../failures.ts';
import { violationLines } from '../worst-news.ts';
import { type CostCell, type Costs, type MarkedText, slug } from './blocks.ts';

const ANSWERS: Readonly<Record<Failure['outcome'], MarkedText>> = {
  fails: { text: 'Fails', badge: 'fail' },
  weakness: { text: 'Known weakness', badge: 'inconclusive' },
  impaired: { text: 'Impaired', badge: 'inconclusive' },
  unclear: { text: 'Unclear', badge: 'unknown' },
  survives: { text: 'Survives', badge: 'pass' },
  expected: { text: 'Expected', badge: 'pass' },
};

/** Returns the rows for measured failures, followed by the rows for known weaknesses that no scenario tested. */
export function allRows({ result, topology, scenarios }: RunReport): FailureRow[] {
  const measured = rowsOf(result.scenarios);
  return measured.length === 0 ? [] : [...measured, ...untriedRows(result.design ?? [], topology, scenarios)];
}

export function failureTable(
  rows: readonly FailureRow[],
  { result, earlier = [], baseline }: RunReport,
): Costs {
  const { regressions } = sinceLastTime(nightOf(result), earlier, baseline);
  return {
    kind: 'costs',
    head: ['failure', 'API outage', 'application outage'],
    rows: rows.map((row) => {
      const { scenario, api, application } = row;
      const last = lastTime(row, earlier);
      const worseThanMs = (...measures: (Measure | undefined)[]): number | undefined =>
        regressions.find(
          (one) =>
            one.run === result.run.id && one.scenario === scenario?.name && measures.includes(one.measure),
        )?.referenceMs;
      return {
        label: labelText(row),
        parts: isSummarized(row) ? undefined : row.parts,
        href: scenario && `#${slug(nameOf(scenario))}`,
        answer: answerOf(row),
        notes: notesOf(row),
        cells: scenario
          ? [
              api && cellOf(api, last.api, worseThanMs('API outage', 'API write outage')),
              application && cellOf(application, last.application, worseThanMs('service outage')),
            ]
          : [{ text: 'not tried' }, undefined],
      };
    }),
  };
}

function answerOf({ outcome, scenario, violations }: FailureRow): MarkedText {
  if (outcome === 'weakness' && violations.length > 0) return { text: 'Accepted', badge: 'inconclusive' };
  const verdict = scenario?.verdict;
  if (verdict === 'invalid') return { text: 'Invalid', badge: verdict };
  return verdict === 'inconclusive' ? { text: 'Inconclusive', badge: verdict } : ANSWERS[outcome];
}

function isSummarized({ labels, outcome }: FailureRow): boolean {
  return labels.length > 1 && outcome === 'survives';
}

function labelText(row: FailureRow): string {
  return isSummarized(row) ? `${row.labels.length} combinations of faults` : row.label;
}

function notesOf(row: FailureRow): string[] {
  const broken = row.violations.map((one) => subjectName(one, one.scenario));
  const others = (row.others ?? []).flatMap(({ of = '', ...cost }) =>
    broken.includes(of) ? [] : costWithLimit(of, cost),
  );
  return [...reasonsOf(row), ...(others.length === 0 ? [] : [others.join('. ')])];
}

function reasonsOf(row: FailureRow): string[] {
  const { outcome, because, share, labels, violations, scenario, api } = row;
  const others = labels.slice(1);
  if (outcome === 'survives' || outcome === 'expected') return [];
  if (isMerelyUntold(row)) return [because === undefined ? 'repaired too early to tell' : 'no limit applies'];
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
function cellOf(cost: Cost, previous: Cost | undefined, worseThanMs: number | undefined): CostCell {
  const { kind, lowerMs, upperMs = lowerMs, limitMs, judged } = cost;
  const isWorse = worseThanMs !== undefined && (cost.upperMs ?? Infinity) > 0;
  return {
    text: costText(cost),
    ...(kind === 'until repair' || kind === 'no recovery' || cost.lastsUntilRepair
      ? { isOpen: true }
      : { ms: judged?.lowerMs ?? upperMs }),
    limitMs: upperMs === 0 ? undefined : limitMs,
    previous: isWorse ? `${readableTime(worseThanMs)}, now worse` : previous && previousText(previous, cost),
    isWorse,
  };
}

/** Describes the outage in the previous run. If that outage is of the same kind as the current one, only its length is shown. */
function previousText(previous: Cost, { kind }: Cost): string {
  const { upperMs } = previous;
  if (previous.kind !== kind || kind === 'partial' || !upperMs)
    return costText({ ...previous, of: undefined, judged: undefined, lastsUntilRepair: undefined });
  return `${kind === 'until repair' ? '+ ' : ''}${readableTime(upperMs)}`;
}

/** Returns one line for each row, such as "Survives – VIP holder: power off (API outage: 2.9–3.1 s)". */
export function rowLines(rows: readonly FailureRow[]): string[] {
  return rows.map((row) => {
    const { api, application, violations } = row;
    const figure = (column: 'api' | 'application', name: string, cost: Cost): string =>
      violations.some((one) => columnOf(one) === column)
        ? costWithLimit(cost.of === undefined ? name : `${name} (${cost.of})`, cost)
        : `${name}: ${costText(cost)}`;
    const isHarmed = application && violations.some((one) => columnOf(one) === 'application');
    const details = [
      ...(api ? [figure('api', 'API outage', api)] : []),
      ...(isHarmed ? [figure('application', 'application outage', application)] : []),
      ...notesOf(row),
    ];
    return `${answerOf(row).text} – ${labelText(row)}${details.length === 0 ? '' : ` (${details.join('; ')})`}`;
  });
}

export function scenarioLines(result: ScenarioResult): string[] {
  return rowLines(rowsOf([result]));
}

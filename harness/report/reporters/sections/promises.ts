// Builds the tables that show the outage after each fault and each healing, next to the limit that judged it.
import { shortenExplanation } from '../../../judge/check.ts';
import { isMaintenanceStep } from '../../../judge/impact/labels.ts';
import type { PromiseResult } from '../../../judge/promises/schema.ts';
import type { ScenarioResult } from '../../../judge/result.ts';
import { isAboutApplication } from '../../../judge/violations/violations.ts';
import { formatExactSeconds, sumOfTermsMs, describeTerms } from '../../../model/time-limit.ts';
import { API_CLIENT_SERIES_FILTERS } from '../../../record/live-state.ts';
import { groupBy } from '../../../util/grouped.ts';
import { formatRoundedTime, formatRoundedTimeRange } from '../../../util/text.ts';
import { formatScenarioTime, timeColumnHeading } from '../digest.ts';
import {
  describeViolationAcceptance,
  causeTitles,
  deduplicateViolations,
  describeViolationOutage,
  violationsBySeverity,
} from '../worst-news.ts';
import { type ReportBlock, type StyledText, tableBlock } from './blocks.ts';

const PROMISE_VERDICT_LABELS = {
  pass: 'kept',
  fail: 'broken',
  inconclusive: 'undecided',
  invalid: 'broken before the fault',
};

/** Builds the table of promises. It has all promises for API probes, and for other probes only the outages that did not pass. */
export function promiseTable(result: ScenarioResult): ReportBlock {
  const { promises = [], probes } = result;
  const clients = probes.filter((probe) =>
    Object.values(API_CLIENT_SERIES_FILTERS).some((isOne) => isOne(probe)),
  );
  const shown = promises
    .filter(
      ({ probe, verdict, outage }) =>
        clients.some(({ name }) => name === probe) || (outage && verdict !== 'pass'),
    )
    .toSorted((one, other) => one.fromMs - other.fromMs);
  return tableBlock(
    ['phase', timeColumnHeading(result), 'probe', 'outage [limit]', 'limit for the sum', 'promise'],
    shown.map((promise) => [
      describePromisePhase(promise, result),
      formatScenarioTime(promise.fromMs, result),
      promise.probe,
      promiseCell(promise),
      promise.totalMs === undefined ? '–' : formatRoundedTime(promise.totalMs),
      promise.verdict ? PROMISE_VERDICT_LABELS[promise.verdict] : 'not judged',
    ]),
  );
}

function promiseCell({ kind, phase, outage, withinMs, longestMs }: PromiseResult): StyledText {
  const limit = `≤ ${formatRoundedTime(outage?.limitMs ?? withinMs ?? longestMs ?? 0)}`;
  const note = { loss: 'until repair', 'not judged': 'no limit', limits: limit }[kind];
  if (!outage) return { text: 'none', tone: 'none', note };
  const { lowerMs, upperMs, isSum } = outage;
  const length = isSum ? `${formatRoundedTime(lowerMs)} in all` : formatRoundedTimeRange(lowerMs, upperMs);
  return {
    text: upperMs === undefined && phase === 'fault' ? `until repair (${length})` : length,
    tone: 'cost',
    note,
  };
}

/** Builds the table that breaks each limit down into its terms. It covers only the promises under which an outage occurred. */
export function limitTermsTable(result: ScenarioResult): ReportBlock {
  const rows = (result.promises ?? []).flatMap((promise) => {
    const { terms, outage, probe } = promise;
    if (!terms || !outage) return [];
    return PROMISE_LIMIT_LABELS.flatMap(([key, name]) => {
      const parts = terms[key];
      return parts
        ? {
            probe,
            cells: [
              describePromisePhase(promise, result),
              name,
              `${formatExactSeconds(sumOfTermsMs(parts))} = ${describeTerms(parts)}`,
            ],
          }
        : [];
    });
  });
  return tableBlock(
    ['probes', 'phase', 'limit', 'terms'],
    [...groupBy(rows, ({ cells }) => cells.join()).values()].map((same) => [
      [...new Set(same.map(({ probe }) => probe))].join(', '),
      ...(same[0]?.cells ?? []),
    ]),
  );
}

const PROMISE_LIMIT_LABELS = [
  ['withinMs', 'recovery'],
  ['longestMs', 'each other outage'],
  ['totalMs', 'their sum'],
] as const;

/** Builds the table of violations, with one row for each subject and cause, the most severe first. */
export function violationTable(result: ScenarioResult): ReportBlock {
  return tableBlock(
    ['violation', 'check', 'cause', 'terms of the limit'],
    deduplicateViolations(violationsBySeverity([result])).map((one) => [
      describeViolationOutage(one) ?? one.summary ?? shortenExplanation(one),
      one.check,
      [causeTitles(one), describeViolationAcceptance(one) ?? []].flat().join('; ') ||
        (isAboutApplication(one) ? 'see its output' : 'unexplained'),
      describeTerms(one.measured?.terms ?? []),
    ]),
  );
}

function describePromisePhase({ phase, fault: index }: PromiseResult, { faults }: ScenarioResult): string {
  const fault = index === undefined ? undefined : faults[index];
  if (!fault) return phase === 'baseline' ? 'baseline' : 'scenario';
  return `${fault.kind} on ${fault.target}${phase === 'return' ? (isMaintenanceStep(fault.kind) ? ' done' : ' healed') : ''}`;
}

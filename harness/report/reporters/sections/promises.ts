// Builds the tables of a scenario's limits and violations.
import { shortenExplanation } from '../../../judge/verdict/check.ts';
import { isMaintenanceStep } from '../../../judge/timeline/fault-labels.ts';
import type { PromiseResult } from '../../../judge/result/promises.ts';
import type { ScenarioResult } from '../../../judge/result/result.ts';
import { isAboutApplication } from '../../../judge/verdict/violations/violations.ts';
import { formatExactSeconds, sumOfTermsMs, describeTerms } from '../../../model/time-limit.ts';
import {
  describeViolationAcceptance,
  causeTitles,
  deduplicateViolations,
  describeViolationOutage,
  violationsBySeverity,
} from '../worst-news.ts';
import { type ReportBlock, tableBlock } from './blocks.ts';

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
    ['probes', 'phase', 'promise', 'terms'],
    [...Map.groupBy(rows, ({ cells }) => cells.join()).values()].map((same) => [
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
    ['violation', 'check', 'cause', 'terms of the promise'],
    deduplicateViolations(violationsBySeverity([result])).map((one) => [
      describeViolationOutage(one) ?? one.summary ?? shortenExplanation(one),
      one.check,
      [causeTitles(one), describeViolationAcceptance(one) ?? []].flat().join('; ') ||
        (isAboutApplication(one) ? 'see its output' : result.about ? '–' : 'unexplained'),
      describeTerms(one.measured?.terms ?? []),
    ]),
  );
}

function describePromisePhase({ phase, fault: index }: PromiseResult, { faults }: ScenarioResult): string {
  const fault = index === undefined ? undefined : faults[index];
  if (!fault) return phase === 'baseline' ? 'baseline' : 'scenario';
  return `${fault.kind} on ${fault.target}${phase === 'return' ? (isMaintenanceStep(fault.kind) ? ' done' : ' healed') : ''}`;
}

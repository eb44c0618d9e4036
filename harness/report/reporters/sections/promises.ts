// Builds the tables that show the outage after each fault and each healing, next to the limit that judged it.
import { exactSeconds, sumOf, termsText } from '../../../model/budget.ts';
import type { PromiseResult } from '../../../judge/promises/schema.ts';
import type { ScenarioResult } from '../../../judge/result.ts';
import { API_CLIENTS } from '../../../record/live-state.ts';
import { groupedBy } from '../../../util/grouped.ts';
import { readableTime } from '../../../util/text.ts';
import { reasonIn, relativeTime, sinceOrigin } from '../digest.ts';
import { isMaintenance } from '../loss.ts';
import { promiseCell } from '../tolerance.ts';
import { acceptanceText, causeTitles, distinct, figureText, violationsOf } from '../worst-news.ts';
import { type Block, table } from './blocks.ts';

const KEPT = { pass: 'kept', fail: 'broken', inconclusive: 'undecided', invalid: 'broken before the fault' };

/** Builds the table of promises. It has all promises for API probes, and for other probes only the outages that did not pass. */
export function promiseTable(result: ScenarioResult): Block {
  const { promises = [], probes } = result;
  const clients = probes.filter((probe) => Object.values(API_CLIENTS).some((isOne) => isOne(probe)));
  const shown = promises
    .filter(
      ({ probe, verdict, outage }) =>
        clients.some(({ name }) => name === probe) || (outage && verdict !== 'pass'),
    )
    .toSorted((one, other) => one.fromMs - other.fromMs);
  return table(
    ['phase', sinceOrigin(result), 'probe', 'outage [limit]', 'limit for the sum', 'promise'],
    shown.map((promise) => [
      phaseText(promise, result),
      relativeTime(promise.fromMs, result),
      promise.probe,
      promiseCell(promise),
      promise.totalMs === undefined ? '–' : readableTime(promise.totalMs),
      promise.verdict ? KEPT[promise.verdict] : 'not judged',
    ]),
  );
}

/** Builds the table that breaks each limit down into its terms. It covers only the promises under which an outage occurred. */
export function termTable(result: ScenarioResult): Block {
  const rows = (result.promises ?? []).flatMap((promise) => {
    const { terms, outage, probe } = promise;
    if (!terms || !outage) return [];
    return LIMITS.flatMap(([key, name]) => {
      const parts = terms[key];
      return parts
        ? {
            probe,
            cells: [phaseText(promise, result), name, `${exactSeconds(sumOf(parts))} = ${termsText(parts)}`],
          }
        : [];
    });
  });
  return table(
    ['probes', 'phase', 'limit', 'terms'],
    [...groupedBy(rows, ({ cells }) => cells.join()).values()].map((same) => [
      [...new Set(same.map(({ probe }) => probe))].join(', '),
      ...(same[0]?.cells ?? []),
    ]),
  );
}

const LIMITS = [
  ['withinMs', 'recovery'],
  ['longestMs', 'each other outage'],
  ['totalMs', 'their sum'],
] as const;

/** Builds the table of violations, with one row for each subject and cause, the most severe first. */
export function violationTable(result: ScenarioResult): Block {
  return table(
    ['violation', 'check', 'cause', 'terms of the limit'],
    distinct(violationsOf([result])).map((one) => [
      figureText(one) ?? one.summary ?? reasonIn(one),
      one.check,
      [causeTitles(one), acceptanceText(one) ?? []].flat().join('; ') || 'unexplained',
      termsText(one.measured?.terms ?? []),
    ]),
  );
}

function phaseText({ phase, fault: index }: PromiseResult, { faults }: ScenarioResult): string {
  const fault = index === undefined ? undefined : faults[index];
  if (!fault) return phase === 'baseline' ? 'baseline' : 'scenario';
  return `${fault.kind} on ${fault.target}${phase === 'return' ? (isMaintenance(fault.kind) ? ' done' : ' healed') : ''}`;
}

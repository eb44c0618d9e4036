// Builds the table of the steps of a change, with the outages in each step. An outage belongs to the step in which it began.
import type { OutageResult, ScenarioResult } from '../../../judge/result/result.ts';
import { partialFailureShare } from '../../../judge/timeline/outages.ts';
import { pluralize, formatRoundedTimeRange, formatRoundedTime } from '../../../util/text.ts';
import { type ReportBlock, paragraphBlock, tableBlock } from './blocks.ts';
import { findClientInterruptions } from './interruptions.ts';

/** With fewer faults than this, the table of steps would only repeat the rest of the report. */
const MIN_FAULTS_FOR_STEP_TABLE = 3;
/**
 * An outage that starts this shortly before a step belongs to that step, because the step interrupted a request that was already in flight.
 */
const IN_FLIGHT_REQUEST_MARGIN_MS = 200;

interface ReportedChangeStep {
  readonly text: string;
  readonly fromMs: number;
  readonly toMs: number | undefined;
}

/** Builds the table of steps for a watch, in which each `holdfast note` begins a step. */
export function stepTableFromNotes(result: ScenarioResult): ReportBlock {
  const notes = (result.changes ?? []).filter(({ what }) => what === 'note');
  return stepTable(
    result,
    notes.map(({ atMs, is = '' }, index) => ({
      text: is,
      fromMs: atMs,
      toMs: notes[index + 1]?.atMs ?? result.finishedAtMs,
    })),
  );
}

/** Builds the table of steps for a scenario, in which each fault is a step. */
export function stepTableFromFaults(result: ScenarioResult): ReportBlock {
  const steps = result.faults.flatMap(({ kind, target, injectedAtMs, healedAtMs }) =>
    injectedAtMs === undefined
      ? []
      : [{ text: `${kind} on ${target}`, fromMs: injectedAtMs, toMs: healedAtMs }],
  );
  return stepTable(result, steps.length < MIN_FAULTS_FOR_STEP_TABLE ? [] : steps);
}

/** Suggests an order of maintenance steps that would have caused shorter outages, judging by the timers of the cluster. */
export function betterStepOrderAdvice({ betterOrder: orders = [] }: ScenarioResult): ReportBlock {
  return paragraphBlock(
    ...orders.map(
      ({ host, failovers, nowMs, movedMs }) =>
        `A better order: stop keepalived on ${host} before its maintenance, and start it afterwards. The API may then be down for up to ` +
        `${formatRoundedTime(movedMs)}, instead of ${formatRoundedTime(nowMs)} in ${pluralize(failovers, 'failover')}.`,
    ),
  );
}

function stepTable(result: ScenarioResult, steps: readonly ReportedChangeStep[]): ReportBlock {
  const all = steps.length === 0 ? [] : findClientInterruptions(result);
  const inOrder = steps.toSorted((one, other) => one.fromMs - other.fromMs);
  const rows = inOrder.map(({ text, fromMs, toMs }, index) => {
    const untilMs = inOrder[index + 1]?.fromMs ?? Infinity;
    const own = all.filter(({ startMs }) => {
      const noticedMs = startMs + IN_FLIGHT_REQUEST_MARGIN_MS;
      return noticedMs >= fromMs && noticedMs < untilMs;
    });
    const costs = [...Map.groupBy(own, ({ kind }) => kind)].map(([kind, some]) =>
      describeOutagesInStep(kind, some),
    );
    const duration = toMs === undefined ? '–' : formatRoundedTime(toMs - fromMs);
    return [text, duration, costs.join('; ') || 'no outage'];
  });
  return tableBlock(['step', 'duration', 'outages that began in it'], rows);
}

function describeOutagesInStep(kind: string, outages: readonly OutageResult[]): string {
  const lowerMs = outages.reduce((sum, one) => sum + one.lowerMs, 0);
  const isOpen = outages.some(({ upperMs }) => upperMs === undefined);
  const upperMs = isOpen ? undefined : outages.reduce((sum, one) => sum + (one.upperMs ?? 0), 0);
  const often = outages.length === 1 ? '' : ` ${outages.length} times,`;
  const partly = outages.some((one) => partialFailureShare(one) !== undefined) ? ' (some requests)' : '';
  return `${kind}${partly}${often} for ${formatRoundedTimeRange(lowerMs, upperMs)}${often && ' in all'}`;
}

// Defines the time axis of a chart, and converts times and state changes to spans on that axis.
import { baselineEndMs, eventsOfType, recordEndMs } from '../../../judge/timeline/scenario-view.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import type { LaneSpan, SpanKind } from '../../chart.ts';

export interface TimeAxis {
  /** The time that the chart shows as 0, in milliseconds since the start of the run. */
  readonly originMs: number;
  /** The start of the recorded scenario. Like `endMs`, it counts from the start of the run. */
  readonly startMs: number;
  readonly endMs: number;
}

export function timeAxisOf(record: ScenarioRecord): TimeAxis {
  // The axis starts with the probes, because they measure the baseline before the scenario starts.
  const measuredMs = eventsOfType(record.events, 'probes.started').map(({ atMs }) => atMs);
  const startMs = Math.min(record.started.atMs, ...measuredMs);
  return { originMs: baselineEndMs(record) ?? startMs, startMs, endMs: recordEndMs(record) };
}

/** The state of a lane from `atMs` on. If `kind` is absent, nothing is drawn. */
export interface LaneStateChange {
  readonly atMs: number;
  readonly kind?: SpanKind;
  readonly label?: string;
}

export function createSpan(
  axis: TimeAxis,
  fromMs: number,
  toMs: number,
  kind: SpanKind,
  label: string,
): LaneSpan {
  return [Math.round(fromMs - axis.originMs), Math.round(toMs - axis.originMs), kind, label];
}

/**
 * Converts state changes to spans, and merges consecutive equal states.
 * @param changes the state changes, oldest first
 */
export function spansFromStateChanges(axis: TimeAxis, changes: readonly LaneStateChange[]): LaneSpan[] {
  const states = changes.filter(({ kind, label }, index) => {
    const before = changes[index - 1];
    return !before || before.kind !== kind || before.label !== label;
  });
  return states.flatMap(({ atMs, kind, label = '' }, index) => {
    const toMs = states[index + 1]?.atMs ?? axis.endMs;
    return kind && toMs > atMs ? [createSpan(axis, atMs, toMs, kind, label)] : [];
  });
}

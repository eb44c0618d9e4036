// Looks up what the timeline shows at a given time, and describes whole rows for screen readers.
import { FAILED_LATENCY, type LatencySeries, type ChartRow, type LaneSpan } from '../chart.ts';

/** Returns the span that covers `atMs`, or else a span that is at most `reachMs` away. */
export function spanAt({ spans }: ChartRow, atMs: number, reachMs: number): LaneSpan | undefined {
  const covering = spans.findLast(([fromMs, toMs]) => fromMs <= atMs && atMs < toMs);
  if (covering) return covering;
  return spans.find(([fromMs, toMs]) => fromMs - reachMs <= atMs && atMs <= toMs + reachMs);
}

export function describeLatencyAt({ fromMs, stepMs, latenciesMs }: LatencySeries, atMs: number): string {
  const latencyMs = latenciesMs[Math.floor((atMs - fromMs) / stepMs)] ?? undefined;
  if (latencyMs === undefined) return 'no sample';
  return latencyMs === FAILED_LATENCY ? 'failed' : `${latencyMs} ms`;
}

/** Describes a row of the timeline for screen readers. */
export function describeRowForScreenReader({ name, spans }: ChartRow): string {
  const bad = spans.filter(([, , kind]) => kind === 'bad' || kind === 'fault');
  if (spans.length === 0) return `${name}: no data`;
  if (bad.length === 0)
    return `${name}: ${spans
      .map(([, , , label]) => label)
      .filter(isEarlyDistinctLabel)
      .join(', then ')}`;
  const shown = bad.slice(0, 4).map(([fromMs, toMs, , label]) => {
    return `${label} from ${(fromMs / 1000).toFixed(1)} s to ${(toMs / 1000).toFixed(1)} s`;
  });
  return `${name}: ${shown.join('; ')}${bad.length > 4 ? `; and ${bad.length - 4} more` : ''}`;
}

function isEarlyDistinctLabel(label: string, index: number, labels: readonly string[]): boolean {
  return index < 6 && label !== labels[index - 1];
}

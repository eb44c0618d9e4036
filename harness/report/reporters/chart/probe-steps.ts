// Downsamples a probe series into time buckets of equal length, which limits the size of the chart.
import type { ProbeSeries } from '../../../judge/timeline/scenario-view.ts';
import type { Sample } from '../../../record/events.ts';
import {
  FAILED_LATENCY,
  type LatencySeries,
  type ChartRow,
  type LaneSpan,
  type SpanKind,
} from '../../chart.ts';
import type { TimeAxis } from './axis.ts';

/** The summary of the samples in one time bucket: the slowest response, or a failure. */
interface SampleBucket {
  readonly latencyMs: number;
  readonly kind: SpanKind;
  readonly label: string;
}

export function downsampleProbeSeries(
  { definition: { name, intervalMs }, samples }: ProbeSeries,
  axis: TimeAxis,
  stepsMax: number,
): { readonly latencies: LatencySeries; readonly row: ChartRow } {
  const firstMs = samples[0]?.atMs ?? axis.startMs;
  const lastMs = samples.at(-1)?.atMs ?? firstMs;
  const stepMs = Math.max(intervalMs, Math.ceil((lastMs - firstMs + 1) / stepsMax));
  // Buckets are centred on the scheduled sample times, so that a slightly early or late sample stays in its own bucket.
  const fromMs = Math.round(firstMs - stepMs / 2 - axis.originMs);
  const length = samples.length === 0 ? 0 : Math.floor((lastMs - firstMs) / stepMs + 0.5) + 1;
  const steps = new Array<SampleBucket | undefined>(length).fill(undefined);
  const indexAt = (atMs: number): number =>
    Math.max(0, Math.min(length - 1, Math.floor((atMs - axis.originMs - fromMs) / stepMs)));
  for (const sample of samples) {
    const { atMs, folded } = sample;
    const step = bucketFromSample(sample);
    for (let index = indexAt(folded?.fromMs ?? atMs); index <= indexAt(atMs); index += 1)
      steps[index] = mergeBuckets(steps[index], step);
  }
  const latenciesMs = steps.map((step) => step?.latencyMs ?? null);
  return {
    latencies: { name, fromMs, stepMs, latenciesMs },
    row: { group: 'Probes', name, spans: spansFromBuckets(steps, fromMs, stepMs) },
  };
}

function bucketFromSample({ ok, durationMs, failure = 'other', folded }: Sample): SampleBucket {
  if (!ok) return { latencyMs: FAILED_LATENCY, kind: 'bad', label: failure };
  const slowestMs = Math.max(durationMs, ...Object.keys(folded?.latenciesMs ?? {}).map(Number));
  // Round to tenths of a millisecond, but never to 0, which the logarithmic scale of the page cannot show.
  return { latencyMs: Math.max(1, Math.round(slowestMs * 10)) / 10, kind: 'good', label: 'ok' };
}

function mergeBuckets(one: SampleBucket | undefined, other: SampleBucket): SampleBucket {
  if (!one) return other;
  if (one.kind === other.kind) return one.latencyMs >= other.latencyMs ? one : other;
  return { latencyMs: FAILED_LATENCY, kind: 'unsure', label: one.kind === 'good' ? other.label : one.label };
}

/**
 * Merges adjacent buckets of the same state into spans. A gap of one bucket is ignored, because a slightly late sample causes such a gap.
 */
function spansFromBuckets(
  steps: readonly (SampleBucket | undefined)[],
  fromMs: number,
  stepMs: number,
): LaneSpan[] {
  const spans: { from: number; to: number; step: SampleBucket }[] = [];
  for (const [index, step] of steps.entries()) {
    if (!step) continue;
    const last = spans.at(-1);
    const isSame = last?.step.kind === step.kind && last.step.label === step.label;
    if (isSame && index - last.to <= 1) last.to = index + 1;
    else spans.push({ from: index, to: index + 1, step });
  }
  return spans.map(({ from, to, step: { kind, label } }) => [
    Math.round(fromMs + from * stepMs),
    Math.round(fromMs + to * stepMs),
    kind,
    label,
  ]);
}

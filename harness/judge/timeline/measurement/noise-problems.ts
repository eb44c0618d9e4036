// Finds measurement noise that makes a result unreliable: a sampler that is late or stalls measures its own delays, not the cluster.
import type { ProberNoise, Sample, ScenarioRecord } from '../../../record/events.ts';
import { isControlSampleDisturbed, representedSampleCount } from '../../../record/folding.ts';
import { capitalize, pluralize, formatVerdictTime } from '../../../util/text.ts';
import { type ProbeSeries, probeSeriesOf } from '../scenario-view.ts';
import { isGapExplained, type RecordedSampler, samplerName } from './samplers.ts';

export function samplerNoiseProblems(record: ScenarioRecord, sampler: RecordedSampler): string[] {
  const troubled = slowOrFailedControlSamples(record, sampler.from).filter(
    ({ atMs }) => sampler.from === undefined || !isGapExplained(sampler, atMs),
  );
  return [
    ...samplerTimingProblems(sampler),
    ...sampler.series
      .filter(({ definition }) => definition.capability !== 'control')
      .flatMap((one) => describeUnreliableOutages(one, troubled)),
  ];
}

/** Samples may start this many intervals late. Occasional late samples only widen the bounds of an outage. */
const MAX_LATENESS_INTERVALS = 2;

/** Reports a sampler that was late, dropped samples or stalled. A stall of half a request timeout can cause false failures. */
function samplerTimingProblems(sampler: RecordedSampler): string[] {
  const { noise } = sampler;
  // The noise of the observer says nothing about the process of a test.
  const series = sampler.series.filter(({ definition }) => definition.kind !== 'function');
  const name = capitalize(samplerName(sampler));
  // Each curl sample runs in its own process, so it cannot stall other samples. Late curl samples show as gaps.
  if (series.every(({ definition }) => definition.kubeconfig !== undefined)) return [];
  if (noise.length === 0) return [`${name} did not report its timing`];
  const intervalMs = Math.min(...series.map(({ definition }) => definition.intervalMs));
  const timeoutMs = Math.min(...series.map(({ definition }) => definition.timeoutMs));
  const worst = (of: (window: ProberNoise) => number): number => Math.max(...noise.map(of));
  const lost = noise.reduce((sum, window) => sum + window.lost, 0);
  const sent = series
    .flatMap(({ samples }) => samples)
    .reduce((sum, sample) => sum + representedSampleCount(sample), 0);

  const doubts: string[] = [];
  const latenessMs = worst(({ latenessMsP99 }) => latenessMsP99);
  const stallMs = worst(({ eventLoopStallMsMax }) => eventLoopStallMsMax);
  if (latenessMs > MAX_LATENESS_INTERVALS * intervalMs) {
    doubts.push(`${name} was up to ${formatVerdictTime(latenessMs)} late (99th percentile)`);
  }
  if (stallMs > timeoutMs / 2) {
    doubts.push(
      `${name} stalled for ${formatVerdictTime(stallMs)}, long enough for good responses to look like timeouts`,
    );
  }
  if (lost > 0.01 * (lost + sent)) {
    doubts.push(`${name} did not send ${lost} of ${lost + sent} samples`);
  }
  return doubts;
}

/**
 * Returns the slow or failed control samples of one sampler.
 * @param from the sampler's host; undefined for the observer
 */
export function slowOrFailedControlSamples(
  record: ScenarioRecord,
  from: string | undefined,
): readonly Sample[] {
  const controls = probeSeriesOf(record).filter(
    ({ definition }) => definition.capability === 'control' && definition.from === from,
  );
  return controls.flatMap(({ definition, samples }) =>
    samples.filter((sample) => isControlSampleDisturbed(definition, sample)),
  );
}

/** Describes the outages that coincide with slow or failed control samples, and so may be measurement errors. */
function describeUnreliableOutages(
  { definition, streaks }: ProbeSeries,
  troubled: readonly Sample[],
): string[] {
  return streaks.flatMap(({ startMs, lastFailedMs, endMs }) => {
    const overlapping = troubled.filter(
      ({ atMs, durationMs }) => atMs <= (endMs ?? lastFailedMs) && atMs + durationMs >= startMs,
    );
    const [first] = overlapping;
    if (!first) return [];
    const how = first.ok ? `took ${formatVerdictTime(first.durationMs)}` : 'failed';
    const times = overlapping.length > 1 ? ` (${pluralize(overlapping.length, 'such sample')})` : '';
    return [
      `The outage of ${definition.name} at ${formatVerdictTime(startMs)} is doubtful: the control series ${how} at the same time${times}`,
    ];
  });
}

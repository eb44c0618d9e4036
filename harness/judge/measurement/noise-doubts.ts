// Doubts from measurement noise: a sampler that is late or stalls measures itself, not the cluster.
import type { ProberNoise, Sample, ScenarioRecord } from '../../record/events.ts';
import { isTroubled, weightOf } from '../../record/folding.ts';
import { capitalized, count, timeText } from '../../util/text.ts';
import { type Series, seriesOf } from '../scenario-view.ts';
import { isExcused, type Sampler, samplerName } from './samplers.ts';

export function noiseDoubts(record: ScenarioRecord, sampler: Sampler): string[] {
  const troubled = troubledControls(record, sampler.from).filter(
    ({ atMs }) => sampler.from === undefined || !isExcused(sampler, atMs),
  );
  return [
    ...doubtsAboutTiming(sampler),
    ...sampler.series
      .filter(({ definition }) => definition.capability !== 'control')
      .flatMap((one) => doubtfulOutages(one, troubled)),
  ];
}

/** A late sample only widens the bounds of an outage, unless there are many. */
const LATE_INTERVALS = 2;

/** A stall of half a timeout can cause false failures. */
function doubtsAboutTiming(sampler: Sampler): string[] {
  const { noise, series } = sampler;
  const name = capitalized(samplerName(sampler));
  // Each sample of curl is a process of its own, which cannot stall others. Late ones show as gaps.
  if (series.every(({ definition }) => definition.kubeconfig !== undefined)) return [];
  if (noise.length === 0) return [`${name} did not report its timing`];
  const intervalMs = Math.min(...series.map(({ definition }) => definition.intervalMs));
  const timeoutMs = Math.min(...series.map(({ definition }) => definition.timeoutMs));
  const worst = (of: (window: ProberNoise) => number): number => Math.max(...noise.map(of));
  const lost = noise.reduce((sum, window) => sum + window.lost, 0);
  const sent = series.flatMap(({ samples }) => samples).reduce((sum, sample) => sum + weightOf(sample), 0);

  const doubts: string[] = [];
  const latenessMs = worst(({ latenessMsP99 }) => latenessMsP99);
  const stallMs = worst(({ eventLoopStallMsMax }) => eventLoopStallMsMax);
  if (latenessMs > LATE_INTERVALS * intervalMs) {
    doubts.push(`${name} was up to ${timeText(latenessMs)} late (99th percentile)`);
  }
  if (stallMs > timeoutMs / 2) {
    doubts.push(
      `${name} stalled for ${timeText(stallMs)}, long enough for good responses to look like timeouts`,
    );
  }
  if (lost > 0.01 * (lost + sent)) {
    doubts.push(`${name} did not send ${lost} of ${lost + sent} samples`);
  }
  return doubts;
}

/** Slow or failed control samples of the sampler on a host; undefined: the observer. */
export function troubledControls(record: ScenarioRecord, from: string | undefined): readonly Sample[] {
  const controls = seriesOf(record).filter(
    ({ definition }) => definition.capability === 'control' && definition.from === from,
  );
  return controls.flatMap(({ definition, samples }) =>
    samples.filter((sample) => isTroubled(definition, sample)),
  );
}

/** Outages that coincide with problems of the control series. */
function doubtfulOutages({ definition, outages }: Series, troubled: readonly Sample[]): string[] {
  return outages.flatMap(({ startMs, lastFailedMs, endMs }) => {
    const overlapping = troubled.filter(
      ({ atMs, durationMs }) => atMs <= (endMs ?? lastFailedMs) && atMs + durationMs >= startMs,
    );
    const [first] = overlapping;
    if (!first) return [];
    const how = first.ok ? `took ${timeText(first.durationMs)}` : 'failed';
    const times = overlapping.length > 1 ? ` (${count(overlapping.length, 'such sample')})` : '';
    return [
      `The outage of ${definition.name} at ${timeText(startMs)} is doubtful: the control series ${how} at the same time${times}`,
    ];
  });
}

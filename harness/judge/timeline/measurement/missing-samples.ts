// Finds the requests that were due and are not in the record. A check passes only if it would also pass had they failed.
import type { Sample, ScenarioRecord } from '../../../record/events.ts';
import { memoize } from '../../../util/memoize.ts';
import { baselineEndMs, eventsOfType, type ProbeSeries } from '../scenario-view.ts';
import { isGapExplained, type RecordedSampler, samplersOf } from './samplers.ts';

/** A request that begins late leaves a longer gap than one interval, but none of two. */
const MIN_GAP_INTERVALS = 1.9;
const MAX_MISSING_PER_GAP = 1_000;

function missingTimesMs(
  { definition: { intervalMs }, samples }: ProbeSeries,
  sampler: RecordedSampler,
): readonly number[] {
  return samples.flatMap((next, index) => {
    const fromMs = samples[index - 1]?.atMs ?? Infinity;
    const gapMs = (next.folded?.fromMs ?? next.atMs - next.lateMs) - fromMs;
    if (gapMs < MIN_GAP_INTERVALS * intervalMs || isGapExplained(sampler, fromMs + gapMs)) return [];
    const length = Math.min(MAX_MISSING_PER_GAP, Math.round(gapMs / intervalMs) - 1);
    return Array.from({ length }, (_, step) => fromMs + ((step + 1) * gapMs) / (length + 1));
  });
}

export interface WorstCase {
  readonly record: ScenarioRecord;
  readonly missing: readonly Sample[];
}

/** Returns the record with a failure for each missing or discarded sample after the baseline, or undefined if there is none. */
export const worstCaseOf = memoize(
  (record: ScenarioRecord): WorstCase | undefined => {
    const fromMs = baselineEndMs(record) ?? record.started.atMs;
    const discarded = eventsOfType(record.events, 'sample.discarded');
    const missing = samplersOf(record).flatMap((sampler) =>
      sampler.series.flatMap((series) => {
        const { name: probe, capability, intervalMs } = series.definition;
        if (capability === 'control') return [];
        const inGaps = missingTimesMs(series, sampler);
        const others = discarded
          .filter(
            (one) => one.probe === probe && !inGaps.some((atMs) => Math.abs(atMs - one.atMs) < intervalMs),
          )
          .map(({ atMs }) => atMs);
        return [...inGaps, ...others]
          .filter((atMs) => atMs > fromMs)
          .map((atMs): Sample => ({
            type: 'sample',
            probe,
            atMs,
            ok: false,
            failure: 'other',
            durationMs: 0,
            lateMs: 0,
          }));
      }),
    );
    return missing.length === 0
      ? undefined
      : { record: { ...record, events: [...record.events, ...missing] }, missing };
  },
  ({ events }) => events.length,
);

// Finds periods in which the API was degraded but not down: draining, failed readiness checks, throttling and slow answers.
import { CAPABILITIES_THROUGH_VIP } from '../../record/capabilities.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { describeHttpStatus, isApiserverDraining, isSlowSample } from '../../record/failures.ts';
import { representedSampleCount } from '../../record/folding.ts';
import { isApiClientSeries } from '../../record/live-state.ts';
import type { ProbeDefinition, Sample } from '../../record/observations.ts';
import { formatRoundedTime } from '../../util/text.ts';
import type { ApiDegradation } from '../result/outage.ts';
import { probeSeriesOf } from '../timeline/scenario-view.ts';
import { sortedByTime } from '../timeline/streaks.ts';

/** Degraded samples that are further apart than this belong to separate periods. */
const MAX_GAP_IN_PERIOD_MS = 5_000;

const DEGRADATION_TESTS: Readonly<
  Record<ApiDegradation['kind'], (series: ProbeDefinition, sample: Sample) => boolean>
> = {
  draining: (_, sample) => isApiserverDraining(sample),
  'not-ready': ({ capability }, sample) =>
    capability === 'apiserver' && sample.status === 500 && !isApiserverDraining(sample),
  throttled: ({ capability }, { status }) => CAPABILITIES_THROUGH_VIP.has(capability) && status === 429,
  slow: (series, sample) => isApiClientSeries(series) && isSlowSample(series, sample),
};

export function findApiDegradations(record: ScenarioRecord): readonly ApiDegradation[] {
  const series = probeSeriesOf(record);
  return Object.entries(DEGRADATION_TESTS).flatMap(([kind, isIncluded]) => {
    const found = series.flatMap(({ definition, samples, streaks }) =>
      samples
        .filter((one) => isIncluded(definition, one))
        // Requests that are slow because they wait for the end of an outage belong to that outage.
        .filter(
          ({ atMs }) =>
            kind !== 'slow' ||
            !streaks.some(
              ({ startMs, endMs = Infinity }) => startMs <= atMs && atMs <= endMs + definition.timeoutMs,
            ),
        )
        .map((sample) => ({ ...sample, definition })),
    );
    const periods: (typeof found)[] = [];
    for (const sample of sortedByTime(found)) {
      const gapMs = (sample.folded?.fromMs ?? sample.atMs) - (periods.at(-1)?.at(-1)?.atMs ?? -Infinity);
      if (gapMs > MAX_GAP_IN_PERIOD_MS + sample.definition.intervalMs) periods.push([]);
      periods.at(-1)?.push(sample);
    }
    return periods.flatMap((period): ApiDegradation[] => {
      const [first, last] = [period[0], period.at(-1)];
      if (!first || !last) return [];
      const slowestMs = period.reduce((most, { durationMs }) => Math.max(most, durationMs), 0);
      return [
        {
          kind: kind as ApiDegradation['kind'],
          startMs: first.atMs,
          lengthMs: last.atMs - first.atMs,
          hosts: [...new Set(period.flatMap(({ definition }) => definition.host ?? []))],
          requests: period.reduce((sum, one) => sum + representedSampleCount(one), 0),
          reason: kind === 'slow' ? `up to ${formatRoundedTime(slowestMs)}` : describeHttpStatus(first),
        },
      ];
    });
  });
}

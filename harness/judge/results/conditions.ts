// Finds periods in which the API was degraded but not down: draining, failed readiness checks, throttling and slow answers.
import { THROUGH_VIP } from '../../record/capabilities.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { isDraining, isSlow } from '../../record/failures.ts';
import { weightOf } from '../../record/folding.ts';
import { isApiClient } from '../../record/live-state.ts';
import type { ProbeDefinition, Sample } from '../../record/observations.ts';
import { readableTime } from '../../util/text.ts';
import type { Condition } from '../outage-schema.ts';
import { seriesOf } from '../scenario-view.ts';
import { inOrder } from '../timelines/series.ts';

/** Degraded samples that are further apart than this belong to separate periods. */
const APART_MS = 5_000;

const KINDS: Readonly<Record<Condition['kind'], (series: ProbeDefinition, sample: Sample) => boolean>> = {
  draining: (_, sample) => isDraining(sample),
  'not-ready': ({ capability }, sample) =>
    capability === 'apiserver' && sample.status === 500 && !isDraining(sample),
  throttled: ({ capability }, { status }) => THROUGH_VIP.has(capability) && status === 429,
  slow: (series, sample) => isApiClient(series) && isSlow(series, sample),
};

export function conditionsOf(record: ScenarioRecord): readonly Condition[] {
  const series = seriesOf(record);
  return Object.entries(KINDS).flatMap(([kind, isIncluded]) => {
    const found = series.flatMap(({ definition, samples, outages }) =>
      samples
        .filter((one) => isIncluded(definition, one))
        // Requests that are slow because they wait for the end of an outage belong to that outage.
        .filter(
          ({ atMs }) =>
            kind !== 'slow' ||
            !outages.some(
              ({ startMs, endMs = Infinity }) => startMs <= atMs && atMs <= endMs + definition.timeoutMs,
            ),
        )
        .map((sample) => ({ ...sample, definition })),
    );
    const periods: (typeof found)[] = [];
    for (const sample of inOrder(found)) {
      const gapMs = (sample.folded?.fromMs ?? sample.atMs) - (periods.at(-1)?.at(-1)?.atMs ?? -Infinity);
      if (gapMs > APART_MS + sample.definition.intervalMs) periods.push([]);
      periods.at(-1)?.push(sample);
    }
    return periods.flatMap((period): Condition[] => {
      const [first, last] = [period[0], period.at(-1)];
      if (!first || !last) return [];
      const slowestMs = period.reduce((most, { durationMs }) => Math.max(most, durationMs), 0);
      return [
        {
          kind: kind as Condition['kind'],
          startMs: first.atMs,
          lengthMs: last.atMs - first.atMs,
          hosts: [...new Set(period.flatMap(({ definition }) => definition.host ?? []))],
          requests: period.reduce((sum, one) => sum + weightOf(one), 0),
          reason: kind === 'slow' ? `up to ${readableTime(slowestMs)}` : statusText(first),
        },
      ];
    });
  });
}

/** "HTTP 500: [-]etcd failed". An apiserver appends "reason withheld" to each failed check. */
function statusText({ status, detail }: Sample): string {
  return `HTTP ${String(status)}${detail ? `: ${detail.replace(': reason withheld', '')}` : ''}`;
}

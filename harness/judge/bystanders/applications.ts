// Measures how long the user's own probes kept working during an API outage.
import type { ScenarioRecord } from '../../record/events.ts';
import { isApiClient } from '../../record/live-state.ts';
import { readableTime } from '../../util/text.ts';
import { type Series, seriesOf } from '../scenario-view.ts';
import { longestOf } from '../timelines/series.ts';
import type { Application } from './schema.ts';

/** Shorter API outages are failovers, which applications do not notice. */
const AWAY_MS = 10_000;
const NOTICED_MS = 1_000;
/** A probe failure that starts more than this long after the API has recovered is not attributed to the API outage. */
const AFTERMATH_MS = 60_000;

export function apiOutages(record: ScenarioRecord): Series['stretches'] {
  const api = seriesOf(record).find(({ definition }) => isApiClient(definition));
  return api?.stretches.filter(({ lowerMs }) => lowerMs >= NOTICED_MS) ?? [];
}

export function applicationsOf(record: ScenarioRecord): readonly Application[] {
  const away = longestOf(apiOutages(record));
  if (!away || away.lowerMs < AWAY_MS) return [];
  const backMs = away.endMs ?? away.lastFailedMs;
  return seriesOf(record)
    .filter(
      ({ definition, samples }) =>
        definition.capability === 'own' && samples.some(({ ok, atMs }) => ok && atMs < away.startMs),
    )
    .map(({ definition, outages }) => {
      const own = outages.filter(
        ({ startMs, lastFailedMs }) => lastFailedMs >= away.startMs && startMs <= backMs + AFTERMATH_MS,
      );
      const [failedMs, endMs] = [own[0]?.startMs, own.at(-1)?.endMs];
      return {
        probe: definition.name,
        apiOutageMs: backMs - away.startMs,
        ...(failedMs !== undefined && { lastedMs: Math.max(0, failedMs - away.startMs) }),
        ...(endMs !== undefined && { backAfterMs: endMs - backMs }),
      };
    });
}

/** Returns a text such as "checkout lasted 95 s, and was back 40 s after the API". */
export function applicationText({ probe, apiOutageMs, lastedMs, backAfterMs }: Application): string {
  if (lastedMs === undefined) return `${probe} lasted all ${readableTime(apiOutageMs)}`;
  const end =
    backAfterMs === undefined
      ? 'was not back at the end'
      : `was back ${readableTime(Math.abs(backAfterMs))} ${backAfterMs < 0 ? 'before' : 'after'} the API`;
  return `${probe} lasted ${readableTime(lastedMs)}, and ${end}`;
}

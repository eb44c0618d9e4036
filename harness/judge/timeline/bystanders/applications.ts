// Measures how long the user's own probes kept working during an API outage.
import type { ScenarioRecord } from '../../../record/events.ts';
import { isApiClientSeries } from '../../../record/live-state.ts';
import { formatRoundedTime } from '../../../util/text.ts';
import { type ProbeSeries, probeSeriesOf } from '../scenario-view.ts';
import { longestOutageOf } from '../streaks.ts';
import type { ApplicationResult } from '../../result/bystanders.ts';

/** Shorter API outages are failovers, which applications do not notice. */
const MIN_LONG_API_OUTAGE_MS = 10_000;
const MIN_API_OUTAGE_MS = 1_000;
/** A probe failure that starts more than this long after the API has recovered is not attributed to the API outage. */
const MAX_FAILURE_DELAY_MS = 60_000;

export function apiOutages(record: ScenarioRecord): ProbeSeries['outages'] {
  const api = probeSeriesOf(record).find(({ definition }) => isApiClientSeries(definition));
  return api?.outages.filter(({ lowerMs }) => lowerMs >= MIN_API_OUTAGE_MS) ?? [];
}

export function applicationResults(record: ScenarioRecord): readonly ApplicationResult[] {
  const apiOutage = longestOutageOf(apiOutages(record));
  if (!apiOutage || apiOutage.lowerMs < MIN_LONG_API_OUTAGE_MS) return [];
  const backMs = apiOutage.endMs ?? apiOutage.lastFailedMs;
  return probeSeriesOf(record)
    .filter(
      ({ definition, samples }) =>
        definition.capability === 'own' && samples.some(({ ok, atMs }) => ok && atMs < apiOutage.startMs),
    )
    .map(({ definition, streaks }) => {
      const own = streaks.filter(
        ({ startMs, lastFailedMs }) =>
          lastFailedMs >= apiOutage.startMs && startMs <= backMs + MAX_FAILURE_DELAY_MS,
      );
      const [failedMs, endMs] = [own[0]?.startMs, own.at(-1)?.endMs];
      return {
        probe: definition.name,
        apiOutageMs: backMs - apiOutage.startMs,
        ...(failedMs !== undefined && { lastedMs: Math.max(0, failedMs - apiOutage.startMs) }),
        ...(endMs !== undefined && { backAfterMs: endMs - backMs }),
      };
    });
}

/** Returns a text such as "checkout lasted 95 s, and was back 40 s after the API". */
export function applicationText({ probe, apiOutageMs, lastedMs, backAfterMs }: ApplicationResult): string {
  if (lastedMs === undefined) return `${probe} lasted all ${formatRoundedTime(apiOutageMs)}`;
  const end =
    backAfterMs === undefined
      ? 'was not back at the end'
      : `was back ${formatRoundedTime(Math.abs(backAfterMs))} ${backAfterMs < 0 ? 'before' : 'after'} the API`;
  return `${probe} lasted ${formatRoundedTime(lastedMs)}, and ${end}`;
}

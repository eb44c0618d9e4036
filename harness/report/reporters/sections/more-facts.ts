// Builds the facts at the top of a scenario's section that do not concern its fault: writes, slow answers, new pods and load.
import type { ScenarioResult } from '../../../judge/result/result.ts';
import { pluralize, formatRoundedTime } from '../../../util/text.ts';
import { writesSummary } from '../digest.ts';

/** Describes the generated load, for example as "busy: 47 of 50 requests/s; 12 of 1410 failed", followed by its latency and CPU cost. */
function loadFacts({ load }: ScenarioResult): (string | undefined)[] {
  if (!load) return [];
  const { level, perS, wantedPerS, requests, failures, objects, latencyMs, cores, heldBackToPerS } = load;
  const seen =
    latencyMs && `latency p50 / p99 / max: ${formatLatencies(latencyMs.p50, latencyMs.p99, latencyMs.max)}`;
  return [
    `${level}: ${perS} of ${wantedPerS} requests/s; ${failures} of ${requests} failed`,
    load.longestOutageMs === undefined
      ? undefined
      : `longest outage: about ${formatRoundedTime(load.longestOutageMs)}`,
    objects === undefined ? undefined : pluralize(objects, 'object'),
    seen,
    `cost: ${cores} cores for the clients`,
    heldBackToPerS === undefined
      ? undefined
      : `held back to ${heldBackToPerS} requests/s at times, because the machine was busy`,
  ];
}

/** Describes how many new pods started, such as "11 of 12 started", and how long they took. */
function newPodFacts({ probes }: ScenarioResult): (string | undefined)[] {
  const series = probes.find(({ capability }) => capability === 'scheduling');
  if (!series) return [];
  const { samples, failures, latencyMs, pendingMs } = series;
  const pending =
    pendingMs &&
    `${pendingMs.length} more still pending at the end, for up to ${formatRoundedTime(Math.max(...pendingMs))}`;
  const times =
    latencyMs &&
    `time until they ran, p50 / p99 / max: ${formatLatencies(latencyMs.p50, latencyMs.p99, latencyMs.max)}`;
  return [`${samples - failures} of ${samples} started`, times, pending];
}

export function additionalScenarioFacts(result: ScenarioResult): (string | undefined)[][] {
  const { budget, writes, findings } = result;
  const limit = budget?.terms.map((term) => `${term.name} ${formatRoundedTime(term.ms)}`).join(' + ');
  const list = (label: string, records: readonly string[] = []): string[] =>
    records.length === 0 ? [] : [`${label}: ${records.join(', ')}`];
  return [
    ['Promised takeover', budget && `${limit ?? ''} = ${formatRoundedTime(budget.totalMs)}`],
    [
      'Writes',
      writes && writesSummary(writes),
      ...list('Lost', writes?.lost),
      ...list('Duplicated', writes?.duplicated),
      ...list('Out of order', writes?.reordered),
    ],
    ['New pods', ...newPodFacts(result)],
    ['Load', ...loadFacts(result)],
    ['Observations', ...findings],
  ];
}

export function formatLatencies(...valuesMs: readonly number[]): string {
  // If several values are in milliseconds, only the last one shows the unit.
  return valuesMs
    .map((valueMs, index) => {
      if (valueMs >= 995) return formatRoundedTime(valueMs);
      const number = valueMs < 99.5 ? valueMs.toFixed(1) : String(Math.round(valueMs / 10) * 10);
      return (valuesMs[index + 1] ?? Infinity) < 995 ? number : `${number} ms`;
    })
    .join(' / ');
}

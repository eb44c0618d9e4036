// Summarizes the requests and the CPU use of the background load (--load) during a scenario.
import type { ScenarioRecord } from '../../record/events.ts';
import type { LoadMeasured } from '../../record/observations.ts';
import type { ScenarioResult } from '../result/result.ts';
import { eventsOfType } from '../timeline/scenario-view.ts';
import { latencyPercentiles } from './probe-results.ts';

/** Returns undefined if the scenario ran without background load. */
export function summarizeBackgroundLoad({ events }: ScenarioRecord): ScenarioResult['load'] {
  const reports = eventsOfType(events, 'load');
  const [first] = reports;
  if (!first) return undefined;
  const sum = (of: (report: (typeof reports)[number]) => number): number =>
    reports.reduce((total, report) => total + of(report), 0);
  const seconds = sum(({ windowMs }) => windowMs) / 1_000;
  const latencies = reports.flatMap(({ latenciesMs }) => Object.entries(latenciesMs));
  return {
    level: first.level,
    wantedPerS: first.perS,
    perS: Math.round((10 * sum(({ requests }) => requests)) / seconds) / 10,
    objects: reports.at(-1)?.objects,
    requests: sum(({ requests }) => requests),
    failures: sum(({ failures }) => failures),
    longestOutageMs: longestOutageMs(reports),
    // `latencyPercentiles` takes samples, so each latency becomes one sample, into which the other requests with that latency are folded.
    latencyMs: latencyPercentiles(
      latencies.map(([ms, count]) => {
        const more = { count: count - 1, latenciesMs: count > 1 ? { [ms]: count - 1 } : {} };
        return { durationMs: Number(ms), folded: { fromMs: 0, ...more } };
      }),
    ),
    cores: Math.round(sum(({ cpuMs }) => cpuMs) / (10 * seconds)) / 100,
    heldBackToPerS: lowestThrottledRate(
      first.perS,
      reports.map(({ allowedPerS }) => allowedPerS),
    ),
  };
}

/**
 * Requests that hang are reported late, so seconds without any finished request count towards an outage. If no request failed, the clients
 * were only idle.
 */
function longestOutageMs(reports: readonly LoadMeasured[]): number | undefined {
  let longestMs: number | undefined;
  let sinceGood = { ms: 0, failures: 0 };
  for (const { windowMs, requests, failures } of reports) {
    sinceGood =
      requests > failures
        ? { ms: 0, failures: 0 }
        : { ms: sinceGood.ms + windowMs, failures: sinceGood.failures + failures };
    if (sinceGood.failures > 0) longestMs = Math.max(longestMs ?? 0, sinceGood.ms);
  }
  return longestMs;
}

/** Returns the lowest rate to which the load was throttled, or undefined if the machine carried the full load. */
function lowestThrottledRate(wantedPerS: number, allowedPerS: readonly number[]): number | undefined {
  const least = Math.min(...allowedPerS);
  return least < wantedPerS ? least : undefined;
}

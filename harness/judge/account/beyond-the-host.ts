// Finds outages of DNS and of a Service that the pods on the lost hosts do not explain.
import type { ScenarioRecord } from '../../record/events.ts';
import { placementAt } from '../promise/expectations/placement.ts';
import { partialFailureShare } from '../timeline/outages.ts';
import { injectedFaults, probeSeriesOf } from '../timeline/scenario-view.ts';
import type { JudgedFaults } from './client-impact.ts';

/** A shorter outage has too few requests for its share to mean much. */
const MIN_LENGTH_MS = 10_000;
/** Hosts have unequal numbers of pods, and requests choose among them by chance. */
const SHARE_TOLERANCE = 0.35;

/** Returns the reason as a clause, or undefined if the lost pods explain every outage. */
export function describeLossBeyondHosts({ record, time }: JudgedFaults): string | undefined {
  const { dns, logapi: service } = placementAt(record, time.fromMs);
  for (const { definition, outages } of probeSeriesOf(record)) {
    const { capability, connection, from = '', host = '' } = definition;
    const nodes = capability === 'dns' ? dns : capability === 'service' ? service : undefined;
    if (!nodes || connection !== 'new') continue;
    for (const outage of outages) {
      const { startMs, lastFailedMs, lowerMs } = outage;
      if (startMs >= time.toMs || lastFailedMs <= time.fromMs || lowerMs < MIN_LENGTH_MS) continue;
      const hit = hostsHitDuring(record, Math.min(startMs, time.fromMs), lastFailedMs);
      if (hit.includes(from) || hit.includes(host)) continue;
      const lost = nodes.filter((node) => hit.includes(node)).length;
      if ((partialFailureShare(outage) ?? 1) <= lost / nodes.length + SHARE_TOLERANCE) continue;
      const what = capability === 'dns' ? 'DNS' : 'the sample app';
      return lost === 0
        ? `requests to ${what} failed, although no fault hit its nodes`
        : `more requests to ${what} failed than the loss of ${lost} of its ${nodes.length} nodes explains`;
    }
  }
  return undefined;
}

/** An outage can outlast its fault and go on during the next ones, because pods need time to start again. */
function hostsHitDuring(record: ScenarioRecord, fromMs: number, toMs: number): readonly string[] {
  return injectedFaults(record)
    .filter(({ beganMs, healingMs = Infinity }) => beganMs < toMs && healingMs > fromMs)
    .flatMap(({ prepared }) => prepared.target.split(','));
}

// Finds outages of DNS and of a Service that the pods on the lost hosts do not explain.
import { placementAt } from '../promise/expectations/placement.ts';
import { partialFailureShare } from '../timeline/outages.ts';
import { type InjectedFault, probeSeriesOf } from '../timeline/scenario-view.ts';
import type { JudgedFaults } from './client-impact.ts';

/** A shorter outage has too few requests for its share to mean much. */
const MIN_LENGTH_MS = 10_000;
/** Hosts have unequal numbers of pods, and requests choose among them by chance. */
const SHARE_TOLERANCE = 0.35;

/** Returns the reason as a clause, or undefined if the lost pods explain every outage. */
export function describeLossBeyondHosts(
  { record, time }: JudgedFaults,
  faults: readonly InjectedFault[],
): string | undefined {
  const hit = faults.flatMap(({ prepared }) => prepared.target.split(','));
  const { dns, logapi: service } = placementAt(record, time.fromMs);
  for (const { definition, outages } of probeSeriesOf(record)) {
    const { capability, connection, from = '', host = '' } = definition;
    const nodes = capability === 'dns' ? dns : capability === 'service' ? service : undefined;
    if (!nodes || connection !== 'new' || hit.includes(from) || hit.includes(host)) continue;
    const lost = nodes.filter((node) => hit.includes(node)).length;
    const isExcessive = outages.some(
      (one) =>
        one.startMs < time.toMs &&
        one.lastFailedMs > time.fromMs &&
        one.lowerMs >= MIN_LENGTH_MS &&
        (partialFailureShare(one) ?? 1) > lost / nodes.length + SHARE_TOLERANCE,
    );
    if (isExcessive) {
      const what = capability === 'dns' ? 'DNS' : 'the sample app';
      return `more requests to ${what} failed than the loss of ${lost} of its ${nodes.length} nodes explains`;
    }
  }
  return undefined;
}

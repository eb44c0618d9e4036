// What one client lost, and the one rule by which losses are ranked.
import { MIN_NOTICEABLE_OUTAGE_MS } from '../timeline/outages.ts';
import { costOf } from './failures.ts';
import type { ClientImpact, FailureCost, FaultSetImpact } from '../result/impact.ts';

export interface Loss {
  readonly client: ClientImpact;
  readonly cost: FailureCost;
}

/** Bounds that differ by more than this are too far apart for the lower one to stand for the outage. */
const MAX_HIDDEN_UNCERTAINTY_MS = 2000;

export function lossOf(client: ClientImpact, { repairMs }: Pick<FaultSetImpact, 'repairMs'>): Loss {
  const { outage, outcome } = client;
  // The repair comes soon after the user's limit, and holdfast cannot know whether the application would have recovered later.
  if (
    isOwnProbe(client) &&
    outage?.end === 'with the repair' &&
    (outcome === 'fails' || outcome === 'undecided')
  )
    return { client, cost: { kind: 'outage', lowerMs: outage.lowerMs, failedShare: outage.failedShare } };
  return { client, cost: costOf(client, repairMs) };
}

/** Returns the loss of each client that had an outage, worst first. */
export function lossesOf(set: FaultSetImpact): Loss[] {
  return set.clients
    .map((client) => lossOf(client, set))
    .filter(({ cost }) => hasOutage(cost))
    .toSorted(byLossSeverity);
}

export function isOwnProbe({ capability, probe }: ClientImpact): boolean {
  return capability === 'own' && probe !== undefined;
}

export function hasOutage({ kind, upperMs }: FailureCost): boolean {
  return kind !== 'outage' || upperMs !== 0;
}

/** Whether the outage has no length of its own, because only the repair ended it, or nothing did. */
export function isEndless({ kind, lastsUntilRepair }: FailureCost): boolean {
  return kind === 'until repair' || kind === 'no recovery' || lastsUntilRepair === true;
}

/** A share of requests that has failed for this long is not waiting for a failover. */
const MIN_LASTING_OUTAGE_MS = 60_000;

/** Whether the record shows that the outage would not have ended by itself. Otherwise, the repair may only have cut it short. */
export function neededRepair({
  client: { outcome },
  cost,
}: {
  readonly client: Partial<ClientImpact>;
  readonly cost: FailureCost;
}): boolean {
  if (!cost.lastsUntilRepair) return isEndless(cost);
  return outcome === 'impaired' || outcome === 'accepted' || cost.lowerMs >= MIN_LASTING_OUTAGE_MS;
}

/** Whether the record fails to show that the client would have come back by itself. */
export function isLasting(
  { client: { outage }, cost }: Loss,
  { repairMs = Infinity }: FaultSetImpact,
): boolean {
  const { startMs = 0, lowerMs = 0, end = 'by itself' } = outage ?? {};
  const spansRepair = startMs <= repairMs - MIN_NOTICEABLE_OUTAGE_MS && startMs + lowerMs >= repairMs;
  return isEndless(cost) || spansRepair || (end !== 'by itself' && lowerMs >= MIN_NOTICEABLE_OUTAGE_MS);
}

/** Returns the one length that a reader sees. It is the lower bound, which limits and the trend use too, unless that would mislead. */
export function shownLengthMs({ lowerMs, upperMs = lowerMs }: FailureCost): number {
  return lowerMs === 0 || upperMs - lowerMs > Math.max(MAX_HIDDEN_UNCERTAINTY_MS, lowerMs / 2)
    ? upperMs
    : lowerMs;
}

/**
 * Sorts losses from worst to mildest: no recovery, then all requests lost until the repair, then the others by their length. The length of
 * the first two says only how long holdfast waited.
 */
export function byLossSeverity(one: Loss | undefined, other: Loss | undefined): number {
  const rank = (loss: Loss | undefined): number =>
    loss && hasOutage(loss.cost) ? 2 + ['until repair', 'no recovery'].indexOf(loss.cost.kind) : 0;
  const lengthMs = (loss: Loss | undefined): number =>
    loss && rank(loss) === 1 ? shownLengthMs(loss.cost) : 0;
  const isApi = (loss: Loss | undefined): number => Number(loss?.client.client === 'API');
  return rank(other) - rank(one) || lengthMs(other) - lengthMs(one) || isApi(other) - isApi(one);
}

// Models kube-vip in ARP mode, where the control-plane node that holds the lease has the VIP. kube-vip uses the apiserver on its own host.
// If it cannot renew the lease, it gives up the VIP and restarts (kube-vip, pkg/cluster; client-go, tools/leaderelection).
import type { KubeVipLease } from '../domain/description.ts';
import { limitTerm, timeLimitFromTerms } from './time-limit.ts';
import type { ClusterDamage } from './damage.ts';
import { isVipLeftOnHost, type VipElectionResult } from './election.ts';
import type { TimeLimit } from './schema.ts';

/** client-go polls the lease with a jitter factor of 1.2, so two polls are between 1 and 2.2 retry periods apart. */
const MAX_POLL_GAP_IN_RETRY_PERIODS = 1 + 1.2;
/** The time for adding the VIP and announcing it to the network, on a busy machine. */
const LEASE_TAKEOVER_ALLOWANCE_MS = 1_000;

/**
 * Returns the longest time from the loss of the holder until another node has the VIP. That node may see the last renewal one poll late,
 * and the expiry of the lease another poll late.
 * @param electionMs etcd's election time, if etcd may lose its leader. The last renewal cannot be read until etcd has a new leader.
 */
export function leaseTakeoverLimit({ durationS, retryPeriodS }: KubeVipLease, electionMs = 0): TimeLimit {
  return timeLimitFromTerms([
    ...limitTerm('election of etcd', electionMs, 'election-timeout of etcd'),
    ...limitTerm('lease duration', 1000 * durationS, 'lease of kube-vip'),
    ...limitTerm(
      `two looks at the lease (2 × ${MAX_POLL_GAP_IN_RETRY_PERIODS} × retry period)`,
      1000 * 2 * MAX_POLL_GAP_IN_RETRY_PERIODS * retryPeriodS,
      'lease of kube-vip',
    ),
    { name: 'takeover allowance', ms: LEASE_TAKEOVER_ALLOWANCE_MS },
  ]);
}

export function leaseTakeoverMs(lease: KubeVipLease, electionMs = 0): number {
  return leaseTakeoverLimit(lease, electionMs).totalMs;
}

/** Returns the nodes that can take over the lease, or an empty list if a takeover is not certain. */
export function possibleLeaseSuccessors(
  outcomes: readonly VipElectionResult[],
  holder: string,
): readonly string[] {
  const isSure = outcomes.every(({ masters }) => masters.length > 0 && !masters.includes(holder));
  return isSure ? [...new Set(outcomes.flatMap(({ masters }) => masters))] : [];
}

/** Returns all possible results of the lease election. Any node that can write to the API may take over. */
export function possibleLeaseResults(
  masters: readonly string[],
  holder: string,
  damage: ClusterDamage,
  serves: (master: string) => boolean | undefined,
): readonly VipElectionResult[] {
  const canHold = (host: string): boolean | undefined => damage.runsProcess(host, 'kube-vip') && serves(host);
  const left = isVipLeftOnHost(holder, damage, 'kube-vip') ? [holder] : [];
  const holds = canHold(holder);
  const stays = { masters: [holder], holders: [holder] };
  if (holds === true) return [stays];
  const takers = masters.filter((host) => host !== holder && canHold(host) !== false);
  const isTaken = takers.some((host) => canHold(host) === true);
  return [
    ...(holds === undefined ? [stays] : []),
    ...takers.map((host) => ({ masters: [host], holders: [host, ...left] })),
    ...(isTaken ? [] : [{ masters: [], holders: left }]),
  ];
}

// Safe settings for the lease of kube-vip, which both lint and the causes of failures recommend.
import type { Description, KubeVipLease } from '../domain/description.ts';
import { clusterTimerOf } from '../domain/facts.ts';
import { type KubeVipTimes, maxVipReleaseTimeS } from '../domain/kube-vip.ts';
import { API_PORT } from '../domain/ports.ts';
import { formatDuration } from '../util/text.ts';
import { leaseTakeoverMs } from './lease-election.ts';
import { etcdRequestTimeoutMs } from './timers.ts';

export const DEFAULT_ETCD_ELECTION_MS = 1_000;

/** Both flags are reset together, because users raise them together, and etcd rejects an election timeout below five heartbeats. */
export const DEFAULT_ETCD_TIMING_FLAGS = [
  `--election-timeout=${DEFAULT_ETCD_ELECTION_MS}`,
  '--heartbeat-interval=100',
];

/** The time from when the holder gives up its lease until the VIP is removed. */
export const VIP_REMOVAL_MS = 1_000;

const RECOMMENDED_RETRY_PERIOD_S = 1;

/**
 * Returns lease times in which the renew deadline outlasts a write that times out in etcd, and the lease outlasts a renewal, its release
 * and one retry.
 */
export function recommendedLeaseTimes(electionMs = DEFAULT_ETCD_ELECTION_MS, minDeadlineS = 0): KubeVipTimes {
  const renewDeadlineS = Math.max(minDeadlineS, Math.floor(etcdRequestTimeoutMs(electionMs) / 1000) + 1);
  return {
    durationS: 2 * renewDeadlineS + RECOMMENDED_RETRY_PERIOD_S + 1,
    renewDeadlineS,
    retryPeriodS: RECOMMENDED_RETRY_PERIOD_S,
  };
}

/**
 * Returns the time after which a holder that cannot renew its lease has removed the VIP. Older records lack the renew deadline, so the
 * longer lease duration stands in for it.
 */
export function maxVipReleaseTimeMs({
  durationS,
  renewDeadlineS = durationS,
  retryPeriodS,
}: KubeVipLease): number {
  return 1000 * maxVipReleaseTimeS({ renewDeadlineS, retryPeriodS });
}

/**
 * Describes the settings that make a kube-vip DaemonSet use its local apiserver. They avoid 127.0.0.1, which kubeadm's certificate lacks.
 */
export function describeLocalApiserverSettings(port = API_PORT): string {
  return `KUBERNETES_SERVICE_HOST from the field status.hostIP (if kube-vip runs only on control-plane nodes, whose certificates have that address) and KUBERNETES_SERVICE_PORT=${port}`;
}

/**
 * Describes the recommended lease settings, such as "vip_leaseduration=18 (now 15), …", and the failover time that they give. Returns
 * undefined if the cluster's lease was not read.
 */
export function describeRecommendedLease(
  topology: Description,
  electionMs = clusterTimerOf(topology, 'etcdElection')?.value,
): { readonly settings: string; readonly failover: string } | undefined {
  const lease = topology.cluster.vip.lease;
  if (!lease || lease.isGuess) return undefined;
  const { durationS, retryPeriodS } = lease;
  const better = recommendedLeaseTimes(electionMs);
  const takeoverMs = leaseTakeoverMs({ ...lease, ...better });
  const retry = retryPeriodS === RECOMMENDED_RETRY_PERIOD_S ? '' : ` (now ${retryPeriodS})`;
  return {
    settings: `vip_leaseduration=${better.durationS} (now ${durationS}), vip_renewdeadline=${better.renewDeadlineS} and vip_retryperiod=${RECOMMENDED_RETRY_PERIOD_S}${retry}`,
    failover: `a failover takes up to ${formatDuration(takeoverMs)} instead of ${formatDuration(leaseTakeoverMs(lease))}`,
  };
}

// Safe settings for the lease of kube-vip, which both lint and the causes of failures recommend.
import type { Description, KubeVipLease } from '../domain/description.ts';
import { timerOf } from '../domain/facts.ts';
import { type KubeVipTimes, releasedWithinS } from '../domain/kube-vip.ts';
import { API_PORT } from '../domain/ports.ts';
import { formatDuration } from '../util/text.ts';
import { leaseTakeoverMs } from './lease-election.ts';
import { etcdRequestMs } from './timers.ts';

/** etcd's default. */
export const ELECTION_MS = 1_000;

/** etcd does not start with a timeout below five heartbeats, and those who raise one raise both. */
export const SHORT_ELECTION = [`--election-timeout=${ELECTION_MS}`, '--heartbeat-interval=100'];

/** From when the holder gives up until the address is gone. */
export const RELEASE_MS = 1_000;

const RETRY_S = 1;

/** The renewal outlasts a write that etcd gives up, and the lease outlasts a renewal, its release and a retry. */
export function betterTimes(electionMs = ELECTION_MS, leastDeadlineS = 0): KubeVipTimes {
  const renewDeadlineS = Math.max(leastDeadlineS, Math.floor(etcdRequestMs(electionMs) / 1000) + 1);
  return { durationS: 2 * renewDeadlineS + RETRY_S + 1, renewDeadlineS, retryPeriodS: RETRY_S };
}

/** Without renewals, the holder has removed the address after this time. Older records lack the deadline, which is below the duration. */
export function releasedWithinMs({
  durationS,
  renewDeadlineS = durationS,
  retryPeriodS,
}: KubeVipLease): number {
  return 1000 * releasedWithinS({ renewDeadlineS, retryPeriodS });
}

/** With these, a DaemonSet uses the apiserver on its own host. Not 127.0.0.1, which kubeadm's certificate lacks. */
export function ownApiserverSettings(port = API_PORT): string {
  return `KUBERNETES_SERVICE_HOST from the field status.hostIP (if kube-vip runs only on control-plane nodes, whose certificates have that address) and KUBERNETES_SERVICE_PORT=${port}`;
}

/** "vip_leaseduration=18 (now 15), …", and how long a failover then takes. Both are undefined without a lease that was read. */
export function betterLease(
  topology: Description,
  electionMs = timerOf(topology, 'etcdElection')?.value,
): { readonly settings: string; readonly failover: string } | undefined {
  const lease = topology.cluster.vip.lease;
  if (!lease || lease.isGuess) return undefined;
  const { durationS, retryPeriodS } = lease;
  const better = betterTimes(electionMs);
  const takeoverMs = leaseTakeoverMs({ ...lease, ...better });
  const retry = retryPeriodS === RETRY_S ? '' : ` (now ${retryPeriodS})`;
  return {
    settings: `vip_leaseduration=${better.durationS} (now ${durationS}), vip_renewdeadline=${better.renewDeadlineS} and vip_retryperiod=${RETRY_S}${retry}`,
    failover: `a failover takes up to ${formatDuration(takeoverMs)} instead of ${formatDuration(leaseTakeoverMs(lease))}`,
  };
}

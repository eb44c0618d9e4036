// The lease of kube-vip, whose holder has the VIP: settings with which no cause of kube-vip occurs, and why a lease expired.
import type { Description, KubeVipLease } from '../../../model/description.ts';
import { vipLease } from '../../../model/facts.ts';
import { type KubeVipTimes, releasedWithinS } from '../../../model/kube-vip.ts';
import { API_PORT } from '../../../model/ports.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import { formatDuration } from '../../../util/text.ts';
import { leaseTakeoverMs } from '../../expectations/lease-election.ts';
import { etcdRequestMs } from '../../expectations/timers.ts';
import { type InjectedFault, injectedFaults } from '../../scenario-view.ts';

/** etcd's default, and the longest for which the settings below leave enough time. */
export const ELECTION_MS = 1_000;

const RETRY_S = 1;
const RENEW_DEADLINE_S = etcdRequestMs(ELECTION_MS) / 1000 + 1;
const DURATION_S = 2 * RENEW_DEADLINE_S + RETRY_S + 1;

/** The renewal outlasts a write that etcd gives up, and the lease outlasts a renewal, its release and a retry. */
export const BETTER_TIMES: KubeVipTimes = {
  durationS: DURATION_S,
  renewDeadlineS: RENEW_DEADLINE_S,
  retryPeriodS: RETRY_S,
};

/** The same for a manifest. */
export const BETTER_SETTINGS = `vip_leaseduration=${DURATION_S}, vip_renewdeadline=${RENEW_DEADLINE_S} and vip_retryperiod=${RETRY_S}`;

/** Without renewals, the holder has removed the address after this time. Older records lack the deadline, which is below the duration. */
export function releasedWithinMs({
  durationS,
  renewDeadlineS = durationS,
  retryPeriodS,
}: KubeVipLease): number {
  return 1000 * releasedWithinS({ renewDeadlineS, retryPeriodS });
}

/** With these, a DaemonSet uses the apiserver on its own host. */
export function ownApiserverSettings(port = API_PORT): string {
  return `KUBERNETES_SERVICE_HOST=127.0.0.1 and KUBERNETES_SERVICE_PORT=${port}`;
}

/** "vip_leaseduration=18 (now 15), …", and how long a failover then takes. Both are undefined without a lease that was read. */
export function betterLease(
  topology: Description,
): { readonly settings: string; readonly failover: string } | undefined {
  const lease = vipLease(topology);
  if (!lease || lease.isGuess) return undefined;
  const { durationS, retryPeriodS } = lease;
  const takeoverMs = leaseTakeoverMs({ ...lease, durationS: DURATION_S, retryPeriodS: RETRY_S });
  const retry = retryPeriodS === RETRY_S ? '' : ` (now ${retryPeriodS})`;
  return {
    settings: `vip_leaseduration=${DURATION_S} (now ${durationS}), vip_renewdeadline=${RENEW_DEADLINE_S} and vip_retryperiod=${RETRY_S}${retry}`,
    failover: `a failover takes up to ${formatDuration(takeoverMs)} instead of ${formatDuration(leaseTakeoverMs(lease))}`,
  };
}

/**
 * Why another host could take the VIP at that time. The last renewal may have been one retry period before the fault.
 */
export function faultThatEndedLease(record: ScenarioRecord, takenMs: number): InjectedFault | undefined {
  const { durationS = Infinity, retryPeriodS = 0 } = vipLease(record.run.topology) ?? {};
  return injectedFaults(record).findLast(
    ({ injected }) => takenMs - injected.fromMs >= 1000 * (durationS - retryPeriodS),
  );
}

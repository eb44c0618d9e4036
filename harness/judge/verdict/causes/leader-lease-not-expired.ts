// The controller-manager and the scheduler do no work until the lease of their lost leader expires.
//
// Another candidate may take a lease only when it has not seen a renewal for the lease's duration (client-go, tools/leaderelection;
// kube-controller-manager --leader-elect-lease-duration).
import type { ClusterTimers, Description } from '../../../domain/description.ts';
import { clusterTimerOf } from '../../../domain/facts.ts';
import type { RequiredStateEvent, LeaderLeaseEvent, ScenarioRecord } from '../../../record/events.ts';
import { formatDuration } from '../../../util/text.ts';
import { leaderTakeoverMs } from '../../../model/timers.ts';
import type { ScenarioResult } from '../../result/result.ts';
import { eventsOfType, type InjectedFault, injectedFaults } from '../../timeline/scenario-view.ts';
import { sortedByTime } from '../../timeline/streaks.ts';
import { type Cause, hasCheckFailed, targetsHost, injectionStep } from './cause.ts';

export const leaderLeaseNotExpired: Cause = {
  name: 'leader-lease-not-expired',
  title: 'No controller or scheduler works until the lease of the lost one expires',
  explanation:
    'Only the controller-manager and the scheduler that hold the leader leases create, place or replace pods. When a leader fails, the standbys wait until its lease expires.',
  setting: 'leader-elect-lease-duration',
  explains: ['demand', 'scheduling'],
  prove(record, result) {
    const [wait] = expiredLeaseTakeovers(record).flatMap((takeover) =>
      unmetDemandDuring(record, result, takeover),
    );
    const remedy = wait && leaseTimersRemedy(record.run.topology);
    if (!remedy) return undefined;
    const { fault, former, next, demand } = wait;
    return {
      steps: [
        injectionStep(
          fault,
          `${former.holder} no longer renews the lease ${former.lease} of ${former.durationS} s`,
        ),
        { atMs: demand.atMs, text: `not reached in time: ${demand.what}, ${demand.found}` },
        { atMs: next.atMs, text: `the lease has expired, and ${next.holder} takes it` },
      ].toSorted((one, other) => one.atMs - other.atMs),
      remedy,
      effectMs: next.atMs - fault.injected.fromMs,
    };
  },
};

interface LeaseTakeover {
  readonly fault: InjectedFault;
  /** The last renewal by the lost lease holder. */
  readonly former: LeaderLeaseEvent;
  readonly next: LeaderLeaseEvent;
}

function expiredLeaseTakeovers(record: ScenarioRecord): LeaseTakeover[] {
  const leases = Map.groupBy(sortedByTime(eventsOfType(record.events, 'lease')), ({ lease }) => lease);
  return [...leases.values()].flatMap((seen) =>
    seen.slice(1).flatMap((next, index): LeaseTakeover[] => {
      const former = seen[index];
      if (former?.holder === undefined || next.holder === undefined || next.holder === former.holder)
        return [];
      const { holder, durationS } = former;
      // A quicker takeover means that the former holder released the lease. Both timestamps show when the watch reported a renewal.
      if (next.atMs - former.atMs < 1000 * (durationS - 1)) return [];
      const fault = injectedFaults(record).findLast(
        (one) => one.injected.fromMs < next.atMs && targetsHost(one, holder),
      );
      return fault ? [{ fault, former, next }] : [];
    }),
  );
}

/** Finds a demand of the scenario that was not met, and that spent most of its time waiting for the lease to expire. */
function unmetDemandDuring(
  record: ScenarioRecord,
  result: ScenarioResult,
  takeover: LeaseTakeover,
): (LeaseTakeover & { readonly demand: RequiredStateEvent })[] {
  const { fault, next } = takeover;
  if (!hasCheckFailed(result, 'demands-kept')) return [];
  const demand = eventsOfType(record.events, 'demand').find(({ kept, fromMs, atMs }) => {
    const waitedMs = Math.min(atMs, next.atMs) - Math.max(fromMs, fault.injected.fromMs);
    return !kept && waitedMs > (atMs - fromMs) / 2;
  });
  return demand ? [{ ...takeover, demand }] : [];
}

/** The leader election settings that the remedy recommends: the Kubernetes defaults, with more frequent renewals. */
const RECOMMENDED_LEASE_TIMERS = [
  { timer: 'leaseDuration', flag: '--leader-elect-lease-duration', ms: 15_000 },
  { timer: 'leaseRenewDeadline', flag: '--leader-elect-renew-deadline', ms: 10_000 },
  { timer: 'leaseRetryPeriod', flag: '--leader-elect-retry-period', ms: 1_000 },
] as const;

function leaseTimersRemedy(topology: Description): string | undefined {
  const { cluster } = topology;
  const longer = RECOMMENDED_LEASE_TIMERS.filter(
    ({ timer, ms }) => (clusterTimerOf(topology, timer)?.value ?? 0) > ms,
  );
  if (longer.length === 0) return undefined;
  const timers: ClusterTimers = {
    ...cluster.timers,
    ...Object.fromEntries(longer.map(({ timer, flag, ms }) => [timer, { value: ms, from: flag }])),
  };
  const beforeMs = leaderTakeoverMs(topology);
  const afterMs = leaderTakeoverMs({ ...topology, cluster: { ...cluster, timers } });
  const settings = longer.map(
    ({ timer, flag, ms }) =>
      `${flag}=${ms / 1000}s (now ${(clusterTimerOf(topology, timer)?.value ?? 0) / 1000}s)`,
  );
  return `Set ${settings.join(', ')} for kube-controller-manager and kube-scheduler: another one takes over within ${formatDuration(afterMs)} instead of ${formatDuration(beforeMs)}. In return, they restart whenever the API is away for longer than the renew deadline.`;
}

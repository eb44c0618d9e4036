// kube-vip: a healthy holder gives up the VIP while etcd elects a leader.
//
// A write that was sent to the lost leader hangs until etcd times it out, after 5 s plus two election timeouts (etcd, server/config:
// ReqTimeout). If that reaches kube-vip's renew deadline, kube-vip stops leading (client-go, tools/leaderelection: renew). This happened in
// 3 of 3 runs with an election timeout of 2.5 s, in no run with 1 s, and never when the lost host was an etcd follower.
import { etcdHostsUsedBy, clusterTimerOf } from '../../../../domain/facts.ts';
import {
  describeRecommendedLease,
  DEFAULT_ETCD_ELECTION_MS,
  VIP_REMOVAL_MS,
  maxVipReleaseTimeMs,
  DEFAULT_ETCD_TIMING_FLAGS,
} from '../../../../model/kube-vip-settings.ts';
import type { EtcdMemberEvent, ScenarioRecord, VipAddressEvent } from '../../../../record/events.ts';
import { maxEtcdElectionMs, etcdRequestTimeoutMs } from '../../../../model/timers.ts';
import type { ScenarioResult } from '../../../result/result.ts';
import {
  eventsOfType,
  type InjectedFault,
  injectedFaults,
  recordEndMs,
} from '../../../timeline/scenario-view.ts';
import { vipHoldersAt } from '../../../timeline/vip-view.ts';
import {
  apiRecoverySteps,
  type Cause,
  apiClientOutages,
  hasViolationDuring,
  targetsHost,
  injectionStep,
  VIP_DEPENDENT_SUBJECTS,
  vipReleases,
} from '../cause.ts';

export const kubeVipMissesRenewal: Cause = {
  name: 'kube-vip-misses-renewal',
  title: 'A healthy host gives up the VIP while etcd elects a leader',
  explanation:
    'kube-vip must renew its lease through etcd. A renewal that was sent to the lost leader fails only when etcd times it out, after 5 s plus two election timeouts. That is too late, so the holder removes the VIP and restarts.',
  consequences: ['kube-vip-asks-lost-member'],
  setting: 'lease of kube-vip',
  explains: VIP_DEPENDENT_SUBJECTS,
  prove(record, result) {
    const times = vipReleasesInElections(record)
      .map((loss) => ({ ...loss, ...recoveryAfter(record, result, loss.released) }))
      .filter(({ released, backMs }) => hasViolationDuring(result, { fromMs: released.atMs, toMs: backMs }));
    const remedy = missedRenewalRemedy(record);
    if (times.length === 0 || remedy === undefined) return undefined;
    return {
      steps: times.flatMap(({ fault, leader, elected, released, backMs, isBack }) => [
        injectionStep(fault, 'etcd loses its leader'),
        // With a short renew deadline, the holder gives up the VIP before the election ends.
        ...[
          { atMs: elected.atMs, text: `etcd has a new leader, ${leader}` },
          {
            atMs: released.atMs,
            text: `${released.host} gives up the VIP, although ${targetsHost(fault, released.host) ? 'its apiserver runs' : 'no fault affects it'}`,
          },
        ].toSorted((one, other) => one.atMs - other.atMs),
        ...apiRecoverySteps(isBack ? backMs : undefined),
      ]),
      remedy,
      effectMs: times.reduce((sum, { released, backMs }) => sum + backMs - released.atMs, 0),
      untilMs: Math.max(...times.flatMap(({ elected, takenMs }) => [elected.atMs, takenMs])),
    };
  },
};

interface VipReleaseInElection {
  /** The fault that hit the etcd leader. */
  readonly fault: InjectedFault;
  /** The host of the new etcd leader. `elected` is the first report that names this leader. */
  readonly leader: string;
  readonly elected: EtcdMemberEvent;
  /** The event in which a host gave up the VIP, although no fault had disabled that host. */
  readonly released: VipAddressEvent;
}

function vipReleasesInElections(record: ScenarioRecord): VipReleaseInElection[] {
  const lease = record.run.topology.cluster.vip.lease;
  if (!lease) return [];
  const faults = injectedFaults(record);
  return vipReleases(record).flatMap((event): VipReleaseInElection[] => {
    // If another host has already taken the VIP, that takeover may explain the release. The fault must then be more recent than one lease
    // duration plus a retry period.
    const isReplaced = vipHoldersAt(record, event.atMs - 1).length > 1;
    const sinceMs =
      event.atMs -
      (isReplaced
        ? 1000 * (lease.durationS + lease.retryPeriodS)
        : maxVipReleaseTimeMs(lease) + VIP_REMOVAL_MS);
    const recent = faults.filter(
      ({ injected, healed }) => injected.fromMs < event.atMs && (healed?.atMs ?? Infinity) > sinceMs,
    );
    if (recent.some((fault) => disablesVipHolder(record, fault, event.host))) return [];
    const elections = recent
      .filter(({ injected }) => injected.toMs > sinceMs)
      .flatMap((fault) =>
        etcdElectionAfter(record, fault, event.atMs + maxEtcdElectionMs(record.run.topology)),
      );
    const last = elections.at(-1);
    return last ? [{ ...last, released: event }] : [];
  });
}

/** Whether a fault disables a host as VIP holder. Losing only the local etcd member does not, if the apiserver also uses other members. */
function disablesVipHolder(
  { run: { topology } }: ScenarioRecord,
  fault: InjectedFault,
  host: string,
): boolean {
  const { processesDown = [], ...others } = fault.effect ?? {};
  const isOnlyEtcd =
    Object.keys(others).length === 0 &&
    processesDown.length > 0 &&
    processesDown.every(({ process }) => process === 'etcd');
  return targetsHost(fault, host) && !(isOnlyEtcd && (etcdHostsUsedBy(topology, host)?.length ?? 0) > 1);
}

/** Returns the etcd election that followed a fault. Empty unless the fault hit the leader, and a new leader was elected by `untilMs`. */
function etcdElectionAfter(
  { events }: ScenarioRecord,
  fault: InjectedFault,
  untilMs: number,
): Omit<VipReleaseInElection, 'released'>[] {
  const members = eventsOfType(events, 'etcd.member');
  const hostOf = (id: string | undefined): string | undefined =>
    members.find(({ memberId }) => memberId === id)?.host;
  const { fromMs } = fault.injected;
  const former = members.findLast(({ atMs, leaderId }) => atMs <= fromMs && leaderId !== undefined);
  const formerHost = hostOf(former?.leaderId);
  if (!former || formerHost === undefined || !targetsHost(fault, formerHost)) return [];
  const elected = members.find(
    ({ atMs, leaderId, term }) =>
      atMs > fromMs && atMs < untilMs && leaderId !== undefined && term > former.term,
  );
  const leader = hostOf(elected?.leaderId);
  return elected && leader !== undefined ? [{ fault, leader, elected }] : [];
}

/** Clients notice the loss of the VIP within this time. */
const VIP_LOSS_DETECTION_MS = 1_000;

interface RecoveryAfterRelease {
  /** Since when a host has had the VIP again, or the end of the record. */
  readonly takenMs: number;
  /** When clients reached the API again. If no end of an outage was measured, when a host next took the VIP. */
  readonly backMs: number;
  readonly isBack: boolean;
}

function recoveryAfter(
  record: ScenarioRecord,
  result: ScenarioResult,
  { atMs }: VipAddressEvent,
): RecoveryAfterRelease {
  const outage = apiClientOutages(result).find(
    ({ startMs, endMs = Infinity }) => startMs < atMs + VIP_LOSS_DETECTION_MS && endMs > atMs,
  );
  const taken = eventsOfType(record.events, 'vip.address').find((one) => one.present && one.atMs > atMs);
  // A host that took the VIP before the release already has it.
  const takenMs = vipHoldersAt(record, atMs + 1).length > 0 ? atMs : (taken?.atMs ?? recordEndMs(record));
  return {
    takenMs,
    backMs: outage?.endMs ?? taken?.atMs ?? recordEndMs(record),
    isBack: !outage || outage.endMs !== undefined,
  };
}

function missedRenewalRemedy({ run: { topology } }: ScenarioRecord): string | undefined {
  const electionMs = clusterTimerOf(topology, 'etcdElection')?.value ?? DEFAULT_ETCD_ELECTION_MS;
  const election = `${DEFAULT_ETCD_TIMING_FLAGS.join(` (now ${electionMs}) and `)} for etcd on fast networks and disks`;
  const [waitedMs, leastMs] = [
    etcdRequestTimeoutMs(electionMs),
    etcdRequestTimeoutMs(DEFAULT_ETCD_ELECTION_MS),
  ];
  // The renew deadline is shorter than the lease, so it can outlast etcd's request timeout only if the lease does.
  const isLeaseLong = 1000 * (topology.cluster.vip.lease?.durationS ?? 0) > leastMs;
  if (electionMs > DEFAULT_ETCD_ELECTION_MS && isLeaseLong) {
    return `Set ${election}: renewals then wait up to ${leastMs / 1000} s instead of ${waitedMs / 1000} s, and the VIP stays.`;
  }
  const better = describeRecommendedLease(topology, Math.min(electionMs, DEFAULT_ETCD_ELECTION_MS));
  if (!better) return undefined;
  const settings =
    electionMs > DEFAULT_ETCD_ELECTION_MS ? `${election}, and ${better.settings}` : better.settings;
  return `Set ${settings}: the holder then keeps the VIP during an election, and ${better.failover}.`;
}

// Predicts for each fault which host loses the VIP, which hosts may take over, and the time limit that the live configuration sets.
import { vipCandidateHosts } from '../../../domain/description.ts';
import { vipHolderLease } from '../../../domain/facts.ts';
import type { TimeLimit } from '../../../model/schema.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import {
  balancerDetectionMs,
  type ControlPlaneState,
  maxDatastoreElectionMs,
} from '../../../model/control-plane.ts';
import {
  type VrrpFailover,
  vrrpFailoverLimit,
  predictVrrpFailover,
  firstHostsToTakeOver,
} from '../../../model/vrrp-failover.ts';
import { controlPlaneUnderEffects } from '../../../model/impact.ts';
import { leaseTakeoverLimit, possibleLeaseSuccessors } from '../../../model/lease-election.ts';
import { recordedCluster } from '../expectations/recorded-cluster.ts';
import { type InjectedFault, injectedFaults, vrrpInstancesAt } from '../../timeline/scenario-view.ts';
import { injectionPhasesOf } from '../../timeline/phases.ts';
import { vipHoldersAt } from '../../timeline/vip-view.ts';

export interface ExpectedFailover {
  readonly fault: InjectedFault;
  /** The host that loses the VIP. */
  readonly holder: string;
  /** The hosts that may take over the VIP. With keepalived, these are only the hosts with the highest priority. */
  readonly takers: readonly string[];
  readonly budget: TimeLimit;
  /** The longest expected API outage, including the time that an HAProxy behind the VIP needs to notice the fault. */
  readonly apiMs: number;
  /** How the VIP leaves its holder. Set only with keepalived. */
  readonly departure?: VrrpFailover;
}

export interface NoFailoverReason {
  readonly missing: string;
  /** Set if the design predicts that the fault does not move the VIP. If not set, the record is incomplete. */
  readonly isByDesign?: true;
  /** The fault, if it hit the VIP holder while etcd kept its quorum, so that another host could have served clients. */
  readonly stuckAfter?: InjectedFault;
  readonly hasNoQuorum?: true;
}

/**
 * Returns the expected failovers of a scenario, or the reason why there are none. A fault that is injected while an earlier fault is active
 * belongs to the earlier fault's failover.
 */
export function expectedFailovers(record: ScenarioRecord): readonly ExpectedFailover[] | NoFailoverReason {
  const found = injectionPhasesOf(record)
    .filter(({ inForce }) => inForce.length === 1)
    .map(({ fault }) => expectedFailoverAfter(record, fault));
  const failovers = found.filter((one): one is ExpectedFailover => !('missing' in one));
  const reasons = found.filter((one): one is NoFailoverReason => 'missing' in one);
  const unknown = reasons.find(({ isByDesign }) => !isByDesign);
  if (unknown) return unknown;
  return failovers.length > 0 ? failovers : (reasons[0] ?? NOTHING_INJECTED);
}

const NOTHING_INJECTED: NoFailoverReason = { missing: 'No fault was injected.' };

/**
 * Returns the failover that a fault should cause, or the reason why there is none.
 * @param fault defaults to the first injected fault
 */
export function expectedFailoverAfter(
  record: ScenarioRecord,
  fault = injectedFaults(record)[0],
): ExpectedFailover | NoFailoverReason {
  if (!fault) return NOTHING_INJECTED;
  const { effect, prepared, injected } = fault;
  const { kind, target } = prepared;
  if (!effect) return { missing: `The effect of the fault ${kind} is unknown.` };

  const holders = vipHoldersAt(record, fault.beganMs);
  const [holder] = holders;
  if (holder === undefined || holders.length > 1) {
    const held = holder === undefined ? 'No host is known to have held' : `${holders.join(' and ')} held`;
    return { missing: `${held} the VIP when the fault was injected.` };
  }
  const instances = vrrpInstancesAt(record, injected.fromMs);
  if (!instances) return { missing: 'The keepalived configuration was not read before the fault.' };

  const plane = controlPlaneUnderEffects({ ...recordedCluster(record), vrrp: instances, holder }, [effect]);
  const move = predictVipMove(plane, holder);
  if (move)
    return { fault, holder, ...move, apiMs: Math.max(move.budget.totalMs, balancerDetectionMs(plane)) };
  const hasSettings = !vipHolderLease(plane.topology) && vipCandidateHosts(plane.topology).length > 1;
  const settings = hasSettings ? 'With this keepalived configuration, ' : '';
  return {
    missing: `${settings}${kind} on ${target} does not move the VIP from ${holder} to another host.`,
    isByDesign: true,
    ...(target.split(',').includes(holder) &&
      (plane.quorum.state === 'lost' ? { hasNoQuorum: true } : { stuckAfter: fault })),
  };
}

function predictVipMove(
  plane: ControlPlaneState,
  holder: string,
): Pick<ExpectedFailover, 'takers' | 'budget' | 'departure'> | undefined {
  const lease = vipHolderLease(plane.topology);
  if (lease) {
    const takers = possibleLeaseSuccessors(plane.vip, holder);
    return takers.length === 0
      ? undefined
      : { takers, budget: leaseTakeoverLimit(lease, maxDatastoreElectionMs(plane)) };
  }
  const departure = predictVrrpFailover(plane);
  return (
    departure && { takers: firstHostsToTakeOver(departure), budget: vrrpFailoverLimit(departure), departure }
  );
}

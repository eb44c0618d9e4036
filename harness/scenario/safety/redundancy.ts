// Uses the model to predict whether a fault would break etcd quorum or the API in the cluster's current state, and words the result as a
// reason for a refusal.
import { affectsEtcd, impact } from '../../model/impact.ts';
import type { CapabilityPrediction } from '../../model/prediction.ts';
import { describeMemberProblem } from '../../model/present-damage.ts';
import type { RedundancyCapabilityName } from '../../model/redundancy.ts';
import { type Description, hostsWithRole } from '../../domain/description.ts';
import { type ClusterState, type EtcdMember, isUnread } from '../../domain/snapshot.ts';
import type { FaultEffect } from '../../record/events.ts';

export interface IntendedEffects {
  readonly topology: Description;
  /** The effect of the fault that is about to be injected. */
  readonly effect: FaultEffect;
  /** The effects of the faults that are already active. */
  readonly standing: readonly FaultEffect[];
}

/** The safety rules assume the worst: an impaired host is lost, and nothing comes back by itself. */
function worstCaseEffect({
  impaired = [],
  hostsDown = [],
  processesDown = [],
  ...effect
}: FaultEffect): FaultEffect {
  return {
    ...effect,
    hostsDown: [...hostsDown, ...impaired.map(({ host }) => host)],
    hostsComeBack: [],
    processesDown: processesDown.map(({ host, process, how }) => ({ host, process, ...(how && { how }) })),
  };
}

/** @returns the prediction if the capability may be lost and this fault makes it worse, and otherwise undefined */
function riskToCapability(
  capability: RedundancyCapabilityName,
  intent: IntendedEffects,
  state: Partial<ClusterState>,
): CapabilityPrediction | undefined {
  const { topology: design, effect, standing } = intent;
  const [before, after] = [standing, [...standing, effect]].map(
    (effects) => impact({ ...state, design }, effects.map(worstCaseEffect), [capability])[0],
  );
  if (!before || !after || after.works === true) return undefined;
  return before.works === true || (after.left ?? []).length < (before.left ?? []).length ? after : undefined;
}

/**
 * Assumes that etcd has exactly the topology's members, all healthy. Returns why etcd would then lose quorum, or undefined if it keeps
 * quorum.
 */
export function quorumLossInHealthyCluster({
  topology: design,
  effect,
  standing,
}: IntendedEffects): string | undefined {
  const [quorum] = impact({ design }, [...standing, effect].map(worstCaseEffect), ['quorum']);
  return quorum?.works === true ? undefined : `etcd would lose its quorum: ${quorum?.because ?? ''}`;
}

/** Returns why this fault could break etcd quorum with the members as they are now, or undefined if it cannot. */
export function quorumRiskInCurrentState(
  intent: IntendedEffects,
  { etcd }: ClusterState,
): string | undefined {
  if (!affectsEtcd({ design: intent.topology, etcd }, [worstCaseEffect(intent.effect)])) return undefined;
  const effects = [...intent.standing, intent.effect].map(worstCaseEffect);
  const [quorum] = impact({ design: intent.topology, etcd }, effects, ['quorum']);
  if (!quorum || quorum.works === true) return undefined;
  return quorum.works === undefined && quorum.unread?.length
    ? `holdfast cannot tell whether etcd would keep its quorum: ${quorum.unread.join(', ')}`
    : `etcd would lose its quorum: ${quorum.because}`;
}

const CAPABILITY_PHRASES = {
  apiservers: 'an apiserver would be left',
  takeover: 'a host could take over the VIP',
} as const;

/**
 * Returns why clients would lose the API although the design has a spare apiserver or VIP holder, or undefined. A separate rule covers etcd
 * quorum.
 */
export function apiLossRisk(
  intent: IntendedEffects,
  { apiservers, holders }: ClusterState,
): string | undefined {
  for (const capability of ['apiservers', 'takeover'] as const) {
    const risk = riskToCapability(capability, intent, { apiservers, holders });
    if (!risk || riskToCapability(capability, intent, {})) continue;
    return risk.works === undefined && risk.unread?.length
      ? `holdfast cannot tell whether ${CAPABILITY_PHRASES[capability]}: ${risk.unread.join(', ')}`
      : risk.because;
  }
  return undefined;
}

/**
 * Returns why a maintenance step that restarts, replaces or restores etcd members could not be completed, or undefined. etcd refuses to add
 * or remove a member while another member is down or is still a learner.
 */
export function etcdMaintenanceRisk(
  { topology: design, effect, standing }: IntendedEffects,
  { etcd }: ClusterState,
  targets: readonly string[],
): string | undefined {
  const members = isUnread(etcd) ? etcd : etcd.map((member) => ({ ...member, isVoter: true }));
  const hits = (effects: readonly FaultEffect[]): boolean =>
    affectsEtcd({ design, etcd: members }, effects.map(worstCaseEffect));
  const isRestore = effect.etcdRestoredTo !== undefined;
  // If an active fault already affects etcd, the step may be the repair of that fault. The step was checked before the fault was injected.
  if (hits(standing) || !(isRestore || hits([effect]))) return undefined;
  const problemWith = (member: EtcdMember): string | undefined => {
    if (isRestore && hostsWithRole(design, 'etcd').every(({ name }) => name !== member.host))
      return `the member ${member.name} is on no etcd host of the topology, and would keep its data`;
    return targets.includes(member.host ?? '') && !isRestore ? undefined : describeMemberProblem(member);
  };
  const problems = isUnread(etcd) ? [etcd.unread] : etcd.flatMap((member) => problemWith(member) ?? []);
  return problems.length === 0
    ? undefined
    : `maintenance of etcd needs all its members: ${problems.join(', ')}`;
}

// Predicts what a failure costs a cluster in its present state. lint, predict, the preview, the safety rules and the promises all get their
// answers here.
import { type SnapshotWithDesign, valueIfRead, isUnread } from '../domain/snapshot.ts';
import { electVrrpMaster } from '../domain/vrrp.ts';
import type { FaultEffect } from '../record/events.ts';
import { apiOutcome, measuredCapabilities } from './capabilities.ts';
import { type ControlPlaneState, predictControlPlane, type CapabilityOutcome } from './control-plane.ts';
import { type ClusterDamage, damageFromEffects, possibleDamages } from './damage.ts';
import { predictWithWorstCaseLimits } from './lost-at-worst.ts';
import { lostNodesUnder, podRecoveryUnder } from './pods/nodes.ts';
import type { NodeLoss } from './pods/exposure.ts';
import { PodRecovery } from './pods/recovery.ts';
import { type WorkloadLoss, predictWorkloadLosses } from './pods/workloads.ts';
import { combineOutcomes, type CapabilityPrediction } from './prediction.ts';
import { type ExistingDamage, existingDamageOf, withCutsToUnlistedMembers } from './present-damage.ts';
import { predictEtcdQuorum, type EtcdQuorumState } from './quorum.ts';
import { REDUNDANCY_CAPABILITIES, type FailureSituation } from './redundancy.ts';
import { OPEN_CONNECTIONS_CAPABILITY, openConnectionsOutcome } from './silence.ts';
import { apiWorstCaseLimit } from './worst-case.ts';

const UNREAD_CONTROL_PLANE_REASON = 'a part of the control plane could not be read';

type ModelledCapability = readonly [
  name: string,
  outcomeIn: (situation: FailureSituation) => CapabilityOutcome,
];

/**
 * @param effects the effects of all active faults, or of the hypothetical loss
 * @param wanted the names of capabilities that a run measures, keys of REDUNDANCY_CAPABILITIES, or OPEN_CONNECTIONS_CAPABILITY.
 * Default: all that a run measures.
 * @returns a prediction for each wanted capability that the cluster has
 */
export function impact(
  snapshot: SnapshotWithDesign,
  effects: readonly FaultEffect[],
  wanted?: readonly string[],
): readonly CapabilityPrediction[] {
  const capabilities = selectCapabilities(snapshot, wanted);
  const atBest = existingDamageOf(snapshot, 'working');
  const optimistic = predictCapabilities(snapshot, atBest, effects, capabilities);
  if (!hasUnreadControlPlanePart(snapshot)) return optimistic;
  // A ready apiserver proves that etcd has its quorum, so unread members count as working unless the failure hits etcd.
  const isProven = valueIfRead(snapshot.apiservers)?.some(({ health }) => health === 'healthy');
  const etcdAssumption = isProven && !affectsEtcd(snapshot, effects) ? 'working' : 'broken';
  const pessimistic = predictCapabilities(
    snapshot,
    existingDamageOf(snapshot, 'broken', etcdAssumption),
    effects,
    capabilities,
  );
  const reasons = [...new Set(optimistic.flatMap(({ unread = [] }) => unread))];
  return optimistic.map((best, index) => {
    const worst = pessimistic[index];
    if (best.works === false || best.works === worst?.works) return best;
    const unread = [best.unread ?? [], reasons].find(({ length }) => length > 0) ?? [
      UNREAD_CONTROL_PLANE_REASON,
    ];
    const { capability, left } = best;
    const because = unread.join(', ');
    return {
      capability,
      expected: 'may-fail',
      works: undefined,
      transitionMs: 0,
      terms: [],
      because,
      unread,
      ...(left && { left }),
    };
  });
}

/**
 * Predicts what a failure costs each workload for as long as the failure lasts, with the worst loss first.
 * @returns undefined if the pods were not read
 */
export function impactOnWorkloads(
  snapshot: SnapshotWithDesign,
  effects: readonly FaultEffect[],
): readonly WorkloadLoss[] | undefined {
  const recovery = predictPodRecovery(snapshot, effects);
  return recovery && predictWorkloadLosses(recovery);
}

/** Predicts what becomes of the pods that a failure hits. Returns undefined if the pods were not read. */
export function predictPodRecovery(
  snapshot: SnapshotWithDesign,
  effects: readonly FaultEffect[],
): PodRecovery | undefined {
  const pods = valueIfRead(snapshot.pods);
  if (!pods) return undefined;
  const plane = controlPlaneAfterRestarts(snapshot, effects);
  return new PodRecovery(pods, lostNodesUnder(snapshot, plane), podRecoveryUnder(snapshot, plane));
}

/** Returns the nodes whose pods stop serving under these effects. */
export function predictNodeLoss(snapshot: SnapshotWithDesign, effects: readonly FaultEffect[]): NodeLoss {
  return lostNodesUnder(snapshot, controlPlaneAfterRestarts(snapshot, effects));
}

/**
 * Programs that their supervisor restarts count as running, because they are back before their node is marked NotReady. A rebooting host
 * still counts as down.
 */
function controlPlaneAfterRestarts(
  snapshot: SnapshotWithDesign,
  effects: readonly FaultEffect[],
): ControlPlaneState {
  const lasting = effects.map(({ processesDown = [], ...effect }) => ({
    ...effect,
    processesDown: processesDown.filter(({ comesBack }) => !comesBack),
  }));
  return controlPlaneUnderEffects(snapshot, lasting);
}

/**
 * Returns the state of the control plane before anything has restarted by itself. Parts that could not be read count as working, so use
 * `impact` to decide whether a fault is safe.
 */
export function controlPlaneUnderEffects(
  snapshot: SnapshotWithDesign,
  effects: readonly FaultEffect[],
): ControlPlaneState {
  const present = existingDamageOf(snapshot, 'working');
  const faults = effects.map((effect) => withCutsToUnlistedMembers(effect, present.voters, snapshot.design));
  const damage = damageFromEffects([...faults, present.damage]);
  return controlPlaneUnderDamage(snapshot, present, damage, damage.with({ cuts: present.cuts }));
}

function controlPlaneUnderDamage(
  snapshot: SnapshotWithDesign,
  { voters }: ExistingDamage,
  damage: ClusterDamage,
  etcdDamage = damage,
): ControlPlaneState {
  const { design, etcdLeader, placement } = snapshot;
  const quorum = predictEtcdQuorum(voters, etcdDamage, etcdLeader);
  const plane = predictControlPlane(
    design,
    valueIfRead(snapshot.vrrp) ?? [],
    damage,
    currentVipHolder(snapshot),
    quorum,
  );
  return { ...plane, etcdLeader, placement };
}

/** Returns the quorum of etcd's voting members, assuming that they are healthy apart from these effects. */
export function quorumIfOtherwiseHealthy(
  snapshot: SnapshotWithDesign,
  effects: readonly FaultEffect[],
): EtcdQuorumState {
  const { voters } = existingDamageOf(snapshot, 'working');
  const all = effects.map((effect) => withCutsToUnlistedMembers(effect, voters, snapshot.design));
  return predictEtcdQuorum(voters, damageFromEffects(all));
}

/** Whether the effects take down an etcd member, or cut a path between members. */
export function affectsEtcd(snapshot: SnapshotWithDesign, effects: readonly FaultEffect[]): boolean {
  const { state, serving, members } = quorumIfOtherwiseHealthy(snapshot, effects);
  return state !== 'kept' || serving.length < members.length;
}

function hasUnreadControlPlanePart({
  etcd = [],
  apiservers = [],
  holders = [],
}: SnapshotWithDesign): boolean {
  return [etcd, apiservers, holders].some(
    (section) => isUnread(section) || section.some(({ health }) => isUnread(health)),
  );
}

function selectCapabilities(
  { design }: SnapshotWithDesign,
  wanted?: readonly string[],
): readonly ModelledCapability[] {
  const measured = measuredCapabilities(design).map(([name, outcomeIn]): ModelledCapability => [
    name,
    (situation) =>
      isClientCapability(name)
        ? withBrokenStandbys(outcomeIn(situation.plane), situation)
        : outcomeIn(situation.plane),
  ]);
  if (!wanted) return measured;
  const all = new Map([...measured, ...Object.entries(REDUNDANCY_CAPABILITIES)]);
  all.set(OPEN_CONNECTIONS_CAPABILITY, ({ plane }) => openConnectionsOutcome(plane, apiOutcome(plane)));
  return wanted.flatMap((name) => {
    const outcomeIn = all.get(name);
    return outcomeIn ? [[name, outcomeIn] as const] : [];
  });
}

function isClientCapability(capability: string): boolean {
  return capability.split('-')[0] === 'api';
}

/**
 * Corrects the outcome if a standby is already broken. The election that is simulated from keepalived's files does not know that a standby
 * has lost its proxy, or that its check fails now.
 */
function withBrokenStandbys(byDesign: CapabilityOutcome, situation: FailureSituation): CapabilityOutcome {
  const { snapshot, present } = situation;
  const holders = snapshot.holders ?? [];
  const areFit = !isUnread(holders) && !holders.some(({ health }) => present.isLost(health));
  if (areFit || byDesign.works === false) return byDesign;
  const takeover = REDUNDANCY_CAPABILITIES.takeover(situation);
  return takeover.works === true ? byDesign : takeover;
}

function predictCapabilities(
  snapshot: SnapshotWithDesign,
  present: ExistingDamage,
  effects: readonly FaultEffect[],
  capabilities: readonly ModelledCapability[],
): readonly CapabilityPrediction[] {
  const under = (some: readonly FaultEffect[]): readonly CapabilityPrediction[] => {
    const situations = possibleSituations(snapshot, present, some);
    const planes = situations.map(({ plane }) => plane);
    return capabilities.map(([name, outcomeIn]) => {
      const one = combineOutcomes(
        name,
        situations.map((situation) => withoutPastTransition(outcomeIn, situation)),
      );
      return isClientCapability(name) ? { ...one, ...apiWorstCaseLimit(one, planes, some) } : one;
    });
  };
  return predictWithWorstCaseLimits(effects, { ...snapshot, holder: currentVipHolder(snapshot) }, under);
}

/**
 * Returns the recorded VIP holder. Without a record, it is the holder that was read from the hosts, or else the host that keepalived's
 * files prefer.
 */
export function currentVipHolder({
  holder,
  holders,
  vrrp,
}: Pick<SnapshotWithDesign, 'holder' | 'holders' | 'vrrp'>): string | undefined {
  return (
    holder ??
    valueIfRead(holders)?.find(({ holds }) => holds)?.host ??
    electVrrpMaster(valueIfRead(vrrp) ?? [])?.host
  );
}

/**
 * Drops a transition that only existing damage would cause. The cluster has already recovered from that damage, so only the new failure can
 * cost a transition.
 */
function withoutPastTransition(
  outcomeIn: ModelledCapability[1],
  situation: FailureSituation,
): CapabilityOutcome {
  const found = outcomeIn(situation);
  if (found.works !== true || found.transitionMs === 0 || !hasExistingDamage(situation.present)) return found;
  const alone = outcomeIn({ ...situation, plane: situation.failed() });
  return alone.works === true && alone.transitionMs === 0 ? { ...found, transitionMs: 0, terms: [] } : found;
}

function hasExistingDamage({
  damage: { hostsDown = [], processesDown = [] },
  cuts,
}: ExistingDamage): boolean {
  return hostsDown.length + processesDown.length + cuts.length > 0;
}

function possibleSituations(
  snapshot: SnapshotWithDesign,
  present: ExistingDamage,
  effects: readonly FaultEffect[],
): readonly FailureSituation[] {
  const { design } = snapshot;
  const faults = effects.map((effect) => withCutsToUnlistedMembers(effect, present.voters, design));
  return possibleDamages(faults).map((damage) => {
    const alone = controlPlaneUnderDamage(snapshot, present, damage);
    if (!hasExistingDamage(present)) return { snapshot, present, plane: alone, failed: () => alone };
    const all = damage.with(present.damage);
    const plane = controlPlaneUnderDamage(snapshot, present, all, all.with({ cuts: present.cuts }));
    return { snapshot, present, plane, failed: () => alone };
  });
}

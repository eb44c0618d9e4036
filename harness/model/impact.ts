// Predicts what a failure costs a cluster in its present state. lint, predict, the preview, the safety rules and the promises all get their
// answers here.
import { type DescribedSnapshot, ifRead, isUnread } from '../domain/snapshot.ts';
import { electMaster } from '../domain/vrrp.ts';
import type { FaultEffect } from '../record/events.ts';
import { measuredCapabilities } from './capabilities.ts';
import { type ControlPlane, controlPlaneOf, type Outcome } from './control-plane.ts';
import { type Damage, damageOf, possibleDamages } from './damage.ts';
import { withLimitsAtWorst } from './lost-at-worst.ts';
import { nodeLossIn, recoveryIn } from './pods/nodes.ts';
import { type NodeLoss, type WorkloadLoss, workloadLosses } from './pods/workloads.ts';
import { combined, type Prediction } from './prediction.ts';
import { type Present, presentDamage, withUnlistedMembers } from './present-damage.ts';
import { etcdQuorum, type Quorum } from './quorum.ts';
import { REDUNDANCIES, type Situation } from './redundancy.ts';
import { worstCaseOfApi } from './worst-case.ts';

const NOT_READ = 'a part of the control plane could not be read';

type Capability = readonly [name: string, outcomeIn: (situation: Situation) => Outcome];

/**
 * @param effects the effects of all active faults, or of the hypothetical loss
 * @param wanted the names of capabilities that a run measures, or keys of REDUNDANCY_CAPABILITIES. Default: all that a run measures.
 * @returns a prediction for each wanted capability that the cluster has
 */
export function impact(
  snapshot: DescribedSnapshot,
  effects: readonly FaultEffect[],
  wanted?: readonly string[],
): readonly Prediction[] {
  const capabilities = capabilitiesOf(snapshot, wanted);
  const atBest = presentDamage(snapshot, 'working');
  const hoped = predicted(snapshot, atBest, effects, capabilities);
  if (!hasUnread(snapshot)) return hoped;
  // A ready apiserver proves that etcd has its quorum, so unread members count as working unless the failure hits etcd.
  const isProven = ifRead(snapshot.apiservers)?.some(({ health }) => health === 'healthy');
  const ofEtcd = isProven && !hitsEtcd(snapshot, effects) ? 'working' : 'broken';
  const feared = predicted(snapshot, presentDamage(snapshot, 'broken', ofEtcd), effects, capabilities);
  const reasons = [...new Set(hoped.flatMap(({ unread = [] }) => unread))];
  return hoped.map((best, index) => {
    const worst = feared[index];
    if (best.works === false || best.works === worst?.works) return best;
    const unread = [best.unread ?? [], reasons].find(({ length }) => length > 0) ?? [NOT_READ];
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
  snapshot: DescribedSnapshot,
  effects: readonly FaultEffect[],
): readonly WorkloadLoss[] | undefined {
  const pods = ifRead(snapshot.pods);
  if (!pods) return undefined;
  const plane = lastingPlane(snapshot, effects);
  return workloadLosses(pods, nodeLossIn(snapshot, plane), recoveryIn(snapshot, plane));
}

/** Returns the nodes whose pods stop serving under these effects. */
export function nodeLossOf(snapshot: DescribedSnapshot, effects: readonly FaultEffect[]): NodeLoss {
  return nodeLossIn(snapshot, lastingPlane(snapshot, effects));
}

/**
 * Programs that their supervisor restarts count as running, because they are back before their node is marked NotReady. A rebooting host
 * still counts as down.
 */
function lastingPlane(snapshot: DescribedSnapshot, effects: readonly FaultEffect[]): ControlPlane {
  const lasting = effects.map(({ processesDown = [], ...effect }) => ({
    ...effect,
    processesDown: processesDown.filter(({ comesBack }) => !comesBack),
  }));
  return planeUnder(snapshot, lasting);
}

/**
 * Returns the state of the control plane before anything has restarted by itself. Parts that could not be read count as working, so use
 * `impact` to decide whether a fault is safe.
 */
export function planeUnder(snapshot: DescribedSnapshot, effects: readonly FaultEffect[]): ControlPlane {
  const present = presentDamage(snapshot, 'working');
  const faults = effects.map((effect) => withUnlistedMembers(effect, present.voters, snapshot.design));
  const damage = damageOf([...faults, present.damage]);
  return planeIn(snapshot, present, damage, damage.with({ cuts: present.cuts }));
}

function planeIn(
  snapshot: DescribedSnapshot,
  { voters }: Present,
  damage: Damage,
  ofMembers = damage,
): ControlPlane {
  const { design, etcdLeader, placement } = snapshot;
  const quorum = etcdQuorum(voters, ofMembers, etcdLeader);
  const plane = controlPlaneOf(design, ifRead(snapshot.vrrp) ?? [], damage, holderOf(snapshot), quorum);
  return { ...plane, etcdLeader, placement };
}

/** Returns the quorum of etcd's voting members, assuming that they are healthy apart from these effects. */
export function quorumIfHealthy(snapshot: DescribedSnapshot, effects: readonly FaultEffect[]): Quorum {
  const { voters } = presentDamage(snapshot, 'working');
  const all = effects.map((effect) => withUnlistedMembers(effect, voters, snapshot.design));
  return etcdQuorum(voters, damageOf(all));
}

/** Whether the effects take down an etcd member, or cut a path between members. */
export function hitsEtcd(snapshot: DescribedSnapshot, effects: readonly FaultEffect[]): boolean {
  const { state, serving, members } = quorumIfHealthy(snapshot, effects);
  return state !== 'kept' || serving.length < members.length;
}

function hasUnread({ etcd = [], apiservers = [], holders = [] }: DescribedSnapshot): boolean {
  return [etcd, apiservers, holders].some(
    (section) => isUnread(section) || section.some(({ health }) => isUnread(health)),
  );
}

function capabilitiesOf({ design }: DescribedSnapshot, wanted?: readonly string[]): readonly Capability[] {
  const measured = measuredCapabilities(design).map(([name, outcomeIn]): Capability => [
    name,
    (situation) =>
      isOfClients(name) ? withTakeover(outcomeIn(situation.plane), situation) : outcomeIn(situation.plane),
  ]);
  if (!wanted) return measured;
  const all = new Map([...measured, ...Object.entries(REDUNDANCIES)]);
  return wanted.flatMap((name) => {
    const outcomeIn = all.get(name);
    return outcomeIn ? [[name, outcomeIn] as const] : [];
  });
}

function isOfClients(capability: string): boolean {
  return capability.split('-')[0] === 'api';
}

/**
 * Corrects the outcome if a standby is already broken. The election that is simulated from keepalived's files does not know that a standby
 * has lost its proxy, or that its check fails now.
 */
function withTakeover(byDesign: Outcome, situation: Situation): Outcome {
  const { snapshot, present } = situation;
  const holders = snapshot.holders ?? [];
  const areFit = !isUnread(holders) && !holders.some(({ health }) => present.isLost(health));
  if (areFit || byDesign.works === false) return byDesign;
  const takeover = REDUNDANCIES.takeover(situation);
  return takeover.works === true ? byDesign : takeover;
}

function predicted(
  snapshot: DescribedSnapshot,
  present: Present,
  effects: readonly FaultEffect[],
  capabilities: readonly Capability[],
): readonly Prediction[] {
  const under = (some: readonly FaultEffect[]): readonly Prediction[] => {
    const situations = situationsOf(snapshot, present, some);
    const planes = situations.map(({ plane }) => plane);
    return capabilities.map(([name, outcomeIn]) => {
      const one = combined(
        name,
        situations.map((situation) => settled(outcomeIn, situation)),
      );
      return isOfClients(name) ? { ...one, ...worstCaseOfApi(one, planes, some) } : one;
    });
  };
  return withLimitsAtWorst(effects, { ...snapshot, holder: holderOf(snapshot) }, under);
}

/**
 * Returns the recorded VIP holder. Without a record, it is the holder that was read from the hosts, or else the host that keepalived's
 * files prefer.
 */
export function holderOf({
  holder,
  holders,
  vrrp,
}: Pick<DescribedSnapshot, 'holder' | 'holders' | 'vrrp'>): string | undefined {
  return holder ?? ifRead(holders)?.find(({ holds }) => holds)?.host ?? electMaster(ifRead(vrrp) ?? [])?.host;
}

/**
 * Drops a transition that only existing damage would cause. The cluster has already recovered from that damage, so only the new failure can
 * cost a transition.
 */
function settled(outcomeIn: Capability[1], situation: Situation): Outcome {
  const found = outcomeIn(situation);
  if (found.works !== true || found.transitionMs === 0 || !isDamaged(situation.present)) return found;
  const alone = outcomeIn({ ...situation, plane: situation.failed() });
  return alone.works === true && alone.transitionMs === 0 ? { ...found, transitionMs: 0, terms: [] } : found;
}

function isDamaged({ damage: { hostsDown = [], processesDown = [] }, cuts }: Present): boolean {
  return hostsDown.length + processesDown.length + cuts.length > 0;
}

function situationsOf(
  snapshot: DescribedSnapshot,
  present: Present,
  effects: readonly FaultEffect[],
): readonly Situation[] {
  const { design } = snapshot;
  const faults = effects.map((effect) => withUnlistedMembers(effect, present.voters, design));
  return possibleDamages(faults).map((damage) => {
    const alone = planeIn(snapshot, present, damage);
    if (!isDamaged(present)) return { snapshot, present, plane: alone, failed: () => alone };
    const all = damage.with(present.damage);
    const plane = planeIn(snapshot, present, all, all.with({ cuts: present.cuts }));
    return { snapshot, present, plane, failed: () => alone };
  });
}

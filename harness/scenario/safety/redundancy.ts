// Asks the model what a fault would take from the cluster as it is now, and puts the answer as a reason to refuse it.
import { hitsEtcd, impact } from '../../model/impact.ts';
import type { Prediction } from '../../model/prediction.ts';
import { memberProblem } from '../../model/present-damage.ts';
import type { Redundancy } from '../../model/redundancy.ts';
import { type Description, hostsWithRole } from '../../domain/description.ts';
import { type ClusterState, type EtcdMember, isUnread } from '../../domain/snapshot.ts';
import type { FaultEffect } from '../../record/events.ts';

export interface Intent {
  readonly topology: Description;
  /** Of the fault that is to be injected. */
  readonly effect: FaultEffect;
  /** Of the faults in force. */
  readonly standing: readonly FaultEffect[];
}

/** The guard assumes the worst: an impaired host is lost, and nothing comes back by itself. */
function atWorst({ impaired = [], hostsDown = [], processesDown = [], ...effect }: FaultEffect): FaultEffect {
  return {
    ...effect,
    hostsDown: [...hostsDown, ...impaired.map(({ host }) => host)],
    hostsComeBack: [],
    processesDown: processesDown.map(({ host, process, how }) => ({ host, process, ...(how && { how }) })),
  };
}

/** @returns the prediction if the capability may be lost, and this fault takes something from it */
function riskTo(
  capability: Redundancy,
  intent: Intent,
  state: Partial<ClusterState>,
): Prediction | undefined {
  const { topology: design, effect, standing } = intent;
  const [before, after] = [standing, [...standing, effect]].map(
    (effects) => impact({ ...state, design }, effects.map(atWorst), [capability])[0],
  );
  if (!before || !after || after.works === true) return undefined;
  return before.works === true || (after.left ?? []).length < (before.left ?? []).length ? after : undefined;
}

/** The quorum if the members are the topology's, and all of them are healthy. undefined if it is kept. */
export function designedQuorumLoss({ topology: design, effect, standing }: Intent): string | undefined {
  const [quorum] = impact({ design }, [...standing, effect].map(atWorst), ['quorum']);
  return quorum?.works === true ? undefined : `etcd would lose its quorum: ${quorum?.because ?? ''}`;
}

/** Why etcd could lose its quorum through this fault; undefined if it cannot. */
export function quorumRisk(intent: Intent, { etcd }: ClusterState): string | undefined {
  if (!hitsEtcd({ design: intent.topology, etcd }, [atWorst(intent.effect)])) return undefined;
  const effects = [...intent.standing, intent.effect].map(atWorst);
  const [quorum] = impact({ design: intent.topology, etcd }, effects, ['quorum']);
  if (!quorum || quorum.works === true) return undefined;
  return quorum.works === undefined && quorum.unread?.length
    ? `holdfast cannot tell whether etcd would keep its quorum: ${quorum.unread.join(', ')}`
    : `etcd would lose its quorum: ${quorum.because}`;
}

const QUESTIONS = {
  apiservers: 'an apiserver would be left',
  takeover: 'a host could take over the VIP',
} as const;

/** Why clients would lose the API, although the design has another apiserver or holder of the VIP. The quorum has its own rule. */
export function apiRisk(intent: Intent, { apiservers, holders }: ClusterState): string | undefined {
  for (const capability of ['apiservers', 'takeover'] as const) {
    const risk = riskTo(capability, intent, { apiservers, holders });
    if (!risk || riskTo(capability, intent, {})) continue;
    return risk.works === undefined && risk.unread?.length
      ? `holdfast cannot tell whether ${QUESTIONS[capability]}: ${risk.unread.join(', ')}`
      : risk.because;
  }
  return undefined;
}

/**
 * Why a step that restarts, replaces or restores members could not be completed: etcd refuses to add or remove a member while another one
 * is down or still learns.
 */
export function membershipRisk(
  { topology: design, effect, standing }: Intent,
  { etcd }: ClusterState,
  targets: readonly string[],
): string | undefined {
  const members = isUnread(etcd) ? etcd : etcd.map((member) => ({ ...member, isVoter: true }));
  const hits = (effects: readonly FaultEffect[]): boolean =>
    hitsEtcd({ design, etcd: members }, effects.map(atWorst));
  const isRestore = effect.etcdRestoredTo !== undefined;
  // A step can be the repair of the scenario's own fault. It was checked before that fault.
  if (hits(standing) || !(isRestore || hits([effect]))) return undefined;
  const problemWith = (member: EtcdMember): string | undefined => {
    if (isRestore && hostsWithRole(design, 'etcd').every(({ name }) => name !== member.host))
      return `the member ${member.name} is on no etcd host of the topology, and would keep its data`;
    return targets.includes(member.host ?? '') && !isRestore ? undefined : memberProblem(member);
  };
  const problems = isUnread(etcd) ? [etcd.unread] : etcd.flatMap((member) => problemWith(member) ?? []);
  return problems.length === 0
    ? undefined
    : `maintenance of etcd needs all its members: ${problems.join(', ')}`;
}

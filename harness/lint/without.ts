// Answers `lint --without`: whether the given hosts can be taken down now without harm to the control plane or to any workload.
import { downHosts } from '../domain/down-hosts.ts';
import { type SnapshotWithDesign, valueIfRead, isUnread } from '../domain/snapshot.ts';
import { formatNameList } from '../util/text.ts';
import { predictPodRecovery } from '../model/impact.ts';
import { predictWorkloadLosses, type WorkloadLoss } from '../model/pods/workloads.ts';
import { describeUncheckedAdmission, setAsideAdmissionDoubts } from './removal/admission.ts';
import {
  assessClusterImpact,
  type HostRemovalQuestion,
  isControlPlaneHost,
  withHostsAssumedDown,
} from './removal/control-plane.ts';
import { assessDrain, type DrainAssessment, withoutMovingAddOns } from './removal/drain.ts';
import { describeObstacle, isOpenObstacle, type RemovalObstacle } from './removal/obstacle.ts';
import { obstaclesToSuddenLoss } from './removal/sudden-loss.ts';
import { describeUnreadWorkloadFacts, describeUnseen } from './removal/unseen.ts';

export interface HostRemovalReport {
  readonly subject: string;
  readonly hosts: readonly string[];
  /** Whether the question was about a drain, and not about a sudden loss. */
  readonly drain: boolean;
  readonly answer: 'yes' | 'no' | 'cannot tell';
  /** Whether at least one of the hosts belongs to the control plane. */
  readonly affectsControlPlane: boolean;
  /** What the cluster would lose apart from workloads, such as "etcd has no quorum". */
  readonly costs: readonly string[];
  /** Set if the control plane is affected, and etcd is known to keep its quorum. */
  readonly keepsQuorum?: true;
  /** What clients of the API would notice, if the control plane is affected and survives. */
  readonly failover?: string;
  /** How long the API may be unavailable. Set together with `failover`. */
  readonly failoverMs?: number;
  /** What stands against a "yes" apart from `costs`, including what holdfast.yaml accepts. */
  readonly obstacles: readonly RemovalObstacle[];
  /** The workloads that would lose ready pods, with the worst affected first. */
  readonly workloads: readonly ReportedWorkloadLoss[];
  /** Facts about a drain that do not change the answer. */
  readonly notes: DrainAssessment['notes'];
  /** Other hosts that are down, or that have stopped reporting. */
  readonly down: readonly string[];
  /** The reasons why holdfast cannot answer "yes" with certainty. */
  readonly unknown: readonly string[];
  /** What the API does not show or was not asked, so that even a "yes" does not cover it. */
  readonly notChecked: readonly string[];
}

export interface ReportedWorkloadLoss extends WorkloadLoss {
  /** If holdfast.yaml accepts this loss, the reason that it gives. */
  readonly accepted?: string;
}

export function assessHostRemoval(
  snapshot: SnapshotWithDesign,
  question: HostRemovalQuestion,
): HostRemovalReport {
  const { hosts, drain } = question;
  const { down } = classifyOtherHosts(snapshot, hosts);
  const { moved, workloads, notes, ...ofPods } = assessPods(
    setAsideAdmissionDoubts(snapshot, question.accept),
    question,
    down,
  );
  const { costs, keepsQuorum, failover, failoverMs, ...ofCluster } = assessClusterImpact(
    moved,
    question,
    down,
  );
  const affectsControlPlane = hosts.some((host) => isControlPlaneHost(snapshot, host));
  const obstacles = [...ofPods.obstacles, ...ofCluster.obstacles];
  const open = obstacles.filter(isOpenObstacle);
  const unknown = [
    ...ofCluster.unknown,
    ...open.flatMap((one) => (one.isCertain ? [] : describeObstacle(one))),
    ...describeUnreadWorkloadFacts(snapshot, drain),
    ...workloads.flatMap(({ name, preempts }) =>
      preempts && !drain ? `${name} may preempt other workloads` : [],
    ),
    ...describeDoubtsAboutOtherHosts(snapshot, question),
  ];
  const isNo = costs.length > 0 || open.some(({ isCertain }) => isCertain);
  const survives = costs.length + ofCluster.unknown.length === 0 && !ofCluster.obstacles.some(isOpenObstacle);
  return {
    subject: snapshot.design.name,
    hosts,
    drain,
    answer: isNo ? 'no' : unknown.length > 0 ? 'cannot tell' : 'yes',
    affectsControlPlane,
    costs,
    ...(keepsQuorum && { keepsQuorum }),
    ...(affectsControlPlane && survives && { failover, failoverMs }),
    obstacles,
    workloads,
    notes,
    down,
    unknown: [...new Set(unknown)],
    notChecked: [...describeUnseen(snapshot, { isDrain: drain, affectsControlPlane }), ...ofPods.notChecked],
  };
}

interface PodAssessment extends DrainAssessment, Pick<HostRemovalReport, 'workloads' | 'notChecked'> {
  /** The snapshot at the moment when the hosts go down. */
  readonly moved: SnapshotWithDesign;
}

function assessPods(
  snapshot: SnapshotWithDesign,
  { hosts, drain, accept }: HostRemovalQuestion,
  down: readonly string[],
): PodAssessment {
  const recovery = predictPodRecovery(withHostsAssumedDown(snapshot, down), [{ hostsDown: hosts }]);
  if (!recovery) return { moved: snapshot, workloads: [], obstacles: [], notes: [], notChecked: [] };
  const context = { services: valueIfRead(snapshot.routes)?.services ?? [], accept, hosts, down };
  const { obstacles, notes } = drain
    ? assessDrain(recovery, context)
    : { obstacles: obstaclesToSuddenLoss(recovery, context), notes: [] };
  const reasons = new Map(obstacles.map(({ where, accepted }) => [where, accepted]));
  const workloads = predictWorkloadLosses(recovery).map((one) => {
    const accepted = reasons.get(one.name);
    return accepted === undefined ? one : { ...one, accepted };
  });
  return {
    moved: drain ? withoutMovingAddOns(snapshot, recovery) : snapshot,
    workloads,
    obstacles,
    notes,
    notChecked: describeUncheckedAdmission(recovery),
  };
}

/** Whether the answer can still change when more heartbeats arrive. */
export function awaitsHeartbeats(snapshot: SnapshotWithDesign, question: HostRemovalQuestion): boolean {
  const { unproven } = classifyOtherHosts(snapshot, question.hosts);
  const { awaited = [] } = valueIfRead(snapshot.heartbeats) ?? {};
  return unproven.some((host) => awaited.includes(host)) && needsProofOf(snapshot, question, unproven);
}

/** A drain waits until all other nodes are up, so it depends on each of them. */
function needsProofOf(
  snapshot: SnapshotWithDesign,
  question: HostRemovalQuestion,
  unproven: readonly string[],
): boolean {
  return question.drain ? unproven.length > 0 : dependsOnOtherHosts(snapshot, question, unproven);
}

function describeDoubtsAboutOtherHosts(
  snapshot: SnapshotWithDesign,
  question: HostRemovalQuestion,
): readonly string[] {
  const { unproven, leaving } = classifyOtherHosts(snapshot, question.hosts);
  const { heartbeats } = snapshot;
  return [
    ...(dependsOnOtherHosts(snapshot, question, leaving)
      ? [`${formatNameList(leaving)} is cordoned, and may be about to go down too`]
      : []),
    ...(needsProofOf(snapshot, question, unproven)
      ? [
          heartbeats && isUnread(heartbeats)
            ? heartbeats.unread
            : `no new heartbeat shows that ${formatNameList(unproven)} is alive`,
        ]
      : []),
  ];
}

interface OtherHostsState {
  readonly down: readonly string[];
  /** Nodes that are Ready but have no fresh heartbeat, so they may have died within the last minute. */
  readonly unproven: readonly string[];
  /** Control-plane nodes that are cordoned, and may be about to go down too. */
  readonly leaving: readonly string[];
}

function classifyOtherHosts(snapshot: SnapshotWithDesign, asked: readonly string[]): OtherHostsState {
  const { pods, heartbeats, access, unreachable = [] } = snapshot;
  const nodes = (valueIfRead(pods)?.nodes ?? []).filter(({ name }) => !asked.includes(name));
  const { alive = [], silent = [] } = valueIfRead(heartbeats) ?? {};
  const inspected = access === 'hosts' ? (valueIfRead(snapshot.hosts) ?? []).map(({ host }) => host) : [];
  const proven = new Set([...alive, ...inspected.filter((host) => !unreachable.includes(host))]);
  const ready = nodes.flatMap(({ name, isReady }) => (isReady && !proven.has(name) ? name : []));
  const down = [...new Set([...downHosts(snapshot), ...ready.filter((name) => silent.includes(name))])];
  return {
    down: down.filter((host) => !asked.includes(host)),
    unproven: ready.filter((name) => !down.includes(name)),
    leaving: nodes.flatMap(({ name, isCordoned }) =>
      isCordoned && !down.includes(name) && isControlPlaneHost(snapshot, name) ? name : [],
    ),
  };
}

/** Whether taking down the hosts would do more harm if these other hosts were down too. */
function dependsOnOtherHosts(
  snapshot: SnapshotWithDesign,
  question: HostRemovalQuestion,
  others: readonly string[],
): boolean {
  if (others.length === 0) return false;
  const { hosts, accept } = question;
  const { down } = classifyOtherHosts(snapshot, hosts);
  const context = { services: valueIfRead(snapshot.routes)?.services ?? [], accept };
  const [before = 0, after = 0] = [down, [...down, ...others]].map((gone) => {
    const exposure = predictPodRecovery(withHostsAssumedDown(snapshot, gone), [{ hostsDown: hosts }]);
    const obstacles = exposure ? obstaclesToSuddenLoss(exposure, context) : [];
    return obstacles.filter(isOpenObstacle).length + assessClusterImpact(snapshot, question, gone, down).lost;
  });
  return after > before;
}

// Answers `lint --without`: whether the given hosts can be taken down now without harm to the control plane or to any workload.
import { downHosts } from '../domain/down-hosts.ts';
import { type AcceptedFinding, isAcceptedBy, type LintFinding } from '../domain/finding.ts';
import { type SnapshotWithDesign, valueIfRead, isUnread, type SectionName } from '../domain/snapshot.ts';
import { formatNameList } from '../util/text.ts';
import { impact, impactOnWorkloads, predictNodeLoss } from '../model/impact.ts';
import { affectedWorkloads, type WorkloadLoss } from '../model/pods/workloads.ts';
import type { CapabilityPrediction } from '../model/prediction.ts';
import {
  capabilitiesToAssess,
  describeLostCapabilities,
  defectsAmong,
  failoverMsOf,
  isLossExplainedBy,
  POD_CAPABILITIES,
  describeSurvivedLoss,
} from './losses.ts';
import { WORKLOAD_ON_ONE_NODE_ID } from './cluster/applications.ts';
import { DNS_RULES } from './cluster/dns.ts';
import { WEBHOOK_RULES } from './cluster/webhooks.ts';
import type { AppliedRulesResult } from './index.ts';

export interface HostRemovalReport {
  readonly subject: string;
  readonly hosts: readonly string[];
  readonly answer: 'yes' | 'no' | 'cannot tell';
  /** Whether at least one of the hosts belongs to the control plane. */
  readonly affectsControlPlane: boolean;
  /** What the cluster would lose apart from workloads, such as "etcd has no quorum". */
  readonly costs: readonly string[];
  /** What clients of the API would notice, if the control plane is affected and survives. */
  readonly failover?: string;
  /** How long the API may be unavailable. Set together with `failover`. */
  readonly failoverMs?: number;
  /** The workloads that have ready pods on the hosts, with the worst affected first. */
  readonly workloads: readonly ReportedWorkloadLoss[];
  /** Other hosts that are down, or that have stopped reporting. */
  readonly down: readonly string[];
  /** The reasons why holdfast cannot answer "yes" with certainty. */
  readonly unknown: readonly string[];
}

export interface ReportedWorkloadLoss extends WorkloadLoss {
  /** If holdfast.yaml accepts this loss, the reason that it gives. */
  readonly accepted?: string;
}

export interface HostRemovalQuestion {
  readonly hosts: readonly string[];
  readonly applied: Pick<AppliedRulesResult, 'findings' | 'gaps'>;
  readonly accept: readonly AcceptedFinding[];
}

/** The snapshot sections in which rules find dependencies on a worker. All other sections concern only control-plane hosts. */
const WORKER_SECTIONS: readonly (SectionName | undefined)[] = ['nodes', 'clients', 'hosts'];

export function isWorkloadHarmed({ left, budget }: Pick<WorkloadLoss, 'left' | 'budget'>): boolean {
  return left === 0 || budget !== undefined;
}

export function assessHostRemoval(
  snapshot: SnapshotWithDesign,
  question: HostRemovalQuestion,
): HostRemovalReport {
  const { hosts, accept } = question;
  const { down, unproven, leaving } = classifyOtherHosts(snapshot, hosts);
  const { costs, unknown, failover, failoverMs } = assessClusterImpact(snapshot, question, down);
  const workloads = (
    impactOnWorkloads(withHostsAssumedDown(snapshot, down), [{ hostsDown: hosts }]) ?? []
  ).map((one) => {
    const accepted = isWorkloadHarmed(one) ? acceptedReasonFor(one.name, accept) : undefined;
    return accepted === undefined ? one : { ...one, accepted };
  });
  const affectsControlPlane = hosts.some((host) => isControlPlaneHost(snapshot, host));
  const { pods = { unread: 'applications: not read' }, heartbeats } = snapshot;
  const uncertainties = [
    ...unknown,
    ...[pods, valueIfRead(pods)?.budgets ?? []].filter(isUnread).map(({ unread }) => unread),
    ...workloads.flatMap(({ name, preempts }) => (preempts ? `${name} may preempt other workloads` : [])),
    ...(dependsOnOtherHosts(snapshot, question, leaving)
      ? [`${formatNameList(leaving)} is cordoned, and may be about to go down too`]
      : []),
    ...(dependsOnOtherHosts(snapshot, question, unproven)
      ? [
          heartbeats && isUnread(heartbeats)
            ? heartbeats.unread
            : `no new heartbeat shows that ${formatNameList(unproven)} is alive`,
        ]
      : []),
  ];
  const isNo =
    costs.length > 0 ||
    workloads.some((one: ReportedWorkloadLoss) => isWorkloadHarmed(one) && one.accepted === undefined);
  return {
    subject: snapshot.design.name,
    hosts,
    answer: isNo ? 'no' : uncertainties.length > 0 ? 'cannot tell' : 'yes',
    affectsControlPlane,
    costs,
    ...(affectsControlPlane && costs.length + unknown.length === 0 && { failover, failoverMs }),
    workloads,
    down,
    unknown: [...new Set(uncertainties)],
  };
}

/** Whether the answer can still change when more heartbeats arrive. */
export function awaitsHeartbeats(snapshot: SnapshotWithDesign, question: HostRemovalQuestion): boolean {
  const { unproven } = classifyOtherHosts(snapshot, question.hosts);
  const { awaited = [] } = valueIfRead(snapshot.heartbeats) ?? {};
  return unproven.some((host) => awaited.includes(host)) && dependsOnOtherHosts(snapshot, question, unproven);
}

function acceptedReasonFor(where: string, accept: readonly AcceptedFinding[]): string | undefined {
  return accept.find((entry) => isAcceptedBy({ id: WORKLOAD_ON_ONE_NODE_ID, where }, entry))?.reason;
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

function withHostsAssumedDown(snapshot: SnapshotWithDesign, down: readonly string[]): SnapshotWithDesign {
  return { ...snapshot, assumedDown: down };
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
  const pods = valueIfRead(snapshot.pods);
  const [before = 0, after = 0] = [down, [...down, ...others]].map((gone) => {
    const nodes = predictNodeLoss(withHostsAssumedDown(snapshot, gone), [{ hostsDown: hosts }]);
    const harmed = (pods ? affectedWorkloads(pods, nodes) : []).filter(isWorkloadHarmed);
    const { lost } = assessClusterImpact(snapshot, question, gone, down);
    return harmed.filter(({ name }) => acceptedReasonFor(name, accept) === undefined).length + lost;
  });
  return after > before;
}

/** If etcd does not run in pods, only the apiservers' --etcd-servers flag shows that a worker hosts an etcd member. */
function isControlPlaneHost({ design, programs, nodes }: SnapshotWithDesign, host: string): boolean {
  const roles = design.hosts.find(({ name }) => name === host)?.roles ?? [];
  const addresses = [host, ...(valueIfRead(nodes)?.find(({ name }) => name === host)?.addresses ?? [])];
  const servers = (valueIfRead(programs) ?? []).flatMap(
    ({ flags }) => flags['etcd-servers']?.split(/[,/[\]]|:\d+(?=,|$)/) ?? [],
  );
  return roles.some((role) => role !== 'node') || addresses.some((address) => servers.includes(address));
}

interface ClusterRemovalImpact extends Pick<HostRemovalReport, 'costs' | 'unknown'> {
  /** The number of capabilities that would be lost. */
  readonly lost: number;
  readonly failover: string;
  readonly failoverMs: number;
}

/**
 * @param alreadyDown the hosts that are down now. If DNS or webhooks are already lost without them, that loss does not count against the
 * hosts in the question.
 */
function assessClusterImpact(
  read: SnapshotWithDesign,
  { hosts, applied, accept }: HostRemovalQuestion,
  down: readonly string[],
  alreadyDown = down,
): ClusterRemovalImpact {
  const isAccepted = (finding: LintFinding): boolean => accept.some((entry) => isAcceptedBy(finding, entry));
  const open = applied.findings.filter((finding) => !isAccepted(finding));
  const isAffected = hosts.some((host) => isControlPlaneHost(read, host));
  const gaps = applied.gaps.filter(({ section }) => isAffected || WORKER_SECTIONS.includes(section));
  const snapshot = { ...read, defects: defectsAmong(open), gaps };
  const wanted = isAffected ? capabilitiesToAssess(snapshot) : POD_CAPABILITIES;
  const lostBefore = impact(withHostsAssumedDown(snapshot, alreadyDown), [], POD_CAPABILITIES).filter(
    ({ works }) => works === false,
  );
  const isExcused = ({ capability }: CapabilityPrediction): boolean =>
    ['dns-pods', 'webhooks'].includes(capability) &&
    (lostBefore.some((one) => one.capability === capability) ||
      isLossExplainedBy({ loses: [capability] }, applied.findings.filter(isAccepted)));
  const predictions = impact(withHostsAssumedDown(snapshot, down), [{ hostsDown: hosts }], wanted).filter(
    (one) => !isExcused(one),
  );
  const afterBoot = snapshot.defects.filter(
    ({ shows }) => shows?.when === 'boot' && shows.hosts.some((host) => hosts.includes(host)),
  );
  // The model does not predict how a configuration mistake in the control plane affects a failover.
  const mistakes = open.filter(
    (one) =>
      isAffected &&
      one.severity === 'mistake' &&
      !one.shows &&
      ![DNS_RULES, WEBHOOK_RULES].some(({ rules }) => one.id in rules),
  );
  return {
    costs: [
      ...describeLostCapabilities(predictions),
      ...afterBoot.map(({ consequence }) => `after a reboot, ${consequence}`),
    ],
    lost: predictions.filter(({ works }) => works === false).length,
    unknown: [
      ...predictions.flatMap(({ works, unread, because }) =>
        works === undefined ? (unread?.length ? unread : because) : [],
      ),
      ...mistakes.map(({ id }) => `the effect of ${id} on a failover: repair it first`),
    ],
    failover: describeSurvivedLoss(predictions),
    failoverMs: failoverMsOf(predictions),
  };
}

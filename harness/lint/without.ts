// Answers `lint --without`: whether the given hosts can be taken down now without harm to the control plane or to any workload.
import { downHosts } from '../domain/down-hosts.ts';
import { type Acceptance, isAcceptedBy, type LintFinding } from '../domain/finding.ts';
import { type DescribedSnapshot, ifRead, isUnread, type SectionName } from '../domain/snapshot.ts';
import { named } from '../util/text.ts';
import { impact, impactOnWorkloads, nodeLossOf } from '../model/impact.ts';
import { exposedWorkloads, type WorkloadLoss } from '../model/pods/workloads.ts';
import type { Prediction } from '../model/prediction.ts';
import {
  capabilitiesOf,
  costsOf,
  defectsAmong,
  failoverMsOf,
  isExplained,
  OF_PODS,
  usualCost,
} from './losses.ts';
import { ON_ONE_NODE } from './cluster/applications.ts';
import { type Applied, RULES } from './index.ts';

export interface WithoutReport {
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
  readonly workloads: readonly ReportedLoss[];
  /** Other hosts that are down, or that have stopped reporting. */
  readonly down: readonly string[];
  /** The reasons why holdfast cannot answer "yes" with certainty. */
  readonly unknown: readonly string[];
}

export interface ReportedLoss extends WorkloadLoss {
  /** If holdfast.yaml accepts this loss, the reason that it gives. */
  readonly accepted?: string;
}

export interface Question {
  readonly hosts: readonly string[];
  readonly applied: Pick<Applied, 'findings' | 'gaps'>;
  readonly accept: readonly Acceptance[];
}

/** The snapshot sections in which rules find dependencies on a worker. All other sections concern only control-plane hosts. */
const OF_WORKERS: readonly (SectionName | undefined)[] = ['nodes', 'clients', 'hosts'];

export function isHarmed({ left, budget }: Pick<WorkloadLoss, 'left' | 'budget'>): boolean {
  return left === 0 || budget !== undefined;
}

export function answerWithout(snapshot: DescribedSnapshot, question: Question): WithoutReport {
  const { hosts, accept } = question;
  const { down, unproven, leaving } = otherHosts(snapshot, hosts);
  const { costs, unknown, failover, failoverMs } = ofCluster(snapshot, question, down);
  const workloads = (impactOnWorkloads(asIfDown(snapshot, down), [{ hostsDown: hosts }]) ?? []).map((one) => {
    const accepted = isHarmed(one) ? acceptanceOf(one.name, accept) : undefined;
    return accepted === undefined ? one : { ...one, accepted };
  });
  const affectsControlPlane = hosts.some((host) => isOfControlPlane(snapshot, host));
  const { pods = { unread: 'applications: not read' }, heartbeats } = snapshot;
  const doubts = [
    ...unknown,
    ...[pods, ifRead(pods)?.budgets ?? []].filter(isUnread).map(({ unread }) => unread),
    ...workloads.flatMap(({ name, preempts }) => (preempts ? `${name} may preempt other workloads` : [])),
    ...(reliesOn(snapshot, question, leaving)
      ? [`${named(leaving)} is cordoned, and may be about to go down too`]
      : []),
    ...(reliesOn(snapshot, question, unproven)
      ? [
          heartbeats && isUnread(heartbeats)
            ? heartbeats.unread
            : `no new heartbeat shows that ${named(unproven)} is alive`,
        ]
      : []),
  ];
  const isNo =
    costs.length > 0 || workloads.some((one: ReportedLoss) => isHarmed(one) && one.accepted === undefined);
  return {
    subject: snapshot.design.name,
    hosts,
    answer: isNo ? 'no' : doubts.length > 0 ? 'cannot tell' : 'yes',
    affectsControlPlane,
    costs,
    ...(affectsControlPlane && costs.length + unknown.length === 0 && { failover, failoverMs }),
    workloads,
    down,
    unknown: [...new Set(doubts)],
  };
}

/** Whether the answer can still change when more heartbeats arrive. */
export function awaitsHeartbeats(snapshot: DescribedSnapshot, question: Question): boolean {
  const { unproven } = otherHosts(snapshot, question.hosts);
  const { awaited = [] } = ifRead(snapshot.heartbeats) ?? {};
  return unproven.some((host) => awaited.includes(host)) && reliesOn(snapshot, question, unproven);
}

function acceptanceOf(where: string, accept: readonly Acceptance[]): string | undefined {
  return accept.find((entry) => isAcceptedBy({ id: ON_ONE_NODE, where }, entry))?.reason;
}

interface Others {
  readonly down: readonly string[];
  /** Nodes that are Ready but have no fresh heartbeat, so they may have died within the last minute. */
  readonly unproven: readonly string[];
  /** Control-plane nodes that are cordoned, and may be about to go down too. */
  readonly leaving: readonly string[];
}

function otherHosts(snapshot: DescribedSnapshot, asked: readonly string[]): Others {
  const { pods, heartbeats, access, unreachable = [] } = snapshot;
  const nodes = (ifRead(pods)?.nodes ?? []).filter(({ name }) => !asked.includes(name));
  const { alive = [], silent = [] } = ifRead(heartbeats) ?? {};
  const inspected = access === 'hosts' ? (ifRead(snapshot.hosts) ?? []).map(({ host }) => host) : [];
  const proven = new Set([...alive, ...inspected.filter((host) => !unreachable.includes(host))]);
  const ready = nodes.flatMap(({ name, isReady }) => (isReady && !proven.has(name) ? name : []));
  const down = [...new Set([...downHosts(snapshot), ...ready.filter((name) => silent.includes(name))])];
  return {
    down: down.filter((host) => !asked.includes(host)),
    unproven: ready.filter((name) => !down.includes(name)),
    leaving: nodes.flatMap(({ name, isCordoned }) =>
      isCordoned && !down.includes(name) && isOfControlPlane(snapshot, name) ? name : [],
    ),
  };
}

function asIfDown(snapshot: DescribedSnapshot, down: readonly string[]): DescribedSnapshot {
  return { ...snapshot, assumedDown: down };
}

/** Whether taking down the hosts would do more harm if these other hosts were down too. */
function reliesOn(snapshot: DescribedSnapshot, question: Question, others: readonly string[]): boolean {
  if (others.length === 0) return false;
  const { hosts, accept } = question;
  const { down } = otherHosts(snapshot, hosts);
  const pods = ifRead(snapshot.pods);
  const [before = 0, after = 0] = [down, [...down, ...others]].map((gone) => {
    const nodes = nodeLossOf(asIfDown(snapshot, gone), [{ hostsDown: hosts }]);
    const harmed = (pods ? exposedWorkloads(pods, nodes) : []).filter(isHarmed);
    const { lost } = ofCluster(snapshot, question, gone, down);
    return harmed.filter(({ name }) => acceptanceOf(name, accept) === undefined).length + lost;
  });
  return after > before;
}

/** If etcd does not run in pods, only the apiservers' --etcd-servers flag shows that a worker hosts an etcd member. */
function isOfControlPlane({ design, programs, nodes }: DescribedSnapshot, host: string): boolean {
  const roles = design.hosts.find(({ name }) => name === host)?.roles ?? [];
  const addresses = [host, ...(ifRead(nodes)?.find(({ name }) => name === host)?.addresses ?? [])];
  const servers = (ifRead(programs) ?? []).flatMap(
    ({ flags }) => flags['etcd-servers']?.split(/[,/[\]]|:\d+(?=,|$)/) ?? [],
  );
  return roles.some((role) => role !== 'node') || addresses.some((address) => servers.includes(address));
}

interface ClusterAnswer extends Pick<WithoutReport, 'costs' | 'unknown'> {
  /** The number of capabilities that would be lost. */
  readonly lost: number;
  readonly failover: string;
  readonly failoverMs: number;
}

/**
 * @param alreadyDown the hosts that are down now. If DNS or webhooks are already lost without them, that loss does not count against the
 * hosts in the question.
 */
function ofCluster(
  read: DescribedSnapshot,
  { hosts, applied, accept }: Question,
  down: readonly string[],
  known = down,
): ClusterAnswer {
  const isAccepted = (finding: LintFinding): boolean => accept.some((entry) => isAcceptedBy(finding, entry));
  const open = applied.findings.filter((finding) => !isAccepted(finding));
  const isAffected = hosts.some((host) => isOfControlPlane(read, host));
  const gaps = applied.gaps.filter(({ section }) => isAffected || OF_WORKERS.includes(section));
  const snapshot = { ...read, defects: defectsAmong(open), gaps };
  const wanted = isAffected ? capabilitiesOf(snapshot) : OF_PODS;
  const lostBefore = impact(asIfDown(snapshot, known), [], OF_PODS).filter(({ works }) => works === false);
  const isExcused = ({ capability }: Prediction): boolean =>
    ['dns-pods', 'webhooks'].includes(capability) &&
    (lostBefore.some((one) => one.capability === capability) ||
      isExplained({ loses: [capability] }, applied.findings.filter(isAccepted)));
  const predictions = impact(asIfDown(snapshot, down), [{ hostsDown: hosts }], wanted).filter(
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
      !['DNS', 'Admission webhooks'].includes(RULES.get(one.id)?.subject ?? ''),
  );
  return {
    costs: [...costsOf(predictions), ...afterBoot.map(({ consequence }) => `after a reboot, ${consequence}`)],
    lost: predictions.filter(({ works }) => works === false).length,
    unknown: [
      ...predictions.flatMap(({ works, unread, because }) =>
        works === undefined ? (unread?.length ? unread : because) : [],
      ),
      ...mistakes.map(({ id }) => `the effect of ${id} on a failover: repair it first`),
    ],
    failover: usualCost(predictions),
    failoverMs: failoverMsOf(predictions),
  };
}

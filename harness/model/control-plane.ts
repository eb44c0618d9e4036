// Predicts the state of the control plane under a fault: which apiservers serve, and which hosts hold the VIP. An answer is true, false, or
// undefined if it is uncertain.
import { failureDetectionMs } from '../config/haproxy/balancer.ts';
import { type Description, type HostPlan, hostsWithRole } from '../domain/description.ts';
import { endpointHostOf, fixedEndpointMachineOf, hasMovingVip } from '../domain/endpoint.ts';
import {
  balancerOfClients,
  balancerPortOf,
  balancerProgramOf,
  etcdHostsUsedBy,
  hasVipHolder,
  isVipRoutedByBgp,
  releaseFactsOf,
  distributionLayoutOf,
} from '../domain/facts.ts';
import type { ComponentPlacement } from '../domain/snapshot.ts';
import type { NonScriptCheck, TrackScript, VrrpInstance } from '../domain/vrrp.ts';
import { sumOfTermsMs, type TimeLimitTerms } from './time-limit.ts';
import { balancerCheckKind, checkedBalancerOn, noticesLostBalancer } from './balancer-checks.ts';
import type { ClusterDamage } from './damage.ts';
import {
  curlCommandsOf,
  type ScriptResultPredictor,
  scriptSucceeds,
  type VipElectionResult,
  possibleVrrpResults,
} from './election.ts';
import { damageAfterGuardsReact } from './guard.ts';
import { possibleLeaseResults } from './lease-election.ts';
import { type EtcdQuorumState, describeQuorum } from './quorum.ts';
import { reroutingTimeMs, answersOfRoutedNodes } from './routers.ts';
import { maxEtcdElectionMs } from './timers.ts';

export type ModelAnswer = boolean | undefined;

/** The predicted effect of a fault on one capability. */
export interface CapabilityOutcome {
  /** Whether the capability works from the end of the transition until the fault is healed. Undefined means that either is possible. */
  readonly works: ModelAnswer;
  /**
   * The time from the injection until the final state must be reached. Until then, a working capability may fail, and a failing capability
   * may still answer pending requests.
   */
  readonly transitionMs: number;
  /** The terms that add up to `transitionMs`. */
  readonly terms: TimeLimitTerms;
  /** The reason for the outcome, as a clause without a full stop. */
  readonly because: string;
  /** The clauses of `because`, if it has several. The first is the main reason. */
  readonly clauses?: readonly string[];
  /** The hosts that still provide the capability. Set only for the capabilities in redundancy.ts. */
  readonly left?: readonly string[];
  /** What could not be read, if the outcome depends on it. */
  readonly unread?: readonly string[];
}

export function createOutcome(
  works: ModelAnswer,
  because: string | readonly string[],
  terms: TimeLimitTerms = [],
): CapabilityOutcome {
  const reason =
    typeof because === 'string' ? { because } : { because: because.join('; '), clauses: because };
  return { works, transitionMs: sumOfTermsMs(terms), terms, ...reason };
}

export interface ControlPlaneState {
  readonly topology: Description;
  /** keepalived's VRRP instances, as they were read before the fault. */
  readonly instances: readonly VrrpInstance[];
  /** The holder of the VIP when the fault was injected. */
  readonly holder: string | undefined;
  /** The host of etcd's leader when the fault was injected, if it is known. */
  readonly etcdLeader?: string | undefined;
  readonly placement?: ComponentPlacement | undefined;
  readonly damage: ClusterDamage;
  readonly quorum: EtcdQuorumState;
  readonly vip: readonly VipElectionResult[];
  /** The possible VIP holders before the guards on the hosts react. */
  readonly vipBeforeGuards: readonly VipElectionResult[];
  /** Whether a host's apiserver serves quorum reads and writes for the clients that can reach it. */
  readonly serves: (master: string) => ModelAnswer;
  /** Whether a keepalived check script succeeds. */
  readonly checkSucceeds: ScriptResultPredictor;
}

export function predictControlPlane(
  topology: Description,
  instances: readonly VrrpInstance[],
  damage: ClusterDamage,
  knownHolder: string | undefined,
  quorum: EtcdQuorumState,
): ControlPlaneState {
  const masters = hostsWithRole(topology, 'master').map(({ name }) => name);
  const isLeased = ['kube-vip', 'Talos'].includes(topology.cluster.vip.by);
  // If the lease holder is unknown, any control-plane node could be the holder, so the model picks the first.
  const holder = knownHolder ?? (isLeased ? masters[0] : undefined);
  const known = new Map(masters.map((master) => [master, apiserverServes(master, topology, quorum, damage)]));
  const serves = (master: string): ModelAnswer =>
    known.has(master) ? known.get(master) : apiserverServes(master, topology, quorum, damage);
  const checkSucceeds: ScriptResultPredictor = ({ host }, check) =>
    predictCheck({ topology, damage, serves }, host, check);
  const renews = (host: string): ModelAnswer => {
    if (damage.refusesWrites) return false;
    if (!topology.cluster.vip.lease?.isThroughService) return serves(host);
    return anyAnswerTrue(masters.map((master) => damage.linked(host, master) && serves(master)));
  };
  const fixed = fixedEndpointMachineOf(topology);
  const outcomes = (left: ClusterDamage): readonly VipElectionResult[] => {
    // An address that never moves is modelled as a VIP with one possible holder.
    if (fixed !== undefined) return [{ masters: [], holders: left.runs(fixed) ? [fixed] : [] }];
    return isLeased && holder !== undefined
      ? possibleLeaseResults(masters, holder, left, renews)
      : possibleVrrpResults(instances, left, holder, checkSucceeds);
  };
  const guarded = damageAfterGuardsReact(topology, damage);
  const vip = outcomes(guarded);
  return {
    topology,
    instances,
    holder,
    damage,
    quorum,
    vip,
    vipBeforeGuards: guarded === damage ? vip : outcomes(damage),
    serves,
    checkSucceeds,
  };
}

/**
 * An apiserver needs an etcd member that has a leader. If it also reaches members without a leader, the outcome is uncertain, because its
 * etcd client does not check for a leader. If it is unknown which members the apiserver uses, all members must be able to serve.
 */
function apiserverServes(
  master: string,
  topology: Description,
  quorum: EtcdQuorumState,
  damage: ClusterDamage,
): ModelAnswer {
  if (!damage.runsProcess(master, 'kube-apiserver')) return false;
  const withoutEtcd = releaseFactsOf(topology).readsNeedQuorum ? false : undefined;
  if (quorum.state === 'lost') return withoutEtcd;
  if (quorum.members.length === 0) {
    const isCutOff = topology.hosts.some(({ name }) => damage.runs(name) && !damage.linked(master, name));
    return isCutOff ? undefined : true;
  }
  const asked = etcdHostsUsedBy(topology, master);
  const reached = quorum.alive.filter(
    (member) => (asked?.includes(member) ?? true) && damage.linked(master, member),
  );
  const useful = reached.filter((member) => quorum.serving.includes(member));
  if (useful.length === 0) return withoutEtcd;
  const isImpaired = [master, ...reached].some((host) => damage.impairment(host) !== undefined);
  if (isImpaired || quorum.mayHaveImpairedLeader || quorum.state === 'possible') return undefined;
  if (!asked && useful.length < quorum.members.length) return undefined;
  return useful.length === reached.length ? true : undefined;
}

function predictCheck(
  { topology, damage, serves }: Pick<ControlPlaneState, 'topology' | 'damage' | 'serves'>,
  host: string,
  check: TrackScript | NonScriptCheck,
): ModelAnswer {
  if ('cannotStart' in check) return check.cannotStart !== 'carriage return in argument';
  const balancer = checkedBalancerOn(topology, host);
  const kind = balancer ? balancerCheckKind(check, balancer) : 'unknown';
  const lost = lostBalancerOn(topology, damage, host);
  const isNoticed = lost ? noticesLostBalancer(kind, lost.how === 'paused') : false;
  if (isNoticed !== false) return isNoticed === undefined ? undefined : false;
  if ('kind' in check) return true;
  if (kind === 'answer') return worksThroughBalancer(topology, damage, host, serves);
  if (kind === 'request' || checksBalancerProcess(check)) return true;
  if (kind === 'connection' && curlCommandsOf(check).length === 0) return true;
  if (checksBalancerPort(topology, check) && kind === 'unknown')
    return scriptSucceeds(check, worksThroughBalancer(topology, damage, host, serves), true);
  // A separate balancer host runs nothing else of the cluster that a fault could break.
  if (!hostsWithRole(topology, 'master').some(({ name }) => name === host)) return true;
  return scriptSucceeds(check, serves(host), damage.runsProcess(host, 'kube-apiserver'));
}

/** Returns how a fault took down the HAProxy or nginx that serves the VIP on a host, or undefined if no fault did. */
export function lostBalancerOn(
  topology: Description,
  damage: ClusterDamage,
  host: string,
): ReturnType<ClusterDamage['lostProcess']> {
  const program = balancerProgramOf(topology);
  return program && damage.lostProcess(host, program);
}

function checksBalancerProcess({ command, content = '' }: TrackScript): boolean {
  return /\b(killall -0|pkill -0|pidof|pgrep|is-active|ps)\b[^\n]*\b(haproxy|nginx)\b/.test(
    `${command}\n${content}`,
  );
}

function checksBalancerPort(topology: Description, { command, content = '' }: TrackScript): boolean {
  return (
    topology.cluster.balancer !== undefined && `${command}${content}`.includes(`:${balancerPortOf(topology)}`)
  );
}

/** Whether the balancer on a host serves clients. Once it has noticed which apiservers are down, one working apiserver is enough. */
function worksThroughBalancer(
  topology: Description,
  damage: ClusterDamage,
  host: string,
  answers: (master: string) => ModelAnswer,
): ModelAnswer {
  if (lostBalancerOn(topology, damage, host)) return false;
  const reached = hostsBehindBalancer(topology).filter(({ name }) => damage.linked(host, name));
  const isKept = reached.some(({ name }) => answers(name) !== true && acceptsConnections(name, damage));
  const answer = anyAnswerTrue(reached.map(({ name }) => answers(name)));
  return answer === true && isKept && topology.cluster.balancer?.hungMs === 'never' ? undefined : answer;
}

function hostsBehindBalancer(topology: Description): readonly HostPlan[] {
  const servers = topology.cluster.balancer?.servers;
  return hostsWithRole(topology, 'master').filter(({ name }) => servers?.includes(name) ?? true);
}

/** The kernel still accepts connections for a paused process, and on a frozen host. */
function acceptsConnections(master: string, damage: ClusterDamage): boolean {
  if (damage.isFrozen(master)) return true;
  const lost = damage.lostProcess(master, 'kube-apiserver');
  return damage.runs(master) && (lost === undefined || lost.how === 'paused');
}

/** Returns how long etcd may be without a leader. Any lost member may have been the leader. */
export function maxDatastoreElectionMs(plane: ControlPlaneState): number {
  const { quorum, topology } = plane;
  if (quorum.members.length === 0) return nonEtcdElectionMs(plane);
  return quorum.serving.length === quorum.members.length ? 0 : maxEtcdElectionMs(topology);
}

/**
 * Returns the election time of a datastore other than etcd that runs on the control-plane nodes, or 0 if it needs no election
 * (test/fixtures/runs/cases/dqlite-elects-a-leader.jsonl.gz).
 */
function nonEtcdElectionMs({ topology, damage }: ControlPlaneState): number {
  const masters = hostsWithRole(topology, 'master').map(({ name }) => name);
  const isWhole = masters.every(
    (one) => damage.runs(one) && masters.every((other) => damage.linked(one, other)),
  );
  return isWhole ? 0 : (distributionLayoutOf(topology).storeElectionMs ?? 0);
}

export function describeDatastoreState(plane: ControlPlaneState): string {
  const elects = plane.quorum.members.length === 0 && nonEtcdElectionMs(plane) > 0;
  return elects
    ? 'the datastore on the control-plane nodes may elect a leader'
    : describeQuorum(plane.quorum);
}

/** Returns how long a balancer or router may keep sending clients to an apiserver that does not serve. */
export function balancerDetectionMs({ topology, damage, vip, serves }: ControlPlaneState): number {
  if (isVipRoutedByBgp(topology)) return reroutingTimeMs({ topology, damage }, serves);
  const balancer = balancerOfClients(topology);
  const notServing = hostsBehindBalancer(topology).filter(({ name }) => serves(name) !== true);
  if (!balancer || notServing.length === 0) return 0;
  const noticeMs = failureDetectionMs(balancer);
  const { hungMs = noticeMs } = balancer;
  const balancing = vip
    .flatMap(({ holders }) => holders)
    .filter((holder) => damage.linked(topology.observer.name, holder));
  const isHung = notServing.some(
    ({ name }) => acceptsConnections(name, damage) && balancing.some((host) => damage.linked(host, name)),
  );
  // If the balancer never notices a hung apiserver, `worksThroughBalancer` leaves the outcome uncertain instead.
  return isHung && hungMs !== 'never' ? hungMs : noticeMs;
}

/**
 * Whether a request from the observer through the VIP succeeds.
 * @param vip the possible VIP holders. Default: the holders after all transitions.
 */
export function worksThroughVip(
  plane: ControlPlaneState,
  answers: (holder: string) => ModelAnswer,
  vip: readonly VipElectionResult[] = plane.vip,
): ModelAnswer {
  if (!hasVipHolder(plane.topology) && hasMovingVip(plane.topology))
    return worksThroughExternalBalancer(plane, answers);
  return unanimousAnswer(
    vip.map(({ holders }) => {
      const reached = answersOfReachableHolders(plane, holders, answers);
      const answer = unanimousAnswer(reached);
      // With two holders, the last gratuitous ARP decides which holder clients reach, and connections break whenever that changes.
      return reached.length > 1 && answer === true ? undefined : answer;
    }),
  );
}

/** Returns, for each VIP holder that clients can reach, whether it serves them. */
export function answersOfReachableHolders(
  { topology, damage }: ControlPlaneState,
  holders: readonly string[],
  answers: (master: string) => ModelAnswer,
): readonly ModelAnswer[] {
  return holders
    .filter((host) => damage.linked(topology.observer.name, host))
    .map((host) =>
      balancerOfClients(topology) ? worksThroughBalancer(topology, damage, host, answers) : answers(host),
    );
}

/** An unknown load balancer may choose any control-plane node, so the outcome is certain only if all agree. */
function worksThroughExternalBalancer(
  { topology, damage }: ControlPlaneState,
  answers: (master: string) => ModelAnswer,
): ModelAnswer {
  if (isVipRoutedByBgp(topology)) return unanimousAnswer(answersOfRoutedNodes({ topology, damage }, answers));
  return unanimousAnswer(
    hostsWithRole(topology, 'master').map(({ name }) => {
      const answer = answers(name);
      return answer === true && !damage.linked(topology.observer.name, name) ? undefined : answer;
    }),
  );
}

/** Returns the answer that all answers share, undefined if they differ, and false if the list is empty. */
export function unanimousAnswer(answers: readonly ModelAnswer[]): ModelAnswer {
  if (answers.length === 0) return false;
  return answers.every((answer) => answer === answers[0]) ? answers[0] : undefined;
}

/** Returns true if any answer is true, false if all answers are false, and otherwise undefined. */
export function anyAnswerTrue(answers: readonly ModelAnswer[]): ModelAnswer {
  if (answers.includes(true)) return true;
  return answers.every((answer) => answer === false) ? false : undefined;
}

/** Describes why requests to the VIP can fail. */
export function describeVipHolderProblem(plane: ControlPlaneState): string {
  const { vip, damage, topology } = plane;
  const only = endpointHostOf(topology)?.name;
  if (only !== undefined && !(damage.runs(only) && damage.linked(topology.observer.name, only)))
    return `${only} cannot be reached`;
  if (only !== undefined && lostBalancerOn(topology, damage, only))
    return `the load balancer on ${only} does not work`;
  if (!hasVipHolder(topology)) {
    const notServing = hostsWithRole(topology, 'master').flatMap(({ name }) =>
      plane.serves(name) ? [] : [name],
    );
    return `${notServing.join(' and ') || 'some control-plane node'} may not be serving requests`;
  }
  const all = [...new Set(vip.flatMap(({ holders }) => holders))];
  const reached = all.filter((host) => damage.linked(topology.observer.name, host));
  if (all.length === 0) return 'no host can hold it';
  if (reached.length === 0) return `${all.join(' and ')} cannot be reached`;
  if (reached.every((host) => lostBalancerOn(topology, damage, host)))
    return `the load balancer on ${reached.join(' and ')} does not work`;
  const isSure = vip.every(({ holders }) => reached.every((host) => holders.includes(host)));
  const hosts = isSure ? `${reached.join(' and ')} both hold it` : 'more than one host may hold it';
  return vip.some(({ holders }) => holders.filter((host) => reached.includes(host)).length > 1)
    ? `${hosts}, and requests reach the one that sent the last gratuitous ARP`
    : `${reached.join(' or ')} may not be serving requests`;
}

// Predicts each capability that a run measures, for one state of the control plane. quorum.ts, election.ts and timers.ts model the
// behaviour of the individual programs.
import { type Description, type HostRole, hostsWithRole } from '../domain/description.ts';
import {
  balancerProgramOf,
  usesOnlyLocalEtcdMember,
  etcdHostsUsedBy,
  hasVipHolder,
  vipHolderLease,
  isApiServedByVipHolder,
} from '../domain/facts.ts';
import { slowestTerms, limitTerm, type TimeLimitTerms } from './time-limit.ts';
import {
  unanimousAnswer,
  type ModelAnswer,
  anyAnswerTrue,
  balancerDetectionMs,
  type ControlPlaneState,
  maxDatastoreElectionMs,
  describeVipHolderProblem,
  type CapabilityOutcome,
  createOutcome,
  describeDatastoreState,
  worksThroughVip,
} from './control-plane.ts';
import type { VipElectionResult } from './election.ts';
import { GUARD_STOP_DELAY_MS, whyGuardStopsKeepalived } from './guard.ts';
import { quorumClauses, describeQuorum } from './quorum.ts';
import { describeSilentMemberUse } from './silence.ts';
import {
  MAX_ETCD_CHECK_DELAY_MS,
  ETCD_CLIENT_TIMEOUT_MS,
  maxEtcdElectionMs,
  etcdShutdownMs,
  leaderElectionTimes,
} from './timers.ts';
import { predictVipMove, vipMoveSeenByClients } from './vip-move.ts';
import {
  canSchedule,
  dnsFromNodeOutcome,
  leaderChangeTerms,
  leaderChangeMs,
  NEW_POD_CAPABILITY,
  newPodOutcome,
  serviceThroughNodeOutcome,
  workerNames,
} from './workload.ts';

type MeasuredCapability = readonly [name: string, outcomeIn: (plane: ControlPlaneState) => CapabilityOutcome];

export function measuredCapabilities(topology: Description): readonly MeasuredCapability[] {
  const observer = topology.observer.name;
  const names = (role: HostRole): string[] => hostsWithRole(topology, role).map(({ name }) => name);
  const capabilities: MeasuredCapability[] = [
    ['api', apiOutcome],
    ['api-read', apiOutcome],
    ['api-read-cached', cachedReadOutcome],
    ['api-write', writeOutcome],
    ['api-watch', watchOutcome],
  ];
  if (hasVipHolder(topology)) capabilities.push(['vip', vipOutcome], ['vip-unique', singleVipHolderOutcome]);
  for (const host of names('master')) {
    capabilities.push([`apiserver ${host}`, (plane) => apiserverOutcome(host, plane)]);
  }
  for (const host of names('etcd'))
    capabilities.push([`etcd ${host}`, (plane) => etcdMemberOutcome(host, plane)]);
  capabilities.push(['scheduling', schedulingOutcome]);
  capabilities.push([NEW_POD_CAPABILITY, (plane) => newPodOutcome(plane, writeOutcome(plane))]);
  if (topology.cluster.hasWorkload && names('node').length > 0) {
    for (const node of names('node')) {
      capabilities.push([`service ${node}`, (plane) => serviceThroughNodeOutcome(node, observer, plane)]);
      capabilities.push([`service-from ${node}`, (plane) => serviceThroughNodeOutcome(node, node, plane)]);
    }
    capabilities.push(['service', serviceOnAnyNodeOutcome]);
  }
  if ((topology.dns ?? 'none') !== 'none') {
    for (const node of names('node'))
      capabilities.push([`dns-from ${node}`, (plane) => dnsFromNodeOutcome(node, plane)]);
  }
  return capabilities;
}

const ETCD_CHECK_TERMS = limitTerm("the apiserver's check of etcd", MAX_ETCD_CHECK_DELAY_MS);
const SILENT_MEMBER_TIMEOUT_TERMS = limitTerm(
  'the apiserver gives up a silent etcd member',
  ETCD_CLIENT_TIMEOUT_MS,
);
const ETCD_ELECTION_TERM_NAME = 'election of etcd (4 × election timeout)';
const ETCD_ALARM_REASON = 'etcd refuses every write until its alarm is disarmed';

/** Returns the answer after the guards on the hosts have reacted, and the guards' reaction time if they change the answer. */
function answerAfterGuardsReact(
  { vip, vipBeforeGuards }: ControlPlaneState,
  answerOf: (vip: readonly VipElectionResult[]) => ModelAnswer,
): { readonly answer: ModelAnswer; readonly guards: TimeLimitTerms } {
  const answer = answerOf(vip);
  return {
    answer,
    guards:
      answerOf(vipBeforeGuards) === answer
        ? []
        : limitTerm('the guard stops keepalived', GUARD_STOP_DELAY_MS),
  };
}

/** Predicts requests through the VIP that need etcd: quorum reads, writes and /readyz. */
export function apiOutcome(plane: ControlPlaneState): CapabilityOutcome {
  const { answer, guards } = answerAfterGuardsReact(plane, (vip) =>
    worksThroughVip(plane, (host) => plane.serves(host), vip),
  );
  if (plane.quorum.state === 'lost')
    return createOutcome(answer, quorumClauses(plane.quorum), ETCD_CHECK_TERMS);
  const move = vipMoveSeenByClients(plane);
  const because = [
    move.because,
    ...(answer === true ? [] : [describeVipHolderProblem(plane)]),
    describeDatastoreState(plane),
    ...describeSilentMemberUse(plane),
  ];
  const notice =
    answer === false
      ? []
      : slowestTerms(
          etcdFailoverTerms(plane),
          unreachableMemberTerms(apiserversUsedByClients(plane), plane),
          balancerDetectionTerms(plane, move.terms),
        );
  return createOutcome(answer, because, slowestTerms(move.terms, guards, notice));
}

/**
 * The timeout of nginx begins only when a worker process sends a client to the lost server, and each worker does so separately
 * (test/fixtures/runs/cases/nginx-tries-late.jsonl.gz).
 */
const NGINX_FIRST_ATTEMPT_TERMS = limitTerm('first attempt of nginx on the lost server', 1_000);

/** HAProxy checks its servers on every host all the time. nginx learns only from its clients, so a new holder begins after the takeover. */
function balancerDetectionTerms(plane: ControlPlaneState, move: TimeLimitTerms): TimeLimitTerms {
  const ms = balancerDetectionMs(plane);
  const setting = 'health checks of the balancer';
  return balancerProgramOf(plane.topology) === 'nginx' && ms > 0
    ? [
        ...slowestTerms(move, NGINX_FIRST_ATTEMPT_TERMS),
        ...limitTerm('proxy_connect_timeout of nginx', ms, setting),
      ]
    : limitTerm('health checks of the balancer', ms, setting);
}

/** Unlike reads, writes need etcd's quorum in every Kubernetes release. */
function writeOutcome(plane: ControlPlaneState): CapabilityOutcome {
  if (plane.damage.refusesWrites) return createOutcome(false, ETCD_ALARM_REASON);
  const api = apiOutcome(plane);
  return plane.quorum.state === 'lost' ? { ...api, works: false } : api;
}

/** The watch probe measures how long a newly written object takes to arrive, so it depends on writes. */
function watchOutcome(plane: ControlPlaneState): CapabilityOutcome {
  if (plane.damage.refusesWrites)
    return createOutcome(undefined, `${ETCD_ALARM_REASON}, so that nothing changes`);
  return apiOutcome(plane);
}

/** Cached reads need no etcd, but without etcd the apiserver fails its liveness probe and is restarted. */
function cachedReadOutcome(plane: ControlPlaneState): CapabilityOutcome {
  const api = apiOutcome(plane);
  if (api.works !== false) return api;
  const answer = worksThroughVip(plane, (host) => {
    if (!plane.damage.runsProcess(host, 'kube-apiserver')) return false;
    return plane.serves(host) === true ? true : undefined;
  });
  if (answer === false) return api;
  const because = `apiservers answer from their cache until they are restarted; ${api.because}`;
  return { ...api, works: undefined, because };
}

function vipOutcome(plane: ControlPlaneState): CapabilityOutcome {
  const { answer, guards } = answerAfterGuardsReact(plane, (vip) =>
    unanimousAnswer(vip.map(({ holders }) => holders.length > 0)),
  );
  const move = predictVipMove(plane);
  const because =
    answer === true
      ? move.because
      : `no running ${vipManagerName(plane)} can take the VIP${describeGuardActions(plane)}`;
  return createOutcome(answer, because, slowestTerms(guards, move.leavesGap ? move.terms : []));
}

function vipManagerName({ topology }: ControlPlaneState): string {
  return topology.cluster.vip.by;
}

/** Returns a text such as "; the guard stops keepalived: m1 reaches no other host", or an empty string if no guard acts. */
function describeGuardActions({ topology, damage }: ControlPlaneState): string {
  const reasons = hostsWithRole(topology, 'master').flatMap(
    ({ name }) => whyGuardStopsKeepalived(topology, damage, name) ?? [],
  );
  return reasons.length === 0 ? '' : `; the guard stops keepalived: ${reasons.join(', ')}`;
}

function singleVipHolderOutcome(plane: ControlPlaneState): CapabilityOutcome {
  const { answer, guards } = answerAfterGuardsReact(plane, (vip) =>
    unanimousAnswer(vip.map(({ holders }) => holders.length <= 1)),
  );
  if (answer === true) {
    const elected = vipHolderLease(plane.topology)
      ? 'only the holder of the lease has the VIP'
      : "all hosts that can hold the VIP receive each other's adverts, so only one is elected";
    const because = `${elected}${describeGuardActions(plane)}`;
    return createOutcome(answer, because, guards);
  }
  const several = plane.vip.map(({ holders }) => holders).find((holders) => holders.length > 1) ?? [];
  const left = plane.vip.flatMap(({ holders, masters }) => holders.filter((host) => !masters.includes(host)));
  const why =
    left.length > 0
      ? `${left[0]} keeps the address because its ${vipManagerName(plane)} hangs or is gone, while another host takes it over`
      : `${several.join(' and ')} do not receive each other's adverts, so each becomes master`;
  return createOutcome(answer, why, slowestTerms(predictVipMove(plane).terms, guards));
}

function apiserverOutcome(host: string, plane: ControlPlaneState): CapabilityOutcome {
  const { damage, topology } = plane;
  if (!damage.linked(topology.observer.name, host)) return createOutcome(false, `${host} is unreachable`);
  if (!damage.runsProcess(host, 'kube-apiserver')) {
    return createOutcome(false, `no apiserver is running on ${host}`);
  }
  const needs = usesOnlyLocalEtcdMember(topology, host) ? 'its local etcd member' : 'etcd';
  const because = `the apiserver on ${host} needs ${needs}; ${describeDatastoreState(plane)}`;
  const answer = plane.serves(host);
  return createOutcome(
    answer,
    because,
    answer === false
      ? ETCD_CHECK_TERMS
      : slowestTerms(etcdFailoverTerms(plane), unreachableMemberTerms([host], plane)),
  );
}

function etcdMemberOutcome(host: string, plane: ControlPlaneState): CapabilityOutcome {
  const { damage, topology, quorum } = plane;
  // An alarm also makes the member's health check fail (etcd, server/etcdserver/api/etcdhttp).
  if (damage.refusesWrites) return createOutcome(false, ETCD_ALARM_REASON);
  if (!damage.runsProcess(host, 'etcd') || !damage.linked(topology.observer.name, host)) {
    return createOutcome(false, `${host} is down or unreachable`);
  }
  // Every member's health check waits for the leader, and the impaired member may be the leader.
  const isImpaired = quorum.alive.some((member) => damage.impairment(member) !== undefined);
  const certain = quorum.state === 'possible' || isImpaired ? undefined : true;
  const answer = quorum.serving.includes(host) ? certain : false;
  return createOutcome(answer, describeQuorum(quorum), [
    ...limitTerm('shutdown of the member', memberShutdownDelayMs(plane)),
    ...limitTerm(ETCD_ELECTION_TERM_NAME, maxDatastoreElectionMs(plane), 'election-timeout of etcd'),
  ]);
}

function schedulingOutcome(plane: ControlPlaneState): CapabilityOutcome {
  if (plane.damage.refusesWrites) return createOutcome(false, ETCD_ALARM_REASON);
  const answer = canSchedule(plane);
  const quorum = describeDatastoreState(plane);
  if (answer !== true) {
    const because = `scheduling needs a scheduler and a controller-manager that can write to the API; ${quorum}`;
    return createOutcome(answer, because);
  }
  const changeMs = leaderChangeMs(plane);
  const { durationMs, lookMs } = leaderElectionTimes(plane.topology);
  const times =
    changeMs === Infinity
      ? 'its lease'
      : `the lease duration of ${durationMs / 1000} s and two retry periods of up to ${lookMs / 1000} s`;
  const because =
    changeMs === 0
      ? `all schedulers and controller-managers work; ${quorum}`
      : `a leader may be lost; another one takes over after ${times}; ${quorum}`;
  return createOutcome(answer, because, [...leaderChangeTerms(plane), ...etcdFailoverTerms(plane)]);
}

/** The Service works if it works through any node, as it would for a client that tries all nodes. */
function serviceOnAnyNodeOutcome(plane: ControlPlaneState): CapabilityOutcome {
  const nodes = workerNames(plane).map((node) =>
    serviceThroughNodeOutcome(node, plane.topology.observer.name, plane),
  );
  const serving = nodes.filter(({ works }) => works === true);
  const best = serving.toSorted((one, other) => one.transitionMs - other.transitionMs)[0];
  if (best) return best;
  return createOutcome(
    anyAnswerTrue(nodes.map(({ works }) => works)),
    nodes.map(({ because }) => because).join('; '),
  );
}

/**
 * Returns how long the election is delayed by a clean shutdown: an etcd leader exits only some time after its host has stopped responding.
 */
function memberShutdownDelayMs({ quorum, damage, topology }: ControlPlaneState): number {
  const isShuttingDown = (host: string): boolean =>
    !damage.runs(host) && damage.lostProcess(host, 'keepalived')?.how === 'stopped';
  return quorum.members.some(isShuttingDown) ? etcdShutdownMs(topology) : 0;
}

/**
 * Returns how long apiservers need to recover from the loss of an etcd member: an election, plus a timeout if the member did not close its
 * connections.
 */
function etcdFailoverTerms(plane: ControlPlaneState): TimeLimitTerms {
  const { quorum, damage, topology, etcdLeader } = plane;
  if (quorum.members.length === 0)
    return limitTerm('election of the datastore', maxDatastoreElectionMs(plane));
  // Without a quorum, switching to another member does not help.
  if (quorum.state === 'lost' || quorum.serving.length === quorum.members.length) return [];
  // With stacked etcd, apiservers use only their local member and cannot switch.
  const masters = hostsWithRole(topology, 'master');
  if (masters.every(({ name }) => etcdHostsUsedBy(topology, name)?.length === 1)) {
    const keepsLeader = quorum.state === 'kept' && quorum.serving.some((member) => member === etcdLeader);
    return keepsLeader
      ? []
      : limitTerm(ETCD_ELECTION_TERM_NAME, maxEtcdElectionMs(topology), 'election-timeout of etcd');
  }
  const hasClosedConnections = quorum.members.every((member) => {
    const how = damage.lostProcess(member, 'etcd')?.how ?? 'killed';
    return (
      quorum.serving.includes(member) ||
      (damage.runs(member) && !quorum.alive.includes(member) && how !== 'paused')
    );
  });
  return [
    ...limitTerm(ETCD_ELECTION_TERM_NAME, maxEtcdElectionMs(topology), 'election-timeout of etcd'),
    ...(hasClosedConnections ? [] : SILENT_MEMBER_TIMEOUT_TERMS),
  ];
}

function apiserversUsedByClients({ topology, vip }: ControlPlaneState): readonly string[] {
  const isDirect = isApiServedByVipHolder(topology);
  return isDirect
    ? vip.flatMap(({ holders }) => holders)
    : hostsWithRole(topology, 'master').map(({ name }) => name);
}

/**
 * Adds the time for which an apiserver keeps sending requests to an etcd member that it no longer reaches
 * (test/fixtures/runs/cases/apiserver-cut-from-one-member.jsonl.gz).
 */
function unreachableMemberTerms(
  masters: readonly string[],
  { topology, damage, quorum, serves }: ControlPlaneState,
): TimeLimitTerms {
  const hasCutMember = (master: string): boolean =>
    (etcdHostsUsedBy(topology, master) ?? quorum.members).some((member) => !damage.linked(master, member));
  return masters.some((master) => serves(master) === true && hasCutMember(master))
    ? SILENT_MEMBER_TIMEOUT_TERMS
    : [];
}

// Predicts each capability that a run measures, for one state of the control plane. quorum.ts, election.ts and timers.ts model the
// behaviour of the individual programs.
import { type Description, type HostRole, hostsWithRole } from '../domain/description.ts';
import {
  asksOwnMemberOnly,
  etcdMembersOf,
  hasVipHolder,
  holderLease,
  isServedByHolder,
} from '../domain/facts.ts';
import { slowest, term, type Terms } from './budget.ts';
import {
  agreed,
  type Answer,
  anyOf,
  balancerMs,
  type ControlPlane,
  electionWithin,
  holdersInWords,
  type Outcome,
  outcome,
  storeInWords,
  throughVip,
} from './control-plane.ts';
import type { VipOutcome } from './election.ts';
import { GUARD_NOTICE_MS, guardStops } from './guard.ts';
import { quorumClauses, quorumInWords } from './quorum.ts';
import {
  ETCD_CHECK_MS,
  ETCD_CLIENT_GIVES_UP_MS,
  etcdElectionMs,
  etcdShutdownMs,
  leaseTimes,
} from './timers.ts';
import { moveOf, moveOfClients } from './vip-move.ts';
import {
  canSchedule,
  dnsFrom,
  leaderChange,
  leaderChangeMs,
  NEW_POD,
  newPodOutcome,
  serviceOn,
  workloadNodes,
} from './workload.ts';

type Capability = readonly [name: string, outcomeIn: (plane: ControlPlane) => Outcome];

export function measuredCapabilities(topology: Description): readonly Capability[] {
  const observer = topology.observer.name;
  const names = (role: HostRole): string[] => hostsWithRole(topology, role).map(({ name }) => name);
  const capabilities: Capability[] = [
    ['api', apiOutcome],
    ['api-read', apiOutcome],
    ['api-read-cached', cachedOutcome],
    ['api-write', writeOutcome],
    ['api-watch', watchOutcome],
  ];
  if (hasVipHolder(topology)) capabilities.push(['vip', vipOutcome], ['vip-unique', uniqueOutcome]);
  for (const host of names('master')) {
    capabilities.push([`apiserver ${host}`, (plane) => apiserverOutcome(host, plane)]);
  }
  for (const host of names('etcd')) capabilities.push([`etcd ${host}`, (plane) => etcdOutcome(host, plane)]);
  capabilities.push(['scheduling', schedulingOutcome]);
  capabilities.push([NEW_POD, (plane) => newPodOutcome(plane, writeOutcome(plane))]);
  if (topology.cluster.hasWorkload && names('node').length > 0) {
    for (const node of names('node')) {
      capabilities.push([`service ${node}`, (plane) => serviceOn(node, observer, plane)]);
      capabilities.push([`service-from ${node}`, (plane) => serviceOn(node, node, plane)]);
    }
    capabilities.push(['service', serviceAsAWhole]);
  }
  if ((topology.dns ?? 'none') !== 'none') {
    for (const node of names('node'))
      capabilities.push([`dns-from ${node}`, (plane) => dnsFrom(node, plane)]);
  }
  return capabilities;
}

const ETCD_CHECK = term("the apiserver's check of etcd", ETCD_CHECK_MS);
const SILENT_MEMBER = term('the apiserver gives up a silent etcd member', ETCD_CLIENT_GIVES_UP_MS);
const ELECTION = 'election of etcd (4 × election timeout)';
const REFUSES_WRITES = 'etcd refuses every write until its alarm is disarmed';

/** Returns the answer after the guards on the hosts have reacted, and the guards' reaction time if they change the answer. */
function afterGuards(
  { vip, vipBeforeGuards }: ControlPlane,
  answerOf: (vip: readonly VipOutcome[]) => Answer,
): { readonly answer: Answer; readonly guards: Terms } {
  const answer = answerOf(vip);
  return {
    answer,
    guards: answerOf(vipBeforeGuards) === answer ? [] : term('the guard stops keepalived', GUARD_NOTICE_MS),
  };
}

/** Predicts requests through the VIP that need etcd: quorum reads, writes and /readyz. */
function apiOutcome(plane: ControlPlane): Outcome {
  const { answer, guards } = afterGuards(plane, (vip) =>
    throughVip(plane, (host) => plane.serves(host), vip),
  );
  if (plane.quorum.state === 'lost') return outcome(answer, quorumClauses(plane.quorum), ETCD_CHECK);
  const move = moveOfClients(plane);
  const because = [move.because, ...(answer === true ? [] : [holdersInWords(plane)]), storeInWords(plane)];
  const notice =
    answer === false
      ? []
      : slowest(
          etcdChange(plane),
          cutMember(usedByClients(plane), plane),
          term('health checks of the balancer', balancerMs(plane)),
        );
  return outcome(answer, because, slowest(move.terms, guards, notice));
}

/** Unlike reads, writes need etcd's quorum in every Kubernetes release. */
function writeOutcome(plane: ControlPlane): Outcome {
  if (plane.damage.refusesWrites) return outcome(false, REFUSES_WRITES);
  const api = apiOutcome(plane);
  return plane.quorum.state === 'lost' ? { ...api, works: false } : api;
}

/** The watch probe measures how long a newly written object takes to arrive, so it depends on writes. */
function watchOutcome(plane: ControlPlane): Outcome {
  if (plane.damage.refusesWrites) return outcome(undefined, `${REFUSES_WRITES}, so that nothing changes`);
  return apiOutcome(plane);
}

/** Cached reads need no etcd, but without etcd the apiserver fails its liveness probe and is restarted. */
function cachedOutcome(plane: ControlPlane): Outcome {
  const api = apiOutcome(plane);
  if (api.works !== false) return api;
  const answer = throughVip(plane, (host) => {
    if (!plane.damage.runsProcess(host, 'kube-apiserver')) return false;
    return plane.serves(host) === true ? true : undefined;
  });
  if (answer === false) return api;
  const because = `apiservers answer from their cache until they are restarted; ${api.because}`;
  return { ...api, works: undefined, because };
}

function vipOutcome(plane: ControlPlane): Outcome {
  const { answer, guards } = afterGuards(plane, (vip) =>
    agreed(vip.map(({ holders }) => holders.length > 0)),
  );
  const move = moveOf(plane);
  const because =
    answer === true ? move.because : `no running ${keeperOf(plane)} can take the VIP${guardsInWords(plane)}`;
  return outcome(answer, because, slowest(guards, move.leavesGap ? move.terms : []));
}

function keeperOf({ topology }: ControlPlane): string {
  return topology.cluster.vip.by;
}

/** Returns a text such as "; the guard stops keepalived: m1 reaches no other host", or an empty string if no guard acts. */
function guardsInWords({ topology, damage }: ControlPlane): string {
  const reasons = hostsWithRole(topology, 'master').flatMap(
    ({ name }) => guardStops(topology, damage, name) ?? [],
  );
  return reasons.length === 0 ? '' : `; the guard stops keepalived: ${reasons.join(', ')}`;
}

function uniqueOutcome(plane: ControlPlane): Outcome {
  const { answer, guards } = afterGuards(plane, (vip) =>
    agreed(vip.map(({ holders }) => holders.length <= 1)),
  );
  if (answer === true) {
    const elected = holderLease(plane.topology)
      ? 'only the holder of the lease has the VIP'
      : "all hosts that can hold the VIP receive each other's adverts, so only one is elected";
    const because = `${elected}${guardsInWords(plane)}`;
    return outcome(answer, because, guards);
  }
  const several = plane.vip.map(({ holders }) => holders).find((holders) => holders.length > 1) ?? [];
  const left = plane.vip.flatMap(({ holders, masters }) => holders.filter((host) => !masters.includes(host)));
  const why =
    left.length > 0
      ? `${left[0]} keeps the address because its ${keeperOf(plane)} hangs or is gone, while another host takes it over`
      : `${several.join(' and ')} do not receive each other's adverts, so each becomes master`;
  return outcome(answer, why, slowest(moveOf(plane).terms, guards));
}

function apiserverOutcome(host: string, plane: ControlPlane): Outcome {
  const { damage, topology } = plane;
  if (!damage.linked(topology.observer.name, host)) return outcome(false, `${host} is unreachable`);
  if (!damage.runsProcess(host, 'kube-apiserver')) {
    return outcome(false, `no apiserver is running on ${host}`);
  }
  const needs = asksOwnMemberOnly(topology, host) ? 'its local etcd member' : 'etcd';
  const because = `the apiserver on ${host} needs ${needs}; ${storeInWords(plane)}`;
  const answer = plane.serves(host);
  return outcome(
    answer,
    because,
    answer === false ? ETCD_CHECK : slowest(etcdChange(plane), cutMember([host], plane)),
  );
}

function etcdOutcome(host: string, plane: ControlPlane): Outcome {
  const { damage, topology, quorum } = plane;
  // An alarm also makes the member's health check fail (etcd, server/etcdserver/api/etcdhttp).
  if (damage.refusesWrites) return outcome(false, REFUSES_WRITES);
  if (!damage.runsProcess(host, 'etcd') || !damage.linked(topology.observer.name, host)) {
    return outcome(false, `${host} is down or unreachable`);
  }
  // Every member's health check waits for the leader, and the impaired member may be the leader.
  const isImpaired = quorum.alive.some((member) => damage.impairment(member) !== undefined);
  const certain = quorum.state === 'possible' || isImpaired ? undefined : true;
  const answer = quorum.serving.includes(host) ? certain : false;
  return outcome(answer, quorumInWords(quorum), [
    ...term('shutdown of the member', leavingMs(plane)),
    ...term(ELECTION, electionWithin(plane)),
  ]);
}

function schedulingOutcome(plane: ControlPlane): Outcome {
  if (plane.damage.refusesWrites) return outcome(false, REFUSES_WRITES);
  const answer = canSchedule(plane);
  const quorum = storeInWords(plane);
  if (answer !== true) {
    const because = `scheduling needs a scheduler and a controller-manager that can write to the API; ${quorum}`;
    return outcome(answer, because);
  }
  const changeMs = leaderChangeMs(plane);
  const { durationMs, lookMs } = leaseTimes(plane.topology);
  const times =
    changeMs === Infinity
      ? 'its lease'
      : `the lease duration of ${durationMs / 1000} s and two retry periods of up to ${lookMs / 1000} s`;
  const because =
    changeMs === 0
      ? `all schedulers and controller-managers work; ${quorum}`
      : `a leader may be lost; another one takes over after ${times}; ${quorum}`;
  return outcome(answer, because, [...leaderChange(plane), ...etcdChange(plane)]);
}

/** The Service works if it works through any node, as it would for a client that tries all nodes. */
function serviceAsAWhole(plane: ControlPlane): Outcome {
  const nodes = workloadNodes(plane).map((node) => serviceOn(node, plane.topology.observer.name, plane));
  const serving = nodes.filter(({ works }) => works === true);
  const best = serving.toSorted((one, other) => one.transitionMs - other.transitionMs)[0];
  if (best) return best;
  return outcome(anyOf(nodes.map(({ works }) => works)), nodes.map(({ because }) => because).join('; '));
}

/**
 * Returns how long the election is delayed by a clean shutdown: an etcd leader exits only some time after its host has stopped responding.
 */
function leavingMs({ quorum, damage, topology }: ControlPlane): number {
  const isShuttingDown = (host: string): boolean =>
    !damage.runs(host) && damage.lostProcess(host, 'keepalived')?.how === 'stopped';
  return quorum.members.some(isShuttingDown) ? etcdShutdownMs(topology) : 0;
}

/**
 * Returns how long apiservers need to recover from the loss of an etcd member: an election, plus a timeout if the member did not close its
 * connections.
 */
function etcdChange(plane: ControlPlane): Terms {
  const { quorum, damage, topology, etcdLeader } = plane;
  if (quorum.members.length === 0) return term('election of the datastore', electionWithin(plane));
  // Without a quorum, switching to another member does not help.
  if (quorum.state === 'lost' || quorum.serving.length === quorum.members.length) return [];
  // With stacked etcd, apiservers use only their local member and cannot switch.
  const masters = hostsWithRole(topology, 'master');
  if (masters.every(({ name }) => etcdMembersOf(topology, name)?.length === 1)) {
    const keepsLeader = quorum.state === 'kept' && quorum.serving.some((member) => member === etcdLeader);
    return keepsLeader ? [] : term(ELECTION, etcdElectionMs(topology));
  }
  const hasClosedConnections = quorum.members.every((member) => {
    const how = damage.lostProcess(member, 'etcd')?.how ?? 'killed';
    return (
      quorum.serving.includes(member) ||
      (damage.runs(member) && !quorum.alive.includes(member) && how !== 'paused')
    );
  });
  return [...term(ELECTION, etcdElectionMs(topology)), ...(hasClosedConnections ? [] : SILENT_MEMBER)];
}

function usedByClients({ topology, vip }: ControlPlane): readonly string[] {
  const isDirect = isServedByHolder(topology);
  return isDirect
    ? vip.flatMap(({ holders }) => holders)
    : hostsWithRole(topology, 'master').map(({ name }) => name);
}

/**
 * Adds the time for which an apiserver keeps sending requests to an etcd member that it no longer reaches
 * (test/fixtures/runs/cases/apiserver-cut-from-one-member.jsonl.gz).
 */
function cutMember(masters: readonly string[], { topology, damage, quorum, serves }: ControlPlane): Terms {
  const hasCutMember = (master: string): boolean =>
    (etcdMembersOf(topology, master) ?? quorum.members).some((member) => !damage.linked(master, member));
  return masters.some((master) => serves(master) === true && hasCutMember(master)) ? SILENT_MEMBER : [];
}

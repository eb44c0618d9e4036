// Predicts the availability of the test workload's Service and of the cluster DNS. Every node forwards requests to the pods on all nodes,
// by kernel rules that keep working without the API.
import { hostsWithRole } from '../domain/description.ts';
import { hasVipHolder, releaseFactsOf } from '../domain/facts.ts';
import { slowestTerms, limitTerm, type TimeLimitTerms } from './time-limit.ts';
import {
  unanimousAnswer,
  type ModelAnswer,
  anyAnswerTrue,
  type ControlPlaneState,
  maxDatastoreElectionMs,
  type CapabilityOutcome,
  createOutcome,
} from './control-plane.ts';
import { LEADER_ELECTED_PROGRAMS } from './present-damage.ts';
import {
  DEAD_CONNECTION_TIMEOUT_TERMS,
  endpointRemovalTime,
  leaderElectionTimes,
  POD_START_MS,
  LOGAPI_TOLERATION_MS,
} from './timers.ts';

/** The capability to start a new pod that a client creates through the VIP. */
export const NEW_POD_CAPABILITY = 'new-pod';

export function workerNames({ topology }: Pick<ControlPlaneState, 'topology'>): string[] {
  return hostsWithRole(topology, 'node').map(({ name }) => name);
}

/**
 * Predicts requests to the test workload's Service through one node.
 * @param client the observer, or the node itself for requests from a pod on that node
 */
export function serviceThroughNodeOutcome(
  node: string,
  client: string,
  plane: ControlPlaneState,
): CapabilityOutcome {
  const { damage } = plane;
  if (!damage.linked(client, node)) return createOutcome(false, `${node} is unreachable`);
  if (damage.isFrozen(node)) {
    return client === node
      ? createOutcome(false, `nothing on ${node} runs`)
      : createOutcome(undefined, `${node} is frozen, but its kernel still forwards to the other nodes`);
  }
  if (!damage.runs(node)) return createOutcome(false, `${node} is down`);

  const nodes = plane.placement?.logapi ?? workerNames(plane);
  const lost = nodes.filter((one) => !damage.runsProcess(one, 'kubelet'));
  if (damage.refusesPods && lost.length > 0) {
    return createOutcome(
      undefined,
      `the API rejects new pods, so those on ${lost.join(' and ')} are not replaced`,
    );
  }
  const impairedHost = [node, ...nodes].find((one) => damage.impairment(one) !== undefined);
  if (impairedHost !== undefined)
    return createOutcome(undefined, `${impairedHost} is impaired: ${damage.impairment(impairedHost)}`);
  const restarting = nodes.find((one) => damage.restartsPods(one));
  if (restarting !== undefined) return createOutcome(undefined, `the pods on ${restarting} may start again`);
  if (workerNames(plane).every((one) => !damage.runsProcess(one, 'kubelet'))) {
    return createOutcome(undefined, 'no kubelet is running, so all pods eventually become NotReady');
  }
  const cutOffHost = nodes.find((one) => damage.runs(one) && !damage.linked(node, one));
  if (cutOffHost !== undefined) {
    return createOutcome(undefined, `${node} forwards to pods on ${cutOffHost}, which it cannot reach`);
  }
  if (nodes.every((one) => mayBecomeNotReady(one, plane)))
    return outcomeUntilPodsReplaced(node, nodes, plane);
  const silent = nodes.filter((one) => !damage.runs(one));
  if (silent.length === 0)
    return createOutcome(true, `${node} runs and reaches the pods on ${nodes.join(' and ')}`);
  return outcomeUntilEndpointsRemoved(`requests to ${node}`, silent, plane);
}

/** Whether the node's kubelet may stop sending heartbeats, or report that its container runtime is down. */
export function mayBecomeNotReady(node: string, plane: ControlPlaneState): boolean {
  return (
    !POD_STARTING_PROGRAMS.every((program) => plane.damage.runsProcess(node, program)) ||
    !nodeReachesApi(node, plane)
  );
}

/** Returns false only if the node is cut off from a VIP holder, or from every running control-plane node. */
function nodeReachesApi(node: string, { damage, topology, vip }: ControlPlaneState): boolean {
  const holders = vip
    .flatMap((one) => one.holders)
    .filter((host) => damage.linked(topology.observer.name, host));
  const masters = hostsWithRole(topology, 'master').flatMap(({ name }) => (damage.runs(name) ? name : []));
  const isCut = (host: string): boolean => !damage.linked(node, host);
  return !holders.some(isCut) && !(masters.length > 0 && masters.every(isCut));
}

/** If all pods are on nodes that become NotReady, the Service has no endpoints from then until new pods run on another node. */
function outcomeUntilPodsReplaced(
  node: string,
  nodes: readonly string[],
  plane: ControlPlaneState,
): CapabilityOutcome {
  const { topology } = plane;
  const all = `all pods are on ${nodes.join(' and ')}`;
  const hasRoom = workerNames(plane).some((one) => !mayBecomeNotReady(one, plane));
  if (!hasRoom || canSchedule(plane) !== true || !nodeReachesApi(node, plane))
    return createOutcome(undefined, `${all}, and ${node} may not learn of any that replace them`);
  const removed = endpointRemovalTime(topology);
  const stayMs = Math.max(LOGAPI_TOLERATION_MS, releaseFactsOf(topology).podsStayMs);
  const times = `${removed.because}, toleration ${stayMs / 1000} s, start ${POD_START_MS / 1000} s`;
  return createOutcome(
    true,
    `${all}, so requests to ${node} can fail until new pods run on another node (${times})`,
    [
      ...removed.terms,
      ...leaderChangeTerms(plane),
      ...limitTerm('toleration of the pods', stayMs),
      ...limitTerm('start of new pods', POD_START_MS),
    ],
  );
}

/**
 * Predicts DNS queries from a pod on a node. The DNS pods run on the control-plane nodes unless they were seen elsewhere, and kube-proxy
 * picks any of them. They keep working without the API, because they cache their data.
 */
export function dnsFromNodeOutcome(node: string, plane: ControlPlaneState): CapabilityOutcome {
  const { damage, topology } = plane;
  if (!damage.runs(node)) return createOutcome(false, `nothing on ${node} runs`);

  const hosts = plane.placement?.dns ?? hostsWithRole(topology, 'master').map(({ name }) => name);
  const silent = hosts.filter((host) => !damage.runs(host));
  if (silent.length === hosts.length) {
    const because = `the DNS pods run on ${hosts.join(' and ')}, and no such host runs`;
    return createOutcome(canSchedule(plane) === false ? false : undefined, because);
  }
  const impairedHost = [node, ...hosts].find((one) => damage.impairment(one) !== undefined);
  if (impairedHost !== undefined)
    return createOutcome(undefined, `${impairedHost} is impaired: ${damage.impairment(impairedHost)}`);
  if (hosts.every((host) => !damage.runsProcess(host, 'kubelet'))) {
    const because = 'no kubelet is running on their hosts, so all DNS pods eventually become NotReady';
    return createOutcome(undefined, because);
  }
  const cutOffHost = hosts.find((host) => damage.runs(host) && !damage.linked(node, host));
  if (cutOffHost !== undefined) {
    return createOutcome(undefined, `some queries from ${node} go to ${cutOffHost}, which it cannot reach`);
  }
  if (silent.length === 0) return createOutcome(true, `${node} reaches all DNS pods`);
  return outcomeUntilEndpointsRemoved('queries', silent, plane);
}

/** Requests that are forwarded to pods on a lost host hang until those pods are removed from the endpoints. */
function outcomeUntilEndpointsRemoved(
  requests: string,
  silent: readonly string[],
  plane: ControlPlaneState,
): CapabilityOutcome {
  const lost = silent.join(' and ');
  const removed = endpointRemovalTime(plane.topology);
  return canSchedule(plane) === true
    ? createOutcome(
        true,
        `${requests} that go to pods on ${lost} fail until these are removed from the endpoints (${removed.because})`,
        [...removed.terms, ...leaderChangeTerms(plane)],
      )
    : createOutcome(
        undefined,
        `some ${requests} go to pods on ${lost}, which may stay in the endpoints without a working controller-manager`,
      );
}

/**
 * A new pod needs the API to accept it, a leading scheduler to choose a node, and that node's kubelet to notice it. The scheduler may
 * choose a lost node until the node is NotReady, and may choose control-plane nodes unless they are tainted.
 * @param writes the predicted outcome of writes through the VIP
 */
export function newPodOutcome(plane: ControlPlaneState, writes: CapabilityOutcome): CapabilityOutcome {
  const { damage, topology } = plane;
  if (writes.works === false) return writes;
  if (damage.refusesPods) return createOutcome(undefined, 'the API rejects every new pod');
  const scheduler = worksOnAnyControlPlaneNode(plane, 'kube-scheduler');
  if (scheduler === false) return createOutcome(false, 'no scheduler can write to the API');
  const masters = hostsWithRole(topology, 'master').map(({ name }) => name);
  const nodes = [...new Set([...masters, ...workerNames(plane)])];
  const impairedHost = nodes.find((node) => damage.impairment(node) !== undefined);
  if (impairedHost !== undefined)
    return createOutcome(undefined, `${impairedHost} is impaired: ${damage.impairment(impairedHost)}`);
  const isCutOff = (node: string): boolean =>
    damage.runs(node) && masters.some((master) => damage.runs(master) && !damage.linked(node, master));
  const cutOffHost = nodes.find(isCutOff);
  if (cutOffHost !== undefined)
    return createOutcome(undefined, `${cutOffHost} does not reach every control-plane node`);
  const lost = nodes.filter(
    (node) => !POD_STARTING_PROGRAMS.every((program) => damage.runsProcess(node, program)),
  );
  const workers = workerNames(plane);
  if (workers.length > 0 && workers.every((worker) => lost.includes(worker)))
    return createOutcome(undefined, 'no worker can start a pod, and the control-plane nodes may be tainted');
  const removed = endpointRemovalTime(topology);
  const change = [...writes.terms, ...leaderChangeTerms(plane)];
  const waits = [
    ...(change.length > 0 ? ['another scheduler may have to take over, and kubelets to connect again'] : []),
    ...(lost.length > 0 ? [`${lost.join(' and ')} may be chosen until NotReady (${removed.because})`] : []),
  ];
  const noticed = slowestTerms(
    change.length > 0 ? DEAD_CONNECTION_TIMEOUT_TERMS : [],
    lost.length > 0 ? removed.terms : [],
  );
  return createOutcome(
    lost.length === nodes.length ? undefined : unanimousAnswer([writes.works, scheduler]),
    waits.join('; ') || 'the API, all schedulers and all nodes work',
    [...change, ...noticed],
  );
}

/** The programs that a node needs to start a pod. */
const POD_STARTING_PROGRAMS = ['kubelet', 'containerd'] as const;

/** Whether both a scheduler and a controller-manager work. Each uses the apiserver on its own host. */
export function canSchedule(plane: ControlPlaneState): ModelAnswer {
  const works = [
    worksOnAnyControlPlaneNode(plane, 'kube-scheduler'),
    worksOnAnyControlPlaneNode(plane, 'kube-controller-manager'),
  ];
  return works.includes(false) ? false : unanimousAnswer(works);
}

/**
 * Returns how long scheduler or controller-manager may be without a leader. Every control-plane node counts as a possible leader if the
 * leaders are unknown, or if an etcd election or a move of the VIP may disturb them.
 */
export function leaderChangeMs(plane: ControlPlaneState): number {
  const { topology, damage, placement } = plane;
  const masters = hostsWithRole(topology, 'master').map(({ name }) => name);
  const isCalm =
    placement?.leaders?.every((host) => masters.includes(host)) && areLeaderPathsUndisturbed(plane);
  const isWhole = ((isCalm && placement?.leaders) || masters).every(
    (host) =>
      plane.serves(host) === true &&
      LEADER_ELECTED_PROGRAMS.every((program) => damage.runsProcess(host, program)),
  );
  return isWhole ? 0 : leaderElectionTimes(topology).takeoverMs;
}

export function leaderChangeTerms(plane: ControlPlaneState): TimeLimitTerms {
  return limitTerm(
    'new leader (lease duration + 4.4 × retry period)',
    leaderChangeMs(plane),
    'leader-elect-lease-duration',
  );
}

/**
 * Whether the leaders can renew their leases undisturbed. They may reach the API through the VIP or a balancer, and their leases are in
 * etcd.
 */
function areLeaderPathsUndisturbed(plane: ControlPlaneState): boolean {
  const { topology, vip, holder } = plane;
  const staysPut = hasVipHolder(topology) && vip.every(({ holders }) => holders.join() === holder);
  return (
    staysPut &&
    plane.serves(holder ?? '') === true &&
    !topology.cluster.balancer &&
    maxDatastoreElectionMs(plane) === 0
  );
}

function worksOnAnyControlPlaneNode(
  plane: ControlPlaneState,
  process: 'kube-scheduler' | 'kube-controller-manager',
): ModelAnswer {
  return anyAnswerTrue(
    hostsWithRole(plane.topology, 'master').map(({ name }) =>
      plane.damage.runsProcess(name, process) ? plane.serves(name) : false,
    ),
  );
}

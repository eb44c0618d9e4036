// Predicts the availability of the test workload's Service and of the cluster DNS. Every node forwards requests to the pods on all nodes,
// by kernel rules that keep working without the API.
import { hostsWithRole } from '../domain/description.ts';
import { hasVipHolder, releaseOf } from '../domain/facts.ts';
import { slowest, term, type Terms } from './budget.ts';
import {
  agreed,
  type Answer,
  anyOf,
  type ControlPlane,
  electionWithin,
  type Outcome,
  outcome,
} from './control-plane.ts';
import { CONTROLLERS } from './present-damage.ts';
import {
  CONNECTION_GIVEN_UP,
  endpointsRemoved,
  leaseTimes,
  POD_START_MS,
  POD_TOLERATION_MS,
} from './timers.ts';

/** The capability to start a new pod that a client creates through the VIP. */
export const NEW_POD = 'new-pod';

export function workloadNodes({ topology }: Pick<ControlPlane, 'topology'>): string[] {
  return hostsWithRole(topology, 'node').map(({ name }) => name);
}

/**
 * Predicts requests to the test workload's Service through one node.
 * @param client the observer, or the node itself for requests from a pod on that node
 */
export function serviceOn(node: string, client: string, plane: ControlPlane): Outcome {
  const { damage } = plane;
  if (!damage.linked(client, node)) return outcome(false, `${node} is unreachable`);
  if (damage.isFrozen(node)) {
    return client === node
      ? outcome(false, `nothing on ${node} runs`)
      : outcome(undefined, `${node} is frozen, but its kernel still forwards to the other nodes`);
  }
  if (!damage.runs(node)) return outcome(false, `${node} is down`);

  const nodes = plane.placement?.logapi ?? workloadNodes(plane);
  const lost = nodes.filter((one) => !damage.runsProcess(one, 'kubelet'));
  if (damage.refusesPods && lost.length > 0) {
    return outcome(undefined, `the API rejects new pods, so those on ${lost.join(' and ')} are not replaced`);
  }
  const poor = [node, ...nodes].find((one) => damage.impairment(one) !== undefined);
  if (poor !== undefined) return outcome(undefined, `${poor} is impaired: ${damage.impairment(poor)}`);
  const restarting = nodes.find((one) => damage.restartsPods(one));
  if (restarting !== undefined) return outcome(undefined, `the pods on ${restarting} may start again`);
  if (workloadNodes(plane).every((one) => !damage.runsProcess(one, 'kubelet'))) {
    return outcome(undefined, 'no kubelet is running, so all pods eventually become NotReady');
  }
  const apart = nodes.find((one) => damage.runs(one) && !damage.linked(node, one));
  if (apart !== undefined) {
    return outcome(undefined, `${node} forwards to pods on ${apart}, which it cannot reach`);
  }
  if (nodes.every((one) => mayBecomeNotReady(one, plane))) return untilReplaced(node, nodes, plane);
  const silent = nodes.filter((one) => !damage.runs(one));
  if (silent.length === 0)
    return outcome(true, `${node} runs and reaches the pods on ${nodes.join(' and ')}`);
  return withoutSilent(`requests to ${node}`, silent, plane);
}

/** Whether the node's kubelet may stop sending heartbeats, or report that its container runtime is down. */
export function mayBecomeNotReady(node: string, plane: ControlPlane): boolean {
  return !PROGRAMS.every((program) => plane.damage.runsProcess(node, program)) || !reachesApi(node, plane);
}

/** Returns false only if the node is cut off from a VIP holder, or from every running control-plane node. */
function reachesApi(node: string, { damage, topology, vip }: ControlPlane): boolean {
  const holders = vip
    .flatMap((one) => one.holders)
    .filter((host) => damage.linked(topology.observer.name, host));
  const masters = hostsWithRole(topology, 'master').flatMap(({ name }) => (damage.runs(name) ? name : []));
  const isCut = (host: string): boolean => !damage.linked(node, host);
  return !holders.some(isCut) && !(masters.length > 0 && masters.every(isCut));
}

/** If all pods are on nodes that become NotReady, the Service has no endpoints from then until new pods run on another node. */
function untilReplaced(node: string, nodes: readonly string[], plane: ControlPlane): Outcome {
  const { topology } = plane;
  const all = `all pods are on ${nodes.join(' and ')}`;
  const hasRoom = workloadNodes(plane).some((one) => !mayBecomeNotReady(one, plane));
  if (!hasRoom || canSchedule(plane) !== true || !reachesApi(node, plane))
    return outcome(undefined, `${all}, and ${node} may not learn of any that replace them`);
  const removed = endpointsRemoved(topology);
  const stayMs = Math.max(POD_TOLERATION_MS, releaseOf(topology).podsStayMs);
  const times = `${removed.because}, toleration ${stayMs / 1000} s, start ${POD_START_MS / 1000} s`;
  return outcome(
    true,
    `${all}, so requests to ${node} can fail until new pods run on another node (${times})`,
    [
      ...removed.terms,
      ...leaderChange(plane),
      ...term('toleration of the pods', stayMs),
      ...term('start of new pods', POD_START_MS),
    ],
  );
}

/**
 * Predicts DNS queries from a pod on a node. The DNS pods run on the control-plane nodes unless they were seen elsewhere, and kube-proxy
 * picks any of them. They keep working without the API, because they cache their data.
 */
export function dnsFrom(node: string, plane: ControlPlane): Outcome {
  const { damage, topology } = plane;
  if (!damage.runs(node)) return outcome(false, `nothing on ${node} runs`);

  const hosts = plane.placement?.dns ?? hostsWithRole(topology, 'master').map(({ name }) => name);
  const silent = hosts.filter((host) => !damage.runs(host));
  if (silent.length === hosts.length) {
    const because = `the DNS pods run on ${hosts.join(' and ')}, and no such host runs`;
    return outcome(canSchedule(plane) === false ? false : undefined, because);
  }
  const poor = [node, ...hosts].find((one) => damage.impairment(one) !== undefined);
  if (poor !== undefined) return outcome(undefined, `${poor} is impaired: ${damage.impairment(poor)}`);
  if (hosts.every((host) => !damage.runsProcess(host, 'kubelet'))) {
    const because = 'no kubelet is running on their hosts, so all DNS pods eventually become NotReady';
    return outcome(undefined, because);
  }
  const apart = hosts.find((host) => damage.runs(host) && !damage.linked(node, host));
  if (apart !== undefined) {
    return outcome(undefined, `some queries from ${node} go to ${apart}, which it cannot reach`);
  }
  if (silent.length === 0) return outcome(true, `${node} reaches all DNS pods`);
  return withoutSilent('queries', silent, plane);
}

/** Requests that are forwarded to pods on a lost host hang until those pods are removed from the endpoints. */
function withoutSilent(requests: string, silent: readonly string[], plane: ControlPlane): Outcome {
  const lost = silent.join(' and ');
  const removed = endpointsRemoved(plane.topology);
  return canSchedule(plane) === true
    ? outcome(
        true,
        `${requests} that go to pods on ${lost} fail until these are removed from the endpoints (${removed.because})`,
        [...removed.terms, ...leaderChange(plane)],
      )
    : outcome(
        undefined,
        `some ${requests} go to pods on ${lost}, which may stay in the endpoints without a working controller-manager`,
      );
}

/**
 * A new pod needs the API to accept it, a leading scheduler to choose a node, and that node's kubelet to notice it. The scheduler may
 * choose a lost node until the node is NotReady, and may choose control-plane nodes unless they are tainted.
 * @param writes the predicted outcome of writes through the VIP
 */
export function newPodOutcome(plane: ControlPlane, writes: Outcome): Outcome {
  const { damage, topology } = plane;
  if (writes.works === false) return writes;
  if (damage.refusesPods) return outcome(undefined, 'the API rejects every new pod');
  const scheduler = processWorks(plane, 'kube-scheduler');
  if (scheduler === false) return outcome(false, 'no scheduler can write to the API');
  const masters = hostsWithRole(topology, 'master').map(({ name }) => name);
  const nodes = [...new Set([...masters, ...workloadNodes(plane)])];
  const poor = nodes.find((node) => damage.impairment(node) !== undefined);
  if (poor !== undefined) return outcome(undefined, `${poor} is impaired: ${damage.impairment(poor)}`);
  const isCutOff = (node: string): boolean =>
    damage.runs(node) && masters.some((master) => damage.runs(master) && !damage.linked(node, master));
  const apart = nodes.find(isCutOff);
  if (apart !== undefined) return outcome(undefined, `${apart} does not reach every control-plane node`);
  const lost = nodes.filter((node) => !PROGRAMS.every((program) => damage.runsProcess(node, program)));
  const removed = endpointsRemoved(topology);
  const change = [...writes.terms, ...leaderChange(plane)];
  const waits = [
    ...(change.length > 0 ? ['another scheduler may have to take over, and kubelets to connect again'] : []),
    ...(lost.length > 0 ? [`${lost.join(' and ')} may be chosen until NotReady (${removed.because})`] : []),
  ];
  const noticed = slowest(change.length > 0 ? CONNECTION_GIVEN_UP : [], lost.length > 0 ? removed.terms : []);
  return outcome(
    lost.length === nodes.length ? undefined : agreed([writes.works, scheduler]),
    waits.join('; ') || 'the API, all schedulers and all nodes work',
    [...change, ...noticed],
  );
}

/** The programs that a node needs to start a pod. */
const PROGRAMS = ['kubelet', 'containerd'] as const;

/** Whether both a scheduler and a controller-manager work. Each uses the apiserver on its own host. */
export function canSchedule(plane: ControlPlane): Answer {
  const works = [processWorks(plane, 'kube-scheduler'), processWorks(plane, 'kube-controller-manager')];
  return works.includes(false) ? false : agreed(works);
}

/**
 * Returns how long scheduler or controller-manager may be without a leader. Every control-plane node counts as a possible leader if the
 * leaders are unknown, or if an etcd election or a move of the VIP may disturb them.
 */
export function leaderChangeMs(plane: ControlPlane): number {
  const { topology, damage, placement } = plane;
  const masters = hostsWithRole(topology, 'master').map(({ name }) => name);
  const isCalm = placement?.leaders?.every((host) => masters.includes(host)) && keepsPaths(plane);
  const isWhole = ((isCalm && placement?.leaders) || masters).every(
    (host) =>
      plane.serves(host) === true && CONTROLLERS.every((program) => damage.runsProcess(host, program)),
  );
  return isWhole ? 0 : leaseTimes(topology).takeoverMs;
}

export function leaderChange(plane: ControlPlane): Terms {
  return term('new leader (lease duration + 4.4 × retry period)', leaderChangeMs(plane));
}

/**
 * Whether the leaders can renew their leases undisturbed. They may reach the API through the VIP or a balancer, and their leases are in
 * etcd.
 */
function keepsPaths(plane: ControlPlane): boolean {
  const { topology, vip, holder } = plane;
  const staysPut = hasVipHolder(topology) && vip.every(({ holders }) => holders.join() === holder);
  return (
    staysPut &&
    plane.serves(holder ?? '') === true &&
    !topology.cluster.balancer &&
    electionWithin(plane) === 0
  );
}

function processWorks(plane: ControlPlane, process: 'kube-scheduler' | 'kube-controller-manager'): Answer {
  return anyOf(
    hostsWithRole(plane.topology, 'master').map(({ name }) =>
      plane.damage.runsProcess(name, process) ? plane.serves(name) : false,
    ),
  );
}

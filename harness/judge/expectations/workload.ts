// Predicts the availability of services: the workload's and the cluster DNS. Every node forwards to the pods on all nodes, by
// kernel rules that keep working without the API.
import { hostsWithRole } from '../../model/description.ts';
import { agreed, type Answer, anyOf, type ControlPlane, type Outcome, outcome } from './control-plane.ts';
import { CONNECTION_GIVEN_UP_MS, endpointsRemoved, leaseTimes } from './timers.ts';

/** The start of a pod that a client of the VIP creates. */
export const NEW_POD = 'new-pod';

export function workloadNodes({ topology }: Pick<ControlPlane, 'topology'>): string[] {
  return hostsWithRole(topology, 'node').map(({ name }) => name);
}

/**
 * The service through one node.
 * @param client the observer, or the node itself for a pod on it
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

  const nodes = workloadNodes(plane);
  const lost = nodes.filter((one) => !damage.runsProcess(one, 'kubelet'));
  if (damage.refusesPods && lost.length > 0) {
    return outcome(undefined, `the API rejects new pods, so those on ${lost.join(' and ')} are not replaced`);
  }
  const poor = nodes.find((one) => damage.impairment(one) !== undefined);
  if (poor !== undefined) return outcome(undefined, `${poor} is impaired: ${damage.impairment(poor)}`);
  if (nodes.every((one) => !damage.runsProcess(one, 'kubelet'))) {
    return outcome(undefined, 'no kubelet is running, so all pods eventually become NotReady');
  }
  const apart = nodes.find((one) => damage.runs(one) && !damage.linked(node, one));
  if (apart !== undefined) {
    return outcome(undefined, `${node} forwards to pods on ${apart}, which it cannot reach`);
  }
  const silent = nodes.filter((one) => !damage.runs(one));
  if (silent.length === 0) return outcome(true, `${node} runs and reaches the pods on every node`);
  return withoutSilent(`requests to ${node}`, silent, plane);
}

/**
 * DNS from a pod on a node. The DNS pods run on the control-plane nodes, and kube-proxy picks any of them. They work without
 * the API, because they keep their data.
 */
export function dnsFrom(node: string, plane: ControlPlane): Outcome {
  const { damage, topology } = plane;
  if (!damage.runs(node)) return outcome(false, `nothing on ${node} runs`);

  const masters = hostsWithRole(topology, 'master').map(({ name }) => name);
  const silent = masters.filter((master) => !damage.runs(master));
  if (silent.length === masters.length) {
    return outcome(false, 'the DNS pods run on control-plane nodes, all of which are down');
  }
  const poor = [node, ...masters].find((one) => damage.impairment(one) !== undefined);
  if (poor !== undefined) return outcome(undefined, `${poor} is impaired: ${damage.impairment(poor)}`);
  if (masters.every((master) => !damage.runsProcess(master, 'kubelet'))) {
    const because =
      'no kubelet is running on a control-plane node, so all DNS pods eventually become NotReady';
    return outcome(undefined, because);
  }
  const apart = masters.find((master) => damage.runs(master) && !damage.linked(node, master));
  if (apart !== undefined) {
    return outcome(undefined, `some queries from ${node} go to ${apart}, which it cannot reach`);
  }
  if (silent.length === 0) return outcome(true, `${node} reaches the DNS pods on all control-plane nodes`);
  return withoutSilent('queries', silent, plane);
}

/** What is forwarded to pods on a lost host hangs until those pods are removed from the endpoints. */
function withoutSilent(requests: string, silent: readonly string[], plane: ControlPlane): Outcome {
  const lost = silent.join(' and ');
  const removed = endpointsRemoved(plane.topology);
  return canSchedule(plane) === true
    ? outcome(
        true,
        `${requests} that go to pods on ${lost} fail until these are removed from the endpoints (${removed.because})`,
        removed.ms + leaderChangeMs(plane),
      )
    : outcome(
        undefined,
        `some ${requests} go to pods on ${lost}, which may stay in the endpoints without a working controller-manager`,
      );
}

/**
 * The API has to accept the pod, a leading scheduler to choose a node, and the kubelet there to notice it. The scheduler may choose a lost
 * node until that is NotReady, and control-plane nodes unless they are tainted.
 * @param writes through the VIP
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
  const changeMs = writes.transitionMs + leaderChangeMs(plane);
  const waits = [
    ...(changeMs > 0 ? ['another scheduler may have to take over, and kubelets to connect again'] : []),
    ...(lost.length > 0 ? [`${lost.join(' and ')} may be chosen until NotReady (${removed.because})`] : []),
  ];
  const longestMs = Math.max(changeMs > 0 ? CONNECTION_GIVEN_UP_MS : 0, lost.length > 0 ? removed.ms : 0);
  return outcome(
    lost.length === nodes.length ? undefined : agreed([writes.works, scheduler]),
    waits.join('; ') || 'the API, all schedulers and all nodes work',
    changeMs + longestMs,
  );
}

/** What a node needs to start a pod. */
const PROGRAMS = ['kubelet', 'containerd'] as const;

/** Whether a scheduler and a controller-manager work. Each uses the apiserver on its own host. */
export function canSchedule(plane: ControlPlane): Answer {
  const works = [processWorks(plane, 'kube-scheduler'), processWorks(plane, 'kube-controller-manager')];
  return works.includes(false) ? false : agreed(works);
}

/** How long there may be no leader after the loss of a control-plane node, any of which may have led. */
export function leaderChangeMs(plane: ControlPlane): number {
  const masters = hostsWithRole(plane.topology, 'master');
  const isWhole = masters.every(
    ({ name }) =>
      plane.serves(name) === true &&
      plane.damage.runsProcess(name, 'kube-scheduler') &&
      plane.damage.runsProcess(name, 'kube-controller-manager'),
  );
  return isWhole ? 0 : leaseTimes(plane.topology).takeoverMs;
}

function processWorks(plane: ControlPlane, process: 'kube-scheduler' | 'kube-controller-manager'): Answer {
  return anyOf(
    hostsWithRole(plane.topology, 'master').map(({ name }) =>
      plane.damage.runsProcess(name, process) ? plane.serves(name) : false,
    ),
  );
}

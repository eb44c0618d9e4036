// The control-plane pods that a cluster should have. The API shows a static pod as <pod name>-<node name>.
import { type Description, hostsWithRole } from './description.ts';

/** The programs that run on every control-plane node. */
export const CONTROL_PLANE = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'] as const;

/** The key under which a cluster's fingerprint lists the control-plane pods that are Ready. */
export const CONTROL_PLANE_PODS = 'cluster control-plane pods Ready';

/** The names of the pods that are Ready and of the pods that are not, each as "<namespace>/<name>". */
export interface PodStates {
  readonly ready: readonly string[];
  readonly notReady: readonly string[];
}

/**
 * Sorts the expected static pods of the control plane into Ready and not Ready. A missing pod counts as not Ready.
 * @param readyByPod maps "<namespace>/<name>" to whether the pod is Ready
 */
export function controlPlanePods(topology: Description, seen: ReadonlyMap<string, boolean>): PodStates {
  const pods = CONTROL_PLANE.flatMap((program) => podsOf(program, topology));
  return {
    ready: pods.filter((pod) => seen.get(pod) === true),
    notReady: pods.filter((pod) => seen.get(pod) !== true),
  };
}

/** Returns the program's static pods as "<namespace>/<name>". If no survey has found the program, kubeadm's pod names are assumed. */
function podsOf(program: (typeof CONTROL_PLANE)[number], topology: Description): readonly string[] {
  const found = topology.cluster.components.filter((component) => component.program === program);
  return found.length > 0
    ? found.flatMap(({ pod, namespace = 'kube-system' }) => (pod === undefined ? [] : `${namespace}/${pod}`))
    : hostsWithRole(topology, 'master').map(({ name }) => `kube-system/${program}-${name}`);
}

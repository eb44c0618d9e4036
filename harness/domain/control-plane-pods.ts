// The control-plane pods that a cluster should have. The API shows a static pod as <pod name>-<node name>.
import { type Description, hostsWithRole } from './description.ts';

/** The programs that run on every control-plane node. */
export const CONTROL_PLANE_PROGRAMS = [
  'kube-apiserver',
  'kube-controller-manager',
  'kube-scheduler',
] as const;

/** The key under which a cluster's fingerprint lists the control-plane pods that are Ready. */
export const CONTROL_PLANE_PODS_KEY = 'cluster control-plane pods Ready';

/** The names of the pods that are Ready and of the pods that are not, each as "<namespace>/<name>". */
export interface PodsByReadiness {
  readonly ready: readonly string[];
  readonly notReady: readonly string[];
}

/**
 * Sorts the expected static pods of the control plane into Ready and not Ready. A missing pod counts as not Ready.
 * @param readyByPod maps "<namespace>/<name>" to whether the pod is Ready
 */
export function controlPlanePodsByReadiness(
  topology: Description,
  readyByPod: ReadonlyMap<string, boolean>,
): PodsByReadiness {
  const pods = CONTROL_PLANE_PROGRAMS.flatMap((program) => staticPodNamesOf(program, topology));
  return {
    ready: pods.filter((pod) => readyByPod.get(pod) === true),
    notReady: pods.filter((pod) => readyByPod.get(pod) !== true),
  };
}

/** Returns the program's static pods as "<namespace>/<name>". If no survey has found the program, kubeadm's pod names are assumed. */
function staticPodNamesOf(
  program: (typeof CONTROL_PLANE_PROGRAMS)[number],
  topology: Description,
): readonly string[] {
  const found = topology.cluster.components.filter((component) => component.program === program);
  return found.length > 0
    ? found.flatMap(({ pod, namespace = 'kube-system' }) => (pod === undefined ? [] : `${namespace}/${pod}`))
    : hostsWithRole(topology, 'master').map(({ name }) => `kube-system/${program}-${name}`);
}

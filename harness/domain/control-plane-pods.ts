// The control-plane pods that a cluster should have. The API shows a static pod as <pod name>-<node name>.
import { type Description, hostsWithRole } from './description.ts';

/** Programs that every master runs. */
export const CONTROL_PLANE = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'] as const;

/** Part of a fingerprint. */
export const CONTROL_PLANE_PODS = 'cluster control-plane pods Ready';

/** Pod names as "<namespace>/<name>". */
export interface PodStates {
  readonly ready: readonly string[];
  readonly notReady: readonly string[];
}

/**
 * The control-plane pods of all masters that should run them as static pods; a missing pod counts as not ready.
 * @param seen "<namespace>/<name>" → whether the pod is Ready
 */
export function controlPlanePods(topology: Description, seen: ReadonlyMap<string, boolean>): PodStates {
  const pods = CONTROL_PLANE.flatMap((program) => podsOf(program, topology));
  return {
    ready: pods.filter((pod) => seen.get(pod) === true),
    notReady: pods.filter((pod) => seen.get(pod) !== true),
  };
}

/** "<namespace>/<name>". Without a survey, as kubeadm names them. */
function podsOf(program: (typeof CONTROL_PLANE)[number], topology: Description): readonly string[] {
  const found = topology.cluster.components.filter((component) => component.program === program);
  return found.length > 0
    ? found.flatMap(({ pod, namespace = 'kube-system' }) => (pod === undefined ? [] : `${namespace}/${pod}`))
    : hostsWithRole(topology, 'master').map(({ name }) => `kube-system/${program}-${name}`);
}

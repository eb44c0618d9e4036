// Reads readiness and container IDs from the status of nodes and pods.
import type * as k8s from '@kubernetes/client-node';

export function hasReadyCondition(status: k8s.V1NodeStatus | k8s.V1PodStatus | undefined): boolean {
  return status?.conditions?.some((one) => one.type === 'Ready' && one.status === 'True') ?? false;
}

/**
 * A pod without a readiness probe also counts as ready once all its containers have passed their startup probes. kubelet up to v1.20
 * reports this only at its next sync, up to 15 s later (kubernetes/kubernetes#95140).
 */
export function isPodReady({ spec, status }: k8s.V1Pod): boolean {
  const containers = status?.containerStatuses ?? [];
  const hasProbe = spec?.containers.some(({ readinessProbe }) => readinessProbe !== undefined) ?? true;
  const hasStarted =
    containers.length > 0 && containers.every(({ started, state }) => started && state?.running);
  return hasReadyCondition(status) || (!hasProbe && hasStarted);
}

/** Returns the IDs as the container runtime knows them, without the API's prefix such as "containerd://". */
export function containerIds({ status }: k8s.V1Pod): readonly string[] {
  return (status?.containerStatuses ?? []).flatMap(
    ({ containerID }) => containerID?.replace(/^.*:\/\//, '') ?? [],
  );
}

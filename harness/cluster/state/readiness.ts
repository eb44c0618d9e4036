// What the API says about nodes and pods.
import type * as k8s from '@kubernetes/client-node';

export function isReady(status: k8s.V1NodeStatus | k8s.V1PodStatus | undefined): boolean {
  return status?.conditions?.some((one) => one.type === 'Ready' && one.status === 'True') ?? false;
}

/**
 * Also whether all containers have passed their startup probes and there is no readiness probe: then the pod is ready, but kubelet
 * up to v1.20 says so only at its next sync, up to 15 s later (kubernetes/kubernetes#95140).
 */
export function isPodReady({ spec, status }: k8s.V1Pod): boolean {
  const containers = status?.containerStatuses ?? [];
  const hasProbe = spec?.containers.some(({ readinessProbe }) => readinessProbe !== undefined) ?? true;
  const hasStarted =
    containers.length > 0 && containers.every(({ started, state }) => started && state?.running);
  return isReady(status) || (!hasProbe && hasStarted);
}

/** As the container runtime names them; the API shows "containerd://<id>". */
export function containerIds({ status }: k8s.V1Pod): readonly string[] {
  return (status?.containerStatuses ?? []).flatMap(
    ({ containerID }) => containerID?.replace(/^.*:\/\//, '') ?? [],
  );
}

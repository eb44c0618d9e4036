// Finds the pods of the cluster's pod network, such as calico-node. A node is Ready long before they have set up its routes.
import type { V1DaemonSet, V1Pod } from '@kubernetes/client-node';
import { ignoreHttpStatus, listObjectsAtPath } from '../../kube/calls.ts';
import type { KubeApi } from '../../kube/client.ts';
import type { HostStates } from './host-state.ts';
import { containerIds, hasReadyCondition } from './readiness.ts';

interface NetworkPod {
  readonly name: string;
  /** Undefined for a pod that its DaemonSet has yet to create or place. */
  readonly host: string | undefined;
  readonly isReady: boolean;
  readonly containers: readonly string[];
}

/** Every pod network writes its configuration or its plugins into the folders of CNI, wherever the distribution has them. */
function installsPodNetwork({ spec }: V1DaemonSet): boolean {
  const { hostNetwork = false, volumes = [] } = spec?.template.spec ?? {};
  return hostNetwork && volumes.some(({ hostPath }) => /\/cni(\/|$)/.test(hostPath?.path ?? ''));
}

async function podsOf(api: KubeApi, { metadata, spec, status }: V1DaemonSet): Promise<readonly NetworkPod[]> {
  const labels = Object.entries(spec?.template.metadata?.labels ?? {}).map((label) => label.join('='));
  const path = `/api/v1/namespaces/${metadata?.namespace}/pods?labelSelector=${encodeURIComponent(labels.join())}`;
  const pods = await listObjectsAtPath(api, path, (pod: V1Pod) => ({
    name: pod.metadata?.name ?? '',
    host: pod.spec?.nodeName,
    isReady: hasReadyCondition(pod.status),
    containers: containerIds(pod),
  }));
  const missing = { name: metadata?.name ?? '', host: undefined, isReady: false, containers: [] };
  return pods.length < (status?.desiredNumberScheduled ?? 0) ? [...pods, missing] : pods;
}

async function readNetworkPods(api: KubeApi): Promise<readonly NetworkPod[]> {
  const all = await listObjectsAtPath<V1DaemonSet>(api, '/apis/apps/v1/daemonsets').catch(
    ignoreHttpStatus(404),
  );
  return (await Promise.all((all ?? []).filter(installsPodNetwork).map((one) => podsOf(api, one)))).flat();
}

/** After a reboot, the API still calls a pod ready whose containers have ended, so the hosts are asked too. */
export async function findUnreadyNetworkPods(
  api: KubeApi,
  readHosts: () => Promise<HostStates>,
): Promise<readonly string[]> {
  const pods = await readNetworkPods(api);
  const hosts = pods.length > 0 && pods.every(({ isReady }) => isReady) ? await readHosts() : undefined;
  const unready = pods.filter(({ host = '', isReady, containers }) => {
    const running = hosts?.get(host)?.containers ?? containers;
    return !isReady || containers.some((id) => !running.includes(id));
  });
  return unready.map(({ name }) => name);
}

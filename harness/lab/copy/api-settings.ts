// Reads what the API knows about a cluster's configuration. It sends only GET requests, and requests no Secret.
import type { V1ConfigMap, V1Node, VersionInfo } from '@kubernetes/client-node';
import { getObjectIfExists, listNodes, listObjectsAtPath, requestJson } from '../../kube/calls.ts';
import type { KubeApi } from '../../kube/client.ts';
import type { DnsVariant } from '../../domain/description.ts';

export interface ApiSettings {
  /** The release without a vendor's suffix, such as "v1.34.3". */
  readonly version: string;
  readonly nodes: readonly V1Node[];
  readonly dns: DnsVariant;
  /** The texts of the three documents. Each is undefined if its ConfigMap does not exist. */
  readonly clusterConfiguration: string | undefined;
  readonly kubeletConfiguration: string | undefined;
  readonly kubeProxyConfiguration: string | undefined;
  /** The URL of the API in kube-proxy's kubeconfig. */
  readonly kubeProxyServer: string | undefined;
}

export async function readApiSettings(api: KubeApi): Promise<ApiSettings> {
  const dataOf = async (name: string): Promise<V1ConfigMap['data']> =>
    (await getObjectIfExists<V1ConfigMap>(api, `/api/v1/namespaces/kube-system/configmaps/${name}`))?.data;
  const hasDns = async (kind: string): Promise<boolean> =>
    (
      await listObjectsAtPath(
        api,
        `/apis/apps/v1/namespaces/kube-system/${kind}?labelSelector=k8s-app%3Dkube-dns`,
      )
    ).length > 0;
  const { gitVersion } = await requestJson<VersionInfo>(api, 'GET', '/version');
  const [version = gitVersion, minor = ''] = /^v(\d+\.\d+)\.\d+/.exec(gitVersion) ?? [];
  const [kubeadm, kubelet, olderKubelet, kubeProxy, nodes, isDeployment, isDaemonSet] = await Promise.all([
    dataOf('kubeadm-config'),
    dataOf('kubelet-config'),
    // The name included the release until v1.23.
    dataOf(`kubelet-config-${minor}`),
    dataOf('kube-proxy'),
    listNodes(api),
    hasDns('deployments'),
    hasDns('daemonsets'),
  ]);
  return {
    version,
    nodes,
    dns: isDeployment ? 'deployment' : isDaemonSet ? 'daemonset' : 'none',
    clusterConfiguration: kubeadm?.['ClusterConfiguration'],
    kubeletConfiguration: (kubelet ?? olderKubelet)?.['kubelet'],
    kubeProxyConfiguration: kubeProxy?.['config.conf'],
    kubeProxyServer: /^\s*server:\s*["']?([^\s"']+)/m.exec(kubeProxy?.['kubeconfig.conf'] ?? '')?.[1],
  };
}

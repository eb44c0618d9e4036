// Reads the version, the nodes and the test workload of an existing cluster from its API.
import type { V1Deployment, VersionInfo } from '@kubernetes/client-node';
import { getObjectIfExists, listNodes } from '../../kube/calls.ts';
import type { KubeClient } from '../../kube/client.ts';
import type { ClusterDescription } from '../../domain/description.ts';
import type { Distribution } from '../../domain/distributions.ts';
import { releaseFacts } from '../../domain/release-facts.ts';
import { readLeaseDurationsS, requireApiResources } from './api.ts';

export interface SurveyedNode {
  readonly name: string;
  readonly addresses: readonly string[];
  readonly runtime: ClusterDescription['runtime'];
  /** The runtime with its version, such as "containerd://1.7.24". */
  readonly runtimeVersion?: string | undefined;
}

export interface KubernetesSurvey {
  /** The Kubernetes version, such as "v1.20.2". */
  readonly version: string;
  readonly nodes: readonly SurveyedNode[];
  /** Whether logapi is deployed, which workload scenarios need. */
  readonly hasWorkload: boolean;
  /** The components whose leader scenarios target, but for which no lease exists. */
  readonly electionsWithoutLease: readonly string[];
  /** The duration of each leader-election lease in seconds, by lease name. */
  readonly leaseSeconds: Readonly<Record<string, number>>;
}

/** @throws EnvironmentError when the API lacks resources that holdfast needs */
export async function surveyKubernetesApi(
  client: KubeClient,
  distribution?: Distribution,
): Promise<KubernetesSurvey> {
  const { gitVersion = 'unknown' } = (await getObjectIfExists<VersionInfo>(client, '/version')) ?? {};
  const release = releaseFacts(gitVersion);
  await requireApiResources(client, release);
  const [leases, nodes, logapi] = await Promise.all([
    readLeaseDurationsS(client, release, distribution),
    listNodes(client),
    getObjectIfExists<V1Deployment>(client, `${release.workloads}/namespaces/default/deployments/logapi`),
  ]);
  return {
    version: gitVersion,
    hasWorkload: logapi !== undefined,
    electionsWithoutLease: Object.keys(leases).filter((name) => leases[name] === undefined),
    leaseSeconds: Object.fromEntries(
      Object.entries(leases).flatMap(([name, seconds]) => (seconds ? [[name, seconds]] : [])),
    ),
    nodes: nodes.map(({ metadata, status }) => ({
      name: metadata?.name ?? '',
      addresses: (status?.addresses ?? [])
        .filter(({ type }) => type === 'InternalIP')
        .map(({ address }) => address),
      runtime: parseContainerRuntime(status?.nodeInfo?.containerRuntimeVersion),
      runtimeVersion: status?.nodeInfo?.containerRuntimeVersion,
    })),
  };
}

/** Parses a runtime version such as "containerd://1.6.20". */
function parseContainerRuntime(version = ''): SurveyedNode['runtime'] {
  const [scheme] = version.split('://');
  return scheme === 'docker' || scheme === 'cri-o' ? scheme : 'containerd';
}

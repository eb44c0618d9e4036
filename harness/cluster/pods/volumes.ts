// Reads the properties of persistent volumes that tie pods to nodes.
import type * as k8s from '@kubernetes/client-node';
import { listObjectsAtPath } from '../../kube/calls.ts';
import type { KubeApi } from '../../kube/client.ts';
import type { PodVolume } from '../../domain/workloads/pods.ts';
import type { NodeSelectorTerm } from '../../domain/workloads/selectors.ts';
import { ZONE_LABEL } from '../../domain/zones.ts';

/** Returns the volumes, keyed by the "<namespace>/<name>" of their claims. */
export async function readVolumes(
  api: KubeApi,
  nodes: readonly k8s.V1Node[],
): Promise<ReadonlyMap<string, PodVolume>> {
  const attached = new Set(
    nodes.flatMap(({ status }) => status?.volumesAttached ?? []).map(({ name }) => name),
  );
  const claimed = await listObjectsAtPath(
    api,
    '/api/v1/persistentvolumes',
    (volume: k8s.V1PersistentVolume) => {
      const { namespace = '', name = '' } = volume.spec?.claimRef ?? {};
      const found: PodVolume = {
        nodeTerms: volumeNodeTerms(volume),
        ...(isSingleNodeVolume(volume, attached) && { isExclusive: true }),
      };
      return volume.status?.phase === 'Released' ? [] : [[`${namespace}/${name}`, found] as const];
    },
  );
  return new Map(claimed.flat());
}

/** Older cloud volumes have no node affinity. Their zones are in a label, separated by two underscores. */
function volumeNodeTerms({
  metadata,
  spec,
}: k8s.V1PersistentVolume): readonly NodeSelectorTerm[] | undefined {
  const zones =
    metadata?.labels?.[ZONE_LABEL] ?? metadata?.labels?.['failure-domain.beta.kubernetes.io/zone'];
  const byLabel = zones
    ? [{ matchExpressions: [{ key: ZONE_LABEL, operator: 'In', values: zones.split('__') }] }]
    : undefined;
  return spec?.nodeAffinity?.required?.nodeSelectorTerms ?? byLabel;
}

/**
 * Returns true if only one node at a time can use the volume. Kubernetes detaches such a volume only after its pod has ended, which a dead
 * node never reports.
 */
function isSingleNodeVolume({ spec }: k8s.V1PersistentVolume, attached: ReadonlySet<string>): boolean {
  const { accessModes = [], csi, nfs, cephfs, hostPath, local } = spec ?? {};
  if (accessModes.includes('ReadWriteOncePod')) return true;
  if (accessModes.some((mode) => mode.endsWith('Many')) || (nfs ?? cephfs ?? hostPath ?? local)) return false;
  return !csi || attached.has(`kubernetes.io/csi/${csi.driver}^${csi.volumeHandle}`);
}

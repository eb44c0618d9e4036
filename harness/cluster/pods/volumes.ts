// Reads the properties of volumes that tie pods to nodes.
import { isIP } from 'node:net';
import type * as k8s from '@kubernetes/client-node';
import { listObjectsAtPath } from '../../kube/calls.ts';
import type { KubeApi } from '../../kube/client.ts';
import type { PodVolume } from '../../domain/workloads/pods.ts';
import type { NodeSelectorTerm } from '../../domain/workloads/selectors.ts';
import { ZONE_LABEL } from '../../domain/zones.ts';
import type { NodesByAddress } from './addresses.ts';

/** The folders of the operating system and the container runtime. They are alike on all nodes, so a pod loses nothing there when it moves. */
const SYSTEM_FOLDER =
  /^\/($|(bin|boot|dev|etc|lib|lib64|proc|run|sbin|sys|tmp|usr|opt\/cni|var\/(cache|log|run|tmp|lib\/(cni|containerd|containers|docker|kubelet)))(\/|$))/;
/** The attributes in which CSI drivers for NFS, SMB, iSCSI and Ceph name their servers. */
const SERVER_ATTRIBUTE = /^(server|source|monitors|portals?|targetPortal)$/i;

type VolumeSource = k8s.V1Volume | k8s.V1PersistentVolumeSpec;

/** Returns the volumes, keyed by the "<namespace>/<name>" of their claims. */
export async function readVolumes(
  api: KubeApi,
  nodes: readonly k8s.V1Node[],
  byAddress: NodesByAddress,
): Promise<ReadonlyMap<string, PodVolume>> {
  const attached = new Set(
    nodes.flatMap(({ status }) => status?.volumesAttached ?? []).map(({ name }) => name),
  );
  const claimed = await listObjectsAtPath(
    api,
    '/api/v1/persistentvolumes',
    (volume: k8s.V1PersistentVolume) => {
      const { namespace = '', name = '' } = volume.spec?.claimRef ?? {};
      const nodeTerms = volumeNodeTerms(volume);
      const found: PodVolume = {
        nodeTerms,
        ...whereDataLive(volume.spec ?? {}, byAddress, !nodeTerms),
        ...(isSingleNodeVolume(volume, attached) && { isExclusive: true }),
      };
      return volume.status?.phase === 'Released' ? [] : [[`${namespace}/${name}`, found] as const];
    },
  );
  return new Map(claimed.flat());
}

/** Returns the volumes that a pod defines without a claim, if they depend on a node. */
export function inlineVolumesOf(
  { volumes = [], containers }: k8s.V1PodSpec,
  byAddress: NodesByAddress,
): readonly PodVolume[] {
  const isWritten = ({ name }: k8s.V1Volume): boolean =>
    containers.some(({ volumeMounts = [] }) =>
      volumeMounts.some((one) => one.name === name && !one.readOnly),
    );
  return volumes
    .filter(({ hostPath, nfs, iscsi, cephfs, rbd, csi }) => hostPath ?? nfs ?? iscsi ?? cephfs ?? rbd ?? csi)
    .map((volume) => whereDataLive(volume, byAddress, isWritten(volume)))
    .filter(({ servedBy, hostPath }) => servedBy ?? hostPath);
}

/** @param mayLeaveData whether a pod could write to a hostPath of the volume, and then move to another node */
function whereDataLive(source: VolumeSource, byAddress: NodesByAddress, mayLeaveData: boolean): PodVolume {
  const { hostPath, csi } = source;
  if (hostPath)
    return mayLeaveData && !SYSTEM_FOLDER.test(hostPath.path) && !/Socket|Device/.test(hostPath.type ?? '')
      ? { hostPath: hostPath.path }
      : {};
  const servedBy = byAddress.nodesOfAll(serversOf(source));
  return servedBy ? { servedBy } : csi ? { driver: csi.driver } : {};
}

/** Returns the hosts in texts such as "10.0.0.5:3260", "[fd00::5]:6789,[fd00::6]:6789" or "//files/share". */
function serversOf({ nfs, iscsi, cephfs, rbd, csi }: VolumeSource): readonly string[] {
  const attributes = Object.entries(csi?.volumeAttributes ?? {}).filter(([key]) =>
    SERVER_ATTRIBUTE.test(key),
  );
  return [
    ...[nfs?.server, iscsi?.targetPortal, iscsi?.portals, cephfs?.monitors, rbd?.monitors].flat(),
    ...attributes.flatMap(([, value]) => value.split(',')),
  ].flatMap((text = '') => (isIP(text) ? text : (/(?<=\[)[\da-f:]+(?=\])|[\w.-]+/i.exec(text)?.[0] ?? [])));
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

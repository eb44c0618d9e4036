// Selects the pods whose replacements have to pass admission, and builds a replacement as its controller would submit it.
import type * as k8s from '@kubernetes/client-node';
import { ignoreHttpStatus, listObjectsAtPath } from '../../../kube/calls.ts';
import type { KubeApi } from '../../../kube/client.ts';
import {
  type ClusterPods,
  isPodServing,
  isTemplatedKind,
  type PodFacts,
  type PodSpec,
  type WorkloadFacts,
} from '../../../domain/workloads/pods.ts';

const TEMPLATE_HASH_LABEL = 'pod-template-hash';
const REVISION_LABEL = 'controller-revision-hash';

/** Pods that get identical replacements, so that one answer holds for all of them. */
export interface ReplacedPods {
  readonly workload: WorkloadFacts;
  readonly pods: readonly PodFacts[];
  readonly spec: PodSpec;
  /** When the API last admitted a pod from the same template, on any node. */
  readonly admittedMs: number;
}

export function findReplacedPods(
  { workloads, specs }: ClusterPods,
  hosts: readonly string[],
): readonly ReplacedPods[] {
  const revisionOf = ({ spec }: PodFacts): string | undefined =>
    specs[spec]?.labels[TEMPLATE_HASH_LABEL] ?? specs[spec]?.labels[REVISION_LABEL];
  const isReplaced = (pod: PodFacts): boolean => isPodServing(pod) && hosts.includes(pod.node ?? '');
  return workloads
    .filter(({ kind, isIgnored }) => isTemplatedKind(kind) && !isIgnored)
    .flatMap((workload) =>
      [...Map.groupBy(workload.pods, revisionOf).values()].flatMap((same) => {
        const admittedMs = same.reduce((latest, { createdMs = 0 }) => Math.max(latest, createdMs), 0);
        // Each pod of a StatefulSet has a name, labels and claims of its own.
        const alike = Map.groupBy(
          same.filter(isReplaced),
          ({ name }) => workload.kind === 'StatefulSet' && name,
        );
        return [...alike.values()].flatMap((pods) => {
          const spec = specs[pods[0]?.spec ?? -1];
          return spec ? { workload, pods, spec, admittedMs } : [];
        });
      }),
    );
}

export interface StatefulSetRollout {
  readonly updateRevision: string | undefined;
  readonly partition: number;
}

export function rolloutOf({ spec, status }: k8s.V1StatefulSet): StatefulSetRollout {
  const partition = spec?.updateStrategy?.rollingUpdate?.partition ?? 0;
  return {
    updateRevision: status?.updateRevision,
    partition: partition + (spec?.ordinals?.start ?? 0),
  };
}

/**
 * Returns the template from which a StatefulSet replaces a pod: the template that the pod came from, a `newer` one, or, below the partition
 * of a rolling update, an `older` one than the StatefulSet shows.
 */
export function nextTemplateOf(
  { pods, spec }: ReplacedPods,
  { updateRevision, partition }: StatefulSetRollout,
): 'same' | 'newer' | 'older' {
  if (updateRevision === undefined || spec.labels[REVISION_LABEL] === updateRevision) return 'same';
  return Number(ordinalOf(pods[0]?.name ?? '')) < partition ? 'older' : 'newer';
}

function ordinalOf(pod: string): string {
  return pod.slice(pod.lastIndexOf('-') + 1);
}

interface SubmittedPod {
  readonly metadata: Pick<k8s.V1ObjectMeta, 'name' | 'labels'>;
  readonly spec: Pick<k8s.V1PodSpec, 'hostname' | 'subdomain' | 'volumes'>;
}

/**
 * Builds the replacement from the controller's template. The running pod would not do, because admission has already added to it.
 * @returns undefined if the template cannot be read
 */
export async function buildReplacement(
  api: KubeApi,
  replaced: ReplacedPods,
): Promise<SubmittedPod | undefined> {
  const { workload, spec } = replaced;
  const own = workload.name.slice(spec.namespace.length + 1);
  const [kind, name] =
    workload.kind === 'Deployment'
      ? ['ReplicaSet', `${own}-${spec.labels[TEMPLATE_HASH_LABEL] ?? ''}`]
      : [workload.kind, own];
  const [root, apiVersion] = kind === 'ReplicationController' ? ['api', 'v1'] : ['apis', 'apps/v1'];
  // This is a list, because the role holdfast-read allows no `get` of workloads.
  const path = `/${root}/${apiVersion}/namespaces/${spec.namespace}/${kind.toLowerCase()}s?fieldSelector=metadata.name%3D${name}`;
  const [owner] =
    (await listObjectsAtPath<k8s.V1StatefulSet>(api, path).catch(ignoreHttpStatus(403, 404))) ?? [];
  const template = owner?.spec?.template;
  if (!template?.spec) return undefined;
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      namespace: spec.namespace,
      generateName: `${name}-`,
      labels: template.metadata?.labels ?? {},
      annotations: template.metadata?.annotations ?? {},
      // blockOwnerDeletion is left out, because setting it can require a further right.
      ownerReferences: [{ apiVersion, kind, name, uid: owner?.metadata?.uid ?? '', controller: true }],
    },
    spec: template.spec,
  };
  if (!owner || kind !== 'StatefulSet') return pod;
  return nextTemplateOf(replaced, rolloutOf(owner)) === 'older'
    ? undefined
    : withIdentity(pod, replaced.pods[0]?.name ?? '', owner);
}

/** Adds what a StatefulSet gives each of its pods. Without the volumes of its claims, the pod would be invalid. */
function withIdentity(
  { metadata, spec, ...pod }: SubmittedPod,
  name: string,
  owner: k8s.V1StatefulSet,
): SubmittedPod {
  const { serviceName, volumeClaimTemplates = [] } = owner.spec ?? {};
  const claims = volumeClaimTemplates.map((claim) => claim.metadata?.name ?? '');
  const labels = {
    ...metadata.labels,
    [REVISION_LABEL]: owner.status?.updateRevision ?? '',
    'statefulset.kubernetes.io/pod-name': name,
    'apps.kubernetes.io/pod-index': ordinalOf(name),
  };
  const volumes = [
    ...claims.map((claim) => ({ name: claim, persistentVolumeClaim: { claimName: `${claim}-${name}` } })),
    ...(spec.volumes ?? []).filter((volume) => !claims.includes(volume.name)),
  ];
  return {
    ...pod,
    metadata: { ...metadata, name, labels },
    spec: { ...spec, hostname: name, ...(serviceName && { subdomain: serviceName }), volumes },
  };
}

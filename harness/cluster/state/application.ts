// Finds the parts of the user's application in a lab that are not ready.
import type {
  V1APIService,
  V1ContainerStatus,
  V1DaemonSetStatus,
  V1Deployment,
  V1ObjectMeta,
  V1Pod,
} from '@kubernetes/client-node';
import { isUserWorkload } from '../../domain/workloads/application.ts';
import { owningWorkloadOf } from '../../domain/workloads/owners.ts';
import { listObjectsAtPath } from '../../kube/calls.ts';
import type { KubeApi } from '../../kube/client.ts';
import { hasReadyCondition } from './readiness.ts';

export const API_SERVICES_PATH = '/apis/apiregistration.k8s.io/v1/apiservices';

type ApplicationWorkload = Pick<V1Deployment, 'metadata' | 'spec' | 'status'> & {
  readonly status?: Partial<V1DaemonSetStatus>;
};

export interface UnreadyPart {
  /** "shop/db-0" for a pod, and otherwise with the kind, as in "StatefulSet shop/db". */
  readonly name: string;
  readonly reason: string;
  readonly metadata: V1ObjectMeta;
  readonly pod?: V1Pod;
}

/** Lists the pods of the application that have not ended. Static pods belong to the cluster. */
export async function listApplicationPods(api: KubeApi): Promise<readonly V1Pod[]> {
  return (await listObjectsAtPath<V1Pod>(api, '/api/v1/pods')).filter(
    (pod) =>
      isUserWorkload(workloadOfPod(pod)) &&
      !pod.metadata?.deletionTimestamp &&
      !pod.metadata?.ownerReferences?.some(({ kind }) => kind === 'Node') &&
      !['Succeeded', 'Failed'].includes(pod.status?.phase ?? ''),
  );
}

/** The kubelet reports the end of a pod within this time after its grace period. A pod that is still there then is stuck. */
const AFTER_GRACE_PERIOD_MS = 10_000;

/** Returns names such as "shop/db-0" of the application's pods that have been deleted, and may still serve clients. */
export async function listTerminatingPods(api: KubeApi, nowEpochMs = Date.now()): Promise<readonly string[]> {
  return (await listObjectsAtPath<V1Pod>(api, '/api/v1/pods')).flatMap((pod) => {
    const { metadata = {} } = pod;
    const graceEndMs = new Date(metadata.deletionTimestamp ?? 0).getTime();
    const isTerminating = nowEpochMs < graceEndMs + AFTER_GRACE_PERIOD_MS;
    return isTerminating && isUserWorkload(workloadOfPod(pod)) ? qualifiedName(metadata) : [];
  });
}

/** The pods of Jobs do not count, because they are meant to end. */
export function isUnreadyPod({ spec, status }: V1Pod): boolean {
  return spec?.restartPolicy === 'Always' && !hasReadyCondition(status);
}

/** A workload is listed only if none of its pods is, and an aggregated API only if nothing else is, because the pods have the reason. */
export async function findUnreadyParts(
  api: KubeApi,
  unreadyPods?: readonly V1Pod[],
): Promise<readonly UnreadyPart[]> {
  const pods = unreadyPods ?? (await listApplicationPods(api)).filter(isUnreadyPod);
  const explained = pods.map(workloadOfPod);
  const workloads = (await findIncompleteWorkloads(api)).filter(
    ({ metadata }) => !explained.includes(qualifiedName(metadata)),
  );
  const parts = [...pods.map(describeUnreadyPod), ...workloads];
  return parts.length > 0 ? parts : findUnavailableApis(api);
}

function qualifiedName({ namespace = '', name = '' }: V1ObjectMeta): string {
  return `${namespace}/${name}`;
}

function workloadOfPod({ metadata = {} }: V1Pod): string {
  return `${metadata.namespace ?? ''}/${owningWorkloadOf({ metadata })[1]}`;
}

async function findIncompleteWorkloads(api: KubeApi): Promise<readonly UnreadyPart[]> {
  const lists = ['Deployment', 'StatefulSet', 'DaemonSet'].map(async (kind) => {
    const all = await listObjectsAtPath<ApplicationWorkload>(api, `/apis/apps/v1/${kind.toLowerCase()}s`);
    return all.flatMap(({ metadata = {}, spec, status }) => {
      const wanted = status?.desiredNumberScheduled ?? spec?.replicas ?? 1;
      const ready = status?.numberReady ?? status?.readyReplicas ?? 0;
      const isSeen = (status?.observedGeneration ?? 0) >= (metadata.generation ?? 1);
      if ((isSeen && ready >= wanted) || !isUserWorkload(qualifiedName(metadata))) return [];
      const reason = isSeen ? `${ready} of ${wanted} pods are ready` : 'its controller has not seen it';
      return { name: `${kind} ${qualifiedName(metadata)}`, reason, metadata };
    });
  });
  return (await Promise.all(lists)).flat();
}

async function findUnavailableApis(api: KubeApi): Promise<readonly UnreadyPart[]> {
  const services = await listObjectsAtPath<V1APIService>(api, API_SERVICES_PATH);
  return services.flatMap(({ metadata = {}, spec, status }) => {
    const available = status?.conditions?.find(({ type }) => type === 'Available');
    if (!spec?.service || available?.status === 'True') return [];
    return {
      name: `APIService ${metadata.name ?? ''}`,
      reason: available?.message ?? 'not available',
      metadata,
    };
  });
}

/** Init containers come first, because the other containers wait for them. */
export function unreadyContainersOf({ status }: V1Pod): readonly V1ContainerStatus[] {
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].filter(
    ({ ready }) => !ready,
  );
}

export function whyUnschedulable({ status }: V1Pod): string | undefined {
  return status?.conditions?.find(({ reason }) => reason === 'Unschedulable')?.message;
}

function describeUnreadyPod(pod: V1Pod): UnreadyPart {
  const { metadata = {} } = pod;
  const containers = unreadyContainersOf(pod);
  const container =
    containers.find(({ state }) => state?.waiting?.message ?? state?.terminated) ?? containers[0];
  const reason =
    whyUnschedulable(pod) ??
    (container ? describeContainer(container) : `${pod.status?.phase ?? 'Pending'}, and not ready`);
  return { name: qualifiedName(metadata), reason, metadata, pod };
}

function describeContainer({ name, image, state, lastState }: V1ContainerStatus): string {
  if (state?.running) return `container ${name} runs, but is not ready`;
  const { reason = 'unknown reason', message } = state?.waiting ?? {};
  const ended = state?.terminated ?? (reason === 'CrashLoopBackOff' ? lastState?.terminated : undefined);
  if (ended) return `container ${name} ended with exit code ${ended.exitCode} (${ended.reason ?? reason})`;
  const detail = reason.includes('Image') ? image : message;
  return `container ${name} has not started: ${reason}${detail ? `, ${detail}` : ''}`;
}

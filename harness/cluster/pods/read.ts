// Reads the pods of all namespaces, page by page, and keeps only the fields that the model needs.
import type * as k8s from '@kubernetes/client-node';
import { listObjectsAtPath, listNodes, ignoreHttpStatus } from '../../kube/calls.ts';
import type { KubeApi } from '../../kube/client.ts';
import {
  isApplicationPod,
  isHoldfastNamespace,
  owningWorkloadOf,
  REPLICATED_WORKLOAD_PATHS,
} from '../../domain/workloads/owners.ts';
import {
  type ClusterPods,
  CORDON_TAINT,
  namespaceOf,
  type PodFacts,
  type PodNode,
  type PodSpec,
  type PodVolume,
  type WorkloadFacts,
} from '../../domain/workloads/pods.ts';
import { isUnread, type SnapshotSection } from '../../domain/snapshot.ts';
import type { JournalWriter } from '../../record/events.ts';
import type { RunClock } from '../../util/clock.ts';
import { InspectionCoverage } from '../inspection/coverage.ts';
import { readPodWebhooks } from '../inspection/webhooks.ts';
import { readPodBudgets } from '../inspection/workloads.ts';
import { isPodReady, hasReadyCondition } from '../state/readiness.ts';
import { NodesByAddress } from './addresses.ts';
import { parseResources, schedulingSpecOf } from './spec.ts';
import { inlineVolumesOf, readVolumes } from './volumes.ts';

const UNFINISHED_PODS_PATH = '/api/v1/pods?fieldSelector=status.phase!%3DSucceeded,status.phase!%3DFailed';
/** A pod that is older than this was not created by the previous step of a rolling reboot. */
const RECENT_POD_AGE_MS = 30 * 60_000;
/** kubelet's back-off needs about as long for this many restarts. */
const RECENT_POD_RESTARTS = 10;

interface ListedPod {
  readonly owner: Pick<WorkloadFacts, 'kind' | 'name' | 'isIgnored' | 'runsOnce' | 'isOwnedByPod'>;
  readonly pod: PodFacts;
  readonly claims: readonly string[];
  /** Whether a controller keeps the pod running. */
  readonly isWanted: boolean;
}

/**
 * Never rejects. Unreadable details, such as volumes, are not recorded as gaps of the snapshot, because they matter only if a prediction
 * depends on them.
 * @param known the nodes, if the caller has already listed them
 */
export async function readPods(
  api: KubeApi,
  coverage = new InspectionCoverage(),
  known?: SnapshotSection<readonly k8s.V1Node[]>,
): Promise<SnapshotSection<ClusterPods>> {
  const nodes = known ?? (await coverage.read('nodes', () => listNodes(api), 'list nodes'));
  if (isUnread(nodes)) return nodes;
  return coverage.of('pods').read('applications', () => readClusterPods(api, nodes), 'list pods');
}

/**
 * Writes the pods to the journal, so that the report can compare predicted and actual workload losses. If the pods cannot be read, the
 * report has no predictions.
 */
export async function recordPods(api: KubeApi, journal: JournalWriter, clock: RunClock): Promise<void> {
  const pods = await readPods(api);
  if (!isUnread(pods)) journal.append({ type: 'pods', atMs: clock.now(), pods });
}

async function readClusterPods(api: KubeApi, nodes: readonly k8s.V1Node[]): Promise<ClusterPods> {
  const [specs, indexes] = [new Array<PodSpec>(), new Map<string, number>()];
  const indexOf = (spec: PodSpec): number => {
    const key = JSON.stringify(spec);
    if (!indexes.has(key)) indexes.set(key, specs.push(spec) - 1);
    return indexes.get(key) ?? 0;
  };
  const parts = new InspectionCoverage();
  const byAddress = new NodesByAddress(
    nodes.map(({ metadata, status }) => ({
      name: metadata?.name ?? '',
      addresses: status?.addresses?.map(({ address }) => address) ?? [],
    })),
  );
  const [pods, templates, volumes, webhooks, budgets] = await Promise.all([
    listObjectsAtPath(api, UNFINISHED_PODS_PATH, (pod: k8s.V1Pod) =>
      toListedPod(pod, indexOf({ ...schedulingSpecOf(pod), references: referencesOf(pod) }), byAddress),
    ),
    readPodTemplates(api),
    parts.read('volumes', () => readVolumes(api, nodes, byAddress), 'list persistentvolumes'),
    parts.read('webhooks', () => readPodWebhooks(api), 'list webhook configurations'),
    parts.read('disruption budgets', () => readPodBudgets(api), 'list poddisruptionbudgets'),
  ]);
  const withVolumes = ({ pod, claims }: ListedPod): PodFacts => {
    const own = claims.map((claim): PodVolume =>
      isUnread(volumes) ? volumes : (volumes.get(claim) ?? { unread: `its claim ${claim} has no volume` }),
    );
    return own.length === 0 ? pod : { ...pod, volumes: [...own, ...(pod.volumes ?? [])] };
  };
  const byWorkload = Map.groupBy(pods, ({ owner: { kind, name } }) => `${kind} ${name}`);
  const workloads = [...byWorkload].flatMap(([key, same]) =>
    same.slice(0, 1).map(({ owner, isWanted }): WorkloadFacts => ({
      ...owner,
      // Other controllers do not show how many pods they want, so each pod that exists counts.
      ...(isWanted && { wanted: same.length }),
      ...(templates.unread.get(owner.kind) ?? templates.workloads.get(key)),
      pods: same.map(withVolumes),
    })),
  );
  const empty = [...templates.workloads].flatMap(([key, one]) =>
    byWorkload.has(key) || !one.wanted ? [] : { ...one, pods: [] },
  );
  return { nodes: nodes.map(toPodNode), workloads: [...workloads, ...empty], specs, webhooks, budgets };
}

function toListedPod(pod: k8s.V1Pod, specIndex: number, byAddress: NodesByAddress): ListedPod {
  const { metadata = {}, spec = { containers: [] }, status } = pod;
  const { namespace = '', name = '', deletionTimestamp, ownerReferences } = metadata;
  const [ownerKind, owner] = owningWorkloadOf({ metadata, spec });
  const kind = ownerReferences?.[0]?.kind === 'Node' ? 'Node' : ownerKind;
  const [isReady, isOwn] = [isPodReady(pod), isHoldfastNamespace(namespace)];
  const isRestarted = spec.restartPolicy === 'Always';
  // An operator may run something that lasts, such as a virtual machine, in a pod that is never restarted.
  const counts = isRestarted
    ? isApplicationPod({ metadata, spec })
    : !isOwn && !['Job', 'Pod'].includes(kind);
  const volumes = inlineVolumesOf(spec, byAddress);
  return {
    owner: {
      kind,
      name: `${namespace}/${owner}`,
      ...(!counts && { isIgnored: true }),
      ...(!isRestarted && { runsOnce: true }),
      ...(kind === 'Pod' && ownerReferences?.some(({ controller }) => controller) && { isOwnedByPod: true }),
    },
    isWanted: isRestarted && !isOwn && kind !== 'Pod',
    pod: {
      name,
      node: spec.nodeName,
      isReady,
      ...(deletionTimestamp && { isEnding: true }),
      ...(status?.phase === 'Pending' && { isPending: true }),
      ...(!isReady && !isRecent(pod) && { isLongUnready: true }),
      spec: specIndex,
      createdMs: new Date(metadata.creationTimestamp ?? 0).getTime(),
      ...(volumes.length > 0 && { volumes }),
    },
    claims: (spec.volumes ?? []).flatMap(({ persistentVolumeClaim: one }) =>
      one ? `${namespace}/${one.claimName}` : [],
    ),
  };
}

function referencesOf({ metadata, spec }: k8s.V1Pod): Readonly<Record<string, string>> {
  const { serviceAccountName, priorityClassName, runtimeClassName } = spec ?? {};
  return {
    ...(serviceAccountName && { ServiceAccount: `${metadata?.namespace ?? ''}/${serviceAccountName}` }),
    ...(priorityClassName && { PriorityClass: priorityClassName }),
    ...(runtimeClassName && { RuntimeClass: runtimeClassName }),
  };
}

function isRecent({ metadata, status }: k8s.V1Pod): boolean {
  return (
    Date.now() - new Date(metadata?.creationTimestamp ?? 0).getTime() < RECENT_POD_AGE_MS &&
    (status?.containerStatuses ?? []).every(({ restartCount }) => restartCount < RECENT_POD_RESTARTS)
  );
}

interface PodTemplates {
  /** The keys are "<kind> <namespace>/<name>". */
  readonly workloads: ReadonlyMap<string, Pick<WorkloadFacts, 'kind' | 'name' | 'nodeName' | 'wanted'>>;
  /** The kinds that could not be listed. */
  readonly unread: ReadonlyMap<string, Pick<WorkloadFacts, 'unreadTemplate'>>;
}

/**
 * Reads the number of replicas of each workload, and the `nodeName` in its pod template, because a pod does not show whether the scheduler
 * or its template chose the node.
 */
async function readPodTemplates(api: KubeApi): Promise<PodTemplates> {
  const unread = new Map<string, Pick<WorkloadFacts, 'unreadTemplate'>>();
  const lists = Object.entries(REPLICATED_WORKLOAD_PATHS).map(async ([kind, path]) => {
    const listed = await listObjectsAtPath(api, path, ({ metadata, spec }: k8s.V1Deployment) => ({
      kind,
      name: `${metadata?.namespace ?? ''}/${metadata?.name ?? ''}`,
      nodeName: spec?.template.spec?.nodeName,
      wanted: spec?.replicas ?? 1,
    })).catch(ignoreHttpStatus(403, 404));
    if (!listed) unread.set(kind, { unreadTemplate: `this account may not list ${kind}s` });
    return listed ?? [];
  });
  const all = (await Promise.all(lists)).flat().filter(({ name }) => !isHoldfastNamespace(namespaceOf(name)));
  return { workloads: new Map(all.map((one) => [`${one.kind} ${one.name}`, one])), unread };
}

/** k3s, RKE2 and kind set a providerID on any machine, but never delete a Node. */
const CLOUD_PROVIDER_ID_PATTERN = /^(?!(k3s|rke2|kind):)./;

function toPodNode({ metadata, spec, status }: k8s.V1Node): PodNode {
  const isCordoned = spec?.unschedulable === true;
  const taints = (spec?.taints ?? [])
    .filter(({ key, effect }) => effect !== 'PreferNoSchedule' && key !== CORDON_TAINT.key)
    .map(({ key, value, effect }) => ({ key, value, effect }));
  return {
    name: metadata?.name ?? '',
    labels: metadata?.labels ?? {},
    taints: isCordoned ? [...taints, CORDON_TAINT] : taints,
    allocatable: parseResources(status?.allocatable),
    isReady: hasReadyCondition(status),
    isCordoned,
    ...(CLOUD_PROVIDER_ID_PATTERN.test(spec?.providerID ?? '') && { isInCloud: true }),
  };
}

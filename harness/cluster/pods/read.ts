// Reads the pods of all namespaces, page by page, and keeps only the fields that the model needs.
import type * as k8s from '@kubernetes/client-node';
import { listObjectsAtPath, listNodes, ignoreHttpStatus } from '../../kube/calls.ts';
import type { KubeApi } from '../../kube/client.ts';
import {
  isApplicationPod,
  owningWorkloadOf,
  REPLICATED_WORKLOAD_PATHS,
} from '../../domain/workloads/owners.ts';
import {
  type ClusterPods,
  CORDON_TAINT,
  type PodFacts,
  type PodNode,
  type PodSpec,
  type PodVolume,
  type WorkloadFacts,
} from '../../domain/workloads/pods.ts';
import { isUnread, type SnapshotSection } from '../../domain/snapshot.ts';
import type { JournalWriter } from '../../record/events.ts';
import type { RunClock } from '../../util/clock.ts';
import { groupBy } from '../../util/grouped.ts';
import { InspectionCoverage } from '../inspection/coverage.ts';
import { readPodWebhooks } from '../inspection/webhooks.ts';
import { readPodBudgets } from '../inspection/workloads.ts';
import { isPodReady, hasReadyCondition } from '../state/readiness.ts';
import { parseResources, schedulingSpecOf } from './spec.ts';
import { readVolumes } from './volumes.ts';

const UNFINISHED_PODS_PATH = '/api/v1/pods?fieldSelector=status.phase!%3DSucceeded,status.phase!%3DFailed';

interface ListedPod extends Pick<WorkloadFacts, 'kind' | 'name' | 'isIgnored'> {
  readonly pod: PodFacts;
  readonly claims: readonly string[];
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
  const [pods, templates, volumes, webhooks, budgets] = await Promise.all([
    listObjectsAtPath(api, UNFINISHED_PODS_PATH, (pod: k8s.V1Pod) =>
      toListedPod(pod, indexOf(schedulingSpecOf(pod))),
    ),
    readPodTemplates(api),
    parts.read('volumes', () => readVolumes(api, nodes), 'list persistentvolumes'),
    parts.read('webhooks', () => readPodWebhooks(api), 'list webhook configurations'),
    parts.read('disruption budgets', () => readPodBudgets(api), 'list poddisruptionbudgets'),
  ]);
  const withVolumes = ({ pod, claims }: ListedPod): PodFacts => {
    const own = claims.map((claim): PodVolume =>
      isUnread(volumes) ? volumes : (volumes.get(claim) ?? { unread: `its claim ${claim} has no volume` }),
    );
    return own.length === 0 ? pod : { ...pod, volumes: own };
  };
  const workloads = [...groupBy(pods, ({ kind, name }) => `${kind} ${name}`).values()].flatMap((same) =>
    same.slice(0, 1).map(({ kind, name, isIgnored }): WorkloadFacts => ({
      kind,
      name,
      ...(isIgnored && { isIgnored }),
      ...templates(kind, name),
      pods: same.map(withVolumes),
    })),
  );
  return { nodes: nodes.map(toPodNode), workloads, specs, webhooks, budgets };
}

function toListedPod(pod: k8s.V1Pod, spec: number): ListedPod {
  const { metadata = {}, spec: { nodeName: node, volumes = [] } = {} } = pod;
  const { namespace = '', name = '', deletionTimestamp, ownerReferences } = metadata;
  const owned = { metadata, ...(pod.spec && { spec: pod.spec }) };
  const [kind, owner] = owningWorkloadOf(owned);
  return {
    kind: ownerReferences?.[0]?.kind === 'Node' ? 'Node' : kind,
    name: `${namespace}/${owner}`,
    ...(!isApplicationPod(owned) && { isIgnored: true }),
    pod: { name, node, isReady: isPodReady(pod), ...(deletionTimestamp && { isEnding: true }), spec },
    claims: volumes.flatMap(({ persistentVolumeClaim: one }) => (one ? `${namespace}/${one.claimName}` : [])),
  };
}

type PodTemplateFacts = Pick<WorkloadFacts, 'nodeName' | 'unreadTemplate'>;

/**
 * Reads the `nodeName` in each workload's pod template, because a pod does not show whether the scheduler or its template chose the node.
 */
async function readPodTemplates(api: KubeApi): Promise<(kind: string, name: string) => PodTemplateFacts> {
  const lists = Object.entries(REPLICATED_WORKLOAD_PATHS).map(async ([kind, path]) => {
    const listing = listObjectsAtPath(api, path, ({ metadata, spec }: k8s.V1Deployment) => {
      const { namespace = '', name = '' } = metadata ?? {};
      const key = [namespace, name].join('/');
      return [key, spec?.template.spec?.nodeName] as const;
    });
    const nodes = await listing.catch(ignoreHttpStatus(403, 404));
    return [kind, nodes && new Map(nodes)] as const;
  });
  const byKind = new Map(await Promise.all(lists));
  return (kind, name) =>
    byKind.has(kind) && !byKind.get(kind)
      ? { unreadTemplate: `this account may not list ${kind}s, whose template may name a node` }
      : { nodeName: byKind.get(kind)?.get(name) };
}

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
  };
}

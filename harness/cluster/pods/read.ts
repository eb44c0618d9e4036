// Reads the pods of all namespaces, page by page, and keeps only the fields that the model needs.
import type * as k8s from '@kubernetes/client-node';
import { listAt, listNodes, unless } from '../../kube/calls.ts';
import type { Api } from '../../kube/client.ts';
import { isApplication, ownerOf, SCALED } from '../../domain/owners.ts';
import {
  type ClusterPods,
  CORDONED,
  type PodFacts,
  type PodNode,
  type PodSpec,
  type Volume,
  type WorkloadFacts,
} from '../../domain/pods.ts';
import { isUnread, type Section } from '../../domain/snapshot.ts';
import type { JournalWriter } from '../../record/events.ts';
import type { RunClock } from '../../util/clock.ts';
import { groupedBy } from '../../util/grouped.ts';
import { Coverage } from '../inspection/coverage.ts';
import { readPodWebhooks } from '../inspection/webhooks.ts';
import { readPodBudgets } from '../inspection/workloads.ts';
import { isPodReady, isReady } from '../state/readiness.ts';
import { resourcesOf, specOf } from './spec.ts';
import { readVolumes } from './volumes.ts';

const UNFINISHED = '/api/v1/pods?fieldSelector=status.phase!%3DSucceeded,status.phase!%3DFailed';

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
  api: Api,
  coverage = new Coverage(),
  known?: Section<readonly k8s.V1Node[]>,
): Promise<Section<ClusterPods>> {
  const nodes = known ?? (await coverage.read('nodes', () => listNodes(api), 'list nodes'));
  if (isUnread(nodes)) return nodes;
  return coverage.of('pods').read('applications', () => podsOn(api, nodes), 'list pods');
}

/**
 * Writes the pods to the journal, so that the report can compare predicted and actual workload losses. If the pods cannot be read, the
 * report has no predictions.
 */
export async function recordPods(api: Api, journal: JournalWriter, clock: RunClock): Promise<void> {
  const pods = await readPods(api);
  if (!isUnread(pods)) journal.append({ type: 'pods', atMs: clock.now(), pods });
}

async function podsOn(api: Api, nodes: readonly k8s.V1Node[]): Promise<ClusterPods> {
  const [specs, indexes] = [new Array<PodSpec>(), new Map<string, number>()];
  const indexOf = (spec: PodSpec): number => {
    const key = JSON.stringify(spec);
    if (!indexes.has(key)) indexes.set(key, specs.push(spec) - 1);
    return indexes.get(key) ?? 0;
  };
  const parts = new Coverage();
  const [pods, templates, volumes, webhooks, budgets] = await Promise.all([
    listAt(api, UNFINISHED, (pod: k8s.V1Pod) => listed(pod, indexOf(specOf(pod)))),
    readTemplates(api),
    parts.read('volumes', () => readVolumes(api, nodes), 'list persistentvolumes'),
    parts.read('webhooks', () => readPodWebhooks(api), 'list webhook configurations'),
    parts.read('disruption budgets', () => readPodBudgets(api), 'list poddisruptionbudgets'),
  ]);
  const withVolumes = ({ pod, claims }: ListedPod): PodFacts => {
    const own = claims.map((claim): Volume =>
      isUnread(volumes) ? volumes : (volumes.get(claim) ?? { unread: `its claim ${claim} has no volume` }),
    );
    return own.length === 0 ? pod : { ...pod, volumes: own };
  };
  const workloads = [...groupedBy(pods, ({ kind, name }) => `${kind} ${name}`).values()].flatMap((same) =>
    same.slice(0, 1).map(({ kind, name, isIgnored }): WorkloadFacts => ({
      kind,
      name,
      ...(isIgnored && { isIgnored }),
      ...templates(kind, name),
      pods: same.map(withVolumes),
    })),
  );
  return { nodes: nodes.map(podNode), workloads, specs, webhooks, budgets };
}

function listed(pod: k8s.V1Pod, spec: number): ListedPod {
  const { metadata = {}, spec: { nodeName: node, volumes = [] } = {} } = pod;
  const { namespace = '', name = '', deletionTimestamp, ownerReferences } = metadata;
  const owned = { metadata, ...(pod.spec && { spec: pod.spec }) };
  const [kind, owner] = ownerOf(owned);
  return {
    kind: ownerReferences?.[0]?.kind === 'Node' ? 'Node' : kind,
    name: `${namespace}/${owner}`,
    ...(!isApplication(owned) && { isIgnored: true }),
    pod: { name, node, isReady: isPodReady(pod), ...(deletionTimestamp && { isEnding: true }), spec },
    claims: volumes.flatMap(({ persistentVolumeClaim: one }) => (one ? `${namespace}/${one.claimName}` : [])),
  };
}

type Template = Pick<WorkloadFacts, 'nodeName' | 'unreadTemplate'>;

/**
 * Reads the `nodeName` in each workload's pod template, because a pod does not show whether the scheduler or its template chose the node.
 */
async function readTemplates(api: Api): Promise<(kind: string, name: string) => Template> {
  const lists = Object.entries(SCALED).map(async ([kind, path]) => {
    const listing = listAt(api, path, ({ metadata, spec }: k8s.V1Deployment) => {
      const { namespace = '', name = '' } = metadata ?? {};
      const key = [namespace, name].join('/');
      return [key, spec?.template.spec?.nodeName] as const;
    });
    const nodes = await listing.catch(unless(403, 404));
    return [kind, nodes && new Map(nodes)] as const;
  });
  const byKind = new Map(await Promise.all(lists));
  return (kind, name) =>
    byKind.has(kind) && !byKind.get(kind)
      ? { unreadTemplate: `this account may not list ${kind}s, whose template may name a node` }
      : { nodeName: byKind.get(kind)?.get(name) };
}

function podNode({ metadata, spec, status }: k8s.V1Node): PodNode {
  const isCordoned = spec?.unschedulable === true;
  const taints = (spec?.taints ?? [])
    .filter(({ key, effect }) => effect !== 'PreferNoSchedule' && key !== CORDONED.key)
    .map(({ key, value, effect }) => ({ key, value, effect }));
  return {
    name: metadata?.name ?? '',
    labels: metadata?.labels ?? {},
    taints: isCordoned ? [...taints, CORDONED] : taints,
    allocatable: resourcesOf(status?.allocatable),
    isReady: isReady(status),
    isCordoned,
  };
}

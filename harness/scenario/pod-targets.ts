// Targets such as "pods:shop/app=db,role=master", which stand for the hosts of the pods with these labels.
import type { Cluster } from '../cluster/cluster.ts';
import { listPods } from '../kube/calls.ts';
import type { KubeApi } from '../kube/client.ts';
import { HoldfastError, UsageError } from '../util/errors.ts';

const LABEL_PATTERN = String.raw`[\w./-]+(?:==?|!=)[\w.-]*`;
const POD_TARGET_PATTERN = new RegExp(`^pods:([a-z0-9-]+)/(${LABEL_PATTERN}(?:,${LABEL_PATTERN})*)$`);

export function isPodTarget(text: string): text is `pods:${string}` {
  return text.startsWith('pods:');
}

/** Splits a list at its commas, except at those between the labels of pods. */
export function splitTargetList(text: string): readonly string[] {
  const parts: string[] = [];
  for (const part of text.split(',').map((one) => one.trim())) {
    const isLabel = isPodTarget(parts.at(-1) ?? '') && part.includes('=') && !isPodTarget(part);
    parts.push(isLabel ? `${parts.pop() ?? ''},${part}` : part);
  }
  return parts;
}

/** @throws UsageError if the namespace or the labels are missing */
export function parsePodTarget(target: string): readonly [namespace: string, labels: string] {
  const [, namespace, labels] = POD_TARGET_PATTERN.exec(target) ?? [];
  if (namespace !== undefined && labels !== undefined) return [namespace, labels];
  throw new UsageError(`found the target ${target}, expected pods:<namespace>/<label>=<value>`, {
    hint: 'for example: "pods:shop/app=db,role=master"',
  });
}

/** The API of a running cluster, or the assumptions of a preview. */
export type PodLookup =
  KubeApi | { readonly nodesOfPods: (namespace: string, labels: string) => Promise<readonly string[]> };

/** Returns the nodes of the running pods that have these labels. */
export async function nodesOfPods(
  lookup: PodLookup,
  namespace: string,
  labelSelector: string,
): Promise<readonly string[]> {
  if ('nodesOfPods' in lookup) return lookup.nodesOfPods(namespace, labelSelector);
  const pods = await listPods(lookup, { namespace, labelSelector, fieldSelector: 'status.phase=Running' });
  return pods.flatMap(({ metadata, spec }) => (metadata?.deletionTimestamp ? [] : (spec?.nodeName ?? [])));
}

/**
 * @param away hosts that are off or frozen, whose pods keep their former labels
 * @throws HoldfastError if no pod matches, or if one runs on a node that holdfast does not know
 */
export async function hostsOfPodTarget(
  cluster: Pick<Cluster, 'topology'> & PodLookup,
  target: string,
  away: readonly string[],
): Promise<readonly string[]> {
  const nodes = (await nodesOfPods(cluster, ...parsePodTarget(target))).filter(
    (node) => !away.includes(node),
  );
  if (nodes.length === 0) throw new HoldfastError(`no running pod matches ${target}`);
  const { hosts, name } = cluster.topology;
  const unknown = nodes.find((node) => hosts.every((host) => host.name !== node));
  if (unknown === undefined) return nodes;
  throw new HoldfastError(`a pod of ${target} runs on ${unknown}, which is not a host of ${name}`, {
    hint: 'add that node to the inventory, and attach the cluster again',
  });
}

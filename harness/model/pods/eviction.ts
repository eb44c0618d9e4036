// Predicts when Kubernetes evicts the pods of an unreachable node, and whether their controllers then replace them.
import {
  isPerNodeKind,
  type PodNode,
  type PodSpec,
  findToleration,
  UNREACHABLE_TAINT_KEY,
  type WorkloadFacts,
} from '../../domain/workloads/pods.ts';
import { ZONE_LABEL } from '../../domain/zones.ts';

/** kube-controller-manager's defaults for --unhealthy-zone-threshold, --large-cluster-size-threshold and the two eviction rates. */
const UNHEALTHY_ZONE_THRESHOLD = 0.55;
const LARGE_ZONE_NODE_COUNT = 50;
const EVICTION_INTERVAL_MS = 10_000;
const SLOW_EVICTION_INTERVAL_MS = 100_000;
/** Nodes with this label do not count for the health of their zone. */
const EXCLUDE_DISRUPTION_LABEL = 'node.kubernetes.io/exclude-disruption';

/**
 * Maps each lost node to how much later than the first node it may be tainted. Infinity means never: if most nodes of a small zone are
 * lost, or all nodes that count, Kubernetes assumes a network problem and evicts nothing (pkg/controller/nodelifecycle).
 */
export function evictionDelays(
  nodes: readonly PodNode[],
  lost: ReadonlySet<string>,
): ReadonlyMap<string, number> {
  const zones = Map.groupBy(
    nodes,
    ({ labels }) => `${labels['topology.kubernetes.io/region'] ?? ''} ${labels[ZONE_LABEL] ?? ''}`,
  );
  const counts = ({ labels }: PodNode): boolean => !(EXCLUDE_DISRUPTION_LABEL in labels);
  const isTotal = nodes.some(counts) && nodes.filter(counts).every(({ name }) => lost.has(name));
  return new Map(
    [...zones.values()].flatMap((zone) => {
      const gone = zone.filter(({ name }) => lost.has(name));
      const [size, missing] = [zone.filter(counts).length, gone.filter(counts).length];
      const isPartial = missing > 2 && missing < size && missing / size >= UNHEALTHY_ZONE_THRESHOLD;
      const slowMs = size > LARGE_ZONE_NODE_COUNT ? SLOW_EVICTION_INTERVAL_MS : Infinity;
      const pacedMs = isPartial ? gone.length * slowMs : (gone.length - 1) * EVICTION_INTERVAL_MS;
      const delayMs = isTotal && nodes.some(({ name }) => !lost.has(name)) ? Infinity : pacedMs;
      return gone.map(({ name }) => [name, delayMs] as const);
    }),
  );
}

/** Returns how long a pod stays on a node that is tainted as unreachable. */
export function unreachableTolerationMs(spec: PodSpec): number {
  const found = findToleration(spec, { key: UNREACHABLE_TAINT_KEY, effect: 'NoExecute' });
  return found ? 1000 * Math.max(0, found.tolerationSeconds ?? Infinity) : 0;
}

const POD_REPLACING_KINDS = ['Deployment', 'ReplicaSet', 'ReplicationController', 'Job'];

/** Returns why an evicted pod is not replaced, or undefined if it is replaced or if an operator decides that. */
export function whyNotReplaced({ kind }: WorkloadFacts, isDrained: boolean): string | undefined {
  if (isPerNodeKind(kind)) return 'its pods belong to their nodes';
  if (kind === 'Pod') return 'no controller replaces it';
  return kind === 'StatefulSet' && !isDrained
    ? 'a StatefulSet does not replace a pod on a dead node'
    : undefined;
}

export function hasCustomController({ kind }: WorkloadFacts): boolean {
  return ![...POD_REPLACING_KINDS, 'StatefulSet', 'Pod'].includes(kind) && !isPerNodeKind(kind);
}

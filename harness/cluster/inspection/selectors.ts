// Finds the workloads whose selectors tie them to one node.
import type * as k8s from '@kubernetes/client-node';
import type { SingleNodeWorkload } from '../../domain/inspection.ts';
import { acceptsNode } from '../../domain/workloads/selectors.ts';

export interface InspectedWorkload {
  readonly kind: string;
  readonly replicas?: number | undefined;
  /** Set if the workload wants no pods: it is scaled to zero, or it is a DaemonSet that no node matches. */
  readonly isIdle?: boolean;
  readonly metadata?: k8s.V1ObjectMeta | undefined;
  readonly pod: k8s.V1PodSpec | undefined;
}

function matchesNodeConstraints(
  { nodeName, nodeSelector, affinity }: k8s.V1PodSpec,
  { metadata = {} }: k8s.V1Node,
): boolean {
  const nodeTerms = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms;
  return acceptsNode({ nodeName, nodeSelector, nodeTerms }, metadata);
}

/**
 * Returns the workloads that can run on only one node. Single replicas outside kube-system are ignored, because they are often pinned on
 * purpose, to a disk or a device.
 */
export function findSingleNodeWorkloads(
  workloads: readonly InspectedWorkload[],
  nodes: readonly k8s.V1Node[],
): SingleNodeWorkload[] {
  return workloads.flatMap(({ kind, metadata: { namespace = '', name = '' } = {}, pod, replicas = 0 }) => {
    const isAddOn = namespace === 'kube-system';
    if (!pod || nodes.length < 2 || replicas < (isAddOn ? 1 : 2)) return [];
    const [only, other] = nodes.filter((node) => matchesNodeConstraints(pod, node));
    if (!only || other) return [];
    const { name: node = '', labels } = only.metadata ?? {};
    const similar = { name: `${node}-2`, labels: { ...labels, 'kubernetes.io/hostname': `${node}-2` } };
    const fitsSimilarNode = matchesNodeConstraints(pod, { metadata: similar });
    return { kind, namespace, name, node, isAddOn, ...(fitsSimilarNode && { fitsSimilarNode }) };
  });
}

// Finds the workloads that only one node may run.
import type * as k8s from '@kubernetes/client-node';
import type { TiedWorkload } from '../../model/inspection.ts';
import type { Workload } from './objects.ts';

/** A single replica outside of kube-system is often tied on purpose, to a disk or a device. */
export function tiedWorkloads(workloads: readonly Workload[], nodes: readonly k8s.V1Node[]): TiedWorkload[] {
  return workloads.flatMap(({ kind, metadata: { namespace = '', name = '' } = {}, pod, replicas = 0 }) => {
    const isAddOn = namespace === 'kube-system';
    if (!pod || nodes.length < 2 || replicas < (isAddOn ? 1 : 2)) return [];
    const [only, other] = nodes.filter((node) => mayRunOn(pod, node));
    if (!only || other) return [];
    return { name, where: `${kind} ${namespace}/${name}`, node: only.metadata?.name ?? '', isAddOn };
  });
}

function mayRunOn(
  { nodeName, nodeSelector = {}, affinity }: k8s.V1PodSpec,
  { metadata }: k8s.V1Node,
): boolean {
  const { name, labels = {} } = metadata ?? {};
  const terms = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms;
  const fits = ({ matchExpressions = [], matchFields = [] }: k8s.V1NodeSelectorTerm): boolean =>
    matchExpressions.every((one) => isMet(one, labels[one.key])) &&
    matchFields.every((one) => isMet(one, name));
  return (
    (nodeName ?? name) === name &&
    Object.entries(nodeSelector).every(([key, value]) => labels[key] === value) &&
    (terms?.some(fits) ?? true)
  );
}

function isMet({ operator, values = [] }: k8s.V1NodeSelectorRequirement, value: string | undefined): boolean {
  const isListed = value !== undefined && values.includes(value);
  const results: Record<string, boolean> = {
    In: isListed,
    NotIn: !isListed,
    Exists: value !== undefined,
    DoesNotExist: value === undefined,
    Gt: Number(value) > Number(values[0]),
    Lt: Number(value) < Number(values[0]),
  };
  return results[operator] ?? true;
}

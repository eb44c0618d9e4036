// Selectors of labels and nodes, evaluated as Kubernetes does.
import type * as k8s from '@kubernetes/client-node';
import type { TiedWorkload } from '../../model/inspection.ts';

export interface Workload {
  readonly kind: string;
  readonly replicas?: number | undefined;
  readonly metadata?: k8s.V1ObjectMeta | undefined;
  readonly pod: k8s.V1PodSpec | undefined;
}

/** An empty selector matches everything. */
export function matches(
  selector: k8s.V1LabelSelector | undefined,
  labels: Readonly<Record<string, string>>,
): boolean {
  return (
    Object.entries(selector?.matchLabels ?? {}).every(([key, value]) => labels[key] === value) &&
    (selector?.matchExpressions ?? []).every((one) => isMet(one, labels[one.key]))
  );
}

export function mayRunOn(
  { nodeName, nodeSelector = {}, affinity }: k8s.V1PodSpec,
  { metadata }: k8s.V1Node,
): boolean {
  const { name, labels = {} } = metadata ?? {};
  const terms = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms;
  const fits = ({ matchExpressions = [], matchFields = [] }: k8s.V1NodeSelectorTerm): boolean =>
    matches({ matchExpressions }, labels) && matchFields.every((one) => isMet(one, name));
  return (
    (nodeName ?? name) === name &&
    matches({ matchLabels: nodeSelector }, labels) &&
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

/** Those that only one node may run. A single replica outside of kube-system is often tied on purpose, to a disk or a device. */
export function tiedWorkloads(workloads: readonly Workload[], nodes: readonly k8s.V1Node[]): TiedWorkload[] {
  return workloads.flatMap(({ kind, metadata: { namespace = '', name = '' } = {}, pod, replicas = 0 }) => {
    const isAddOn = namespace === 'kube-system';
    if (!pod || nodes.length < 2 || replicas < (isAddOn ? 1 : 2)) return [];
    const [only, other] = nodes.filter((node) => mayRunOn(pod, node));
    if (!only || other) return [];
    return { name, where: `${kind} ${namespace}/${name}`, node: only.metadata?.name ?? '', isAddOn };
  });
}

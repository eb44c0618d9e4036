// Finds the workloads that only one node may run.
import type * as k8s from '@kubernetes/client-node';
import type { TiedWorkload } from '../../model/inspection.ts';
import type { Workload } from './objects.ts';
import { mayRunOn } from './selectors.ts';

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

// Finds the workloads that have fewer ready pods than they want, before any node is taken down.
import { isPerNodeKind, type WorkloadFacts } from '../../domain/workloads/pods.ts';
import { groupNameOf, type PodExposure } from './exposure.ts';

export interface Shortfall extends Pick<WorkloadFacts, 'kind' | 'name'> {
  readonly ready: number;
  readonly wanted: number;
  /** Whether the workload, or another member of its group, would lose a further pod with the failing nodes. */
  readonly isExposed: boolean;
  /** Whether its missing pods have been missing for so long that no recent drain or reboot is the reason. */
  readonly isOld: boolean;
}

/** @param excusedNodes nodes whose DaemonSet pods and static pods do not count as missing */
export function findShortfalls(exposure: PodExposure, excusedNodes: readonly string[]): readonly Shortfall[] {
  const { workloads } = exposure.pods;
  const groupOf = ({ kind, name }: WorkloadFacts): string => `${kind} ${groupNameOf(name)}`;
  const exposed = new Set(workloads.filter(({ pods }) => pods.some(exposure.isHit)).map(groupOf));
  return workloads.flatMap((workload) => {
    const { kind, name, pods } = workload;
    const excused = isPerNodeKind(kind)
      ? pods.filter(({ node = '' }) => excusedNodes.includes(node)).length
      : 0;
    const [ready, wanted] = [pods.filter(exposure.isReady).length, (workload.wanted ?? 0) - excused];
    if (ready >= wanted) return [];
    const isOld = pods.filter(({ isLongUnready }) => isLongUnready).length >= wanted - ready;
    return { kind, name, ready, wanted, isExposed: exposed.has(groupOf(workload)), isOld };
  });
}

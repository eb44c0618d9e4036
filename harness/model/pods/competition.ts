// Finds the pods that compete for the last free room. Which of them get it depends on the order in which they reach the scheduler.
import type { PodNode, WorkloadFacts } from '../../domain/workloads/pods.ts';
import type { PlacedPod, PodToSchedule, SchedulerState } from './scheduler.ts';

export const COMPETES = 'it competes with other pods for the remaining nodes';

interface Competitor extends PodToSchedule {
  readonly workload: WorkloadFacts;
}

/**
 * Takes the outcome of one order, for pods that are created at the same time, and leaves the scheduler as it was.
 * @param winners the pods that the scheduler has placed
 * @param losers the pods for which it had no room
 */
export function podsThatCompete<Pod extends Competitor>(
  scheduler: SchedulerState,
  winners: ReadonlyMap<Pod, PlacedPod>,
  losers: readonly Pod[],
): readonly Pod[] {
  if (losers.length === 0) return [];
  const winnersOf = Map.groupBy(winners.keys(), ({ workload }) => workload);
  for (const placed of winners.values()) scheduler.remove(placed);
  const trials = [...Map.groupBy(losers, ({ workload }) => workload)].flatMap(([workload, own]) => {
    const placed = winnersOf.get(workload) ?? [];
    const { count, nodes } = scheduleAlone(scheduler, [...placed, ...own]);
    return count > placed.length ? [{ workload, nodes, mayWin: own.slice(0, count - placed.length) }] : [];
  });
  for (const placed of winners.values()) scheduler.add(placed);
  const contested = new Set(trials.values().flatMap(({ nodes }) => nodes));
  const mayLose = [...winners].filter(([pod, placed]) => {
    const rivals = trials
      .values()
      .filter(({ workload, nodes }) => workload !== pod.workload && nodes.has(placed.node))
      .flatMap(({ mayWin }) => mayWin);
    if (scheduler.keepsRoom(placed, rivals)) return false;
    const others = scheduler.nodesFor(pod);
    return typeof others === 'string' || others.every((node) => contested.has(node));
  });
  return [...trials.flatMap(({ mayWin }) => mayWin), ...mayLose.map(([pod]) => pod)];
}

/** Returns how many of the pods fit, and the nodes that they can choose. Leaves the scheduler as it was. */
function scheduleAlone(
  scheduler: SchedulerState,
  pods: readonly PodToSchedule[],
): { readonly count: number; readonly nodes: ReadonlySet<PodNode> } {
  const placed: PlacedPod[] = [];
  const nodes = new Set<PodNode>();
  for (const pod of pods) {
    const fitting = scheduler.nodesFor(pod);
    if (typeof fitting === 'string' || !fitting[0]) continue;
    for (const node of fitting) nodes.add(node);
    const one = { spec: pod.spec, node: fitting[0], isEnding: false };
    scheduler.add(one);
    placed.push(one);
  }
  for (const one of placed) scheduler.remove(one);
  return { count: placed.length, nodes };
}

// Finds the pods that the loss of nodes takes away, and the disruption budgets that cover them. Nothing here simulates scheduling.
import { valueIfRead } from '../../domain/snapshot.ts';
import {
  type ClusterPods,
  isPodServing,
  namespaceOf,
  type PodDisruptionBudgetFacts,
  type PodFacts,
  type WorkloadFacts,
} from '../../domain/workloads/pods.ts';
import { matchesSelector } from '../../domain/workloads/selectors.ts';

export interface NodeLoss {
  /** The nodes that fail because of the fault. */
  readonly failing: ReadonlySet<string>;
  /** The nodes that were already down before the fault. */
  readonly down: ReadonlySet<string>;
}

export interface OwnedPodFacts {
  readonly pod: PodFacts;
  readonly workload: WorkloadFacts;
}

/** A disruption budget that covers a pod on the failing nodes, or a pod that needs these nodes. */
export interface ExposedBudget extends PodDisruptionBudgetFacts {
  /** The budget, as "<namespace>/<name>". */
  readonly fullName: string;
  readonly covered: readonly OwnedPodFacts[];
  /** The number of covered pods that are ready now, and the number that stay ready. */
  readonly ready: number;
  readonly left: number;
}

/**
 * Replaces the ordinals in a name, so that the members of one group get the same name: "ceph/mon-a" and "ceph/mon-b", or
 * "queue/kafka-0-external" and "queue/kafka-1-external".
 */
export function groupNameOf(name: string): string {
  return name.replaceAll(/-(\d+|[a-z])(?=-|$)/g, '-*');
}

export class PodExposure {
  readonly pods: ClusterPods;
  readonly nodes: NodeLoss;
  readonly budgets: readonly ExposedBudget[];
  readonly #budgetsByPod = new Map<PodFacts, readonly ExposedBudget[]>();

  constructor(pods: ClusterPods, nodes: NodeLoss) {
    [this.pods, this.nodes] = [pods, nodes];
    const byNamespace = Map.groupBy(pods.workloads, ({ name }) => namespaceOf(name));
    this.budgets = [...Map.groupBy(valueIfRead(pods.budgets) ?? [], ({ namespace }) => namespace)].flatMap(
      ([namespace, budgets]) => this.#exposedAmong(budgets, byNamespace.get(namespace) ?? []),
    );
    for (const budget of this.budgets)
      for (const { pod } of budget.covered) this.#budgetsByPod.set(pod, [...this.budgetsOf(pod), budget]);
  }

  readonly isReady = (pod: PodFacts): boolean => isPodServing(pod) && !this.nodes.down.has(pod.node ?? '');

  readonly isOnFailingNode = ({ node = '' }: PodFacts): boolean => this.nodes.failing.has(node);

  /** Whether the pod is ready now, and stops with its node or with the server of its volume. */
  readonly isHit = (pod: PodFacts): boolean =>
    this.isReady(pod) && (this.isOnFailingNode(pod) || this.lostServersOf(pod) !== undefined);

  readonly isLeft = (pod: PodFacts): boolean => this.isReady(pod) && !this.isHit(pod);

  /** Whether no node of these is left, and the fault is the reason. */
  losesAll(nodes: readonly (string | undefined)[]): boolean {
    const { failing, down } = this.nodes;
    return (
      nodes.some((one = '') => failing.has(one)) &&
      nodes.every((one = '') => failing.has(one) || down.has(one))
    );
  }

  /** Returns the nodes that serve a volume of the pod, if none of them is left. */
  lostServersOf({ volumes }: PodFacts): readonly string[] | undefined {
    return volumes?.find(({ servedBy }) => servedBy && this.losesAll(servedBy))?.servedBy;
  }

  budgetsOf(pod: PodFacts): readonly ExposedBudget[] {
    return this.#budgetsByPod.get(pod) ?? [];
  }

  #exposedAmong(
    budgets: readonly PodDisruptionBudgetFacts[],
    workloads: readonly WorkloadFacts[],
  ): readonly ExposedBudget[] {
    const all = workloads.flatMap((workload) => workload.pods.map((pod) => ({ pod, workload })));
    const exposed = all.filter(({ pod }) => this.isOnFailingNode(pod) || this.isHit(pod));
    return budgets.flatMap((budget) => {
      const covers = ({ pod }: OwnedPodFacts): boolean =>
        matchesSelector(budget.selector, this.pods.specs[pod.spec]?.labels ?? {});
      if (!exposed.some(covers)) return [];
      const covered = all.filter(covers);
      const count = (test: (pod: PodFacts) => boolean): number =>
        covered.filter(({ pod }) => test(pod)).length;
      const fullName = `${budget.namespace}/${budget.name}`;
      return { ...budget, fullName, covered, ready: count(this.isReady), left: count(this.isLeft) };
    });
  }
}

/** Whether a sudden loss of the nodes leaves fewer pods than the budget needs. */
export function isBudgetBroken({ ready, left, desiredHealthy }: ExposedBudget): boolean {
  return left < ready && left < desiredHealthy;
}

/** Whether the budget needs more pods than other workloads could give it, so that a drain always leaves this workload a ready pod. */
export function keepsPodOf({ covered, desiredHealthy }: ExposedBudget, workload: WorkloadFacts): boolean {
  return desiredHealthy > covered.filter((one) => one.workload !== workload).length;
}

// Predicts whether `kubectl drain` would end. The rules are those of the API's evictions (pkg/registry/core/pod/storage/eviction.go).
import { namespaceOf, type PodFacts } from '../../domain/workloads/pods.ts';
import { formatNameList, pluralize } from '../../util/text.ts';
import type { ExposedBudget, PodExposure } from './exposure.ts';
import type { PodRecovery } from './recovery.ts';

export interface BudgetObstacle {
  readonly because: string;
  readonly isCertain: boolean;
}

/** A drain leaves static pods and the pods of DaemonSets where they are. */
export function isEvictedKind(kind: string): boolean {
  return kind !== 'DaemonSet' && kind !== 'Node';
}

/** Whether every pod that the budget expects is ready, so that waiting would not make it allow more. */
export function isBudgetAtFullStrength({ ready, desiredHealthy, expectedPods = 0 }: ExposedBudget): boolean {
  return ready >= Math.max(desiredHealthy, expectedPods);
}

/**
 * Returns why the budget would hold up a drain for ever, or would be broken when the drained nodes go down.
 * @param isLifted whether an operator or the user lets one pod go at a time, and replaces it
 */
export function budgetObstacleToDrain(
  budget: ExposedBudget,
  recovery: PodRecovery,
  isLifted = false,
): BudgetObstacle | undefined {
  const { covered, ready, left, desiredHealthy, expectedPods = 0, disruptionsAllowed = Infinity } = budget;
  const guarded = covered
    .filter(({ workload }) => isEvictedKind(workload.kind))
    .map(({ pod }) => pod)
    .filter((pod) => recovery.isOnFailingNode(pod) && !pod.isEnding && !pod.isPending);
  const certain = (because: string): BudgetObstacle => ({ because, isCertain: true });
  const [shared, others] = sharedWithOtherBudgets(budget, guarded, recovery);
  if (shared)
    return certain(`the API evicts no pod with two budgets, and ${others} also covers ${shared.name}`);
  const allowed = Math.max(
    Math.min(disruptionsAllowed, ready - desiredHealthy),
    Number(isLifted && ready === desiredHealthy),
  );
  const needs = `it needs ${desiredHealthy} of ${pluralize(Math.max(expectedPods, covered.length), 'pod')}`;
  const evictsUnready = budget.evictsUnready ?? (desiredHealthy > 0 && ready >= desiredHealthy);
  if (allowed === 0 && guarded.some((pod) => recovery.isReady(pod) || !evictsUnready))
    return certain(
      ready > desiredHealthy
        ? 'it has enough pods, but its status allows no eviction; if that lasts, kubectl describe shows why'
        : `${needs}, and ${ready} ${ready === 1 ? 'is' : 'are'} ready`,
    );
  const moving = guarded.filter(recovery.isReady);
  const staying = ready - left - moving.length;
  const needed =
    moving.length + staying - (staying > 0 ? Math.max(allowed, ready - desiredHealthy) : allowed);
  if (needed <= 0 || ready === left) return undefined;
  if (needed > moving.length) return certain(`${needs}, and a drain does not move ${staying} of them`);
  const { returns, because = '' } = recovery.of(moving, needed, 'drain');
  if (returns === false) return certain(`${needs}, so a pod must move, but ${because}`);
  if (isLifted) return undefined;
  if (returns === undefined)
    return { because: `${needs}, so a pod must move, but ${because}`, isCertain: false };
  return orderObstacle(budget, moving, allowed, recovery);
}

function sharedWithOtherBudgets(
  budget: ExposedBudget,
  pods: readonly PodFacts[],
  exposure: PodExposure,
): readonly [pod: PodFacts, budgets: string] | readonly [] {
  const pod = pods.find((one) => exposure.budgetsOf(one).length > 1);
  if (!pod) return [];
  return [
    pod,
    formatNameList(exposure.budgetsOf(pod).flatMap((one) => (one === budget ? [] : one.fullName))),
  ];
}

/**
 * A drain evicts in any order, so the pods that cannot move may use up the budget first. That cannot happen to replicas that are alike,
 * because the first of them to be evicted gets the free place.
 */
function orderObstacle(
  { covered }: ExposedBudget,
  moving: readonly PodFacts[],
  allowed: number,
  recovery: PodRecovery,
): BudgetObstacle | undefined {
  const owners = new Set(covered.flatMap(({ pod, workload }) => (moving.includes(pod) ? workload : [])));
  if (moving.length <= allowed || (owners.size === 1 && moving.every(({ volumes }) => !volumes)))
    return undefined;
  const { returns, because = '' } = recovery.of(moving, moving.length - allowed + 1, 'drain');
  return returns
    ? undefined
    : { because: `the drain stops if it first evicts a pod that cannot move: ${because}`, isCertain: false };
}

/** Names the pods on the drained nodes that have no controller. Without --force, kubectl then evicts nothing. */
export function podsWithoutController(exposure: PodExposure): readonly string[] {
  return exposure.pods.workloads
    .filter(({ kind, isOwnedByPod }) => kind === 'Pod' && !isOwnedByPod)
    .flatMap(({ name, pods }) =>
      pods.filter(exposure.isOnFailingNode).map((pod) => `${namespaceOf(name)}/${pod.name}`),
    );
}

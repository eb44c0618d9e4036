// Predicts what the loss of nodes costs each workload: whether it keeps serving, and whether and when its pods are replaced.
import { isPerNodeKind, type PodFacts, type WorkloadFacts } from '../../domain/workloads/pods.ts';
import { budgetObstacleToDrain } from './drain.ts';
import { hasCustomController } from './eviction.ts';
import { type ExposedBudget, groupNameOf, isBudgetBroken, keepsPodOf, type PodExposure } from './exposure.ts';
import type { PodRecovery, Recovery } from './recovery.ts';

/** The predicted loss for a workload that has ready pods on the lost nodes, or whose volumes these nodes serve. */
export interface WorkloadLoss {
  readonly kind: string;
  /** The workload, as "<namespace>/<name>". */
  readonly name: string;
  /**
   * `ready` counts the workload's ready pods now, and `left` those that survive. The workload keeps serving if at least one pod is left.
   */
  readonly ready: number;
  readonly left: number;
  /** How many pods the workload should have, if that is more than `ready`. */
  readonly wanted?: number;
  /** Set if the workload is one member of a group under a disruption budget, and other members are left. The value is the budget. */
  readonly memberOf?: string;
  /** Set if the workload may need a majority of its pods, has no disruption budget that says so, and would keep only a minority. */
  readonly losesMajority?: true;
  /**
   * Whether the workload recovers while the nodes stay down. A workload that stopped needs one new pod, and a workload that kept serving
   * needs all its pods replaced. Undefined if that is unknown.
   */
  readonly returns: boolean | undefined;
  /** The longest time until the workload recovers, assuming that the other nodes already have its image. */
  readonly withinMs?: number;
  /** Why the workload does not recover, or why that is unknown. */
  readonly because?: string;
  /** Whether and when the workload recovers if the nodes are drained first. It does not if its disruption budget holds up the drain. */
  readonly drained: Pick<WorkloadLoss, 'returns' | 'withinMs' | 'because'> & {
    /** Set if a disruption budget keeps one of its pods ready throughout the drain. */
    readonly isPaced?: true;
    /** The disruption budget that holds up the drain, or may do so. */
    readonly heldBy?: string;
  };
  /** The disruption budget that needs more pods than are left, as a text such as "shop/db needs 2". */
  readonly budget?: string;
  /** Set if the workload's new pods may preempt pods of other workloads. */
  readonly preempts?: true;
  /** Set if the API refuses its new pods, so that it does not recover when the nodes return either. */
  readonly isRefused?: true;
}

export interface AffectedWorkload extends Pick<
  WorkloadLoss,
  'kind' | 'name' | 'ready' | 'left' | 'wanted' | 'memberOf' | 'losesMajority' | 'budget'
> {
  readonly workload: WorkloadFacts;
  readonly hit: readonly PodFacts[];
  readonly budgets: readonly ExposedBudget[];
}

/** With fewer pods, the loss of one always costs the majority. */
const MIN_QUORUM_SIZE = 3;

/** Returns the workloads that lose ready pods. This is cheap, because it does not simulate scheduling. */
export function affectedWorkloads(exposure: PodExposure): readonly AffectedWorkload[] {
  return exposure.pods.workloads
    .filter((workload) => !workload.isIgnored && workload.pods.some(exposure.isHit))
    .flatMap((workload): AffectedWorkload | [] => {
      const { kind, name, pods, wanted = 0 } = workload;
      const [hit, left] = [pods.filter(exposure.isHit), pods.filter(exposure.isLeft).length];
      if (isPerNodeKind(kind) && (left > 0 || kind === 'InstanceManager')) return [];
      const ready = hit.length + left;
      const budgets = [...new Set(hit.flatMap((pod) => exposure.budgetsOf(pod)))];
      const broken = budgets.find(isBudgetBroken);
      const group =
        left === 0 ? budgets.find((one) => keepsOtherMembers(one, workload, exposure)) : undefined;
      const hasIdentities = kind === 'StatefulSet' || hasCustomController(workload);
      const isMinority = wanted >= MIN_QUORUM_SIZE && left > 0 && 2 * left <= wanted;
      return {
        workload,
        hit,
        budgets,
        kind,
        name,
        ready,
        left,
        ...(wanted > ready && { wanted }),
        ...(group && { memberOf: group.fullName }),
        ...(hasIdentities && isMinority && budgets.length === 0 && { losesMajority: true }),
        ...(broken && { budget: `${broken.fullName} needs ${broken.desiredHealthy}` }),
      };
    });
}

/** A shared budget alone makes no group, because one budget may cover all applications of a team. */
function keepsOtherMembers(
  budget: ExposedBudget,
  { kind, name }: WorkloadFacts,
  exposure: PodExposure,
): boolean {
  const group = groupNameOf(name);
  return budget.covered.some(
    ({ pod, workload }) =>
      exposure.isLeft(pod) && workload.kind === kind && groupNameOf(workload.name) === group,
  );
}

/** Whether the workload stops serving, or may stop, until its pods are replaced. */
export function isWorkloadStopped({
  left,
  memberOf,
  losesMajority,
}: Pick<WorkloadLoss, 'left' | 'memberOf' | 'losesMajority'>): boolean {
  return (left === 0 && memberOf === undefined) || losesMajority === true;
}

/** Predicts the loss of each affected workload, with the worst loss first. */
export function predictWorkloadLosses(recovery: PodRecovery): readonly WorkloadLoss[] {
  const obstacles = new Map(recovery.budgets.map((one) => [one, budgetObstacleToDrain(one, recovery)]));
  return affectedWorkloads(recovery)
    .map(({ workload, hit, budgets, ...counts }): WorkloadLoss => {
      const needed = counts.left > 0 ? hit.length : 1;
      const [found, ifDrained] = [recovery.of(hit, needed, 'sudden'), recovery.of(hit, needed, 'drain')];
      // If a drain would not help either, report the obstacle that remains after a drain, because it is the more fundamental reason.
      const because =
        found.returns === false && ifDrained.returns === false ? ifDrained.because : found.because;
      const holding = budgets.find((one) => obstacles.get(one));
      const drained: Pick<Recovery, 'returns' | 'because'> =
        holding && ifDrained.returns
          ? {
              returns: obstacles.get(holding)?.isCertain ? false : undefined,
              because: `the budget ${holding.fullName} holds up a drain`,
            }
          : ifDrained;
      return {
        ...counts,
        returns: found.returns,
        ...(found.returns && { withinMs: recovery.conditions.noticeMs + found.readyMs }),
        ...(because !== undefined && { because }),
        drained: {
          returns: drained.returns,
          ...(drained.returns && { withinMs: ifDrained.readyMs }),
          ...(budgets.some((one) => keepsPodOf(one, workload)) && { isPaced: true }),
          ...(holding && { heldBy: holding.fullName }),
          ...(drained.because !== undefined && { because: drained.because }),
        },
        ...(found.preempts && { preempts: true }),
        ...(hit.some(({ admission }) => admission?.outcome === 'refused') && { isRefused: true }),
      };
    })
    .sort(compareWorstLossFirst);
}

function compareWorstLossFirst(one: WorkloadLoss, other: WorkloadLoss): number {
  const rank = (loss: WorkloadLoss): number =>
    (isWorkloadStopped(loss) ? 0 : loss.budget ? 3 : 6) + (loss.returns === false ? 0 : loss.returns ? 2 : 1);
  return rank(one) - rank(other) || one.name.localeCompare(other.name);
}

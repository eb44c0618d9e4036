// Predicts what the loss of nodes costs each workload: whether it keeps serving, and whether and when its pods are replaced.
import {
  type ClusterPods,
  isPerNodeKind,
  namespaceOf,
  type PodFacts,
  type WorkloadFacts,
} from '../../domain/workloads/pods.ts';
import { matchesSelector } from '../../domain/workloads/selectors.ts';
import { valueIfRead } from '../../domain/snapshot.ts';
import { unanimousAnswer } from '../control-plane.ts';
import { AffinityMatchCache } from './scheduler.ts';
import {
  type SchedulingVariant,
  type PodReplacement,
  type ReschedulingInput,
  simulateRescheduling,
} from './rescheduling.ts';

/** The predicted loss for a workload that has ready pods on the lost nodes. */
export interface WorkloadLoss {
  readonly kind: string;
  /** The workload, as "<namespace>/<name>". */
  readonly name: string;
  /**
   * `ready` counts the workload's ready pods now, and `left` those that survive. The workload keeps serving if at least one pod is left.
   */
  readonly ready: number;
  readonly left: number;
  /**
   * Whether the workload recovers while the nodes stay down. A workload that stopped needs one new pod, and a workload that kept serving
   * needs all its pods replaced. Undefined if that is unknown.
   */
  readonly returns: boolean | undefined;
  /** The longest time until the workload recovers, assuming that the other nodes already have its image. */
  readonly withinMs?: number;
  /** Why the workload does not recover, or why that is unknown. */
  readonly because?: string;
  /** Whether and when the workload recovers if the nodes are drained first. */
  readonly drained: Pick<WorkloadLoss, 'returns' | 'withinMs'>;
  /** The disruption budget that needs more pods than are left, as a text such as "shop/db needs 2". */
  readonly budget?: string;
  /** Set if the workload's new pods may preempt pods of other workloads. */
  readonly preempts?: true;
}

export interface NodeLoss {
  /** The nodes that fail because of the fault. */
  readonly failing: ReadonlySet<string>;
  /** The nodes that were already down before the fault. */
  readonly down: ReadonlySet<string>;
}

export interface PodRecoveryConditions {
  /** The time from the failure until the first node is tainted. */
  readonly noticeMs: number;
  /** Whether a scheduler and a controller-manager work. */
  readonly canSchedule: boolean | undefined;
}

export type AffectedWorkload = Pick<WorkloadLoss, 'kind' | 'name' | 'ready' | 'left' | 'budget'> & {
  readonly workload: WorkloadFacts;
};

const SCHEDULING_VARIANTS: readonly SchedulingVariant[] = [false, true].flatMap((packs) =>
  [false, true].map((isReversed) => ({ packs, isReversed })),
);

function isPodServing({ isReady, isEnding }: PodFacts): boolean {
  return isReady && !isEnding;
}

/** Returns the workloads that have ready pods on the failing nodes. This is cheap, because it does not simulate scheduling. */
export function affectedWorkloads(
  pods: ClusterPods,
  { failing, down }: NodeLoss,
): readonly AffectedWorkload[] {
  const isReady = (pod: PodFacts): boolean => isPodServing(pod) && !down.has(pod.node ?? '');
  const isLeft = (pod: PodFacts): boolean => isReady(pod) && !failing.has(pod.node ?? '');
  const isHit = (pod: PodFacts): boolean => isReady(pod) && !isLeft(pod);
  return pods.workloads
    .filter((workload) => !workload.isIgnored && workload.pods.some(isHit))
    .flatMap((workload) => {
      const { kind, name } = workload;
      const [ready, left] = [workload.pods.filter(isReady).length, workload.pods.filter(isLeft).length];
      if (isPerNodeKind(kind) && (left > 0 || kind === 'InstanceManager')) return [];
      const budget =
        left > 0 ? violatedDisruptionBudget(pods, workload.pods.filter(isHit), isLeft) : undefined;
      return { workload, kind, name, ready, left, ...(budget !== undefined && { budget }) };
    });
}

function violatedDisruptionBudget(
  { budgets, specs, workloads }: ClusterPods,
  hit: readonly PodFacts[],
  isLeft: (pod: PodFacts) => boolean,
): string | undefined {
  const broken = valueIfRead(budgets)?.find(({ namespace, selector, desiredHealthy }) => {
    const isCovered = ({ spec }: PodFacts): boolean =>
      specs[spec]?.namespace === namespace && matchesSelector(selector, specs[spec].labels);
    const left = (): number =>
      workloads
        .filter(({ name }) => namespaceOf(name) === namespace)
        .flatMap(({ pods }) => pods.filter((pod) => isCovered(pod) && isLeft(pod))).length;
    return hit.some(isCovered) && left() < desiredHealthy;
  });
  return broken && `${broken.namespace}/${broken.name} needs ${broken.desiredHealthy}`;
}

/** Predicts the loss of each affected workload, with the worst loss first. */
export function predictWorkloadLosses(
  pods: ClusterPods,
  nodes: NodeLoss,
  recovery: PodRecoveryConditions,
): readonly WorkloadLoss[] {
  const exposed = affectedWorkloads(pods, nodes);
  if (exposed.length === 0) return [];
  const lost = new Set([...nodes.failing, ...nodes.down]);
  const loss: ReschedulingInput = {
    pods,
    relations: new AffinityMatchCache(pods.specs),
    lost,
    drained: new Set(),
  };
  const [sudden = [], drained = []] = [loss, { ...loss, drained: nodes.failing }].map((one) =>
    SCHEDULING_VARIANTS.map((variant) => simulateRescheduling(one, variant)),
  );
  return exposed
    .map(({ workload, ...counts }): WorkloadLoss => {
      const hit = workload.pods.filter((pod) => isPodServing(pod) && nodes.failing.has(pod.node ?? ''));
      const [found, ifDrained] = [sudden, drained].map((replays) => {
        const returns = replays.map((replacements) =>
          recoveryFromReplacements(
            hit.map((pod) => replacements.get(pod) ?? {}),
            counts.left > 0,
          ),
        );
        return withControlPlaneAbility(combineVariantRecoveries(returns), recovery);
      }) as [WorkloadRecovery, WorkloadRecovery];
      // If a drain would not help either, report the obstacle that remains after a drain, because it is the more fundamental reason.
      const because =
        found.returns === false && ifDrained.returns === false ? ifDrained.because : found.because;
      return {
        ...counts,
        returns: found.returns,
        ...(found.returns && { withinMs: recovery.noticeMs + found.readyMs }),
        ...(because !== undefined && { because }),
        drained: { returns: ifDrained.returns, ...(ifDrained.returns && { withinMs: ifDrained.readyMs }) },
        ...(found.preempts && { preempts: true }),
      };
    })
    .sort(compareWorstLossFirst);
}

interface WorkloadRecovery {
  readonly returns: boolean | undefined;
  readonly readyMs: number;
  readonly because?: string | undefined;
  readonly preempts?: boolean;
}

/** @param needsAll whether all pods must be replaced. Otherwise one replacement is enough. */
function recoveryFromReplacements(
  replacements: readonly PodReplacement[],
  needsAll: boolean,
): WorkloadRecovery {
  const certain = replacements.filter(({ doubt }) => doubt === undefined);
  const [placed, stuck] = [
    certain.flatMap(({ readyMs }) => readyMs ?? []),
    certain.filter(({ because }) => because),
  ];
  const preempts = replacements.some((one) => one.preempts);
  if (placed.length >= (needsAll ? replacements.length : 1))
    return { returns: true, readyMs: (needsAll ? Math.max : Math.min)(...placed), preempts };
  return stuck.length >= (needsAll ? 1 : replacements.length)
    ? { returns: false, readyMs: 0, because: stuck[0]?.because, preempts }
    : { returns: undefined, readyMs: 0, because: replacements.find(({ doubt }) => doubt)?.doubt, preempts };
}

function combineVariantRecoveries(all: readonly WorkloadRecovery[]): WorkloadRecovery {
  const returns = unanimousAnswer(all.map((one) => one.returns));
  const because = all.find((one) => one.returns === returns)?.because;
  return {
    returns,
    readyMs: Math.max(...all.map(({ readyMs }) => readyMs)),
    because:
      because ?? (returns === undefined ? 'it competes with other pods for the remaining nodes' : undefined),
    preempts: all.some(({ preempts }) => preempts),
  };
}

function withControlPlaneAbility(
  found: WorkloadRecovery,
  { canSchedule }: PodRecoveryConditions,
): WorkloadRecovery {
  if (canSchedule === true || found.returns === false) return found;
  const because = `the control plane ${canSchedule === false ? 'cannot' : 'may be unable to'} replace pods`;
  return { ...found, returns: canSchedule, because };
}

function compareWorstLossFirst(one: WorkloadLoss, other: WorkloadLoss): number {
  const rank = ({ left, budget, returns }: WorkloadLoss): number =>
    (left === 0 ? 0 : budget ? 3 : 6) + (returns === false ? 0 : returns ? 2 : 1);
  return rank(one) - rank(other) || one.name.localeCompare(other.name);
}

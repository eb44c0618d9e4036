// Predicts whether and when the pods that a loss of nodes takes away are replaced, after a sudden loss and after a drain.
import type { ClusterPods, PodFacts } from '../../domain/workloads/pods.ts';
import { formatNameList } from '../../util/text.ts';
import { unanimousAnswer } from '../control-plane.ts';
import { COMPETES } from './competition.ts';
import { keepsPodOf, type NodeLoss, PodExposure } from './exposure.ts';
import { type PodReplacement, simulateRescheduling } from './rescheduling.ts';
import { AffinityMatchCache } from './scheduler.ts';

export interface PodRecoveryConditions {
  /** The time from the failure until the first node is tainted. */
  readonly noticeMs: number;
  /** Whether a scheduler and a controller-manager work. */
  readonly canSchedule: boolean | undefined;
}

export type NodeRemoval = 'sudden' | 'drain';

export interface Recovery {
  /** Undefined if that is unknown. */
  readonly returns: boolean | undefined;
  /** The time from the first taint or eviction until the pods are ready. */
  readonly readyMs: number;
  /** Why the pods do not return, or why that is unknown. */
  readonly because?: string | undefined;
  readonly preempts: boolean;
  /** Whether a pod may find no room on the other nodes. */
  readonly lacksRoom: boolean;
}

export class PodRecovery extends PodExposure {
  readonly conditions: PodRecoveryConditions;
  #relations: AffinityMatchCache | undefined;
  readonly #simulations: Partial<Record<NodeRemoval, readonly ReadonlyMap<PodFacts, PodReplacement>[]>> = {};

  constructor(pods: ClusterPods, nodes: NodeLoss, conditions: PodRecoveryConditions) {
    super(pods, nodes);
    this.conditions = conditions;
  }

  /** Predicts whether at least `needed` of the pods get a ready replacement while the nodes stay down. */
  of(hit: readonly PodFacts[], needed: number, removal: NodeRemoval): Recovery {
    const variants = this.#simulate(removal).map((replacements) => {
      const own = hit.map((pod): PodReplacement => {
        const servers = this.lostServersOf(pod);
        return servers
          ? { because: `its volume is served by ${formatNameList(servers)}` }
          : (replacements.get(pod) ?? {});
      });
      return recoveryFromReplacements(own, needed);
    });
    return withControlPlaneAbility(combineVariantRecoveries(variants), this.conditions);
  }

  #simulate(removal: NodeRemoval): readonly ReadonlyMap<PodFacts, PodReplacement>[] {
    if (this.#simulations[removal]) return this.#simulations[removal];
    const { failing, down } = this.nodes;
    const paced = (removal === 'drain' ? this.budgets : []).flatMap((budget) =>
      budget.covered.filter(({ pod, workload }) => this.isHit(pod) && keepsPodOf(budget, workload)),
    );
    const input = {
      pods: this.pods,
      relations: (this.#relations ??= new AffinityMatchCache(this.pods.specs)),
      lost: new Set([...failing, ...down]),
      drained: removal === 'drain' ? failing : new Set<string>(),
      paced: new Set(paced.map(({ pod }) => pod)),
    };
    return (this.#simulations[removal] = simulateRescheduling(input));
  }
}

function recoveryFromReplacements(replacements: readonly PodReplacement[], needed: number): Recovery {
  const certain = replacements.filter(({ doubt }) => doubt === undefined);
  const placedMs = certain.flatMap(({ readyMs }) => readyMs ?? []).sort((one, other) => one - other);
  const stuck = certain.filter(({ because }) => because);
  const common = {
    readyMs: placedMs[needed - 1] ?? 0,
    preempts: replacements.some(({ preempts }) => preempts),
    lacksRoom: replacements.some(({ lacksRoom }) => lacksRoom),
  };
  if (placedMs.length >= needed) return { ...common, returns: true };
  return replacements.length - stuck.length < needed
    ? { ...common, returns: false, because: stuck[0]?.because }
    : { ...common, returns: undefined, because: replacements.find(({ doubt }) => doubt)?.doubt };
}

function combineVariantRecoveries(all: readonly Recovery[]): Recovery {
  const returns = unanimousAnswer(all.map((one) => one.returns));
  const because = all.find((one) => one.returns === returns)?.because;
  return {
    returns,
    readyMs: Math.max(...all.map(({ readyMs }) => readyMs)),
    because: because ?? (returns === undefined ? COMPETES : undefined),
    preempts: all.some(({ preempts }) => preempts),
    lacksRoom: all.some(({ lacksRoom }) => lacksRoom),
  };
}

function withControlPlaneAbility(found: Recovery, { canSchedule }: PodRecoveryConditions): Recovery {
  if (canSchedule === true || found.returns === false) return found;
  const because = `the control plane ${canSchedule === false ? 'cannot' : 'may be unable to'} replace pods`;
  return { ...found, returns: canSchedule, because };
}

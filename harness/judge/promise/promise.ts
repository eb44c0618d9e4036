// What the design promises the clients of one series in one phase.
import type { ProbeDefinition, ScenarioRecord } from '../../record/events.ts';
import { sumOfTermsMs, type TimeLimitTerms } from '../../model/time-limit.ts';
import type { CapabilityPrediction } from '../../model/prediction.ts';
import type { JudgedOutage } from '../result/promises.ts';
import type { ExpectationResult } from './expectations/comparison-of-states.ts';
import type { ScenarioPhase } from './expectations/predictions.ts';
import { probeDetectionTerms, type ProbeSeries } from '../timeline/scenario-view.ts';
import type { Span } from '../timeline/span.ts';

export type DesignPromise = LimitsPromise | LossPromise | UnjudgedPromise;

export interface OutageLimits {
  readonly longestMs: number;
  /** The limit for all outages together. */
  readonly totalMs: number;
  /** A window bounds the length of the outages in it, so only their failed requests count towards the total. */
  readonly windows: readonly Span[];
  readonly terms: { readonly longestMs: TimeLimitTerms; readonly totalMs: TimeLimitTerms };
  readonly because: string;
}

/** The limits for the requests of a part of a phase. */
export interface LimitsInTime extends OutageLimits {
  readonly appliesAt: (atMs: number) => boolean;
}

/** A promise that outages stay within limits. Any request may fail until the deadline, and the other limits apply afterwards. */
export interface LimitsPromise extends OutageLimits {
  readonly kind: 'limits';
  readonly deadline?: RecoveryDeadline | undefined;
  /** The stricter limits within each window, and outside all of them. Empty if the phase has no allowance. */
  readonly inTime: readonly LimitsInTime[];
  /**
   * Why the faults may take the capability away until they are healed. If set, an outage that the healing ends within the limit is not
   * judged.
   */
  readonly mayBeLost?: string | undefined;
}

/** A prediction that every request fails between `fromMs` and `untilMs`. */
export interface LossPromise {
  readonly kind: 'loss';
  readonly fromMs: number;
  readonly untilMs: number;
  readonly because: string;
}

export interface UnjudgedPromise {
  readonly kind: 'not judged';
  readonly because: string;
}

export interface PromiseVerdict extends ExpectationResult {
  /** The outage that decided the verdict, or the longest outage if all limits were met. Absent if nothing failed. */
  readonly figure?: JudgedOutage | undefined;
  /** The verdict on each outage, or sum of outages, that did not clearly meet its limit. */
  readonly broken?: readonly PromiseVerdict[];
}

export interface RecoveryDeadline {
  readonly after: 'fault' | 'healing';
  /** When the fault took effect, or when its healing began. */
  readonly since: Span;
  readonly withinMs: number;
  readonly terms: TimeLimitTerms;
  readonly because: string;
}

/** Builds a deadline from the recovery time, plus the time that the probe needs to notice the recovery. */
export function makeRecoveryDeadline(
  { series, phase }: PromiseContext,
  after: RecoveryDeadline['after'],
  recovery: TimeLimitTerms,
  because: string,
): RecoveryDeadline {
  const terms = [...recovery, ...probeDetectionTerms(series.definition)];
  return { after, since: phase.since, withinMs: sumOfTermsMs(terms), terms, because };
}

/** An outage that the promise allows once in each window. */
export interface OutageAllowance {
  readonly terms: TimeLimitTerms;
  readonly windows: readonly Span[];
  /**
   * Set if the outage only breaks open connections. For a probe with new connections, only requests in flight then count towards the total.
   */
  readonly isHandover?: true;
  readonly because: string;
}

/** The series and phase for which a promise is made. */
export interface PromiseContext {
  readonly record: ScenarioRecord;
  readonly series: ProbeSeries;
  readonly phase: ScenarioPhase;
  /** The model's prediction for the active faults. */
  readonly prediction: CapabilityPrediction;
  /** Returns the prediction for the phase in which the given fault was injected. */
  readonly predictionUnder: (fault: ScenarioPhase['inForce'][number]) => CapabilityPrediction | undefined;
}

export function deadlineEndMs({ since, withinMs }: RecoveryDeadline): number {
  return since.toMs + withinMs;
}

/**
 * Whether a series probes a single apiserver or etcd member. Clients do not do that, so such a series can explain a verdict but never
 * decides it.
 */
export function probesSingleHost({ capability }: Pick<ProbeDefinition, 'capability'>): boolean {
  return capability === 'apiserver' || capability === 'etcd';
}

// What the design promises the clients of one series in one phase.
import type { ProbeDefinition, ScenarioRecord } from '../../record/events.ts';
import { sumOf, type Terms } from '../../model/budget.ts';
import type { Prediction } from '../../model/prediction.ts';
import { noticeTerms, type Series } from '../scenario-view.ts';
import type { Span } from '../timelines/span.ts';
import type { Phase } from './phases.ts';

export type Promised = Limits | Loss | Unlimited;

/** A promise that outages stay within limits. Any request may fail until the deadline, and the other limits apply afterwards. */
export interface Limits {
  readonly kind: 'limits';
  readonly deadline?: Deadline | undefined;
  readonly longestMs: number;
  /** The limit for all failures together, counted as failed requests × probe interval. */
  readonly totalMs: number;
  readonly terms: { readonly longestMs: Terms; readonly totalMs: Terms };
  readonly because: string;
  /**
   * Why the faults may take the capability away until they are healed. If set, an outage that the healing ends within the limit is not
   * judged.
   */
  readonly mayBeLost?: string | undefined;
}

/** A prediction that every request fails between `fromMs` and `untilMs`. */
export interface Loss {
  readonly kind: 'loss';
  readonly fromMs: number;
  readonly untilMs: number;
  readonly because: string;
}

export interface Unlimited {
  readonly kind: 'not judged';
  readonly because: string;
}

export interface Deadline {
  readonly after: 'fault' | 'healing';
  /** When the fault took effect, or when its healing began. */
  readonly since: Span;
  readonly withinMs: number;
  readonly terms: Terms;
  readonly because: string;
}

/** Builds a deadline from the recovery time, plus the time that the probe needs to notice the recovery. */
export function deadlineOf(
  { series, phase }: Subject,
  after: Deadline['after'],
  recovery: Terms,
  because: string,
): Deadline {
  const terms = [...recovery, ...noticeTerms(series.definition)];
  return { after, since: phase.since, withinMs: sumOf(terms), terms, because };
}

/** An outage that the promise allows at any time of the phase. */
export interface Allowance {
  readonly terms: Terms;
  readonly times: number;
  /**
   * Set if the outage only breaks open connections. For a probe with new connections, only requests in flight then count towards the total.
   */
  readonly isHandover?: true;
  readonly because: string;
}

/** The series and phase for which a promise is made. */
export interface Subject {
  readonly record: ScenarioRecord;
  readonly series: Series;
  readonly phase: Phase;
  /** The model's prediction for the active faults. */
  readonly prediction: Prediction;
  /** Returns the prediction for the phase in which the given fault was injected. */
  readonly predictionUnder: (fault: Phase['inForce'][number]) => Prediction | undefined;
}

export function dueMs({ since, withinMs }: Deadline): number {
  return since.toMs + withinMs;
}

/**
 * Whether a series probes a single apiserver or etcd member. Clients do not do that, so such a series can explain a verdict but never
 * decides it.
 */
export function isOfOneHost({ capability }: Pick<ProbeDefinition, 'capability'>): boolean {
  return capability === 'apiserver' || capability === 'etcd';
}

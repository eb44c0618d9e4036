// What the design promises the clients of one series in one phase.
import type { ProbeDefinition, ScenarioRecord } from '../../record/events.ts';
import { sumOf, type Terms } from '../../model/budget.ts';
import type { Prediction } from '../../model/prediction.ts';
import { noticeTerms, type Series } from '../scenario-view.ts';
import type { Span } from '../timelines/span.ts';
import type { Phase } from './phases.ts';

export type Promised = Limits | Loss | Unlimited;

/** Until the deadline, anything may fail. The other limits apply afterwards. */
export interface Limits {
  readonly kind: 'limits';
  readonly deadline?: Deadline | undefined;
  readonly longestMs: number;
  /** For the time that all failed requests stand for: their number × the interval. */
  readonly totalMs: number;
  readonly terms: { readonly longestMs: Terms; readonly totalMs: Terms };
  readonly because: string;
  /** Why the faults may take it away until they are healed. An outage that the healing ends within the limit is then not judged. */
  readonly mayBeLost?: string | undefined;
}

/** No request can succeed. */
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
  /** When that happened. */
  readonly since: Span;
  readonly withinMs: number;
  readonly terms: Terms;
  readonly because: string;
}

/** Adds the time that the probe needs to notice the recovery. */
export function deadlineOf(
  { series, phase }: Subject,
  after: Deadline['after'],
  recovery: Terms,
  because: string,
): Deadline {
  const terms = [...recovery, ...noticeTerms(series.definition)];
  return { after, since: phase.since, withinMs: sumOf(terms), terms, because };
}

/** An outage that may happen at any time of the phase. */
export interface Allowance {
  readonly terms: Terms;
  readonly times: number;
  /** It breaks connections, so of new ones, only requests that are under way count for the sum. */
  readonly isHandover?: true;
  readonly because: string;
}

/** What a promise is made for. */
export interface Subject {
  readonly record: ScenarioRecord;
  readonly series: Series;
  readonly phase: Phase;
  /** For the faults in force. */
  readonly prediction: Prediction;
  /** From when that fault was injected. */
  readonly predictionUnder: (fault: Phase['inForce'][number]) => Prediction | undefined;
}

export function dueMs({ since, withinMs }: Deadline): number {
  return since.toMs + withinMs;
}

/** Whether a series asks a single apiserver or etcd member. Clients do not, so it explains a verdict, but decides none. */
export function isOfOneHost({ capability }: Pick<ProbeDefinition, 'capability'>): boolean {
  return capability === 'apiserver' || capability === 'etcd';
}

// What the design promises the clients of one series in one phase.
import type { ProbeDefinition, ScenarioRecord } from '../../record/events.ts';
import type { Prediction } from '../expectations/prediction.ts';
import type { Series } from '../scenario-view.ts';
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
  readonly because: string;
  /** Why the faults may take it away until they are healed. An outage that lasts until then is that loss, and breaks no limit. */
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
  readonly because: string;
}

/** An outage that may happen at any time of the phase. */
export interface Allowance {
  readonly ms: number;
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

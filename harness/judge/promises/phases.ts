// Divides a whole record into phases, without gaps: the baseline, each fault, and the return from each.
import type { VrrpInstance } from '../../domain/vrrp.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import {
  effectsOf,
  faultsInOrder,
  faultSpans,
  healedFromMs,
  isRecovering,
  predictorAt,
} from '../expectations/fault-spans.ts';
import type { Prediction } from '../../model/prediction.ts';
import {
  eventsOfType,
  type InjectedFault,
  recordEndMs,
  seriesOf,
  vrrpInstancesAt,
} from '../scenario-view.ts';
import type { Span } from '../timelines/span.ts';

export interface Phase {
  /**
   * baseline: the cluster is steady, and a fault follows. fault: from an injection; without any, from when the scenario begins to act.
   * return: from the start of a healing.
   */
  readonly kind: 'baseline' | 'fault' | 'return';
  readonly fromMs: number;
  readonly untilMs: number;
  readonly endsWith: Phase['kind'] | 'record';
  /** When the fault took effect; in other phases, their start. */
  readonly since: Span;
  /** That was injected or healed. */
  readonly fault?: InjectedFault | undefined;
  readonly inForce: readonly InjectedFault[];
  /** Healed, but the cluster has not been steady since. */
  readonly recovering: readonly InjectedFault[];
  /** For the faults in force. */
  readonly predictions: readonly Prediction[];
  readonly instances: readonly VrrpInstance[];
}

type Start = Pick<Phase, 'kind' | 'fromMs' | 'fault'> & Partial<Pick<Phase, 'since' | 'predictions'>>;

/** In order. Empty if there are no expectations. */
export function phasesOf(record: ScenarioRecord): readonly Phase[] {
  const spans = faultSpans(record);
  if ('unknown' in spans) return [];
  const faults = faultsInOrder(record);
  const instances = vrrpInstancesAt(record, faults[0]?.injected.fromMs ?? recordEndMs(record)) ?? [];
  const injections = spans.map(({ fromMs, toMs, predictions }, index): Start => {
    const fault = faults[index];
    return { kind: 'fault', fromMs: fault?.beganMs ?? fromMs, since: { fromMs, toMs }, fault, predictions };
  });
  const healings = faults
    .map((fault): Start => ({ kind: 'return', fromMs: Math.max(fault.beganMs, healedFromMs(fault)), fault }))
    .filter(({ fromMs }) => fromMs < Infinity);
  const firstsMs = seriesOf(record).flatMap(({ samples }) => samples[0]?.atMs ?? []);
  const baselines = [Math.min(record.started.atMs, ...firstsMs), ...steadyBetween(record, faults)].map(
    (fromMs): Start => ({ kind: 'baseline', fromMs }),
  );
  const starts = [...baselines, ...injections, ...healings].toSorted(
    (one, other) => one.fromMs - other.fromMs,
  );
  return starts.map((start, index) => {
    const { fromMs } = start;
    const next = starts[index + 1];
    const begun = (kind: Phase['kind']): readonly InjectedFault[] =>
      starts.slice(0, index + 1).flatMap((one) => (one.kind === kind && one.fault) || []);
    const inForce = begun('fault').filter((fault) => !begun('return').includes(fault));
    return {
      ...start,
      untilMs: next?.fromMs ?? Math.max(fromMs, recordEndMs(record)),
      endsWith: next?.kind ?? 'record',
      since: start.since ?? { fromMs, toMs: fromMs },
      inForce,
      recovering: begun('return').filter(
        (fault) => fault === start.fault || isRecovering(record, fault, fromMs),
      ),
      predictions: start.predictions ?? predictorAt(record, instances, fromMs)(effectsOf(inForce)),
      instances,
    };
  });
}

/** When the cluster was steady between two faults. */
function steadyBetween({ events }: ScenarioRecord, faults: readonly InjectedFault[]): readonly number[] {
  return eventsOfType(events, 'steady')
    .filter(({ when, ok }) => when === 'between' && ok)
    .map(({ atMs }) => atMs)
    .filter((atMs) => faults.some(({ beganMs }) => beganMs > atMs))
    .filter((atMs) => faults.every((fault) => fault.beganMs > atMs || healedFromMs(fault) <= atMs));
}

// Divides a whole record into phases, without gaps: the baseline, each fault, and the recovery from each fault.
import type { VrrpInstance } from '../../domain/vrrp.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import {
  effectsOfFaults,
  faultsInOrder,
  faultSpans,
  healingStartMs,
  isRecoveringFromFault,
  impactPredictorAt,
} from '../expectations/fault-spans.ts';
import type { CapabilityPrediction } from '../../model/prediction.ts';
import {
  eventsOfType,
  type InjectedFault,
  recordEndMs,
  probeSeriesOf,
  vrrpInstancesAt,
} from '../scenario-view.ts';
import type { Span } from '../timelines/span.ts';

export interface ScenarioPhase {
  /**
   * `baseline`: the cluster is steady, and a fault follows.
   * `fault`: starts with an injection, or with the first action of a scenario without faults.
   * `return`: starts when a healing begins.
   */
  readonly kind: 'baseline' | 'fault' | 'return';
  readonly fromMs: number;
  readonly untilMs: number;
  readonly endsWith: ScenarioPhase['kind'] | 'record';
  /** In a fault phase, the span in which the fault took effect. In other phases, the start of the phase. */
  readonly since: Span;
  /** The fault whose injection or healing starts this phase. */
  readonly fault?: InjectedFault | undefined;
  readonly inForce: readonly InjectedFault[];
  /** The faults that are healed, but after which the cluster has not yet been steady. */
  readonly recovering: readonly InjectedFault[];
  /** The model's predictions for the active faults. */
  readonly predictions: readonly CapabilityPrediction[];
  readonly instances: readonly VrrpInstance[];
}

type PhaseStart = Pick<ScenarioPhase, 'kind' | 'fromMs' | 'fault'> &
  Partial<Pick<ScenarioPhase, 'since' | 'predictions'>>;

/** Returns the phases in order of time. Empty if nothing can be predicted. */
export function scenarioPhases(record: ScenarioRecord): readonly ScenarioPhase[] {
  const spans = faultSpans(record);
  if ('unknown' in spans) return [];
  const faults = faultsInOrder(record);
  const instances = vrrpInstancesAt(record, faults[0]?.injected.fromMs ?? recordEndMs(record)) ?? [];
  const injections = spans.map(({ fromMs, toMs, predictions }, index): PhaseStart => {
    const fault = faults[index];
    return { kind: 'fault', fromMs: fault?.beganMs ?? fromMs, since: { fromMs, toMs }, fault, predictions };
  });
  const healings = faults
    .map((fault): PhaseStart => ({
      kind: 'return',
      fromMs: Math.max(fault.beganMs, healingStartMs(fault)),
      fault,
    }))
    .filter(({ fromMs }) => fromMs < Infinity);
  const firstsMs = probeSeriesOf(record).flatMap(({ samples }) => samples[0]?.atMs ?? []);
  const baselines = [
    Math.min(record.started.atMs, ...firstsMs),
    ...steadyTimesBetweenFaults(record, faults),
  ].map((fromMs): PhaseStart => ({ kind: 'baseline', fromMs }));
  const starts = [...baselines, ...injections, ...healings].toSorted(
    (one, other) => one.fromMs - other.fromMs,
  );
  return starts.map((start, index) => {
    const { fromMs } = start;
    const next = starts[index + 1];
    const begun = (kind: ScenarioPhase['kind']): readonly InjectedFault[] =>
      starts.slice(0, index + 1).flatMap((one) => (one.kind === kind && one.fault) || []);
    const inForce = begun('fault').filter((fault) => !begun('return').includes(fault));
    return {
      ...start,
      untilMs: next?.fromMs ?? Math.max(fromMs, recordEndMs(record)),
      endsWith: next?.kind ?? 'record',
      since: start.since ?? { fromMs, toMs: fromMs },
      inForce,
      recovering: begun('return').filter(
        (fault) => fault === start.fault || isRecoveringFromFault(record, fault, fromMs),
      ),
      predictions:
        start.predictions ?? impactPredictorAt(record, instances, fromMs)(effectsOfFaults(inForce)),
      instances,
    };
  });
}

/** Returns the times at which the cluster was steady between two faults. */
function steadyTimesBetweenFaults(
  { events }: ScenarioRecord,
  faults: readonly InjectedFault[],
): readonly number[] {
  return eventsOfType(events, 'steady')
    .filter(({ when, ok }) => when === 'between' && ok)
    .map(({ atMs }) => atMs)
    .filter((atMs) => faults.some(({ beganMs }) => beganMs > atMs))
    .filter((atMs) => faults.every((fault) => fault.beganMs > atMs || healingStartMs(fault) <= atMs));
}

// Divides a scenario into spans in which the same faults are active, each with its predictions.
import { electVrrpMaster, type VrrpInstance } from '../../domain/vrrp.ts';
import type { Expectation } from '../../model/schema.ts';
import type { FaultEffect, ScenarioRecord } from '../../record/events.ts';
import { memoize } from '../../util/memoize.ts';
import { drillPlanOf } from '../drill/view.ts';
import { type BusyCpuPeriod, overloadPeriods } from '../measurement/machine.ts';
import {
  baselineEndMs,
  eventsOfType,
  faultLifecycles,
  type InjectedFault,
  injectedFaults,
  recordEndMs,
  probeSeriesOf,
  vrrpInstancesAt,
} from '../scenario-view.ts';
import type { Span } from '../timelines/span.ts';
import { vipHoldersAt } from '../timelines/vip-view.ts';
import { slowestTerms, sumOfTermsMs } from '../../model/time-limit.ts';
import { impact } from '../../model/impact.ts';
import { etcdLeaderAt, placementAt } from './placement.ts';
import { predictionToExpectation, type CapabilityPrediction } from '../../model/prediction.ts';
import { recordedCluster } from './recorded-cluster.ts';
import { NEW_POD_CAPABILITY } from '../../model/workload.ts';
import { allowedOutageMs, worstLimitOfHostLosses } from '../../model/worst-case.ts';

/**
 * The time from the injection of one fault until the next injection, or until the healing of an active fault starts (`untilMs`). The fault
 * took effect between `fromMs` and `toMs`. A scenario without faults is a single span.
 */
export interface FaultSpan extends Span {
  readonly untilMs: number;
  readonly effects: readonly FaultEffect[];
  readonly predictions: readonly CapabilityPrediction[];
  /** When the faults that keep VRRP peers from hearing each other were healed. Infinity if no healing was recorded. */
  readonly apartUntilMs: number;
  /** The periods of the whole record in which other work overloaded the machine. */
  readonly starved: readonly BusyCpuPeriod[];
}

/**
 * Returns the fault that starts each span. Interrupted injections count too: they may have taken effect at any time since they began, and
 * earlier faults must not be blamed for that.
 */
export function faultsInOrder(record: ScenarioRecord): readonly InjectedFault[] {
  const certain = injectedFaults(record);
  if (certain.length === 0) return [];
  const possible = faultLifecycles(record)
    .filter(({ injected }) => injected === undefined)
    .map((course): InjectedFault => {
      const { id, atMs: fromMs } = course.prepared;
      const toMs = Math.max(fromMs, course.healingMs ?? recordEndMs(record));
      return {
        ...course,
        beganMs: fromMs,
        injected: { type: 'fault.injected', id, atMs: toMs, fromMs, toMs },
      };
    });
  return [...certain, ...possible].toSorted((one, other) => one.injected.fromMs - other.injected.fromMs);
}

/** Returns the spans in order, or the reason why nothing can be predicted. */
export const faultSpans = memoize(computeFaultSpans, ({ events }) => events.length);

function computeFaultSpans(record: ScenarioRecord): readonly FaultSpan[] | { readonly unknown: string } {
  if (record.started.changedByOthers) return { unknown: 'Others changed the cluster' };
  if (drillPlanOf(record)) return { unknown: 'A drill is judged by its recovery' };
  const courses = faultsInOrder(record);
  const [first] = courses;
  if (!first) {
    return record.started.faultless === true
      ? spansOfFaultlessScenario(record)
      : { unknown: 'No fault was injected' };
  }
  const faultWithoutEffect = courses.find(({ effect }) => effect === undefined);
  if (faultWithoutEffect)
    return { unknown: `The effect of the fault ${faultWithoutEffect.prepared.kind} is unknown` };
  const instances = vrrpInstancesAt(record, first.injected.fromMs);
  if (!instances) return { unknown: 'The keepalived configuration was not read before the fault' };

  const starved = overloadPeriods(record);
  return courses.map((course, index) => {
    const { fromMs, toMs } = course.injected;
    const inForce = courses.slice(0, index + 1).filter((one) => healingStartMs(one) > fromMs);
    const nextFaultMs = courses[index + 1]?.injected.fromMs ?? Infinity;
    const endsMs = [...inForce.map(healingStartMs), nextFaultMs];
    const effects = effectsOfFaults(inForce);
    const recovering = effectsOfFaults(
      courses.slice(0, index).filter((one) => isRecoveringFromFault(record, one, fromMs)),
    );
    const predict = impactPredictorAt(record, instances, course.beganMs);
    return {
      fromMs,
      toMs,
      untilMs: Math.max(toMs, Math.min(recordEndMs(record), ...endsMs)),
      effects,
      predictions:
        recovering.length === 0
          ? predict(effects)
          : mergeRecoveryPredictions(
              predict(effects),
              predict([...effects, ...recovering]),
              // The VIP may be moving back to its preferred host, which has not yet noticed this fault.
              predict(effects, electVrrpMaster(instances)?.host),
            ),
      apartUntilMs: vrrpPeersRejoinAtMs(inForce, (some) => predict(effectsOfFaults(some))),
      starved,
    };
  });
}

/**
 * Returns a function that predicts the impact of faults, with the VIP holder and the etcd leader of that time. New pods are predicted only
 * if the record measures them, which older records do not.
 */
export function impactPredictorAt(
  record: ScenarioRecord,
  instances: readonly VrrpInstance[],
  atMs: number,
): (effects: readonly FaultEffect[], holder?: string) => readonly CapabilityPrediction[] {
  const [holder, rival] = vipHoldersAt(record, atMs);
  const leader = etcdLeaderAt(record, atMs);
  const recorded = { ...recordedCluster(record), placement: placementAt(record, atMs) };
  const startsPods = probeSeriesOf(record).some(({ definition }) => definition.task === NEW_POD_CAPABILITY);
  return (effects, vipOn = rival === undefined ? holder : undefined) => {
    const all = impact({ ...recorded, vrrp: instances, holder: vipOn, etcdLeader: leader }, effects);
    return startsPods ? all : all.filter(({ capability }) => capability !== NEW_POD_CAPABILITY);
  };
}

/**
 * Returns when the VRRP peers can hear each other again. Healing a fault that does not separate the peers has no influence on that time.
 */
function vrrpPeersRejoinAtMs(
  inForce: readonly InjectedFault[],
  predict: (some: readonly InjectedFault[]) => readonly CapabilityPrediction[],
): number {
  const areApart = (some: readonly InjectedFault[]): boolean =>
    predict(some).some(
      ({ capability, expected }) => capability === 'vip-unique' && expected !== 'must-not-fail',
    );
  const healedMs = inForce.map(({ healed }) => healed?.atMs ?? Infinity);
  const needed = healedMs.filter((_, index) => !areApart(inForce.filter((_one, other) => other !== index)));
  return needed.length > 0 ? Math.min(...needed) : Math.max(...healedMs);
}

export function effectsOfFaults(faults: readonly InjectedFault[]): FaultEffect[] {
  return faults.flatMap(({ effect }) => effect ?? []);
}

/** Whether a fault was healed by `atMs`, but the cluster has not been seen in a steady state since. */
export function isRecoveringFromFault(record: ScenarioRecord, course: InjectedFault, atMs: number): boolean {
  const { healed } = course;
  if (!healed || healingStartMs(course) > atMs) return false;
  // A paused process does not have to restart, so its recovery affects only the next fault.
  const wasPaused = course.effect?.processesDown?.every(({ how }) => how === 'paused') === true;
  const since = injectedFaults(record).filter(
    ({ beganMs, injected }) => beganMs > healed.atMs && injected.toMs < atMs,
  );
  if (wasPaused && since.length > 0) return false;
  return !eventsOfType(record.events, 'steady').some(
    (steady) => steady.ok && steady.when !== 'before' && steady.atMs >= healed.atMs && steady.atMs <= atMs,
  );
}

/** Merges alternative predictions into predictions that hold in every state that the recovery from an earlier fault may have left. */
function mergeRecoveryPredictions(
  without: readonly CapabilityPrediction[],
  ...others: readonly (readonly CapabilityPrediction[])[]
): readonly CapabilityPrediction[] {
  return without.map((one) => {
    const all = [one, ...others.flat().filter(({ capability }) => capability === one.capability)];
    const terms = slowestTerms(...all.map((each) => each.terms));
    const transitionMs = sumOfTermsMs(terms);
    const isSettled = all.every(({ works }) => works === one.works);
    const isSure = isSettled && (one.works === false || (one.works === true && transitionMs === 0));
    if (isSure) return { ...one, transitionMs, terms };
    const because = `an earlier fault may still have an effect; ${one.because}`;
    const { capability } = one;
    const atWorst = worstLimitOfHostLosses(all);
    const mayBeLost = one.works === false && !one.isAvoidable ? one.because : one.mayBeLost;
    return {
      capability,
      expected: 'may-fail',
      because,
      works: undefined,
      transitionMs,
      terms,
      atWorst,
      mayBeLost,
    };
  });
}

function spansOfFaultlessScenario(
  record: ScenarioRecord,
): readonly FaultSpan[] | { readonly unknown: string } {
  const instances = vrrpInstancesAt(record, recordEndMs(record));
  if (!instances) return { unknown: 'The keepalived configuration was not read' };
  const fromMs = baselineEndMs(record) ?? record.started.atMs;
  const stopped = eventsOfType(record.events, 'probes.stopped').map(({ atMs }) => atMs);
  return [
    {
      fromMs,
      toMs: fromMs,
      untilMs: Math.min(recordEndMs(record), ...stopped),
      effects: [],
      predictions: impactPredictorAt(record, instances, fromMs)([]),
      apartUntilMs: fromMs,
      starved: overloadPeriods(record),
    },
  ];
}

/** Returns the worst expected outcome of each capability over the whole scenario, or undefined if nothing can be predicted. */
export function expectationsFor(record: ScenarioRecord): readonly Expectation[] | undefined {
  return worstPredictions(record)?.map(predictionToExpectation);
}

/** The predictions behind `expectationsFor`. */
export function worstPredictions(record: ScenarioRecord): readonly CapabilityPrediction[] | undefined {
  const spans = faultSpans(record);
  if ('unknown' in spans) return undefined;
  const predictions = spans.flatMap((span) => span.predictions);
  const worst = new Map<string, CapabilityPrediction>();
  for (const one of predictions) {
    const before = worst.get(one.capability);
    if (!before || worstPredictedOutageMs(one) > worstPredictedOutageMs(before))
      worst.set(one.capability, one);
  }
  return [...worst.values()];
}

/** Returns a sort key: the longest outage that a prediction allows, in milliseconds. */
function worstPredictedOutageMs(prediction: CapabilityPrediction): number {
  return prediction.expected === 'must-fail' ? Infinity : (allowedOutageMs(prediction) ?? Number.MAX_VALUE);
}

/** Returns the earliest time at which the fault may have lost its effect, or Infinity if its healing never began. */
export function healingStartMs({ healingMs = Infinity }: InjectedFault): number {
  return healingMs;
}

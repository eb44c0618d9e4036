// Adds the model's predictions to each phase of a scenario.
import { electVrrpMaster, type VrrpInstance } from '../../../domain/vrrp.ts';
import { impact } from '../../../model/impact.ts';
import { type CapabilityPrediction, predictionToExpectation } from '../../../model/prediction.ts';
import type { Expectation } from '../../../model/schema.ts';
import { slowestTerms, sumOfTermsMs } from '../../../model/time-limit.ts';
import { NEW_POD_CAPABILITY } from '../../../model/workload.ts';
import { allowedOutageMs, worstLimitOfHostLosses } from '../../../model/worst-case.ts';
import type { FaultEffect, ScenarioRecord } from '../../../record/events.ts';
import { memoize } from '../../../util/memoize.ts';
import { drillPlanOf } from '../../timeline/drill-view.ts';
import {
  type InjectedFault,
  probeSeriesOf,
  recordEndMs,
  vrrpInstancesAt,
} from '../../timeline/scenario-view.ts';
import { type Phase, phasesOf } from '../../timeline/phases.ts';
import { vipHoldersAt } from '../../timeline/vip-view.ts';
import { etcdLeaderAt, placementAt } from './placement.ts';
import { recordedCluster } from './recorded-cluster.ts';

export interface ScenarioPhase extends Phase {
  /** The model's predictions for the active faults. */
  readonly predictions: readonly CapabilityPrediction[];
  readonly instances: readonly VrrpInstance[];
}

/** Returns the reason why nothing can be predicted, if that is so. */
export function whyUnpredictable(record: ScenarioRecord): string | undefined {
  if (record.started.changedByOthers) return 'Others changed the cluster';
  if (drillPlanOf(record)) return 'A drill is judged by its recovery';
  const phases = phasesOf(record).filter(({ kind }) => kind === 'fault');
  if (phases.length === 0) return 'No fault was injected';
  const unknown = phases.find(({ fault }) => fault && fault.effect === undefined)?.fault;
  if (unknown) return `The effect of the fault ${unknown.prepared.kind} is unknown`;
  if (instancesOf(record)) return undefined;
  return `The keepalived configuration was not read${phases[0]?.fault ? ' before the fault' : ''}`;
}

function instancesOf(record: ScenarioRecord): readonly VrrpInstance[] | undefined {
  const first = phasesOf(record).find(({ fault }) => fault);
  return vrrpInstancesAt(record, first?.since.fromMs ?? recordEndMs(record));
}

/** Returns the phases in order of time. Empty if nothing can be predicted. */
export const scenarioPhases = memoize(
  (record: ScenarioRecord): readonly ScenarioPhase[] => {
    const instances = instancesOf(record);
    if (!instances || whyUnpredictable(record) !== undefined) return [];
    return phasesOf(record).map((phase) => ({
      ...phase,
      instances,
      predictions: predictionsFor(phase, record, instances),
    }));
  },
  ({ events }) => events.length,
);

export function faultPhases(record: ScenarioRecord): readonly ScenarioPhase[] {
  return scenarioPhases(record).filter(({ kind }) => kind === 'fault');
}

function predictionsFor(
  { kind, fromMs, inForce, recovering }: Phase,
  record: ScenarioRecord,
  instances: readonly VrrpInstance[],
): readonly CapabilityPrediction[] {
  const predict = impactPredictorAt(record, instances, fromMs);
  const effects = effectsOfFaults(inForce);
  if (kind !== 'fault' || recovering.length === 0) return predict(effects);
  return mergeRecoveryPredictions(
    predict(effects),
    predict([...effects, ...effectsOfFaults(recovering)]),
    // The VIP may be moving back to its preferred host, which has not yet noticed this fault.
    predict(effects, electVrrpMaster(instances)?.host),
  );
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

export function effectsOfFaults(faults: readonly InjectedFault[]): FaultEffect[] {
  return faults.flatMap(({ effect }) => effect ?? []);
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

/** Returns the worst expected outcome of each capability over the whole scenario, or undefined if nothing can be predicted. */
export function expectationsFor(record: ScenarioRecord): readonly Expectation[] | undefined {
  return worstPredictions(record)?.map(predictionToExpectation);
}

/** The predictions behind `expectationsFor`. */
export function worstPredictions(record: ScenarioRecord): readonly CapabilityPrediction[] | undefined {
  const predictions = faultPhases(record).flatMap((phase) => phase.predictions);
  if (predictions.length === 0) return undefined;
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

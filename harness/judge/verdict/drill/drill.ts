// The answer of a drill: how long until clients were served again, what was lost, and whether the cluster is whole.
import { API_ACCESS_CAPABILITIES } from '../../../record/capabilities.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import { MAX_PAUSE_MS } from '../../../record/failure-groups.ts';
import { limitsInForce } from '../../promise/limits-in-force.ts';
import { injectedFaults, probeSeriesOf } from '../../timeline/scenario-view.ts';
import { MIN_NOTICEABLE_OUTAGE_MS } from '../../timeline/outages.ts';
import { appliedOf } from './applied.ts';
import { dataLossOf } from './data-loss.ts';
import type { DrillResult, WholePart } from '../../result/drill.ts';
import { drillCommandsOf, drillPlanOf, examinationOf, failedCommandOf } from '../../timeline/drill-view.ts';
import { type Examinations, isWhole, wholePartsOf } from './whole.ts';

/** Returns undefined if the scenario is no drill. */
export function drillResultOf(record: ScenarioRecord): DrillResult | undefined {
  const plan = drillPlanOf(record);
  if (!plan) return undefined;
  const whole = wholePartsOfRecord(record);
  return {
    applied: appliedOf(record),
    recovery: record.started.applies ? undefined : recoveryOf(record),
    loss: dataLossOf(record),
    isWhole: isWhole(whole),
    whole,
    without: plan.without,
    commands: drillCommandsOf(record),
  };
}

export function examinationsOf(record: ScenarioRecord): Examinations | undefined {
  const [before, after] = [examinationOf(record, 'before'), examinationOf(record, 'after')];
  const { without = [] } = drillPlanOf(record) ?? {};
  // After a step that failed, holdfast does not wait for pods to start.
  const unawaited = failedCommandOf(record) && { nodesWithoutPod: undefined, workloads: undefined };
  return (
    before &&
    after && {
      topology: record.run.topology,
      without,
      isSearchedLater: record.started.applies === 'commit',
      before,
      after: { ...after, ...unawaited },
    }
  );
}

export function wholePartsOfRecord(record: ScenarioRecord): readonly WholePart[] {
  const examined = examinationsOf(record);
  return examined ? [...wholePartsOf(examined), ...judgeClients(record)] : [];
}

/** Fewer times may be the last effects of the runbook. */
const MIN_RELAPSES = 3;

/** An API that keeps failing for moments is not back, although none of these moments counts as time to recover. */
function judgeClients(record: ScenarioRecord): WholePart[] {
  const doneMs = Math.max(
    ...drillCommandsOf(record).map(({ toMs = Infinity }) => toMs),
    ...injectedFaults(record).map(({ healed }) => healed?.atMs ?? Infinity),
  );
  const relapses = probeSeriesOf(record).flatMap(({ definition, samples, streaks }) => {
    const late = streaks.filter(({ startMs, failures }) => startMs > doneMs && failures > 1);
    const isOngoing = (samples.at(-1)?.atMs ?? 0) - (late.at(-1)?.lastFailedMs ?? -Infinity) < MAX_PAUSE_MS;
    return API_ACCESS_CAPABILITIES.has(definition.capability) && isOngoing ? late.length : [];
  });
  const times = Math.max(0, ...relapses);
  return times < MIN_RELAPSES
    ? []
    : [
        {
          part: 'clients',
          holds: false,
          text: `the API has failed ${times} times since the last step, and keeps failing`,
        },
      ];
}

/** The recovery ends with the last outage that clients notice, because a later step of a runbook can take the API away again. */
export function recoveryOf(record: ScenarioRecord): DrillResult['recovery'] {
  const fault = injectedFaults(record)[0]?.injected;
  const series = probeSeriesOf(record).filter(
    ({ definition, samples }) => API_ACCESS_CAPABILITIES.has(definition.capability) && samples.length > 0,
  );
  if (!fault || series.length === 0) return undefined;
  const outages = series
    .flatMap(({ outages }) => outages)
    .filter(
      ({ lowerMs, lastFailedMs }) => lowerMs >= MIN_NOTICEABLE_OUTAGE_MS && lastFailedMs > fault.fromMs,
    );
  const upperMs = Math.max(0, ...outages.map(({ endMs = Infinity }) => endMs - fault.fromMs));
  const limitsMs = limitsInForce(record).flatMap(({ kind, value }) => (kind === 'recovery' ? value : []));
  return {
    ...(limitsMs.length > 0 && { limitMs: Math.min(...limitsMs) }),
    lowerMs: Math.max(0, ...outages.map(({ lastFailedMs }) => lastFailedMs - fault.toMs)),
    upperMs: Number.isFinite(upperMs) ? upperMs : undefined,
  };
}

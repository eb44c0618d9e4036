// Judges every promise of a scenario.
import { CAPABILITIES_THROUGH_VIP } from '../../record/capabilities.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { memoize } from '../../util/memoize.ts';
import { formatVerdictTime } from '../../util/text.ts';
import { drillPlanOf } from '../timeline/drill-view.ts';
import { scenarioPhases } from './expectations/predictions.ts';
import { isGapExplained, samplersOf } from '../timeline/measurement/samplers.ts';
import { faultLifecycles, probeSeriesOf } from '../timeline/scenario-view.ts';
import { hasNoSamplesInPhase } from './promise-verdict.ts';
import { type SeriesInPhase, splitSeriesByPhase } from './series-in-phase.ts';
import { probesSingleHost, type DesignPromise, type PromiseVerdict } from './promise.ts';
import { promisesForSeries } from './promises.ts';
import type { PromiseResult } from '../result/promises.ts';
import { excuseUnreadyButServing } from './served-unready.ts';
import { judgeUnderLoad, type PromiseVerdictWithStalls } from './under-load.ts';

export interface JudgedPromise extends PromiseVerdictWithStalls {
  readonly part: SeriesInPhase;
  readonly promised: DesignPromise;
}

/** Returns all promises with their verdicts, ordered by series and then by phase. */
export const judgedPromises = memoize(
  (record: ScenarioRecord): readonly JudgedPromise[] => {
    if (drillPlanOf(record)) return [];
    const phases = scenarioPhases(record);
    return probeSeriesOf(record)
      .filter(({ definition }) => definition.capability !== 'control')
      .flatMap((series) => {
        const promises = promisesForSeries(record, series, phases);
        const parts = splitSeriesByPhase(series.definition, series.samples, phases, promises);
        const served = excuseUnreadyButServing(record, series);
        const servedParts = served && splitSeriesByPhase(series.definition, served, phases, promises);
        return parts.map((part, index) => {
          const promised = promises[index];
          if (!promised)
            throw new Error(
              `no promise for ${part.definition.name} at ${formatVerdictTime(part.phase.fromMs)}`,
            );
          const judge = (one: SeriesInPhase): PromiseVerdictWithStalls =>
            judgeUnderLoad(record, one, promised);
          const promiseVerdict = passIfClientsWereServed(judge(part), servedParts?.[index], judge);
          const judged = excuseStoppedSampler(record, { ...promiseVerdict, part, promised });
          return { ...judged, ...discountBaselineFailures(judged, index, parts) };
        });
      });
  },
  ({ events }) => events.length,
);

function passIfClientsWereServed(
  promiseVerdict: PromiseVerdictWithStalls,
  served: SeriesInPhase | undefined,
  judge: (part: SeriesInPhase) => PromiseVerdictWithStalls,
): PromiseVerdictWithStalls {
  const again = served && (promiseVerdict.verdict ?? 'pass') !== 'pass' ? judge(served) : undefined;
  return again?.verdict === 'pass' ? again : promiseVerdict;
}

/** Removes an inconclusive verdict if the samples are missing because the fault stopped the sampler's own pod. */
function excuseStoppedSampler(record: ScenarioRecord, judged: JudgedPromise): JudgedPromise {
  const { definition, phase } = judged.part;
  if (judged.verdict !== 'inconclusive' || definition.from === undefined) return judged;
  const sampler = samplersOf(record).find(({ from }) => from === definition.from);
  return sampler && hasNoSamplesInPhase(judged.part) && isGapExplained(sampler, phase.since.toMs)
    ? { ...judged, verdict: undefined }
    : judged;
}

/** Adjusts the verdict on failures that began before the first fault, because no fault can have caused them. */
function discountBaselineFailures(
  promiseVerdict: PromiseVerdict,
  index: number,
  parts: readonly SeriesInPhase[],
): PromiseVerdict {
  const [baseline] = parts;
  if (!baseline || promiseVerdict.verdict === undefined || promiseVerdict.verdict === 'pass')
    return promiseVerdict;
  const { definition, phase, open } = baseline;
  // Before a fault, pods and Services may be disturbed by the scenario's own preparation or by the previous scenario, so they are not
  // judged.
  if (parts[index]?.phase.kind === 'baseline' && !CAPABILITIES_THROUGH_VIP.has(definition.capability)) {
    return { ...promiseVerdict, verdict: undefined };
  }
  if (index === 0 && promiseVerdict.verdict === 'fail') return { ...promiseVerdict, verdict: 'invalid' };
  const wasServedSince = parts.slice(1, index).some(({ samples }) => samples.some(({ ok }) => ok));
  if (index === 0 || !open || wasServedSince) return promiseVerdict;
  const text = `${definition.name} was already down ${formatVerdictTime(phase.untilMs - open.startMs)} before the fault`;
  return { ...promiseVerdict, verdict: 'invalid', text, reason: undefined };
}

/**
 * Returns the promises for result.json. A promise about a single apiserver or etcd member is included only if it was tested and did not
 * pass.
 */
export function promiseResults(record: ScenarioRecord): readonly PromiseResult[] {
  return judgedPromises(record).flatMap(({ part: { definition, phase }, promised, verdict, figure }) => {
    if (probesSingleHost(definition) && (verdict ?? 'pass') === 'pass') return [];
    return {
      probe: definition.name,
      phase: phase.kind,
      fault:
        phase.fault &&
        faultLifecycles(record).findIndex(({ prepared }) => prepared === phase.fault?.prepared),
      fromMs: phase.fromMs,
      untilMs: phase.untilMs,
      kind: promised.kind,
      ...(promised.kind === 'limits' && {
        withinMs: promised.deadline?.withinMs,
        longestMs: promised.longestMs,
        totalMs: promised.totalMs,
        terms: (figure ?? promised.deadline) && { withinMs: promised.deadline?.terms, ...promised.terms },
        mayBeLost: promised.mayBeLost === undefined ? undefined : true,
      }),
      reason: promised.because,
      verdict,
      outage: figure,
    };
  });
}

/** Returns one sentence for each case in which a single apiserver or etcd member did not behave as the model predicts. */
export function describeMispredictions(record: ScenarioRecord): readonly string[] {
  return judgedPromises(record).flatMap(({ part, verdict, text }) =>
    probesSingleHost(part.definition) && verdict === 'fail' ? `${text}.` : [],
  );
}

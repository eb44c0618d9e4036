// Judges every promise of a scenario.
import { THROUGH_VIP } from '../../record/capabilities.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { memoize } from '../../util/remembered.ts';
import { timeText } from '../../util/text.ts';
import { starvedTimes } from '../measurement/machine.ts';
import { isExcused, samplersOf } from '../measurement/samplers.ts';
import { faultCourses, seriesOf } from '../scenario-view.ts';
import { isSilent, type Kept } from './keeping.ts';
import { type Part, partsOf } from './parts.ts';
import { phasesOf } from './phases.ts';
import { isOfOneHost, type Promised } from './promise.ts';
import { promisesOf } from './promises.ts';
import type { PromiseResult } from './schema.ts';
import { withServedUnready } from './served-unready.ts';
import { judgeBesideStalls, type WithStalls } from './stalls-of-lab.ts';

export interface JudgedPromise extends WithStalls {
  readonly part: Part;
  readonly promised: Promised;
}

/** Returns all promises with their verdicts, ordered by series and then by phase. */
export const judgedPromises = memoize(
  (record: ScenarioRecord): readonly JudgedPromise[] => {
    const phases = phasesOf(record);
    const starved = starvedTimes(record);
    return seriesOf(record)
      .filter(({ definition }) => definition.capability !== 'control')
      .flatMap((series) => {
        const promises = promisesOf(record, series, phases);
        const parts = partsOf(series.definition, series.samples, phases, promises);
        const served = withServedUnready(record, series);
        const servedParts = served && partsOf(series.definition, served, phases, promises);
        return parts.map((part, index) => {
          const promised = promises[index];
          if (!promised)
            throw new Error(`no promise for ${part.definition.name} at ${timeText(part.phase.fromMs)}`);
          const judge = (one: Part): WithStalls => judgeBesideStalls(record, one, promised, starved);
          const kept = unlessServed(judge(part), servedParts?.[index], judge);
          const judged = withoutStoppedSampler(record, { ...kept, part, promised });
          return { ...judged, ...withoutEarlierCauses(judged, index, parts) };
        });
      });
  },
  ({ events }) => events.length,
);

function unlessServed(
  kept: WithStalls,
  served: Part | undefined,
  judge: (part: Part) => WithStalls,
): WithStalls {
  const again = served && (kept.verdict ?? 'pass') !== 'pass' ? judge(served) : undefined;
  return again?.verdict === 'pass' ? again : kept;
}

/** Removes an inconclusive verdict if the samples are missing because the fault stopped the sampler's own pod. */
function withoutStoppedSampler(record: ScenarioRecord, judged: JudgedPromise): JudgedPromise {
  const { definition, phase } = judged.part;
  if (judged.verdict !== 'inconclusive' || definition.from === undefined) return judged;
  const sampler = samplersOf(record).find(({ from }) => from === definition.from);
  return sampler && isSilent(judged.part) && isExcused(sampler, phase.since.toMs)
    ? { ...judged, verdict: undefined }
    : judged;
}

/** Adjusts the verdict on failures that began before the first fault, because no fault can have caused them. */
function withoutEarlierCauses(kept: Kept, index: number, parts: readonly Part[]): Kept {
  const [baseline] = parts;
  if (!baseline || kept.verdict === undefined || kept.verdict === 'pass') return kept;
  const { definition, phase, open } = baseline;
  // Before a fault, pods and Services may be disturbed by the scenario's own preparation or by the previous scenario, so they are not
  // judged.
  if (parts[index]?.phase.kind === 'baseline' && !THROUGH_VIP.has(definition.capability)) {
    return { ...kept, verdict: undefined };
  }
  if (index === 0 && kept.verdict === 'fail') return { ...kept, verdict: 'invalid' };
  if (index !== 1 || !open) return kept;
  const text = `${definition.name} was already down ${timeText(phase.untilMs - open.startMs)} before the fault`;
  return { ...kept, verdict: 'invalid', text, reason: undefined };
}

/**
 * Returns the promises for result.json. A promise about a single apiserver or etcd member is included only if it was tested and did not
 * pass.
 */
export function promiseResults(record: ScenarioRecord): readonly PromiseResult[] {
  return judgedPromises(record).flatMap(({ part: { definition, phase }, promised, verdict, figure }) => {
    if (isOfOneHost(definition) && (verdict ?? 'pass') === 'pass') return [];
    return {
      probe: definition.name,
      phase: phase.kind,
      fault:
        phase.fault && faultCourses(record).findIndex(({ prepared }) => prepared === phase.fault?.prepared),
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
export function mispredictions(record: ScenarioRecord): readonly string[] {
  return judgedPromises(record).flatMap(({ part, verdict, text }) =>
    isOfOneHost(part.definition) && verdict === 'fail' ? `${text}.` : [],
  );
}

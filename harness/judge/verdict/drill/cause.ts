// Names the mistake that made a drill fail, with the steps of the runbook that led to it.
import type { ScenarioRecord } from '../../../record/events.ts';
import { injectionStep } from '../causes/cause.ts';
import type { ScenarioResult } from '../../result/result.ts';
import { injectedFaults, recordEndMs } from '../../timeline/scenario-view.ts';
import { MISTAKES } from './mistakes.ts';
import { ROLLOUT_MISTAKES } from './rollout-mistakes.ts';
import { describeCommandEnd, drillCommandsOf, examinationOf } from '../../timeline/drill-view.ts';

/** One mistake stands for all violations of a drill, because the others follow from it. */
export function withMistakeOfDrill(record: ScenarioRecord, result: ScenarioResult): ScenarioResult {
  const { violations } = result;
  const [found] = (record.started.applies ? ROLLOUT_MISTAKES : MISTAKES).flatMap(({ prove, ...mistake }) => {
    const proof = violations && prove(record);
    return proof === undefined ? [] : { mistake, proof };
  });
  if (!violations || !found) return result;
  const { mistake, proof } = found;
  const faults = injectedFaults(record);
  const atMs = examinationOf(record, 'after')?.atMs ?? recordEndMs(record);
  const steps = [
    ...faults.map((fault) => injectionStep(fault)),
    ...drillCommandsOf(record).map((one) => ({
      atMs: one.toMs ?? one.fromMs,
      text: describeCommandEnd(one),
    })),
  ].toSorted((one, other) => one.atMs - other.atMs);
  const proven = steps.some(({ text }) => text === proof) ? steps : [...steps, { atMs, text: proof }];
  const effectMs = Math.max(
    0,
    atMs - (faults[0]?.injected.fromMs ?? drillCommandsOf(record)[0]?.fromMs ?? atMs),
  );
  return {
    ...result,
    violations: violations.map((one) => ({ ...one, causes: [mistake.name] })),
    causes: [{ ...mistake, steps: proven, effectMs }],
  };
}

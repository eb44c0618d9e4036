// Runs the body of a scenario in YAML on a clock that only its waits advance.
import { vi } from 'vitest';
import type { ScenarioDefinition, Stage } from '../../harness/scenario/definition.ts';
import type { FaultOrderStep } from '../../harness/scenario/order.ts';

/** @param evidenceMs how long each injection takes to return after its fault is in force */
export async function performedSteps(
  definition: ScenarioDefinition,
  evidenceMs = 0,
): Promise<readonly FaultOrderStep[]> {
  const steps: FaultOrderStep[] = [];
  let nowMs = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  const step = (one: FaultOrderStep): Promise<void> => Promise.resolve(void steps.push(one));
  const observe = async (waitMs: number): Promise<void> => {
    if (waitMs <= 0) return;
    nowMs += waitMs;
    await step({ waitMs });
  };
  const injectAfter: Stage['injectAfter'] = async (delayMs, name) => {
    await observe(delayMs);
    await step({ inject: name });
    nowMs += evidenceMs;
    const leadMs = Math.max(0, delayMs);
    return { id: name, targets: [], leadMs, completionMs: 0, heal: () => step({ heal: name }) };
  };
  const stage: Pick<Stage, 'inject' | 'injectAfter' | 'observe' | 'steadyAgain'> = {
    inject: (name) => injectAfter(0, name),
    injectAfter,
    observe,
    steadyAgain: () => step('steadyAgain'),
  };
  await definition.body(stage as Stage).finally(() => clock.mockRestore());
  return steps;
}

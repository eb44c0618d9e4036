// Performs the scenarios of a request in order, with their repeats and retries.
import type { Testbed } from '../hosts/provider.ts';
import type { ScenarioResult } from '../judge/result/result.ts';
import type { RunScenarioMessage } from '../scenario/context.ts';
import { APPLY_COMMIT, scenarioName } from '../scenario/files.ts';
import type { CallerHooks } from './caller.ts';
import { needsAfter, type UsedUpLab } from './drills.ts';
import type { ExperimentFrame } from './experiment.ts';
import type { finishAndJudgeScenario } from './finish-scenario.ts';
import { type ResolvedRunRequest, scenariosWithRepeats } from './options/complete-request.ts';
import { progressLine } from './progress-line.ts';
import type { ScenarioControl } from './scenario-process.ts';

/** What differs between the scenarios of a run. Without `durationMs` and `limits`, those of the request apply. */
export type ScenarioOrder = Omit<
  RunScenarioMessage,
  'seed' | 'safety' | 'lock' | 'journal' | 'recorder' | 'clock' | 'descriptor'
>;

/** A run whose cluster is locked and surveyed, so that scenarios can begin. */
export interface ReadyRun extends Pick<ExperimentFrame, 'folder' | 'reports' | 'clock'> {
  readonly request: ResolvedRunRequest;
  readonly testbed: Testbed;
  readonly caller: Required<CallerHooks>;
  /** How far the plan has come. It outlasts the lab, and `needs` says why it has stopped before its end. */
  readonly progress: { done: number; beganMs?: number; needs?: UsedUpLab['needs'] | undefined };
  /**
   * Performs one scenario, heals its faults and judges it. Calls must not overlap.
   * @throws the reason of the signal, after the healing
   */
  readonly perform: (
    order: ScenarioOrder,
    control?: ScenarioControl,
  ) => ReturnType<typeof finishAndJudgeScenario>;
}

export async function performPlan({ request, clock, caller, perform, progress }: ReadyRun): Promise<void> {
  const plan = scenariosWithRepeats(request);
  const beganMs = (progress.beganMs ??= clock.now());
  progress.needs = undefined;
  for (const [index, scenario] of [...plan.entries()].slice(progress.done)) {
    const iteration = Math.floor(index / request.scenarios.length) + 1;
    const name = scenarioName(scenario);
    const title = request.repeat > 1 ? `${name} (${iteration} of ${request.repeat})` : name;
    let last: ScenarioResult | undefined;
    for (let attempt = 1; ; attempt += 1) {
      caller.note(`scenario ${title}`);
      const { outcome, result } = await perform({ scenario, next: plan[index + 1], iteration, attempt });
      if (outcome === 'stopped') return;
      if (outcome !== 'done' && attempt <= request.retries) {
        caller.note(`${name}: ${outcome}; retrying`);
        continue;
      }
      const position = { plan, done: index + 1, elapsedMs: clock.now() - beganMs };
      if (result && plan.length > 1) caller.note(progressLine(result, position));
      last = result;
      break;
    }
    progress.done = index + 1;
    if (scenario === APPLY_COMMIT && !hasAppliedWhole(last)) {
      caller.note('the run ends here, because the commit did not leave a whole cluster');
      return;
    }
    progress.needs = await needsAfter(scenario, progress.done < plan.length);
    if (progress.needs) return;
  }
}

function hasAppliedWhole(result: ScenarioResult | undefined): boolean {
  return result?.drill?.isWhole === true && result.drill.commands.every(({ end }) => end === 'succeeded');
}

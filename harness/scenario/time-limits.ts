// The time limits of a scenario and of its faults.
import type { ExecuteScenarioOptions } from './context.ts';
import { runbookLimitMs } from './drill/plan.ts';

const DEFAULT_BODY_TIMEOUT_MS = 180_000;
/** The time that holdfast has for healing after the body's limit, before the hosts undo the faults themselves. */
const HEALING_MARGIN_MS = 30_000;
/** The assumed maximum of consecutive faults. --for applies to each fault, and only the body knows how many faults it injects. */
const MAX_CONSECUTIVE_FAULTS = 10;

type TimeLimitInputs = Pick<ExecuteScenarioOptions, 'definition' | 'durationMs'>;

/** Returns the time after which the hosts undo a fault of the scenario by themselves. */
export function faultLimitMs({ definition, durationMs = 0 }: TimeLimitInputs): number {
  return (
    (definition.bodyTimeoutMs ?? DEFAULT_BODY_TIMEOUT_MS) +
    durationMs +
    runbookLimitMs(definition.drill) +
    HEALING_MARGIN_MS
  );
}

export function bodyLimitMs({ definition, durationMs = 0 }: TimeLimitInputs): number {
  return (definition.bodyTimeoutMs ?? DEFAULT_BODY_TIMEOUT_MS) + MAX_CONSECUTIVE_FAULTS * durationMs;
}

/** Returns the longest time that the body, the healing and the user's checks can take together. */
export function scenarioLimitMs(timed: TimeLimitInputs): number {
  const checksMs = (timed.definition.commandChecks ?? []).reduce((sum, { timeoutMs }) => sum + timeoutMs, 0);
  return bodyLimitMs(timed) + runbookLimitMs(timed.definition.drill) + HEALING_MARGIN_MS + 2 * checksMs;
}

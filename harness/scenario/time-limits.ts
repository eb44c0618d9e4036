// How long a scenario and its faults may take.
import type { ExecuteOptions } from './context.ts';

const BODY_TIMEOUT_MS = 180_000;
/** Time for the scenario to heal after the body's limit, before the hosts undo the faults themselves. */
const HEALING_MS = 30_000;
/** --for applies to each fault, and only the body knows how many it injects in turn. */
const FAULTS_IN_TURN_MAX = 10;

type Timed = Pick<ExecuteOptions, 'definition' | 'durationMs'>;

/** Time after which hosts undo a fault of the scenario themselves. */
export function faultLimitMs({ definition, durationMs = 0 }: Timed): number {
  return (definition.bodyTimeoutMs ?? BODY_TIMEOUT_MS) + durationMs + HEALING_MS;
}

export function bodyLimitMs({ definition, durationMs = 0 }: Timed): number {
  return (definition.bodyTimeoutMs ?? BODY_TIMEOUT_MS) + FAULTS_IN_TURN_MAX * durationMs;
}

/** Until the last fault is healed. */
export function scenarioLimitMs(timed: Timed): number {
  return bodyLimitMs(timed) + HEALING_MS;
}

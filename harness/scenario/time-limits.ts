// The time limits of a scenario and of its faults.
import type { ExecuteOptions } from './context.ts';

const BODY_TIMEOUT_MS = 180_000;
/** The time that holdfast has for healing after the body's limit, before the hosts undo the faults themselves. */
const HEALING_MS = 30_000;
/** The assumed maximum of consecutive faults. --for applies to each fault, and only the body knows how many faults it injects. */
const FAULTS_IN_TURN_MAX = 10;

type Timed = Pick<ExecuteOptions, 'definition' | 'durationMs'>;

/** Returns the time after which the hosts undo a fault of the scenario by themselves. */
export function faultLimitMs({ definition, durationMs = 0 }: Timed): number {
  return (definition.bodyTimeoutMs ?? BODY_TIMEOUT_MS) + durationMs + HEALING_MS;
}

export function bodyLimitMs({ definition, durationMs = 0 }: Timed): number {
  return (definition.bodyTimeoutMs ?? BODY_TIMEOUT_MS) + FAULTS_IN_TURN_MAX * durationMs;
}

/** Returns the longest time from the start of the body until the last fault is healed. */
export function scenarioLimitMs(timed: Timed): number {
  return bodyLimitMs(timed) + HEALING_MS;
}

// Gives commands more time on an overloaded machine, where they are slow without hanging.
import { availableParallelism, loadavg } from 'node:os';

/** A lab alone stays below this load for each core. */
const USUAL_LOAD_PER_CORE = 4;
const MAX_FACTOR = 10;
/** A shorter timeout asks whether a host answers at all. */
const MIN_STRETCHED_MS = 10_000;

export function stretchOnBusyMachine(
  timeoutMs: number,
  loadPerCore = (loadavg()[0] ?? 0) / availableParallelism(),
): number {
  const factor = Math.min(MAX_FACTOR, Math.max(1, Math.floor(loadPerCore / USUAL_LOAD_PER_CORE)));
  return timeoutMs < MIN_STRETCHED_MS ? timeoutMs : factor * timeoutMs;
}

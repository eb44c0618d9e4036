// Scales all of holdfast's own timeouts by one factor, because everything takes longer on emulated machines.

// This is module state, because hundreds of waits would otherwise have to know their lab.
let timeoutScale = 1;
const MAX_NODEJS_TIMER_MS = 2 ** 31 - 1;

/** Sets the factor by which all timeouts in this process are multiplied. */
export function setTimeoutScale(slowness: number): void {
  timeoutScale = slowness;
}

export function scaleTimeout(timeoutMs: number): number {
  return Math.min(MAX_NODEJS_TIMER_MS, timeoutScale * timeoutMs);
}

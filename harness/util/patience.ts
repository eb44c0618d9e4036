// Scales all of holdfast's own timeouts by one factor, because everything takes longer on emulated machines.

// eslint-disable-next-line no-restricted-syntax -- hundreds of waits would otherwise have to know their lab
let factor = 1;
const LONGEST_TIMER_MS = 2 ** 31 - 1;

/** Sets the factor by which all timeouts in this process are multiplied. */
export function stretchTimeouts(slowness: number): void {
  factor = slowness;
}

export function stretched(timeoutMs: number): number {
  return Math.min(LONGEST_TIMER_MS, factor * timeoutMs);
}

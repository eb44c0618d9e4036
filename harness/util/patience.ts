// On emulated machines everything takes longer, so all of holdfast's own timeouts stretch.

// eslint-disable-next-line no-restricted-syntax -- hundreds of waits would otherwise have to know their lab
let factor = 1;
const LONGEST_TIMER_MS = 2 ** 31 - 1;

/** For the whole process. */
export function stretchTimeouts(slowness: number): void {
  factor = slowness;
}

export function stretched(timeoutMs: number): number {
  return Math.min(LONGEST_TIMER_MS, factor * timeoutMs);
}

// Open-loop ticks on CLOCK_MONOTONIC: tick k is due at first + k × interval, however late earlier ticks were.

export interface Tick {
  readonly startNs: bigint;
  /** How long after its due time the tick fired. */
  readonly lateMs: number;
  /** Number of ticks skipped before this one because the event loop was blocked. */
  readonly lost: number;
}

/** Returns a function that stops the ticks. With `ref: false`, they do not keep the process alive. */
export function startFixedRateTimer(
  firstNs: bigint,
  intervalMs: number,
  onTick: (tick: Tick) => void,
  { ref = true } = {},
): () => void {
  const intervalNs = BigInt(Math.round(intervalMs * 1e6));
  let next = 0n;
  const arm = (): NodeJS.Timeout => {
    const waitNs = firstNs + next * intervalNs - process.hrtime.bigint();
    const armed = setTimeout(fire, Math.ceil(Number(waitNs) / 1e6));
    return ref ? armed : armed.unref();
  };
  const fire = (): void => {
    const startNs = process.hrtime.bigint();
    const newest = (startNs - firstNs) / intervalNs;
    // Timers use whole milliseconds and a cached time, so they can fire slightly early.
    if (startNs < firstNs || newest < next) {
      timer = arm();
      return;
    }
    const lost = Number(newest - next);
    next = newest + 1n;
    timer = arm();
    onTick({ startNs, lateMs: Number(startNs - firstNs - newest * intervalNs) / 1e6, lost });
  };
  let timer = arm();
  return () => clearTimeout(timer);
}

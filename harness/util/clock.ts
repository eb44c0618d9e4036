// The time axis of a run: milliseconds since its start on the monotonic clock of the harness (CLOCK_MONOTONIC), which all
// processes and containers of a machine share. Timestamps of other machines are converted with their clock offset and inherit its
// uncertainty.

export interface RunClock {
  /** Returns the milliseconds since the run began, including fractions. */
  now(): number;
  /** Converts a reading of process.hrtime.bigint() to milliseconds since the run began. */
  fromMonotonicNs(ns: bigint): number;
  /**
   * Converts a wall-clock time (milliseconds since 1970) to the time of the run. The result is wrong if the wall clock was stepped in
   * between.
   */
  fromEpochMs(epochMs: number): number;
}

export interface ClockOrigin {
  /** process.hrtime.bigint() at the start of the run, as a decimal string (JSON has no bigint). */
  readonly monotonicNs: string;
  /** The wall-clock time at the start of the run, in milliseconds since 1970. */
  readonly epochMs: number;
}

export function clockOriginNow(): ClockOrigin {
  const before = process.hrtime.bigint();
  const epochMs = performance.timeOrigin + performance.now();
  const after = process.hrtime.bigint();
  return { monotonicNs: String((before + after) / 2n), epochMs };
}

/** A point on the time axis of a run. */
export interface RunTimestamp {
  readonly atMs: number;
  /** The maximum error of `atMs` in either direction. Absent if the timestamp comes from holdfast's own clock. */
  readonly uncertaintyMs?: number;
}

export function createRunClock(origin: ClockOrigin): RunClock {
  const startNs = BigInt(origin.monotonicNs);
  const fromMonotonicNs = (ns: bigint): number => Number(ns - startNs) / 1e6;
  return {
    fromMonotonicNs,
    now: () => fromMonotonicNs(process.hrtime.bigint()),
    fromEpochMs: (epochMs) => {
      // Convert relative to the current time, so that clock drift since the start of the run has no effect.
      const nowEpochMs = Date.now();
      return fromMonotonicNs(process.hrtime.bigint()) - (nowEpochMs - epochMs);
    },
  };
}

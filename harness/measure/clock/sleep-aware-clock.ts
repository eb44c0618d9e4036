// The clock of a long `holdfast watch`. It keeps counting while the machine sleeps, unlike CLOCK_MONOTONIC on Linux.
import { uptime } from 'node:os';
import type { RunClock } from '../../util/clock.ts';

/** One reading of this machine's monotonic clock and uptime. Only the uptime includes the time asleep. */
interface LocalClockReading {
  readonly ns: bigint;
  readonly uptimeMs: number;
}

export interface SleepPeriod {
  readonly fromMs: number;
  readonly atMs: number;
}

/** Shorter sleeps are ignored, because Node.js may report the uptime only in whole seconds. */
const MIN_DETECTED_SLEEP_MS = 3_000;
/**
 * A gap this long between two readings means that the process or its virtual machine was suspended. This also detects sleep on systems
 * where both clocks include it.
 */
const SUSPEND_THRESHOLD_MS = 10_000;

export class SleepAwareClock implements RunClock {
  readonly #clock: RunClock;
  readonly #read: () => LocalClockReading;
  /** How far the uptime is ahead of the monotonic clock. */
  #aheadMs: number;
  #lastNs: bigint;
  /** Each entry holds the total sleep time to add to monotonic readings after `sinceNs`. */
  readonly #shifts: { readonly sinceNs: bigint; readonly byMs: number }[] = [];
  #sleeps: SleepPeriod[] = [];

  constructor(clock: RunClock, read = readClocks) {
    const { ns, uptimeMs } = read();
    this.#clock = clock;
    this.#read = read;
    this.#lastNs = ns;
    this.#aheadMs = uptimeMs - Number(ns) / 1e6;
  }

  now(): number {
    return this.#toRunTime(this.#readAndDetectSleep());
  }

  fromMonotonicNs(ns: bigint): number {
    this.#readAndDetectSleep();
    return this.#toRunTime(ns);
  }

  fromEpochMs(epochMs: number): number {
    return this.now() - (Date.now() - epochMs);
  }

  /** Returns the sleep periods since the last call. Call this method every second, or the gap between calls may count as sleep. */
  takeSleeps(): readonly SleepPeriod[] {
    this.#readAndDetectSleep();
    const sleeps = this.#sleeps;
    this.#sleeps = [];
    return sleeps;
  }

  #toRunTime(ns: bigint): number {
    const shift = this.#shifts.findLast(({ sinceNs }) => ns > sinceNs);
    return this.#clock.fromMonotonicNs(ns) + (shift?.byMs ?? 0);
  }

  #readAndDetectSleep(): bigint {
    const { ns, uptimeMs } = this.#read();
    const sleptMs = uptimeMs - Number(ns) / 1e6 - this.#aheadMs;
    const pausedMs = Number(ns - this.#lastNs) / 1e6;
    const sinceNs = this.#lastNs;
    this.#lastNs = ns;
    const fromMs = this.#toRunTime(sinceNs);
    if (sleptMs >= MIN_DETECTED_SLEEP_MS) {
      this.#aheadMs += sleptMs;
      this.#shifts.push({ sinceNs, byMs: (this.#shifts.at(-1)?.byMs ?? 0) + sleptMs });
    } else if (pausedMs < SUSPEND_THRESHOLD_MS) return ns;
    this.#sleeps.push({ fromMs, atMs: this.#toRunTime(ns) });
    return ns;
  }
}

function readClocks(): LocalClockReading {
  return { ns: process.hrtime.bigint(), uptimeMs: uptime() * 1000 };
}

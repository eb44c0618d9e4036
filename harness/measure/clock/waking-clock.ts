// The time axis of a long watch. It goes on while the machine sleeps, unlike CLOCK_MONOTONIC on Linux.
import { uptime } from 'node:os';
import type { RunClock } from '../../util/clock.ts';

/** The clocks of this machine. Only the uptime counts sleep. */
interface Reading {
  readonly ns: bigint;
  readonly uptimeMs: number;
}

export interface Sleep {
  readonly fromMs: number;
  readonly atMs: number;
}

/** Node.js may know the uptime only in seconds. */
const SHORTEST_SLEEP_MS = 3_000;
/** A process that does nothing for so long was stopped, or its virtual machine. Some systems count sleep in both clocks. */
const LONGEST_PAUSE_MS = 10_000;

export class WakingClock implements RunClock {
  readonly #clock: RunClock;
  readonly #read: () => Reading;
  /** Uptime ahead of the monotonic clock. */
  #aheadMs: number;
  #lastNs: bigint;
  /** For readings after `sinceNs`. */
  readonly #shifts: { readonly sinceNs: bigint; readonly byMs: number }[] = [];
  #sleeps: Sleep[] = [];

  constructor(clock: RunClock, read = readClocks) {
    const { ns, uptimeMs } = read();
    this.#clock = clock;
    this.#read = read;
    this.#lastNs = ns;
    this.#aheadMs = uptimeMs - Number(ns) / 1e6;
  }

  now(): number {
    return this.#shifted(this.#look());
  }

  fromMonotonicNs(ns: bigint): number {
    this.#look();
    return this.#shifted(ns);
  }

  fromEpochMs(epochMs: number): number {
    return this.now() - (Date.now() - epochMs);
  }

  /** Those since the last call. Call it every second. */
  takeSleeps(): readonly Sleep[] {
    this.#look();
    const sleeps = this.#sleeps;
    this.#sleeps = [];
    return sleeps;
  }

  #shifted(ns: bigint): number {
    const shift = this.#shifts.findLast(({ sinceNs }) => ns > sinceNs);
    return this.#clock.fromMonotonicNs(ns) + (shift?.byMs ?? 0);
  }

  #look(): bigint {
    const { ns, uptimeMs } = this.#read();
    const sleptMs = uptimeMs - Number(ns) / 1e6 - this.#aheadMs;
    const pausedMs = Number(ns - this.#lastNs) / 1e6;
    const sinceNs = this.#lastNs;
    this.#lastNs = ns;
    const fromMs = this.#shifted(sinceNs);
    if (sleptMs >= SHORTEST_SLEEP_MS) {
      this.#aheadMs += sleptMs;
      this.#shifts.push({ sinceNs, byMs: (this.#shifts.at(-1)?.byMs ?? 0) + sleptMs });
    } else if (pausedMs < LONGEST_PAUSE_MS) return ns;
    this.#sleeps.push({ fromMs, atMs: this.#shifted(ns) });
    return ns;
  }
}

function readClocks(): Reading {
  return { ns: process.hrtime.bigint(), uptimeMs: uptime() * 1000 };
}

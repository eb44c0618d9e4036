// Lowers the request rate when this machine runs out of CPU time. In a lab, the same machine also runs the whole cluster.
import { readFileSync } from 'node:fs';

/** If the idle share of the CPU falls below this value, the clients slow down. */
const SLOW_DOWN_IDLE_SHARE = 0.1;
/** If the idle share of the CPU rises above this value, the clients speed up again. */
const SPEED_UP_IDLE_SHARE = 0.25;
const MIN_SHARE_OF_WANTED_RATE = 0.1;

export class AdaptiveRequestRate {
  readonly #wantedPerS: number;
  readonly #idleShare: () => number | undefined;
  #perS: number;

  /** @param idleShare returns the idle share of all cores since its last call, or undefined if that is unknown */
  constructor(wantedPerS: number, idleShare = createCpuIdleMeter()) {
    this.#wantedPerS = wantedPerS;
    this.#perS = wantedPerS;
    this.#idleShare = idleShare;
  }

  get perS(): number {
    return this.#perS;
  }

  /** Adjusts the request rate to the idle CPU time. It is called every second. */
  adapt(): void {
    const idle = this.#idleShare() ?? 1;
    const factor = idle < SLOW_DOWN_IDLE_SHARE ? 0.7 : idle > SPEED_UP_IDLE_SHARE ? 1.2 : 1;
    const least = MIN_SHARE_OF_WANTED_RATE * this.#wantedPerS;
    this.#perS = Math.min(this.#wantedPerS, Math.max(least, this.#perS * factor));
  }
}

/**
 * Returns a function that reads the idle share of the CPU from /proc/stat (proc_stat(5): user, nice, system, idle, iowait …). Time of
 * low-priority processes counts as idle, because they yield to others.
 */
function createCpuIdleMeter(): () => number | undefined {
  let before: readonly number[] = [];
  return () => {
    let text: string;
    try {
      text = readFileSync('/proc/stat', 'utf8');
    } catch {
      return undefined;
    }
    const now = (text.split('\n', 1)[0] ?? '').split(/\s+/).slice(1, 9).map(Number);
    const spent = now.map((ticks, index) => ticks - (before[index] ?? 0));
    const isFirst = before.length === 0;
    before = now;
    const total = spent.reduce((sum, ticks) => sum + ticks, 0);
    return isFirst || total === 0 ? undefined : ((spent[1] ?? 0) + (spent[3] ?? 0) + (spent[4] ?? 0)) / total;
  };
}

// Measures the prober's own noise, such as late timers and event loop stalls, per time window. The noise shows how far the samples can be
// trusted.
import { readFileSync } from 'node:fs';
import { type ELDHistogram, monitorEventLoopDelay } from 'node:perf_hooks';
import type { ProberLine } from '../probes/protocol.ts';

/** The event loop is checked less often at a slow pace, because each check wakes the process, which costs CPU time. */
const CHECKS_PER_INTERVAL = 2;
const MIN_RESOLUTION_MS = 20;
const MAX_RESOLUTION_MS = 50;

export class NoiseMeter {
  readonly #resolutionMs: number;
  readonly #eventLoopDelay: ELDHistogram;
  #last = readCounters();
  #latenessMs: number[] = [];
  #lost = 0;

  /** @param intervalMs the shortest interval of the series */
  constructor(intervalMs: number) {
    const wantedMs = Math.floor(intervalMs / CHECKS_PER_INTERVAL);
    this.#resolutionMs = Math.min(MAX_RESOLUTION_MS, Math.max(MIN_RESOLUTION_MS, wantedMs));
    this.#eventLoopDelay = monitorEventLoopDelay({ resolution: this.#resolutionMs });
    this.#eventLoopDelay.enable();
  }

  observe(lateMs: number, lost: number): void {
    this.#latenessMs.push(lateMs);
    this.#lost += lost;
  }

  /** Returns the noise since the last call, and starts the next window. */
  take(): ProberLine {
    const [from, to] = [this.#last, readCounters()];
    const windowMs = to.monotonicMs - from.monotonicMs;
    const lateness = this.#latenessMs.sort((a, b) => a - b);
    const line: ProberLine = {
      t: String(to.atNs),
      type: 'noise',
      windowMs: roundToThousandths(windowMs),
      latenessMsP99: roundToThousandths(lateness[Math.ceil(lateness.length * 0.99) - 1] ?? 0),
      latenessMsMax: roundToThousandths(lateness.at(-1) ?? 0),
      // The measured delays include the sampling interval of the monitor.
      eventLoopStallMsMax: roundToThousandths(
        Math.max(0, this.#eventLoopDelay.max / 1e6 - this.#resolutionMs),
      ),
      lost: this.#lost,
      proberCpuShare: roundToThousandths((to.cpuMs - from.cpuMs) / windowMs),
      stealShare: roundToThousandths(
        to.ticks > from.ticks ? (to.stolen - from.stolen) / (to.ticks - from.ticks) : 0,
      ),
      wallClockStepMs: wallClockStepMs(from, to),
      residentMiB: roundToThousandths(process.memoryUsage.rss() / 2 ** 20),
    };
    this.#eventLoopDelay.reset();
    this.#last = to;
    this.#latenessMs = [];
    this.#lost = 0;
    return line;
  }
}

export function roundToThousandths(value: number): number {
  return Math.round(value * 1000) / 1000;
}

/** The wall clock and the monotonic clock, read at the same moment. */
export interface WallAndMonotonicTime {
  readonly wallMs: number;
  readonly monotonicMs: number;
}

/**
 * Returns how far the wall clock has jumped between two readings, in whole ms. A difference of 1 ms is ignored, because that is the
 * resolution of Date.now().
 */
export function wallClockStepMs(from: WallAndMonotonicTime, to: WallAndMonotonicTime): number {
  const stepMs = to.wallMs - from.wallMs - (to.monotonicMs - from.monotonicMs);
  return Math.abs(stepMs) <= 1 ? 0 : Math.round(stepMs);
}

interface NoiseCounters extends WallAndMonotonicTime {
  readonly atNs: bigint;
  readonly cpuMs: number;
  /** The CPU time of all cores together, in clock ticks. */
  readonly ticks: number;
  readonly stolen: number;
}

function readCounters(): NoiseCounters {
  const { user, system } = process.cpuUsage();
  const atNs = process.hrtime.bigint();
  const clocks = { atNs, wallMs: Date.now(), monotonicMs: Number(atNs) / 1e6 };
  return { ...clocks, cpuMs: (user + system) / 1000, ...readMachineCpuTicks() };
}

/** Reads the total and the stolen CPU time from the first line of /proc/stat (proc(5)). Returns zeros if that file does not exist. */
function readMachineCpuTicks(): Pick<NoiseCounters, 'ticks' | 'stolen'> {
  try {
    const [line = ''] = readFileSync('/proc/stat', 'latin1').split('\n', 1);
    // The fields are user, nice, system, idle, iowait, irq, softirq and steal. The remaining fields (guest) are already included in user.
    const ticks = line.trim().split(/\s+/).slice(1, 9).map(Number);
    return { ticks: ticks.reduce((sum, one) => sum + one, 0), stolen: ticks[7] ?? 0 };
  } catch {
    return { ticks: 0, stolen: 0 };
  }
}

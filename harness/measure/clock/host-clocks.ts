// Measures the clocks of all hosts whose timestamps are used: at the start and end of a scenario, after each boot, and
// regularly in between because clocks drift. All measurements are recorded.
import type { Host } from '../../hosts/host.ts';
import {
  initialClockOffset,
  type ClockMeasurement,
  type ClockOffset,
  refineClockOffset,
  estimateClockOffset,
  offsetMidpointNs,
  timestampUncertaintyMs,
  offsetUncertaintyMs,
} from '../../record/clock-offset.ts';
import type { ClockMeasured, JournalWriter } from '../../record/events.ts';
import type { RunClock, RunTimestamp } from '../../util/clock.ts';
import { HoldfastError } from '../../util/errors.ts';
import { ClockReader, localClockId } from './clock-reader.ts';
import { type ClockReadMethod, CLOCK_RESOLUTIONS } from './read-methods.ts';

/** Converts a host's timestamps to the time axis of the run. The conversion is valid until the host reboots. */
export interface HostClock {
  /** @param ns the host's CLOCK_MONOTONIC */
  fromMonotonicNs(ns: bigint): RunTimestamp;
  /** @param epochMs the host's wall clock */
  fromEpochMs(epochMs: number): RunTimestamp;
}

export interface HostClocks {
  /**
   * Measures the host's clock. Call it again after a possible reboot.
   * @throws EnvironmentError if the host has no program to read its clock, or the error of an unreachable host
   */
  of(host: Host): Promise<HostClock>;
}

/** The clock of a host that runs on holdfast's own kernel. */
export function sameKernelClock(clock: RunClock): HostClock {
  return {
    fromMonotonicNs: (ns) => ({ atMs: clock.fromMonotonicNs(ns) }),
    fromEpochMs: (epochMs) => ({ atMs: clock.fromEpochMs(epochMs) }),
  };
}

/** This interval keeps the clock drift between two measurements within a few milliseconds. */
const REMEASURE_INTERVAL_MS = 10_000;

export interface MeasuredClocksOptions {
  readonly journal: JournalWriter;
  readonly clock: RunClock;
  /** The methods that may be used to read a host's clock. By default, all methods are allowed. */
  readonly ways?: readonly ClockReadMethod[];
}

export class MeasuredClocks implements HostClocks {
  readonly #options: MeasuredClocksOptions;
  readonly #hosts = new Map<string, HostClockTracker>();
  readonly #timer: NodeJS.Timeout;
  #isStopped = false;

  constructor(options: MeasuredClocksOptions) {
    this.#options = options;
    this.#timer = setInterval(() => void this.#measureAll(), REMEASURE_INTERVAL_MS).unref();
  }

  of(host: Host): Promise<HostClock> {
    if (this.#isStopped) return Promise.reject(new HoldfastError('the clock measurement has been stopped'));
    const known = this.#hosts.get(host.name) ?? new HostClockTracker(host, this.#options);
    this.#hosts.set(host.name, known);
    return known.measure();
  }

  /** Measures all clocks one last time and closes their streams. The call is idempotent. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    clearInterval(this.#timer);
    await this.#measureAll();
    const hosts = [...this.#hosts.values()];
    this.#hosts.clear();
    await Promise.all(hosts.map((one) => one.close()));
  }

  async #measureAll(): Promise<void> {
    // Unreachable hosts keep their last measurement, with growing uncertainty.
    await Promise.allSettled([...this.#hosts.values()].map((one) => one.measureAgain()));
  }
}

class HostClockTracker {
  readonly #host: Host;
  readonly #options: MeasuredClocksOptions;
  #shared: HostClock | undefined;
  #reader: ClockReader | undefined;
  #current: ClockSinceBoot | undefined;
  #measuring: Promise<HostClock> | undefined;

  constructor(host: Host, options: MeasuredClocksOptions) {
    this.#host = host;
    this.#options = options;
  }

  /** Concurrent calls share one measurement. */
  measure(): Promise<HostClock> {
    if (this.#shared) return Promise.resolve(this.#shared);
    this.#measuring ??= this.#measure().finally(() => (this.#measuring = undefined));
    return this.#measuring;
  }

  /** Does nothing for a clock that was never measured, or is shared. */
  async measureAgain(): Promise<void> {
    if (this.#current) await this.measure();
  }

  async close(): Promise<void> {
    await this.#measuring?.catch(() => undefined);
    await this.#closeReader();
  }

  async #measure(): Promise<HostClock> {
    // After a reboot of the host, the old stream is dead and is replaced.
    const clock = this.#reader && (await this.#measureWith(this.#reader).catch(() => undefined));
    if (clock) return clock;
    const reader = await ClockReader.open(this.#host, this.#options.ways);
    this.#reader = reader;
    if (!reader.boot.startsWith(`${localClockId() ?? 'none'} `)) return this.#measureWith(reader);
    // A host that runs on holdfast's own kernel needs no further measurements.
    await this.#closeReader();
    this.#shared = sameKernelClock(this.#options.clock);
    this.#record(reader.boot, 'same kernel', { offsetNs: '0', uncertaintyMs: 0 });
    return this.#shared;
  }

  async #measureWith(reader: ClockReader): Promise<HostClock> {
    const { boot } = reader;
    const { way, exchanges } = await reader.readClocks().catch(async (thrown: unknown) => {
      await this.#closeReader();
      throw thrown;
    });
    const measure = estimateClockOffset(exchanges, CLOCK_RESOLUTIONS[way]);
    this.#record(boot, way, {
      atMs: this.#options.clock.fromMonotonicNs(measure.atNs),
      offsetNs: String(offsetMidpointNs(measure)),
      uncertaintyMs: offsetUncertaintyMs(measure),
      // The round trip can come out negative if the clock has a resolution of only 10 ms.
      roundTripMs: Math.max(0, Number(measure.roundTripNs) / 1e6),
      wallAheadNs: String(measure.wallAheadNs),
      wallUncertaintyMs: Number(measure.wallUncertaintyNs) / 1e6,
    });
    if (this.#current?.boot === boot) this.#current.follow(measure);
    else this.#current = new ClockSinceBoot(boot, this.#options.clock, measure);
    return this.#current;
  }

  #record(
    boot: string,
    way: ClockMeasured['way'],
    measured: Pick<ClockMeasured, 'offsetNs' | 'uncertaintyMs'> & Partial<ClockMeasured>,
  ): void {
    const { journal, clock } = this.#options;
    const host = this.#host.name;
    journal.append({ type: 'clock.measured', atMs: clock.now(), host, boot, way, ...measured });
  }

  async #closeReader(): Promise<void> {
    const reader = this.#reader;
    this.#reader = undefined;
    await reader?.close();
  }
}

/** The clock of a host between two boots, based on the latest measurement. */
class ClockSinceBoot implements HostClock {
  readonly boot: string;
  readonly #clock: RunClock;
  #offset: ClockOffset;
  #wall: Pick<ClockMeasurement, 'wallAheadNs' | 'wallUncertaintyNs'>;

  constructor(boot: string, clock: RunClock, measure: ClockMeasurement) {
    this.boot = boot;
    this.#clock = clock;
    this.#offset = initialClockOffset(measure);
    this.#wall = measure;
  }

  /**
   * Applies a new measurement. If the clock has jumped, the new offset replaces the old offset. The jump shows in the journal, and checks
   * treat the affected timestamps as uncertain.
   */
  follow(measure: ClockMeasurement): void {
    this.#offset = refineClockOffset(this.#offset, measure) ?? initialClockOffset(measure);
    this.#wall = measure;
  }

  fromMonotonicNs(ns: bigint): RunTimestamp {
    const axisNs = ns - this.#offset.offsetNs;
    return {
      atMs: this.#clock.fromMonotonicNs(axisNs),
      uncertaintyMs: timestampUncertaintyMs(this.#offset, axisNs),
    };
  }

  fromEpochMs(epochMs: number): RunTimestamp {
    const epochNs = BigInt(Math.round(epochMs * 1000)) * 1000n;
    const { atMs, uncertaintyMs = 0 } = this.fromMonotonicNs(epochNs - this.#wall.wallAheadNs);
    return {
      // An event that was reported cannot be in the future.
      atMs: Math.min(atMs, this.#clock.now()),
      uncertaintyMs: Math.ceil(uncertaintyMs * 100 + Number(this.#wall.wallUncertaintyNs) / 1e4) / 100,
    };
  }
}

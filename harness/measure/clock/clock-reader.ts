// Reads the clocks of one host through a persistent stream, which keeps the round trips short.
import { existsSync, readFileSync, readlinkSync } from 'node:fs';
import type { Host, HostStream } from '../../hosts/host.ts';
import type { ClockExchange } from '../../record/clock-offset.ts';
import { EnvironmentError, HoldfastError } from '../../util/errors.ts';
import { withTimeout } from '../../util/wait.ts';
import { CLOCK_READ_METHODS, clockReaderCommand, type ClockReadMethod } from './read-methods.ts';

const ANSWER_TIMEOUT_MS = 1_000;
/** This timeout is long because the host may have to try several interpreters. */
const CLOCK_STARTUP_TIMEOUT_MS = 10_000;
/** With this many round trips, at least one is likely to be undelayed. Together they take a few milliseconds on a local network. */
const ROUND_TRIPS_PER_MEASUREMENT = 8;
/** This file does not exist before Linux 5.6. */
const TIME_NAMESPACE_FILE = '/proc/self/ns/time';

/**
 * Returns the boot id and the time namespace, which together identify this machine's monotonic clock. Returns undefined if holdfast does
 * not run on Linux.
 */
export function localClockId(): string | undefined {
  const bootId = '/proc/sys/kernel/random/boot_id';
  if (!existsSync(bootId)) return undefined;
  const timeNamespace = existsSync(TIME_NAMESPACE_FILE) ? readlinkSync(TIME_NAMESPACE_FILE) : '-';
  return `${readFileSync(bootId, 'latin1').trim()} ${timeNamespace}`;
}

export class ClockReader {
  /**
   * Identifies the host's current boot: its clock id in the format of `localClockId`, plus a part that also changes when a container
   * restarts.
   */
  boot = '';
  readonly #host: Host;
  readonly #stream: HostStream;
  readonly #lines: AsyncIterator<string>;
  #method: ClockReadMethod | undefined;

  private constructor(host: Host, stream: HostStream) {
    this.#host = host;
    this.#stream = stream;
    this.#lines = stream.lines[Symbol.asyncIterator]();
  }

  /**
   * Starts the clock program, and resolves when the host has reported its boot id.
   * @throws HoldfastError for an unexpected answer or a timeout
   */
  static async open(host: Host, ways: readonly ClockReadMethod[] = CLOCK_READ_METHODS): Promise<ClockReader> {
    const reader = new ClockReader(host, await host.stream(clockReaderCommand(ways)));
    try {
      [reader.boot = ''] = await reader.#readExpectedLine(/^kernel (\S+ \S+ \S+)$/, CLOCK_STARTUP_TIMEOUT_MS);
      return reader;
    } catch (thrown) {
      await reader.close();
      throw thrown;
    }
  }

  /**
   * Reads the clocks several times in a row.
   * @throws EnvironmentError if the host has no program to read its clocks, HoldfastError on timeout
   */
  async readClocks(): Promise<{
    readonly way: ClockReadMethod;
    readonly exchanges: readonly ClockExchange[];
  }> {
    const way = (this.#method ??= await this.#detectMethod());
    const exchanges: ClockExchange[] = [];
    while (exchanges.length < ROUND_TRIPS_PER_MEASUREMENT)
      exchanges.push(await this.#exchange(ANSWER_TIMEOUT_MS));
    return { way, exchanges };
  }

  close(): Promise<void> {
    return this.#stream.close();
  }

  async #detectMethod(): Promise<ClockReadMethod> {
    this.#stream.write('\n');
    const [answer = ''] = await this.#readExpectedLine(/^way (.*)$/, CLOCK_STARTUP_TIMEOUT_MS);
    const way = CLOCK_READ_METHODS.find((name) => name === answer);
    if (!way) {
      throw new EnvironmentError(
        `${this.#host.name}: no program to read the clock precisely (way ${answer})`,
        { hint: 'Install perl or python3 on that host; any version will do' },
      );
    }
    // The first answer includes the start of the program, so it is not used.
    await this.#exchange(CLOCK_STARTUP_TIMEOUT_MS);
    return way;
  }

  async #exchange(timeoutMs: number): Promise<ClockExchange> {
    const askedNs = process.hrtime.bigint();
    this.#stream.write('\n');
    const answer = await this.#readExpectedLine(/^(\d+) (\d+) (\d+)$/, timeoutMs);
    const heardNs = process.hrtime.bigint();
    const [beforeNs = 0n, wallNs = 0n, afterNs = 0n] = answer.map(BigInt);
    return { askedNs, heardNs, beforeNs, wallNs, afterNs };
  }

  /** Reads the next line, which must match `expected`, and returns the capture groups. */
  async #readExpectedLine(expected: RegExp, timeoutMs: number): Promise<readonly string[]> {
    const { name } = this.#host;
    const next = await withTimeout(`clock of ${name}`, timeoutMs, this.#lines.next());
    if (next.done === true) {
      const { reason, exitCode, stderr } = await this.#stream.done;
      const how = reason ?? `exit code ${exitCode ?? 'unknown'}`;
      throw new HoldfastError(`${name}: reading the clock failed: ${how} ${stderr}`.trim());
    }
    const found = expected.exec(next.value);
    if (found) return found.slice(1);
    throw new HoldfastError(
      `${name}: unexpected answer when reading its clocks: ${next.value.slice(0, 200)}`,
    );
  }
}

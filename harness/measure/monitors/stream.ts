// Commands that report events for the whole duration of a monitor. A command is restarted when it, or its host, goes down.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Host, HostStream, StreamEnd } from '../../hosts/host.ts';
import type { JournalWriter } from '../../record/events.ts';
import type { RunClock, RunTimestamp } from '../../util/clock.ts';
import { asError, HoldfastError } from '../../util/errors.ts';
import { withTimeout } from '../../util/wait.ts';
import type { HostClock, HostClocks } from '../clock/host-clocks.ts';

/** Pause between attempts to reach a host that went down. */
const RETRY_INTERVAL_MS = 500;
const START_TIMEOUT_MS = 15_000;
/** How long a command may take to print its summary and exit before it is killed. */
const SUMMARY_TIMEOUT_MS = 2_000;
/** Reading the wall clock in whole milliseconds adds an error of up to 1 ms, which can swap two close events. */
const WALL_CLOCK_RESOLUTION_MS = 1;

/** The options that all monitors of the VIP share. */
export interface VipMonitorOptions {
  /** The VIP, without a prefix length. */
  readonly vip: string;
  readonly journal: JournalWriter;
  readonly clock: RunClock;
  readonly clocks: HostClocks;
}

/** Reads the output of one execution of a command. */
export interface StreamReader {
  /**
   * Handles one line of output.
   * @returns whether the initial state has been recorded by now
   */
  read(line: string): boolean;
  /** @param end why the command ended; undefined if the monitor was stopped */
  finish(atMs: number, end: DescribedStreamEnd | undefined): void;
}

interface DescribedStreamEnd extends StreamEnd {
  /** A message in the form "<host>: <what> ended: exit code 1 <stderr>". */
  readonly text: string;
}

export interface MonitoredStream {
  readonly host: Host;
  /** Name of the command for messages, such as "address monitor". */
  readonly what: string;
  readonly argv: readonly string[];
  /** @param stamp converts the kernel's timestamps to run time */
  readonly open: (stamp: (epochMs: number) => RunTimestamp) => StreamReader;
  /** Set for a command that prints a summary and exits when it reads a line on stdin. */
  readonly endsWithSummary?: true;
  /** Startup errors after which retrying is pointless. */
  readonly permanentErrors?: RegExp;
}

export interface Monitor {
  /** Stops the monitor, and resolves when all its output is recorded. The call is idempotent. */
  stop(): Promise<void>;
}

/**
 * Resolves when every stream has started.
 * @param what subject of the timeout message, such as "first snapshot of the addresses of …"
 * @throws HoldfastError on timeout, with the last error of each host as its cause
 */
export async function startStreamMonitor(
  what: string,
  time: Pick<VipMonitorOptions, 'clock' | 'clocks'>,
  streams: readonly MonitoredStream[],
  timeoutMs = START_TIMEOUT_MS,
): Promise<Monitor> {
  const stopping = new AbortController();
  const { signal } = stopping;
  const failures = new Map<MonitoredStream, Error>();
  const ended: Promise<void>[] = [];
  const keepWatching = async (
    stream: MonitoredStream,
    onStarted: () => void,
    giveUp: (failure: Error) => void,
  ): Promise<void> => {
    while (!signal.aborted) {
      // An attempt may fail because the host is off. The loss of the host is already recorded, so the loop just retries.
      await runMonitorCommandOnce(stream, time, signal, onStarted).catch((thrown: unknown) => {
        const failure = asError(thrown);
        failures.set(stream, failure);
        if (stream.permanentErrors?.test(failure.message)) giveUp(failure);
      });
      await sleep(RETRY_INTERVAL_MS, undefined, { signal }).catch(() => undefined);
    }
  };
  const begun = streams.map(
    (stream) => new Promise<void>((resolve, reject) => ended.push(keepWatching(stream, resolve, reject))),
  );
  const stop = async (): Promise<void> => {
    stopping.abort();
    await Promise.all(ended);
  };
  try {
    await withTimeout(what, timeoutMs, Promise.all(begun));
  } catch (thrown) {
    const causes = streams.flatMap((stream) => failures.get(stream) ?? []);
    await stop();
    const error = asError(thrown);
    throw new HoldfastError(error.message, {
      cause: causes.length === 0 ? error : new AggregateError(causes, 'last errors from the hosts'),
    });
  }
  return { stop };
}

async function runMonitorCommandOnce(
  { host, what, argv, open, endsWithSummary }: MonitoredStream,
  { clock, clocks }: Pick<VipMonitorOptions, 'clock' | 'clocks'>,
  signal: AbortSignal,
  onStarted: () => void,
): Promise<void> {
  const stream = await host.stream(argv, endsWithSummary ? {} : { signal });
  const stop = (): void => void (endsWithSummary ? endWithSummary(stream) : stream.close());
  signal.addEventListener('abort', stop, { once: true });
  if (signal.aborted) stop();
  let lastLine = '';
  let hasBegun = false;
  try {
    // The host's clock is measured each time the command starts, because the host may have rebooted.
    const reader = open(orderedTimestampConverter(await clocks.of(host)));
    for await (const line of stream.lines) {
      lastLine = line;
      hasBegun = reader.read(line);
      if (hasBegun) onStarted();
    }
    const atMs = clock.now();
    const end = signal.aborted ? undefined : describeStreamEnd(`${host.name}: ${what}`, await stream.done);
    if (hasBegun) reader.finish(atMs, end);
    else if (end) throw new HoldfastError(`${end.text} ${lastLine}`.trim());
  } finally {
    signal.removeEventListener('abort', stop);
    await stream.close();
  }
}

async function endWithSummary(stream: HostStream): Promise<void> {
  stream.write('stop\n');
  await Promise.race([stream.done, sleep(SUMMARY_TIMEOUT_MS, undefined, { ref: false })]);
  await stream.close();
}

function describeStreamEnd(command: string, end: StreamEnd): DescribedStreamEnd {
  const how = end.reason ?? `exit code ${end.exitCode ?? 'unknown'}`;
  return { ...end, text: `${command} ended: ${how} ${end.stderr}`.trim() };
}

/**
 * Returns a function that converts the wall-clock timestamps of kernel events to run time, and keeps the events in order. A backward jump
 * beyond the measurement error is a real step of the wall clock, and is kept.
 */
export function orderedTimestampConverter(clock: HostClock): (epochMs: number) => RunTimestamp {
  let lastMs = -Infinity;
  return (epochMs) => {
    const stamp = clock.fromEpochMs(epochMs);
    const { atMs, uncertaintyMs = 0 } = stamp;
    // A new clock measurement in between may also place an event before the previous one.
    const isOvertaken = atMs < lastMs && lastMs - atMs <= WALL_CLOCK_RESOLUTION_MS + uncertaintyMs;
    if (!isOvertaken) lastMs = atMs;
    return { ...stamp, atMs: lastMs };
  };
}

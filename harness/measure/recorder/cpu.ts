// Records what keeps the machine busy while a scenario runs: the lab, holdfast itself, or other work.
import { readFileSync } from 'node:fs';
import { cpus } from 'node:os';
import type { Testbed } from '../../hosts/provider.ts';
import type { JournalWriter } from '../../record/events.ts';
import type { RunClock } from '../../util/clock.ts';
import { idleSeconds, TICKS_PER_SECOND } from '../../util/processes/cpu-time.ts';
import { withTimeout } from '../../util/wait.ts';

const WINDOW_MS = 5_000;
/** Shorter windows would be inaccurate, because the kernel counts CPU time in ticks of 10 ms. */
const SHORTEST_WINDOW_MS = 500;

/** Process ids by name. */
export type Processes = Readonly<Record<string, number>>;

export interface CpuMonitorOptions {
  readonly testbed: Testbed;
  readonly journal: JournalWriter;
  readonly clock: RunClock;
  /** holdfast's own processes. */
  readonly processes: Processes;
}

/**
 * Records the machine's CPU load every few seconds, unless the lab runs on another machine. At the end, it also records the CPU use of each
 * holdfast process.
 * @returns a function that stops the monitor and records a last window; without that window, a stall in the last seconds would count
 * against the cluster
 */
export function startCpuMonitor(options: CpuMonitorOptions): () => Promise<void> {
  const { testbed, journal, clock, processes } = options;
  const sharesOfAll = measureCpu(processes);
  const endWindows = testbed.cpuSeconds && idleSeconds() !== undefined ? startWindows(options) : undefined;
  return async () => {
    journal.append({ type: 'cpu', atMs: clock.now(), shares: sharesOfAll() });
    await endWindows?.();
  };
}

function startWindows(options: CpuMonitorOptions): () => Promise<void> {
  let isWatching = true;
  // Readings run one after another, so a slow container engine only makes a window longer. A failed reading must not end the scenario.
  let counters = readCounters(options).catch(() => undefined);
  const next = async (from: Counters | undefined): Promise<Counters | undefined> => {
    if (from && performance.now() - from.atMs < SHORTEST_WINDOW_MS) return from;
    const to = await readCounters(options);
    if (from && isWatching) record(options, from, to);
    return to;
  };
  const endWindow = (): Promise<unknown> =>
    (counters = counters.then((from) => next(from).catch(() => from)));
  const timer = setInterval(() => void endWindow(), WINDOW_MS);
  return async () => {
    clearInterval(timer);
    await withTimeout('the last window', WINDOW_MS, endWindow()).catch(() => undefined);
    isWatching = false;
  };
}

/**
 * Measures the CPU use of processes until the returned function is called, as a share of one core each. Leaves out processes
 * that have ended.
 */
export function measureCpu(processes: Processes): () => Readonly<Record<string, number>> {
  const startedMs = performance.now();
  const from = cpuSeconds(processes);
  return () => {
    const seconds = (performance.now() - startedMs) / 1000;
    const used = usedSince(from, cpuSeconds(processes));
    return Object.fromEntries(used.map(([name, usedSeconds]) => [name, usedSeconds / seconds]));
  };
}

/** CPU seconds by the name of a process or host. */
type Seconds = ReadonlyMap<string, number>;

function cpuSeconds(processes: Processes): Seconds {
  const seconds = new Map<string, number>();
  for (const [name, pid] of Object.entries(processes)) {
    try {
      const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
      // The second field is the command in parentheses, which may contain spaces, so count from its end.
      const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
      seconds.set(name, (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND);
    } catch {
      // No /proc (not Linux), or the process has ended.
    }
  }
  return seconds;
}

/** Returns the CPU seconds used between two readings. A host's counter restarts at zero when the host is switched off and on. */
function usedSince(from: Seconds, to: Seconds): readonly (readonly [name: string, seconds: number])[] {
  return [...to].map(([name, now]) => {
    const before = from.get(name) ?? 0;
    return [name, now >= before ? now - before : now];
  });
}

interface Counters {
  readonly atMs: number;
  readonly idle: number;
  readonly lab: Seconds;
  readonly harness: Seconds;
}

async function readCounters({ testbed, processes }: CpuMonitorOptions): Promise<Counters> {
  const ofLab = (await testbed.cpuSeconds?.()) ?? new Map<string, number>();
  return { atMs: performance.now(), idle: idleSeconds() ?? 0, lab: ofLab, harness: cpuSeconds(processes) };
}

function record({ journal, clock }: CpuMonitorOptions, from: Counters, to: Counters): void {
  const seconds = (to.atMs - from.atMs) / 1000;
  const count = cpus().length;
  const coresOf = (what: 'lab' | 'harness'): number =>
    usedSince(from[what], to[what]).reduce((sum, [, used]) => sum + used, 0) / seconds;
  journal.append({
    type: 'machine',
    atMs: clock.now(),
    windowMs: to.atMs - from.atMs,
    cores: count,
    busyCores: rounded(Math.max(0, count - (to.idle - from.idle) / seconds)),
    labCores: rounded(coresOf('lab')),
    harnessCores: rounded(coresOf('harness')),
  });
}

function rounded(cores: number): number {
  return Math.round(cores * 1000) / 1000;
}

// Records what keeps the machine busy while a scenario runs: the lab, holdfast itself, or other work.
import { readFileSync } from 'node:fs';
import type { Testbed } from '../../hosts/provider.ts';
import type { JournalWriter } from '../../record/events.ts';
import type { RunClock } from '../../util/clock.ts';
import {
  CPU_TICKS_PER_SECOND,
  idleCoresBetween,
  MACHINE_CPU_FILES,
  type MachineCpuTime,
  parseMachineCpuTime,
} from '../../util/processes/cpu-time.ts';
import { withTimeout } from '../../util/wait.ts';
import { localClockId } from '../clock/clock-reader.ts';

const CPU_WINDOW_MS = 5_000;
/** Shorter windows would be inaccurate, because the kernel counts CPU time in ticks of 10 ms. */
const MIN_CPU_WINDOW_MS = 500;

/** Process ids by name. */
export type PidsByName = Readonly<Record<string, number>>;

export interface CpuMonitorOptions {
  readonly testbed: Testbed;
  readonly journal: JournalWriter;
  readonly clock: RunClock;
  /** holdfast's own processes. */
  readonly processes: PidsByName;
}

/**
 * Records the CPU load of the lab's machine every few seconds, if all hosts share a kernel. At the end, it also records the CPU use of each
 * holdfast process.
 * @returns a function that stops the monitor and records a last window; without that window, a stall in the last seconds would count
 * against the cluster
 */
export function startCpuMonitor(options: CpuMonitorOptions): () => Promise<void> {
  const { testbed, journal, clock, processes } = options;
  const sharesOfAll = measureCpu(processes);
  const endWindows = testbed.cpuSeconds ? startMachineLoadSampling(options) : undefined;
  return async () => {
    journal.append({ type: 'cpu', atMs: clock.now(), shares: sharesOfAll() });
    await endWindows?.();
  };
}

function startMachineLoadSampling(options: CpuMonitorOptions): () => Promise<void> {
  let isWatching = true;
  // Readings run one after another, so a slow container engine only makes a window longer. A failed reading must not end the scenario.
  let counters = readMachineCpuCounters(options).catch(() => undefined);
  const next = async (from: MachineCpuCounters | undefined): Promise<MachineCpuCounters | undefined> => {
    if (from && performance.now() - from.atMs < MIN_CPU_WINDOW_MS) return from;
    const to = await readMachineCpuCounters(options);
    if (from && isWatching) recordMachineLoad(options, from, to);
    return to;
  };
  const endWindow = (): Promise<unknown> =>
    (counters = counters.then((from) => next(from).catch(() => from)));
  const timer = setInterval(() => void endWindow(), CPU_WINDOW_MS);
  return async () => {
    clearInterval(timer);
    await withTimeout('the last window', CPU_WINDOW_MS, endWindow()).catch(() => undefined);
    isWatching = false;
  };
}

/**
 * Measures the CPU use of processes until the returned function is called, as a share of one core each. Leaves out processes
 * that have ended.
 */
export function measureCpu(processes: PidsByName): () => Readonly<Record<string, number>> {
  const startedMs = performance.now();
  const from = cpuSeconds(processes);
  return () => {
    const seconds = (performance.now() - startedMs) / 1000;
    const used = cpuSecondsBetween(from, cpuSeconds(processes));
    return Object.fromEntries(used.map(([name, usedSeconds]) => [name, usedSeconds / seconds]));
  };
}

/** CPU seconds by the name of a process or host. */
type CpuSecondsByName = ReadonlyMap<string, number>;

function cpuSeconds(processes: PidsByName): CpuSecondsByName {
  const seconds = new Map<string, number>();
  for (const [name, pid] of Object.entries(processes)) {
    try {
      const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
      // The second field is the command in parentheses, which may contain spaces, so count from its end.
      const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
      seconds.set(name, (Number(fields[11]) + Number(fields[12])) / CPU_TICKS_PER_SECOND);
    } catch {
      // No /proc (not Linux), or the process has ended.
    }
  }
  return seconds;
}

/** Returns the CPU seconds used between two readings. A host's counter restarts at zero when the host is switched off and on. */
function cpuSecondsBetween(
  from: CpuSecondsByName,
  to: CpuSecondsByName,
): readonly (readonly [name: string, seconds: number])[] {
  return [...to].map(([name, now]) => {
    const before = from.get(name) ?? 0;
    return [name, now >= before ? now - before : now];
  });
}

interface MachineCpuCounters {
  readonly atMs: number;
  readonly machine: MachineCpuTime;
  readonly lab: CpuSecondsByName;
  readonly harness: CpuSecondsByName;
}

async function readMachineCpuCounters({
  testbed,
  processes,
}: CpuMonitorOptions): Promise<MachineCpuCounters> {
  const [ofLab = new Map<string, number>(), { stdout }] = await Promise.all([
    testbed.cpuSeconds?.(),
    testbed.observer.run(['cat', ...MACHINE_CPU_FILES], { timeoutMs: CPU_WINDOW_MS }),
  ]);
  const machine = parseMachineCpuTime(stdout);
  return {
    atMs: performance.now(),
    machine,
    lab: ofLab,
    // If the Docker Engine runs in a virtual machine, holdfast's processes are no part of its load.
    harness: cpuSeconds(localClockId()?.startsWith(machine.bootId) ? processes : {}),
  };
}

function recordMachineLoad(
  { journal, clock }: CpuMonitorOptions,
  from: MachineCpuCounters,
  to: MachineCpuCounters,
): void {
  const seconds = (to.atMs - from.atMs) / 1000;
  const count = to.machine.cores;
  const coresOf = (what: 'lab' | 'harness'): number =>
    cpuSecondsBetween(from[what], to[what]).reduce((sum, [, used]) => sum + used, 0) / seconds;
  journal.append({
    type: 'machine',
    atMs: clock.now(),
    windowMs: to.atMs - from.atMs,
    cores: count,
    busyCores: roundCores(Math.max(0, count - idleCoresBetween(from.machine, to.machine))),
    labCores: roundCores(coresOf('lab')),
    harnessCores: roundCores(coresOf('harness')),
  });
}

function roundCores(cores: number): number {
  return Math.round(cores * 1000) / 1000;
}

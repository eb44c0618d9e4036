// Starts and stops dockerd on machines without systemd, and cleans up what it changed in the kernel.
import { spawn } from 'node:child_process';
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type Docker from 'dockerode';
import { ANY_EXIT_CODE } from '../../../hosts/host.ts';
import { runLocal } from '../../../hosts/local.ts';
import {
  listProcessTree,
  readProcessIdentity,
  isProcessAlive,
  type ProcessIdentity,
} from '../../../hosts/processes.ts';
import { EnvironmentError } from '../../../util/errors.ts';
import { signalProcess } from '../../../util/processes/own-process.ts';
import { waitFor } from '../../../util/wait.ts';
import { type KernelNetworkState, readKernelState, restoreKernelState } from './engine-kernel.ts';
import { needsEngineDisk, withEngineDisk } from './engine-storage.ts';

/** The environment in which dockerd runs. Tests replace it to start a second Docker Engine. */
export interface DockerdEnvironment {
  readonly stateDirectory: string;
  find(signal?: AbortSignal): Promise<Docker | undefined>;
  /** The prefix of every command that changes the network, such as `nsenter --net=<path>`. */
  readonly commandPrefix: readonly string[];
  readonly daemonArguments: readonly string[];
}

interface DockerdState {
  readonly process: ProcessIdentity;
  readonly before: KernelNetworkState;
}

const EMPTY_ROOT_CGROUP_SCRIPT = fileURLToPath(
  new URL('../../../../fixtures/images/host-system/empty-root-cgroup', import.meta.url),
);
const START_TIMEOUT_MS = 60_000;
const STOP_TIMEOUT_MS = 60_000;
const LOG_LINES_SHOWN = 15;
/** This nice value gives dockerd four times the default CPU weight, the same as a host of a lab. */
const DOCKERD_NICE_VALUE = -6;

/**
 * Returns the dockerd flag that puts each container into a top-level cgroup. By default all containers share one cgroup, which gets no more
 * CPU time than a single program outside it, so on a busy machine a whole cluster would wait for holdfast's own commands.
 * @param configuration the path of daemon.json. No flag is returned if the file mentions cgroups, because dockerd does not start if a flag
 * repeats a setting.
 */
export function cgroupArguments(configuration = '/etc/docker/daemon.json'): readonly string[] {
  const isConfigured = existsSync(configuration) && readFileSync(configuration, 'utf8').includes('cgroup');
  return isConfigured ? [] : ['--cgroup-parent=/'];
}

export async function startDockerd(machine: DockerdEnvironment, signal?: AbortSignal): Promise<void> {
  const folder = engineStateFolder(machine);
  mkdirSync(folder, { recursive: true });
  // The script is needed when holdfast runs in a container, such as a GitLab job. Its failure is ignored, because dockerd or the first
  // container then fails with a better message.
  await runLocal(['sh', EMPTY_ROOT_CGROUP_SCRIPT], { acceptExitCodes: ANY_EXIT_CODE });
  // A stored state takes precedence: the rules of a killed dockerd are still in the kernel, and must be removed when the new dockerd stops.
  const before = readDockerdState(machine)?.before ?? (await readKernelState(machine.commandPrefix));
  const logPath = join(folder, 'dockerd.log');
  const log = openSync(logPath, 'a');
  const dockerd = ['dockerd', ...cgroupArguments(), ...machine.daemonArguments];
  const disk = (await needsEngineDisk()) ? withEngineDisk(folder) : [];
  const [program = '', ...words] = [...machine.commandPrefix, ...disk, ...dockerd];
  const daemon = spawn(program, words, { detached: true, stdio: ['ignore', log, log], cwd: '/' });
  closeSync(log);
  let ended: string | undefined;
  daemon.once('error', ({ message }) => (ended = message));
  daemon.once('exit', (code, killer) => (ended = `ended with ${code ?? killer ?? 'no exit code'}`));
  daemon.unref();
  const identity = daemon.pid === undefined ? undefined : await readProcessIdentity(daemon.pid);
  if (identity) {
    const state: DockerdState = { process: identity, before };
    writeFileSync(dockerdStatePath(machine), `${JSON.stringify(state)}\n`);
  }

  try {
    const end = await waitFor(
      'the Docker Engine',
      { timeoutMs: START_TIMEOUT_MS, intervalMs: 300, ...(signal && { signal }) },
      async () => {
        if (ended !== undefined) return { done: ended };
        return (await machine.find()) ? { done: undefined } : { missing: 'no answer' };
      },
    );
    if (end !== undefined) throw new Error(`dockerd ${end}`);
  } catch (thrown) {
    await stopDockerd(machine);
    signal?.throwIfAborted();
    throw new EnvironmentError(`dockerd could not be started:\n${readLogTail(logPath)}`, {
      cause: thrown,
      hint: `full log: ${logPath}`,
    });
  }
  if (identity) await raiseCpuShare(identity.pid);
}

/**
 * Raises the CPU share of dockerd and containerd. Linux schedules a whole session like one program (autogroup, sched(7)), and every command
 * on a host starts in containerd's session, so commands would time out next to busy hosts. Errors are ignored: kernels without autogroup do
 * not need the change, and containers may forbid it.
 */
async function raiseCpuShare(daemonPid: number): Promise<void> {
  const pids = await listProcessTree(daemonPid).catch(() => [daemonPid]);
  await Promise.allSettled(
    pids.map((pid) => writeFile(`/proc/${pid}/autogroup`, String(DOCKERD_NICE_VALUE))),
  );
}

/** Stops a dockerd that holdfast started, and restores the kernel's network state. The operation is idempotent. */
export async function stopDockerd(machine: DockerdEnvironment): Promise<boolean> {
  const state = readDockerdState(machine);
  if (!state) return false;
  if (await isProcessAlive(state.process)) {
    signalProcess(state.process.pid, 'SIGTERM');
    await waitFor(`dockerd (pid ${state.process.pid}) to stop`, { timeoutMs: STOP_TIMEOUT_MS }, async () =>
      (await isProcessAlive(state.process)) ? { missing: 'still running' } : { done: true },
    );
  }
  // If another Docker Engine is running by now, it needs the kernel state, so nothing is restored.
  if (!(await machine.find())) await restoreKernelState(state.before, machine.commandPrefix);
  rmSync(dockerdStatePath(machine), { force: true });
  return true;
}

/** Returns whether holdfast has started a dockerd and not stopped it yet. */
export function hasStartedDockerd(machine: DockerdEnvironment): boolean {
  return readDockerdState(machine) !== undefined;
}

function readDockerdState(machine: DockerdEnvironment): DockerdState | undefined {
  try {
    return JSON.parse(readFileSync(dockerdStatePath(machine), 'utf8')) as DockerdState;
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw thrown;
  }
}

function dockerdStatePath(machine: DockerdEnvironment): string {
  return join(engineStateFolder(machine), 'daemon.json');
}

export function engineStateFolder(machine: DockerdEnvironment): string {
  return join(machine.stateDirectory, 'engine');
}

function readLogTail(path: string): string {
  return readFileSync(path, 'utf8').trimEnd().split('\n').slice(-LOG_LINES_SHOWN).join('\n');
}

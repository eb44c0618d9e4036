// Starts and stops dockerd on machines without systemd, and cleans up what it changed in the kernel.
import { spawn } from 'node:child_process';
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type Docker from 'dockerode';
import { ANY_EXIT_CODE } from '../../../hosts/host.ts';
import { runLocal } from '../../../hosts/local.ts';
import { familyOf, identityOf, isAlive, type ProcessIdentity } from '../../../hosts/processes.ts';
import { EnvironmentError } from '../../../util/errors.ts';
import { signalProcess } from '../../../util/processes/own-process.ts';
import { waitFor } from '../../../util/wait.ts';
import { type KernelState, readKernelState, restoreKernel } from './engine-kernel.ts';

/** Replaced in tests, to start a second engine. */
export interface EngineMachine {
  readonly stateDirectory: string;
  find(signal?: AbortSignal): Promise<Docker | undefined>;
  /** Prefix of every command that changes the network: `nsenter --net=<path>`. */
  readonly commandPrefix: readonly string[];
  readonly daemonArguments: readonly string[];
}

interface DaemonState {
  readonly process: ProcessIdentity;
  readonly before: KernelState;
}

const EMPTY_ROOT_CGROUP = fileURLToPath(
  new URL('../../../../fixtures/images/host-system/empty-root-cgroup', import.meta.url),
);
const START_TIMEOUT_MS = 60_000;
const STOP_TIMEOUT_MS = 60_000;
const LOG_LINES_SHOWN = 15;
/** Four times the default weight, like a host of a lab. */
const ENGINE_NICE = -6;

/**
 * By default all containers are in one cgroup, which has no more claim to a CPU than each program outside it. On a busy machine a whole
 * cluster would wait for the commands that holdfast starts. At the top level, each host has a claim of its own.
 * @param configuration dockerd does not start if a flag repeats a setting of this file
 */
export function cgroupArguments(configuration = '/etc/docker/daemon.json'): readonly string[] {
  const isConfigured = existsSync(configuration) && readFileSync(configuration, 'utf8').includes('cgroup');
  return isConfigured ? [] : ['--cgroup-parent=/'];
}

export async function startDaemon(machine: EngineMachine, signal?: AbortSignal): Promise<void> {
  const folder = engineFolder(machine);
  mkdirSync(folder, { recursive: true });
  // In a container, as in a job of GitLab. If it fails, so does the engine or its first container, with a better message.
  await runLocal(['sh', EMPTY_ROOT_CGROUP], { acceptExitCodes: ANY_EXIT_CODE });
  // The rules of a daemon that was killed are still in the kernel, and must go with this one.
  const before = readState(machine)?.before ?? (await readKernelState(machine.commandPrefix));
  const logPath = join(folder, 'dockerd.log');
  const log = openSync(logPath, 'a');
  const dockerd = ['dockerd', ...cgroupArguments(), ...machine.daemonArguments];
  const [program = '', ...words] = [...machine.commandPrefix, ...dockerd];
  const daemon = spawn(program, words, { detached: true, stdio: ['ignore', log, log], cwd: '/' });
  closeSync(log);
  let ended: string | undefined;
  daemon.once('error', ({ message }) => (ended = message));
  daemon.once('exit', (code, killer) => (ended = `ended with ${code ?? killer ?? 'no exit code'}`));
  daemon.unref();
  const identity = daemon.pid === undefined ? undefined : await identityOf(daemon.pid);
  if (identity) {
    const state: DaemonState = { process: identity, before };
    writeFileSync(statePath(machine), `${JSON.stringify(state)}\n`);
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
    await stopDaemon(machine);
    signal?.throwIfAborted();
    throw new EnvironmentError(`dockerd could not be started:\n${lastLines(logPath)}`, {
      cause: thrown,
      hint: `full log: ${logPath}`,
    });
  }
  if (identity) await raiseCpuShare(identity.pid);
}

/**
 * Linux schedules a session like one program (autogroup, sched(7)), and every command on a host starts in that of containerd. Beside
 * busy hosts, commands would time out before they start. Kernels without autogroup do not need this, and containers may forbid it.
 */
async function raiseCpuShare(daemonPid: number): Promise<void> {
  const pids = await familyOf(daemonPid).catch(() => [daemonPid]);
  await Promise.allSettled(pids.map((pid) => writeFile(`/proc/${pid}/autogroup`, String(ENGINE_NICE))));
}

/** Stops a daemon that holdfast started, and restores the kernel state. Idempotent. */
export async function stopDaemon(machine: EngineMachine): Promise<boolean> {
  const state = readState(machine);
  if (!state) return false;
  if (await isAlive(state.process)) {
    signalProcess(state.process.pid, 'SIGTERM');
    await waitFor(`dockerd (pid ${state.process.pid}) to stop`, { timeoutMs: STOP_TIMEOUT_MS }, async () =>
      (await isAlive(state.process)) ? { missing: 'still running' } : { done: true },
    );
  }
  // If another engine is running by now, the kernel state belongs to it.
  if (!(await machine.find())) await restoreKernel(state.before, machine.commandPrefix);
  rmSync(statePath(machine), { force: true });
  return true;
}

/** Whether holdfast has started a daemon and not stopped it yet. */
export function hasDaemon(machine: EngineMachine): boolean {
  return readState(machine) !== undefined;
}

function readState(machine: EngineMachine): DaemonState | undefined {
  try {
    return JSON.parse(readFileSync(statePath(machine), 'utf8')) as DaemonState;
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw thrown;
  }
}

function statePath(machine: EngineMachine): string {
  return join(engineFolder(machine), 'daemon.json');
}

export function engineFolder(machine: EngineMachine): string {
  return join(machine.stateDirectory, 'engine');
}

function lastLines(path: string): string {
  return readFileSync(path, 'utf8').trimEnd().split('\n').slice(-LOG_LINES_SHOWN).join('\n');
}

// Starts and stops watchdogs, with one process per fault. Each process runs in its own session, so that it survives if holdfast dies.
import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { EnvironmentError } from '../../util/errors.ts';
import { bundleProgram } from '../../util/processes/bundle.ts';
import { withTimeout } from '../../util/wait.ts';
import type { Watchdog } from '../provider.ts';
import { stateDirectory } from '../state-directory.ts';

/** The watchdog program is bundled into one file, so that it does not depend on this checkout. */
const WATCHDOG_PROGRAM_URL = new URL('./main.ts', import.meta.url);
const START_TIMEOUT_MS = 15_000;
/** Fault ids are used as file names, so they may contain only these characters. */
const FAULT_ID_PATTERN = /^[a-z0-9-]+$/;

/** The content of the JSON file that tells a watchdog what to restore and when. The watchdog exits when the file is deleted. */
export interface WatchdogOrder {
  readonly switches: PowerSwitches;
  /** When to restore the hosts: a CLOCK_MONOTONIC time in nanoseconds, as a decimal string. */
  readonly dueNs: string;
}

export type PowerSwitches =
  /** Containers to start or unpause, and the socket of the Docker Engine. */
  | { readonly kind: 'engine'; readonly socketPath: string; readonly containers: readonly string[] }
  /** Shell commands that switch machines on. They must be idempotent. */
  | { readonly kind: 'commands'; readonly lines: readonly string[] };

interface DetachedWatchdogOptions {
  readonly runId: string;
  /** The power switches of the given hosts. */
  readonly switchesOf: (hosts: readonly string[]) => PowerSwitches;
  /** The folder for the watchdogs' files. The default is holdfast's state folder. */
  readonly folder?: string;
}

export class DetachedWatchdog implements Watchdog {
  readonly #switchesOf: DetachedWatchdogOptions['switchesOf'];
  readonly #folder: string;

  constructor({ runId, switchesOf, folder = stateDirectory() }: DetachedWatchdogOptions) {
    this.#switchesOf = switchesOf;
    this.#folder = watchdogFolder(folder, runId);
  }

  async arm(id: string, hosts: readonly string[], limitMs: number): Promise<void> {
    if (!FAULT_ID_PATTERN.test(id)) throw new Error(`invalid fault id "${id}"`);
    const order: WatchdogOrder = {
      switches: this.#switchesOf(hosts),
      dueNs: String(process.hrtime.bigint() + BigInt(Math.round(limitMs)) * 1_000_000n),
    };
    await mkdir(this.#folder, { recursive: true });
    const [orderPath, programPath] = [this.#path(id, 'json'), this.#path(id, 'mjs')];
    await writeFile(programPath, await bundleProgram(WATCHDOG_PROGRAM_URL));
    // Only the owner may read the file, because power commands may contain passwords.
    await writeFile(orderPath, JSON.stringify(order), { mode: 0o600 });
    try {
      await withTimeout(
        `starting the watchdog of ${id}`,
        START_TIMEOUT_MS,
        startDetached([programPath, orderPath], order.switches),
      );
    } catch (thrown) {
      await this.disarm(id);
      throw new EnvironmentError(`cannot start the watchdog that would restore ${hosts.join(', ')}`, {
        cause: thrown,
      });
    }
  }

  async disarm(id: string): Promise<void> {
    await Promise.all(['json', 'mjs'].map((kind) => rm(this.#path(id, kind), { force: true })));
  }

  #path(id: string, kind: string): string {
    return join(this.#folder, `${id}.${kind}`);
  }
}

/** Stops all watchdogs of a run, or of all runs. Idempotent. */
export async function disarmAllWatchdogs(runId?: string, folder = stateDirectory()): Promise<void> {
  await rm(watchdogFolder(folder, runId), { recursive: true, force: true });
}

function watchdogFolder(folder: string, runId?: string): string {
  return join(folder, 'watchdogs', ...(runId === undefined ? [] : [runId]));
}

/** Resolves when the watchdog reports that it is armed. */
function startDetached(argv: readonly string[], { kind }: PowerSwitches): Promise<void> {
  const child: ChildProcessByStdio<null, Readable, null> = spawn(process.execPath, argv, {
    argv0: 'holdfast-watchdog',
    // The user's power commands were tested in this working directory and with this environment, which may hold their passwords.
    cwd: kind === 'commands' ? process.cwd() : '/',
    // NODE_OPTIONS may refer to files that are deleted while the watchdog still runs.
    env: { ...process.env, NODE_OPTIONS: undefined },
    detached: true,
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  return new Promise<void>((resolve, reject) => {
    child.once('error', reject);
    child.once('exit', (code, signal) => {
      reject(new Error(`the watchdog process ended with ${code ?? signal ?? 'no exit code'}`));
    });
    child.stdout.once('data', () => {
      child.stdout.destroy();
      child.unref();
      resolve();
    });
  });
}

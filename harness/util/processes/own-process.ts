// Starts and signals holdfast's own child processes. All of them end with this process, except the proxy and the gateway of a lab.
import { type ChildProcess, fork, type StdioOptions } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { withTimeout } from '../wait.ts';
import { LIGHT_NODE_FLAGS, RELAY_NODE_FLAGS } from './node-flags.ts';

const CHILD_LAUNCHER_PATH = fileURLToPath(new URL('../../../bin/program.mjs', import.meta.url));
/** The first two judge journals, which is no light work. */
const FLAGS_OF_PROGRAMS: Readonly<Record<string, readonly string[]>> = {
  part: [],
  handle: [],
  gateway: RELAY_NODE_FLAGS,
};

export function forkHoldfastProcess(
  program: 'recorder' | 'scenarios' | 'part' | 'proxy' | 'gateway' | 'handle' | 'relays',
  stdio: StdioOptions,
): ChildProcess {
  const execArgv = [...(FLAGS_OF_PROGRAMS[program] ?? LIGHT_NODE_FLAGS)];
  // The child gets its own process group, so that Ctrl-C reaches only the parent, which then decides how to stop the child.
  return fork(CHILD_LAUNCHER_PATH, [program], { detached: true, execArgv, stdio });
}

const START_TIMEOUT_MS = 60_000;

/**
 * Starts a process that outlives this one, and sends it its order.
 * @returns its reply
 * @throws Error if it ends first, or replies with an error
 */
export async function startDetachedProcess<Reply extends object>(
  program: 'proxy' | 'gateway',
  order: object,
): Promise<Reply & { readonly pid: number }> {
  const child = forkHoldfastProcess(program, ['ignore', 'ignore', 'ignore', 'ipc']);
  try {
    const replied = new Promise<Reply | { readonly error: string }>((done, fail) => {
      child.once('message', done).once('error', fail);
      child.once('exit', () => fail(new Error(`its ${program} has ended`)));
    });
    child.send(order);
    const reply = await withTimeout(`starting its ${program}`, START_TIMEOUT_MS, replied);
    if ('error' in reply) throw new Error(reply.error);
    return { ...reply, pid: child.pid ?? 0 };
  } finally {
    if (child.connected) child.disconnect();
    child.unref();
  }
}

export function isChildRunning(child: ChildProcess | undefined): child is ChildProcess {
  return child?.connected === true && child.exitCode === null && child.signalCode === null;
}

/**
 * Sends a signal, and ignores a process that has already ended, which can happen at any moment after a check.
 * @param pid the process ID, or its negative for a process group
 */
export function signalProcess(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code !== 'ESRCH') throw thrown;
  }
}

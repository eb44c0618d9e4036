// Processes of holdfast itself that run one of its programs. All but the proxy of a lab end with this process.
import { type ChildProcess, fork, type StdioOptions } from 'node:child_process';
import { fileURLToPath } from 'node:url';

const LAUNCHER = fileURLToPath(new URL('../../../bin/program.mjs', import.meta.url));

export function startOwnProcess(
  program: 'recorder' | 'scenarios' | 'part' | 'proxy',
  stdio: StdioOptions,
): ChildProcess {
  // A process group of its own: Ctrl-C reaches the run only, which then decides.
  return fork(LAUNCHER, [program], { detached: true, execArgv: [], stdio });
}

export function isRunning(child: ChildProcess | undefined): child is ChildProcess {
  return child?.connected === true && child.exitCode === null && child.signalCode === null;
}

/**
 * Ignores a process that has ended, which it can do at any moment after a check.
 * @param pid negative for a process group
 */
export function signalProcess(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code !== 'ESRCH') throw thrown;
  }
}

// Runs the user's command during `holdfast watch`. The command shares holdfast's terminal.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { accessSync, constants as access, statSync } from 'node:fs';
import { constants } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { pasteableCommand } from '../hosts/host.ts';
import type { JournalWriter } from '../record/events.ts';
import type { RunClock } from '../util/clock.ts';
import { asError, InterruptedError, UsageError } from '../util/errors.ts';
import { isUnderNohup } from '../util/processes/interruptible.ts';

/** A program and its arguments. */
type Argv = readonly string[];

/** The arguments are left out, because they may be secret. */
export function nameOfWatchedCommand(argv: Argv): string {
  return `${pasteableCommand(argv.slice(0, 1))}${argv.length > 1 ? ' …' : ''}`;
}

/** @throws UsageError if the shell would not find the program either */
export function requireProgram([file = '']: Argv): void {
  const folders = file.includes('/') ? [''] : (process.env.PATH ?? '').split(delimiter);
  if (file !== '' && folders.some((folder) => isExecutableFile(join(folder, file)))) return;
  throw new UsageError(`cannot start ${file}: no such program`, {
    hint: "for aliases, functions and pipes, use a shell: -- sh -c '…'",
  });
}

function isExecutableFile(path: string): boolean {
  try {
    accessSync(path, access.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}

export interface WatchedCommandOptions {
  /** The output directory of the watch. It is passed in the environment, so that the command can call `holdfast note`. */
  readonly reports: string;
  /** Whether the command's stdout is redirected to stderr. */
  readonly toStderr: boolean;
  /** An abort is forwarded to the command as a POSIX signal, and holdfast then waits for the command to exit. */
  readonly signal: AbortSignal;
  readonly journal: JournalWriter;
  readonly clock: RunClock;
}

/** @returns the command's exit code, or 128 plus the signal number if a signal killed the command */
export async function runWatchedCommand(
  argv: Argv,
  { reports, toStderr, signal, journal, clock }: WatchedCommandOptions,
): Promise<number> {
  // Under nohup, a shell makes the command ignore SIGHUP too, because Node.js resets ignored signals in child processes.
  const [file = '', ...rest] = isUnderNohup() ? ['sh', '-c', 'trap "" HUP; exec "$@"', 'sh', ...argv] : argv;
  const line = nameOfWatchedCommand(argv);
  const child = spawn(file, rest, {
    stdio: ['inherit', toStderr ? 2 : 'inherit', 'inherit'],
    env: { ...process.env, HOLDFAST_REPORTS: resolve(reports) },
  });
  const forwardSignal = (): void => {
    const name = signal.reason instanceof InterruptedError ? signal.reason.signal : 'SIGTERM';
    // On a terminal, Ctrl-C already reaches the command. It is not forwarded, because many programs exit without cleanup on a second
    // SIGINT.
    const isOnTerminal = [process.stdin, process.stdout, process.stderr].some(({ isTTY }) => isTTY);
    if (name === 'SIGTERM' || !isOnTerminal) child.kill(name);
  };
  signal.addEventListener('abort', forwardSignal, { once: true });
  try {
    const ended = once(child, 'exit') as Promise<[number | null, NodeJS.Signals | null]>;
    journal.append({ type: 'command', atMs: clock.now(), line });
    if (signal.aborted) forwardSignal();
    const [code, killedBy] = await ended.catch((thrown: unknown) => {
      throw new UsageError(`cannot start ${file}: ${asError(thrown).message}`, { cause: thrown });
    });
    const exitCode = code ?? 128 + (killedBy === null ? 0 : constants.signals[killedBy]);
    journal.append({ type: 'command', atMs: clock.now(), line, exitCode });
    return exitCode;
  } finally {
    signal.removeEventListener('abort', forwardSignal);
  }
}

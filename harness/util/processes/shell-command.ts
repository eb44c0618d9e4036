// Runs a shell command that the user wrote. Its process group ends with the command, at the timeout, or when holdfast ends.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { quotableEnd } from '../quotable.ts';
import { formatDuration } from '../text.ts';
import { raceWithAbortSignal, withTimeoutSignal } from '../wait.ts';

const MAX_OUTPUT_LENGTH = 64 * 1024;
const MAX_OUTPUT_LINES = 40;
/** A program that has left the process group can keep the output open for ever. */
const OUTPUT_END_TIMEOUT_MS = 3_000;

/** The subshell waits until descriptor 3 is closed, which also happens if holdfast is killed. */
const SUPERVISOR_SCRIPT = `( (trap '' TERM; read -r _ <&3; rm -rf "$2"; kill -TERM 0; sleep 2; kill -KILL 0) > /dev/null 2>&1 & )
exec sh -ec "$1" 3<&- 2>&1`;

export interface ShellCommand {
  readonly command: string;
  /** The working directory. */
  readonly folder: string;
  readonly timeoutMs: number;
}

export interface ShellCommandResult {
  /** Such as "exit code 1". Undefined if the command succeeded. */
  readonly failure: string | undefined;
  /** The last lines of both outputs, masked. */
  readonly text: string;
}

interface ShellCommandContext {
  readonly env: NodeJS.ProcessEnv;
  /** This folder is deleted when the command ends. */
  readonly temporaryFolder: string;
  readonly signal: AbortSignal;
}

export async function runShellCommand(
  { command, folder, timeoutMs }: ShellCommand,
  { env, temporaryFolder, signal }: ShellCommandContext,
): Promise<ShellCommandResult> {
  signal.throwIfAborted();
  const child = spawn('sh', ['-c', SUPERVISOR_SCRIPT, 'sh', command, temporaryFolder], {
    cwd: folder,
    env,
    detached: true,
    stdio: ['ignore', 'pipe', 'ignore', 'pipe'],
  });
  let output = '';
  child.stdout?.setEncoding('utf8').on('data', (chunk: string) => {
    output += chunk;
    // The rest of a cut line is dropped too, because the end of a secret cannot be recognised.
    if (output.length > MAX_OUTPUT_LENGTH) output = output.slice(-MAX_OUTPUT_LENGTH).replace(/^.*/, '…');
  });
  const closed = new Promise((resolve) => child.once('close', resolve));
  const exited = once(child, 'exit') as Promise<[number | null, NodeJS.Signals | null]>;
  const end = await withTimeoutSignal(timeoutMs, signal, (limit) => raceWithAbortSignal(limit, exited));
  child.stdio[3]?.destroy();
  await withTimeoutSignal(OUTPUT_END_TIMEOUT_MS, undefined, (limit) => raceWithAbortSignal(limit, closed));
  child.stdout?.destroy();
  signal.throwIfAborted();
  const text = quotableEnd(output, MAX_OUTPUT_LINES);
  if (!end) return { failure: `timeout after ${formatDuration(timeoutMs)}`, text };
  const [code, killedBy] = end.value;
  return { failure: code === 0 ? undefined : (killedBy ?? `exit code ${String(code)}`), text };
}

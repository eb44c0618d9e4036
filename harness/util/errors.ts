// Errors with an exit code and an optional hint for the user.
import { createSecretMasker } from './secrets.ts';
import { formatVerdictTime, truncateMiddle } from './text.ts';

/** The exit codes of the CLI (docs/cli.md). After a signal, the code is 128 plus the number of the signal. */
export const EXIT_CODES = {
  pass: 0,
  fail: 1,
  inconclusive: 2,
  usage: 3,
  environment: 4,
  interrupted: 130,
  terminated: 143,
} as const;
export type ExitCode = (typeof EXIT_CODES)[keyof typeof EXIT_CODES];

export interface HoldfastErrorOptions extends ErrorOptions {
  /** Advice that tells the user how to fix the problem. */
  readonly hint?: string;
  /** The message without its list of alternatives, for places that show several problems at once. */
  readonly shortMessage?: string;
  /** Set if a name was not found. The command line then checks whether it names something else. */
  readonly unknownName?: string;
}

/** An error with a message for the user. */
export class HoldfastError extends Error {
  readonly exitCode: ExitCode = EXIT_CODES.inconclusive;
  readonly hint: string | undefined;
  readonly shortMessage: string | undefined;
  readonly unknownName: string | undefined;

  constructor(message: string, options: HoldfastErrorOptions = {}) {
    super(message, options);
    this.name = new.target.name;
    this.hint = options.hint;
    this.shortMessage = options.shortMessage;
    this.unknownName = options.unknownName;
  }
}

/** Invalid input, such as flags or a topology. Nothing was changed. */
export class UsageError extends HoldfastError {
  override readonly exitCode = EXIT_CODES.usage;
}

/** This machine or the cluster lacks something that the operation requires. */
export class EnvironmentError extends HoldfastError {
  override readonly exitCode = EXIT_CODES.environment;
}

/** The same error ends a run wherever its disk fills. */
export class FullDiskError extends EnvironmentError {
  constructor(path = 'a file') {
    super(`the disk is full, so holdfast cannot write ${path}`, {
      hint: 'free some space, or put --reports on another disk, and run the command again',
    });
  }
}

/** Returns the error itself, unless a full disk or quota is among its causes. */
export function withFullDiskFirst(thrown: unknown): unknown {
  for (let error = thrown; error instanceof Error; error = error.cause) {
    if (error instanceof FullDiskError) return error;
    const { code, path } = error as NodeJS.ErrnoException;
    if (code === 'ENOSPC' || code === 'EDQUOT') return new FullDiskError(path);
  }
  return thrown;
}

/** An operation or a wait did not finish within its timeout. */
export class WaitTimeoutError extends HoldfastError {}

/** The work was stopped by SIGINT or SIGTERM. */
export class InterruptedError extends HoldfastError {
  override readonly exitCode: ExitCode;
  readonly signal: 'SIGINT' | 'SIGTERM';

  constructor(signal: 'SIGINT' | 'SIGTERM') {
    super(`interrupted by ${signal}`);
    this.signal = signal;
    this.exitCode = signal === 'SIGINT' ? EXIT_CODES.interrupted : EXIT_CODES.terminated;
  }
}

const MAX_SCRIPT_LENGTH = 200;

export interface CommandFailure {
  readonly host: string;
  /** The command line, quoted for a shell. */
  readonly commandLine: string;
  /** The exit code, or undefined if the command did not finish because of a timeout or a lost connection. */
  readonly exitCode: number | undefined;
  readonly stdout: string;
  readonly stderr: string;
  readonly durationMs: number;
  /** The reason why the command has no exit code. */
  readonly reason?: string;
}

/** A command on a host failed, timed out or could not be started. */
export class CommandError extends HoldfastError {
  readonly failure: CommandFailure;

  constructor(failure: CommandFailure, options: HoldfastErrorOptions = {}) {
    super(describeCommandFailure(failure), options);
    this.failure = failure;
  }
}

function describeCommandFailure(failure: CommandFailure): string {
  const outcome = failure.reason ?? `exit code ${failure.exitCode ?? 'unknown'}`;
  const output = [failure.stderr, failure.stdout].map(tailOfOutput).filter(Boolean).join('\n');
  const head = `${failure.host}: ${outcome} after ${formatVerdictTime(failure.durationMs)}: ${briefCommandLine(failure.commandLine)}`;
  // Mask secrets in the output, because an interrupted command may just have printed a file such as keepalived.conf, which contains a
  // password.
  return output === '' ? head : `${head}\n${createSecretMasker()(output)}`;
}

/** A script would push the reason off the screen. A secret that is cut in two would not be masked later. */
function briefCommandLine(line: string): string {
  if (!line.includes('\n')) return line;
  return truncateMiddle(createSecretMasker()(line).replaceAll(/\s*\n\s*/g, '; '), MAX_SCRIPT_LENGTH);
}

function tailOfOutput(text: string): string {
  return text.trimEnd().split('\n').slice(-15).join('\n').slice(-3000);
}

/** Converts a thrown value to an Error. Errors are returned unchanged. */
export function asError(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown));
}

/** Formats an error with its causes and hints, without stack traces. */
export function explainError(thrown: unknown): string {
  const lines: string[] = [];
  let current: unknown = thrown;
  for (let depth = 0; current !== undefined && depth < 8; depth += 1) {
    const error = asError(current);
    lines.push(`${'  '.repeat(depth)}${depth === 0 ? '' : 'because '}${error.message}`);
    if (error instanceof AggregateError) {
      const indent = '  '.repeat(depth + 1);
      for (const one of error.errors) {
        const [first = '', ...others] = explainError(one).split('\n');
        lines.push(`${indent}- ${first}`, ...others.map((line) => `${indent}  ${line}`));
      }
    }
    if (error instanceof HoldfastError && error.hint) lines.push(`${'  '.repeat(depth)}→ ${error.hint}`);
    current = error.cause;
  }
  return lines.join('\n');
}

/** Returns a short reason for a failure. For a failed command, it is the last line of stderr, without the command line. */
export function briefErrorReason(thrown: unknown): string {
  if (!(thrown instanceof CommandError)) return asError(thrown).message;
  const { stderr, reason = 'the command failed' } = thrown.failure;
  return stderr.trim().split('\n').at(-1) || reason;
}

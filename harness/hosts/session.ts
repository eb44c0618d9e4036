// A session is one running command on a host, with its three standard streams and its result.
import { constants } from 'node:os';
import type { Readable, Writable } from 'node:stream';

/** How a command ended: its exit code, or the reason why there is none. */
export type SessionEnd = { readonly exitCode: number } | { readonly reason: string; readonly cause?: Error };

export interface CommandSession {
  readonly stdin: Writable;
  readonly stdout: Readable;
  readonly stderr: Readable;
  /** Resolves when the command has ended. This promise never rejects. */
  readonly ended: Promise<SessionEnd>;
  /** Closes the connection without ending the command. */
  disconnect(): void;
}

export interface SessionRequest {
  readonly argv: readonly string[];
  readonly stdin: boolean;
  /** Set if the command runs to its end and this text is all that will be written to its stdin. */
  readonly input?: string;
  /** An environment variable, "name=value", that marks the command and all its children. */
  readonly tag?: string;
  /** Aborts only the opening of the session. */
  readonly signal?: AbortSignal;
}

/**
 * Returns the exit code of a process as a shell reports it.
 * @param code null if a signal ended the process
 * @param signal the name of that signal, such as "SIGKILL"
 */
export function shellExitCode(code: number | null, signal: string | null | undefined): number {
  if (code !== null) return code;
  return 128 + ((constants.signals as Readonly<Record<string, number>>)[signal ?? ''] ?? 0);
}

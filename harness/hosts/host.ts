// The interface to a host, implemented for docker exec, SSH, the local machine and tests.
import type { Duplex, Readable } from 'node:stream';

export interface RunOptions {
  /** Limit on the whole command; default 60000. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
  readonly stdin?: string | Buffer | Readable;
  /** Exit codes that are not failures; default [0]. */
  readonly acceptExitCodes?: readonly number[];
}

export const ANY_EXIT_CODE: readonly number[] = Array.from({ length: 256 }, (_, code) => code);

/** Shell: the rest of the script yields to the cluster, whose clients would otherwise wait for it on a busy host. */
export const YIELD = 'renice 10 $$ > /dev/null 2>&1 || true';

export interface RunResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
  readonly durationMs: number;
}

export interface StreamOptions {
  readonly signal?: AbortSignal;
}

/** A long-lived command whose output is read line by line. */
export interface HostStream {
  /** Lines of standard output, in order; ends when the command or its host does. */
  readonly lines: AsyncIterable<string>;
  /** Resolves when the command has ended; never rejects. */
  readonly done: Promise<StreamEnd>;
  write(text: string): void;
  /** Ends the command; idempotent. */
  close(): Promise<void>;
}

export interface StreamEnd {
  readonly exitCode: number | undefined;
  readonly stderr: string;
  /** Why there is no exit code: host powered off, connection lost, or closed by holdfast. */
  readonly reason?: string;
}

export interface Host {
  readonly name: string;
  readonly address: string;
  /** Runs a command to its end. Throws CommandError on an unexpected exit code, a timeout or a lost host. */
  run(argv: readonly string[], options?: RunOptions): Promise<RunResult>;
  stream(argv: readonly string[], options?: StreamOptions): Promise<HostStream>;
  upload(path: string, content: string | Buffer, options?: UploadOptions): Promise<void>;
  download(path: string): Promise<Buffer>;
  /** Opens a TCP connection from this host to address:port. */
  dial(address: string, port: number): Promise<Duplex>;
}

export interface UploadOptions {
  /** Permission bits; default 0o644. Missing parent folders are created. */
  readonly mode?: number;
}

/** Power control of a host. All operations are idempotent. */
export interface Power {
  /** Cuts the power, without a shutdown. */
  off(): Promise<void>;
  /** Resolves when the host has booted. Rejects, and stops trying, when the signal is aborted. */
  on(signal?: AbortSignal): Promise<void>;
  /** Shuts the host down in an orderly way. Resolves when it is off. */
  shutDown(): Promise<void>;
  /** Suspends all processes. Whether the kernel still answers on the network depends on `frozenKernel`. */
  freeze(): Promise<void>;
  /** Ends a freeze; does nothing on a host that is not frozen. */
  thaw(): Promise<void>;
  state(): Promise<PowerState>;
  /** The kernel of a frozen container still answers; that of a virtual machine does not. Default: answers. */
  readonly frozenKernel?: 'answers' | 'stands still';
  /** The reason why an operation is not supported; undefined if it is. If the method is missing, all are supported. */
  cannot?(operation: 'off' | 'freeze' | 'reboot'): string | undefined;
  /** Mistakes in the user's power commands that show without running them. Absent: there are no such commands. */
  mistakes?(): Promise<readonly string[]>;
  /** The same, and runs the command that switches the host on, if the host is on. */
  tryOn?(): Promise<PowerTrial>;
}

/** Clauses. With neither, the command works. */
export interface PowerTrial {
  readonly mistake?: string | undefined;
  /** It failed, perhaps only because the power is on. */
  readonly doubt?: string | undefined;
}

/** unreachable: no command can be run on the host, and its power state is unknown. */
export type PowerState = 'on' | 'off' | 'frozen' | 'unreachable';

export function shellQuote(argv: readonly string[]): string {
  return argv
    .map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`))
    .join(' ');
}

/** A command line for people to paste: on one line, because bash and zsh know $'\012', unlike the shell of many hosts. */
export function pasteableCommand(argv: readonly string[]): string {
  const octal = (character: string): string => `\\${character.charCodeAt(0).toString(8).padStart(3, '0')}`;
  return argv
    .map((word) =>
      /[\0-\x1F\x7F]/.test(word) ? `$'${word.replaceAll(/[\0-\x1F\x7F'\\]/g, octal)}'` : shellQuote([word]),
    )
    .join(' ');
}

// The interface to a host, implemented for docker exec, SSH, the local machine and tests.
import type { Duplex, Readable } from 'node:stream';

export interface RunOptions {
  /** The timeout of the whole command. The default is 60000. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
  readonly stdin?: string | Buffer | Readable;
  /** Exit codes that count as success. The default is [0]. */
  readonly acceptExitCodes?: readonly number[];
}

export const ANY_EXIT_CODE: readonly number[] = Array.from({ length: 256 }, (_, code) => code);

/**
 * A shell command that lowers the CPU priority of the rest of a script, so that the script does not delay the cluster's clients on a busy
 * host.
 */
export const LOWER_PRIORITY_COMMAND = 'renice 10 $$ > /dev/null 2>&1 || true';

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
  /** The lines of standard output, in order. The iteration ends when the command ends or its host goes down. */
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

/** @internal */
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
  /** The permission bits of the file. The default is 0o644. An upload also creates missing parent folders. */
  readonly mode?: number;
}

/**
 * Power control of a host. All operations are idempotent.
 * @internal
 */
export interface Power {
  /** Cuts the power, without a shutdown. */
  off(): Promise<void>;
  /** Does the slow first part of `off`, so that several hosts can lose power at the same moment. Absent if `off` has no such part. */
  prepareCut?(): Promise<PreparedPowerCut>;
  /** Resolves when the host has booted. Rejects, and stops trying, when the signal is aborted. */
  on(signal?: AbortSignal): Promise<void>;
  /** Replaces the disk of a host that is off with a blank one. Absent if the provider cannot. */
  wipe?(): Promise<void>;
  /** Shuts the host down in an orderly way. Resolves when it is off. */
  shutDown(): Promise<void>;
  /** Suspends all processes. Whether the kernel still answers on the network depends on `frozenKernel`. */
  freeze(): Promise<void>;
  /** Ends a freeze; does nothing on a host that is not frozen. */
  thaw(): Promise<void>;
  state(): Promise<PowerState>;
  /**
   * How the kernel behaves during a freeze: in a container it still answers on the network, in a virtual machine it does not. The default
   * is "answers".
   */
  readonly frozenKernel?: 'answers' | 'stands still';
  /** The reason why an operation is not supported; undefined if it is. If the method is missing, all are supported. */
  cannot?(operation: 'off' | 'freeze' | 'reboot'): string | undefined;
  /**
   * Returns the mistakes in the user's power commands that can be found without running the commands. The method is absent if the host has
   * no such commands.
   */
  mistakes?(): Promise<readonly string[]>;
  /** Checks the user's power commands as `mistakes` does. If the host is on, it also runs the power-on command as a test. */
  tryOn?(): Promise<PowerOnTestResult>;
}

export interface PreparedPowerCut {
  /** Resolves when the host is off, with a sentence for each way in which the cut was gentler than a real one. */
  cut(): Promise<readonly string[]>;
  /** Gives up the preparation. It does nothing after the cut. */
  cancel(): void;
}

/**
 * The result of testing the user's power-on command. Each field is a clause for a message. If neither is set, the command works.
 * @internal
 */
export interface PowerOnTestResult {
  readonly mistake?: string | undefined;
  /** Set if the command failed, but perhaps only because the host was already on. */
  readonly doubt?: string | undefined;
}

/** The power state of a host. "unreachable" means that no command can run on the host and its power state is unknown. */
export type PowerState = 'on' | 'off' | 'frozen' | 'unreachable';

export function shellQuote(argv: readonly string[]): string {
  return argv
    .map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`))
    .join(' ');
}

/**
 * Formats a command as one line that the user can paste into a terminal. Control characters are written like $'\012', which bash and zsh
 * understand but the shell of many hosts does not.
 */
export function pasteableCommand(argv: readonly string[]): string {
  const octal = (character: string): string => `\\${character.charCodeAt(0).toString(8).padStart(3, '0')}`;
  return argv
    .map((word) =>
      /[\0-\x1F\x7F]/.test(word) ? `$'${word.replaceAll(/[\0-\x1F\x7F'\\]/g, octal)}'` : shellQuote([word]),
    )
    .join(' ');
}

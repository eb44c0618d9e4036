// The base class of all hosts that run commands in sessions: docker exec, SSH and the local machine.
import { randomUUID } from 'node:crypto';
import { dirname, posix } from 'node:path';
import { type Duplex, Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { asError, CommandError, type CommandFailure } from '../util/errors.ts';
import { TimeoutAbortReason, raceWithAbortSignal, withTimeoutSignal } from '../util/wait.ts';
import { stretchOnBusyMachine } from './busy-machine.ts';
import type { Host, HostStream, RunOptions, RunResult, StreamOptions, UploadOptions } from './host.ts';
import { readLines } from './lines.ts';
import type { CommandSession, SessionRequest } from './session.ts';

const DEFAULT_TIMEOUT_MS = 60_000;
/** The time between SIGTERM and SIGKILL. It is also how long to wait for the output of a command that timed out. */
const KILL_GRACE_PERIOD_MS = 2000;
const MAX_STREAM_STDERR_LENGTH = 64 * 1024;

/**
 * The upload script writes a temporary file and renames it, so that no process reads half a file (the kubelet watches folders). It checks
 * the size, because `cat` cannot distinguish a lost connection from the end of the file.
 */
const UPLOAD_SCRIPT = `set -e; mkdir -p "$(dirname "$1")"; trap '' PIPE; trap 'rm -f "$2"' EXIT; cat > "$2"
size=$(wc -c < "$2"); test "$size" -eq "$4" || { echo "$size of $4 bytes came" >&2; exit 1; }
chmod "$3" "$2"; mv -f "$2" "$1"`;

/** This script signals every process that has the tag in its environment, because neither Docker nor sshd can kill a process tree. */
const KILL_BY_TAG_SCRIPT = `for file in $(grep -lsxz -e "$1" /proc/[0-9]*/environ); do
  pid=\${file#/proc/}; kill -s "$2" "\${pid%/environ}" 2>/dev/null; done; true`;
const KILL_TIMEOUT_MS = 10_000;

interface TaggedSession extends CommandSession {
  readonly tag: string;
}

type BinaryRunResult = Omit<RunResult, 'stdout'> & { readonly stdout: Buffer };

export abstract class SessionHost implements Host {
  readonly name: string;
  readonly address: string;

  constructor(name: string, address: string) {
    this.name = name;
    this.address = address;
  }

  abstract dial(address: string, port: number): Promise<Duplex>;
  protected abstract openSession(request: SessionRequest): Promise<CommandSession>;
  /** Returns a command line with which the user can run the same command from this machine. */
  protected abstract pasteable(argv: readonly string[], stdin: boolean): string;
  /** Returns an error if the command was refused, for example by sudo. The exit code is then not the command's own. */
  protected readonly refusal?: (exitCode: number, stderr: string) => Error | undefined;
  /** Describes why a session could not be opened. */
  protected abstract describeOpenError(error: Error): string;

  async run(argv: readonly string[], options: RunOptions = {}): Promise<RunResult> {
    const output = await this.#runForBytes(argv, options);
    return { ...output, stdout: output.stdout.toString('utf8') };
  }

  async stream(argv: readonly string[], options: StreamOptions = {}): Promise<HostStream> {
    const session = await this.open({ argv, stdin: true, ...(options.signal && { signal: options.signal }) });
    let stderr = '';
    session.stderr.on('data', (chunk: Buffer) => {
      stderr = (stderr + chunk.toString('utf8')).slice(-MAX_STREAM_STDERR_LENGTH);
    });
    let closing: Promise<void> | undefined;
    const close = (): Promise<void> => (closing ??= this.#end(session));
    const closeOnAbort = (): void => void close();
    options.signal?.addEventListener('abort', closeOnAbort, { once: true });
    const done = session.ended.then((end) => {
      options.signal?.removeEventListener('abort', closeOnAbort);
      if (closing) return { exitCode: undefined, stderr, reason: 'closed' };
      return 'exitCode' in end
        ? { exitCode: end.exitCode, stderr }
        : { exitCode: undefined, stderr, reason: end.reason };
    });
    return { lines: readLines(session.stdout), done, write: (text) => void session.stdin.write(text), close };
  }

  /** Uses a command, because Docker's archive API cannot write to /run and /tmp, and SFTP does not support sudo. */
  async upload(path: string, content: string | Buffer, options: UploadOptions = {}): Promise<void> {
    const partial = posix.join(dirname(path), `.${posix.basename(path)}.holdfast`);
    const mode = (options.mode ?? 0o644).toString(8);
    const size = Buffer.byteLength(content);
    try {
      await this.run(['sh', '-c', UPLOAD_SCRIPT, 'sh', path, partial, mode, String(size)], {
        stdin: content,
      });
    } catch (thrown) {
      const isFull = thrown instanceof CommandError && /No space left on device/i.test(thrown.failure.stderr);
      if (!isFull) throw thrown;
      const reason = `no space left for the ${size} bytes of ${path}; the file is unchanged`;
      throw new CommandError({ ...thrown.failure, reason }, { cause: thrown });
    }
  }

  async download(path: string): Promise<Buffer> {
    return (await this.#runForBytes(['cat', '--', path], {})).stdout;
  }

  async #runForBytes(argv: readonly string[], options: RunOptions): Promise<BinaryRunResult> {
    const timeoutMs = stretchOnBusyMachine(options.timeoutMs ?? DEFAULT_TIMEOUT_MS);
    return withTimeoutSignal(timeoutMs, options.signal, (signal) => this.#runUntil(signal, argv, options));
  }

  async #runUntil(
    signal: AbortSignal,
    argv: readonly string[],
    options: RunOptions,
  ): Promise<BinaryRunResult> {
    const startedAt = performance.now();
    const interactive = options.stdin !== undefined;
    const { stdin: input = '' } = options;
    const known = typeof input === 'string' && { input };
    const session = await this.open({ argv, stdin: interactive, signal, ...known });
    const stdout = bufferOutput(session.stdout);
    const stderr = bufferOutput(session.stderr);
    if (interactive) writeStdin(options.stdin, session);

    const end = (await raceWithAbortSignal(signal, session.ended))?.value ?? {
      reason:
        (signal.reason instanceof TimeoutAbortReason ? signal.reason.message : 'aborted') +
        (await this.#kill(session)),
      cause: asError(signal.reason),
    };
    const outputs = Promise.all([stdout.complete, stderr.complete]);
    // After a timeout on a dead connection the streams may never end.
    await ('exitCode' in end
      ? outputs
      : Promise.race([outputs, sleep(KILL_GRACE_PERIOD_MS, undefined, { ref: false })]));
    const refusal = 'exitCode' in end && this.refusal?.(end.exitCode, stderr.bytes().toString('utf8'));
    if (refusal) throw this.failure(argv, startedAt, { reason: refusal.message, cause: refusal });
    const output = { stdout: stdout.bytes(), stderr: stderr.bytes().toString('utf8') };
    if (!('exitCode' in end) || !(options.acceptExitCodes ?? [0]).includes(end.exitCode)) {
      const texts = { ...output, stdout: output.stdout.toString('utf8') };
      throw this.failure(argv, startedAt, { ...end, ...texts, interactive });
    }
    return { ...output, exitCode: end.exitCode, durationMs: performance.now() - startedAt };
  }

  /** @throws CommandError when the command cannot be started */
  protected async open(request: Omit<SessionRequest, 'tag'>): Promise<TaggedSession> {
    const startedAt = performance.now();
    const tag = `HOLDFAST_EXEC=${randomUUID()}`;
    try {
      return { ...(await this.openSession({ ...request, tag })), tag };
    } catch (thrown) {
      const cause = asError(thrown);
      throw this.failure(request.argv, startedAt, { reason: this.describeOpenError(cause), cause });
    }
  }

  /** Signals a command and all its children. Rejects when the host is unreachable. */
  protected async signalTagged(tag: string, name: 'TERM' | 'KILL'): Promise<void> {
    await withTimeoutSignal(KILL_TIMEOUT_MS, undefined, async (signal) => {
      const argv = ['sh', '-c', KILL_BY_TAG_SCRIPT, 'sh', tag, name];
      const session = await this.openSession({ argv, stdin: false, input: '', signal });
      session.stdout.resume();
      session.stderr.resume();
      const end = (await raceWithAbortSignal(signal, session.ended))?.value;
      session.disconnect();
      if (!end) throw asError(signal.reason);
      if ('reason' in end) throw new Error(end.reason);
    });
  }

  /** Kills the remaining processes of a command. @returns a remark for the error if that failed, else '' */
  async #kill(session: TaggedSession): Promise<string> {
    try {
      await this.signalTagged(session.tag, 'KILL');
      return '';
    } catch (thrown) {
      return `, and the command may still be running (${asError(thrown).message})`;
    } finally {
      session.disconnect();
    }
  }

  /** Closes standard input and sends SIGTERM, then SIGKILL if the command does not end. */
  async #end(session: TaggedSession): Promise<void> {
    session.stdin.end();
    try {
      await this.signalTagged(session.tag, 'TERM');
      const ended = await Promise.race([
        session.ended,
        sleep(KILL_GRACE_PERIOD_MS, undefined, { ref: false }),
      ]);
      if (ended === undefined) await this.signalTagged(session.tag, 'KILL');
    } catch {
      // The host is down, so its processes have ended.
    } finally {
      session.disconnect();
    }
    await session.ended;
  }

  protected failure(
    argv: readonly string[],
    startedAt: number,
    { cause, interactive = false, ...details }: CommandFailureDetails,
  ): CommandError {
    return new CommandError(
      {
        host: this.name,
        commandLine: this.pasteable(argv, interactive),
        exitCode: undefined,
        stdout: '',
        stderr: '',
        durationMs: performance.now() - startedAt,
        ...details,
      },
      { cause },
    );
  }
}

/** Writes the input to the command's stdin. If an input stream fails, the session is disconnected, so that the command fails too. */
function writeStdin(input: RunOptions['stdin'], session: CommandSession): void {
  if (!(input instanceof Readable)) return void session.stdin.end(input);
  input.once('error', () => session.disconnect());
  void session.ended.then(() => input.destroy());
  input.pipe(session.stdin);
}

interface CommandFailureDetails extends Partial<CommandFailure> {
  readonly cause?: Error;
  /** Whether the command read standard input. */
  readonly interactive?: boolean;
}

interface BufferedOutput {
  /** Resolves when the stream has ended, also after an error. */
  readonly complete: Promise<void>;
  /** The bytes received so far. */
  bytes(): Buffer;
}

function bufferOutput(stream: Readable): BufferedOutput {
  const chunks: Buffer[] = [];
  stream.on('data', (chunk: Buffer) => chunks.push(chunk));
  return { complete: finished(stream).catch(() => undefined), bytes: () => Buffer.concat(chunks) };
}

// A host reached over SSH.
import { type Duplex, PassThrough, type Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { ClientChannel } from 'ssh2';
import { asError, HoldfastError } from '../../util/errors.ts';
import { TimeoutAbortReason, raceWithAbortSignal, withTimeoutSignal } from '../../util/wait.ts';
import { shellQuote } from '../host.ts';
import { SessionHost } from '../session-host.ts';
import { shellExitCode, type CommandSession, type SessionEnd, type SessionRequest } from '../session.ts';
import type { SshConnections } from './connections.ts';
import { isSudoRefusal, sudoError } from './errors.ts';
import { sshCommand } from './target.ts';

const DIAL_TIMEOUT_MS = 15_000;
/** This command prefix extends PATH. Under sudo, PATH lacks /usr/local/bin on Red Hat systems, and after a login it may lack /usr/sbin. */
const EXTEND_PATH_ARGV = [
  'sh',
  '-c',
  'PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/opt/bin; exec "$@"',
  'sh',
];

export interface SshHostOptions {
  /** The host's address on the cluster network. SSH may use a different address. */
  readonly address: string;
  readonly connections: SshConnections;
}

export class SshHost extends SessionHost {
  readonly #connections: SshConnections;
  #sudoCheck: Promise<void> | undefined;

  constructor({ address, connections }: SshHostOptions) {
    super(connections.target.name, address);
    this.#connections = connections;
  }

  /**
   * Checks that login and sudo work. The call is optional, because the first command makes the same checks.
   * @throws HostKeyError, SshConnectError, SudoError, or UsageError if no credentials are available
   */
  async connect(): Promise<void> {
    if (this.#connections.target.sudo) return this.#requireSudo();
    discardChannel(await this.#connections.exec('true'));
  }

  /** Closes all connections. The next command reconnects. */
  close(): void {
    this.#connections.close();
  }

  async dial(address: string, port: number): Promise<Duplex> {
    try {
      return await withTimeoutSignal(DIAL_TIMEOUT_MS, undefined, (signal) =>
        unlessAborted(signal, this.#connections.forwardOut(address, port), (late) => void late.destroy()),
      );
    } catch (thrown) {
      const isForbidden = /administratively prohibited/i.test(asError(thrown).message);
      throw new HoldfastError(
        `${this.name}: connection to ${address}:${port} failed: ${asError(thrown).message}`,
        {
          cause: thrown,
          ...(isForbidden && { hint: `set "AllowTcpForwarding yes" in the sshd_config of ${this.name}` }),
        },
      );
    }
  }

  protected override async openSession({
    argv,
    stdin,
    tag,
    signal,
  }: SessionRequest): Promise<CommandSession> {
    // The tag is set with env(1), because sshd drops variables that are not in AcceptEnv, and sudo drops all variables.
    const opening = this.#exec(['env', ...(tag === undefined ? [] : [tag]), ...EXTEND_PATH_ARGV, ...argv]);
    const channel = await unlessAborted(signal, opening, (late) => {
      discardChannel(late);
      if (tag !== undefined) this.signalTagged(tag, 'KILL').catch(() => undefined);
    });
    // Write errors are ignored: the exit code reports how the command ended.
    channel.on('error', () => undefined);
    if (!stdin) channel.end();
    return {
      stdin: channel,
      stdout: bufferedStream(channel),
      stderr: bufferedStream(channel.stderr),
      ended: waitForChannelClose(channel),
      disconnect: () => channel.close(),
    };
  }

  /** sudo rights can be revoked during a run, and exit code 1 alone does not distinguish sudo from the command. */
  protected override readonly refusal = (exitCode: number, stderr: string): Error | undefined => {
    const { target } = this.#connections;
    if (!target.sudo || exitCode !== 1 || !isSudoRefusal(stderr)) return undefined;
    this.#sudoCheck = undefined;
    return sudoError(target, stderr);
  };

  protected override pasteable(argv: readonly string[]): string {
    return shellQuote([...sshCommand(this.#connections.target), '--', this.#commandLine(argv)]);
  }

  protected override describeOpenError(error: Error): string {
    return error instanceof TimeoutAbortReason ? error.message : `not started: ${error.message}`;
  }

  /** The command line for the user's login shell. */
  #commandLine(argv: readonly string[]): string {
    return shellQuote([...(this.#connections.target.sudo ? ['sudo', '-n', '--'] : []), ...argv]);
  }

  async #exec(argv: readonly string[]): Promise<ClientChannel> {
    if (this.#connections.target.sudo) await this.#requireSudo();
    return this.#connections.exec(this.#commandLine(argv));
  }

  /** Checks sudo once per host, so that a refusal by sudo is not reported as a failure of the command. */
  #requireSudo(): Promise<void> {
    this.#sudoCheck ??= this.#checkSudo().catch((thrown: unknown) => {
      this.#sudoCheck = undefined;
      throw thrown;
    });
    return this.#sudoCheck;
  }

  async #checkSudo(): Promise<void> {
    const channel = await this.#connections.exec(this.#commandLine(['env', 'true']));
    const words = text(bufferedStream(channel.stderr));
    channel.resume();
    channel.end();
    const end = await waitForChannelClose(channel);
    if (!('exitCode' in end)) throw new Error(end.reason);
    if (end.exitCode !== 0) throw sudoError(this.#connections.target, await words);
  }

  /** Closes the connection if the signal cannot be delivered. */
  protected override async signalTagged(tag: string, name: 'TERM' | 'KILL'): Promise<void> {
    try {
      await super.signalTagged(tag, name);
    } catch (thrown) {
      this.close();
      throw thrown;
    }
  }
}

/** @param disposeLateResult releases a result that arrives after the abort */
async function unlessAborted<T>(
  signal: AbortSignal | undefined,
  work: Promise<T>,
  disposeLateResult: (value: T) => void,
): Promise<T> {
  if (!signal) return work;
  const first = await raceWithAbortSignal(signal, work);
  if (first) return first.value;
  work.then(disposeLateResult).catch(() => undefined);
  throw asError(signal.reason);
}

function discardChannel(channel: ClientChannel): void {
  channel.resume();
  channel.close();
}

/**
 * Buffers all output. An unread channel is never closed, and a full one also blocks the other stream of its command.
 */
function bufferedStream(stream: Readable): Readable {
  const kept = new PassThrough();
  stream.on('data', (chunk: Buffer) => void kept.write(chunk));
  stream.once('end', () => void kept.end());
  return kept;
}

/** Resolves when the channel is closed, after all output was read. */
function waitForChannelClose(channel: ClientChannel): Promise<SessionEnd> {
  return new Promise((resolve) => {
    // Listen for "close", because the "exit" event may fire before this listener is attached.
    channel.once('close', (code: number | null | undefined, signal?: string) =>
      resolve(
        code === undefined
          ? { reason: 'connection lost; the command may still be running' }
          : { exitCode: shellExitCode(code, signal) },
      ),
    );
  });
}

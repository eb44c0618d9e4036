// A pool of SSH connections to one host. Each carries several sessions; lost connections are replaced on demand.
import type { Duplex } from 'node:stream';
import type { ClientChannel } from 'ssh2';
import { asError } from '../../util/errors.ts';
import { sleepFor } from '../../util/wait.ts';
import { connect, type SshConnection, isNotConnectedError } from './connection.ts';
import { runProxyCommand } from './proxy-command.ts';
import type { SshTarget } from './target.ts';

/** This limit stays below sshd's default of ten sessions per connection (MaxSessions in sshd_config(5)). */
const MAX_SESSIONS_PER_CONNECTION = 8;
/** The pause between attempts grows by 10 ms each time, so all attempts take about 2 s. */
const MAX_EXEC_ATTEMPTS = 20;
const RETRY_DELAY_STEP_MS = 10;
/** How long sshd may still count an ended session towards its session limit. */
const SSHD_SESSION_LINGER_MS = 200;

interface PooledConnection {
  readonly connection: Promise<SshConnection>;
  sessions: number;
  /** When the last session on this connection ended, as a value of performance.now(). */
  lastEndAt: number;
}

export class SshConnections {
  readonly target: SshTarget;
  readonly #jump: SshConnections | undefined;
  #pool: readonly PooledConnection[] = [];
  /** The limit of sessions per connection. It is lowered when the server refuses a session. */
  #sessionsMax = MAX_SESSIONS_PER_CONNECTION;

  /** @param jump the connections to the target's jump host, which all hosts behind that jump host share */
  constructor(target: SshTarget, jump?: SshConnections) {
    this.target = target;
    this.#jump = jump;
  }

  /** @throws the errors of `connect`, or the error with which the server refused the session */
  async exec(line: string, attempt = 1): Promise<ClientChannel> {
    const free = this.#connectionWithCapacity();
    const others = free.sessions;
    free.sessions += 1;
    try {
      const channel = await (await free.connection).exec(line);
      channel.once('close', () => {
        free.sessions -= 1;
        free.lastEndAt = performance.now();
      });
      return channel;
    } catch (thrown) {
      free.sessions -= 1;
      if (attempt === MAX_EXEC_ATTEMPTS) throw thrown;
      if (isNotConnectedError(thrown)) this.#forget(free);
      else if (isChannelOpenFailure(thrown)) await this.#backOff(free, others, attempt);
      else throw thrown;
    }
    // A retry is safe, because the command was not started.
    return this.exec(line, attempt + 1);
  }

  async forwardOut(address: string, port: number): Promise<Duplex> {
    const free = this.#connectionWithCapacity();
    try {
      return await (await free.connection).forwardOut(address, port);
    } catch (thrown) {
      if (!isNotConnectedError(thrown)) throw thrown;
      this.#forget(free);
      return this.forwardOut(address, port);
    }
  }

  /** Closes every connection. The next command reconnects. */
  close(): void {
    for (const { connection } of this.#pool) connection.then((one) => one.close()).catch(() => undefined);
    this.#pool = [];
  }

  /**
   * Waits after the server has refused a session. The server has either reached its session limit, or still counts a session that has just
   * ended.
   */
  async #backOff(line: PooledConnection, others: number, attempt: number): Promise<void> {
    const isSettled = performance.now() - line.lastEndAt > SSHD_SESSION_LINGER_MS;
    if (isSettled && others > 0) this.#sessionsMax = Math.min(this.#sessionsMax, others);
    await sleepFor(attempt * RETRY_DELAY_STEP_MS);
  }

  #connectionWithCapacity(): PooledConnection {
    const free = this.#pool.find(({ sessions }) => sessions < this.#sessionsMax);
    if (free) return free;
    const line: PooledConnection = {
      connection: connect(this.target, () => this.#transport()),
      sessions: 0,
      lastEndAt: 0,
    };
    this.#pool = [...this.#pool, line];
    const forget = (): void => this.#forget(line);
    line.connection.then(({ closed }) => closed.then(forget), forget);
    return line;
  }

  #forget(line: PooledConnection): void {
    this.#pool = this.#pool.filter((one) => one !== line);
  }

  async #transport(): Promise<Duplex | undefined> {
    const { host, port, proxyCommand } = this.target;
    if (this.#jump) return this.#jump.forwardOut(host, port);
    return proxyCommand === undefined ? undefined : runProxyCommand(this.target, proxyCommand);
  }
}

function isChannelOpenFailure(thrown: unknown): boolean {
  return /channel open failure/i.test(asError(thrown).message);
}

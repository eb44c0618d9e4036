// A pool of SSH connections to one host. Each carries several sessions; lost connections are replaced on demand.
import type { Duplex } from 'node:stream';
import type { ClientChannel } from 'ssh2';
import { asError } from '../../util/errors.ts';
import { letTimePass } from '../../util/wait.ts';
import { connect, type SshConnection, wasNotConnected } from './connection.ts';
import { runProxyCommand } from './proxy-command.ts';
import type { SshTarget } from './target.ts';

/** This limit stays below sshd's default of ten sessions per connection (MaxSessions in sshd_config(5)). */
const SESSIONS_MAX = 8;
/** The pause between attempts grows by 10 ms each time, so all attempts take about 2 s. */
const ATTEMPTS_MAX = 20;
const PAUSE_MS = 10;
/** How long sshd may still count an ended session towards its session limit. */
const COUNTED_ON_MS = 200;

interface Line {
  readonly connection: Promise<SshConnection>;
  sessions: number;
  /** When the last session on this connection ended, as a value of performance.now(). */
  lastEndAt: number;
}

export class SshConnections {
  readonly target: SshTarget;
  readonly #jump: SshConnections | undefined;
  #lines: readonly Line[] = [];
  /** The limit of sessions per connection. It is lowered when the server refuses a session. */
  #sessionsMax = SESSIONS_MAX;

  /** @param jump the connections to the target's jump host, which all hosts behind that jump host share */
  constructor(target: SshTarget, jump?: SshConnections) {
    this.target = target;
    this.#jump = jump;
  }

  /** @throws the errors of `connect`, or the error with which the server refused the session */
  async exec(line: string, attempt = 1): Promise<ClientChannel> {
    const free = this.#free();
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
      if (attempt === ATTEMPTS_MAX) throw thrown;
      if (wasNotConnected(thrown)) this.#forget(free);
      else if (isRefusal(thrown)) await this.#backOff(free, others, attempt);
      else throw thrown;
    }
    // A retry is safe, because the command was not started.
    return this.exec(line, attempt + 1);
  }

  async forwardOut(address: string, port: number): Promise<Duplex> {
    const free = this.#free();
    try {
      return await (await free.connection).forwardOut(address, port);
    } catch (thrown) {
      if (!wasNotConnected(thrown)) throw thrown;
      this.#forget(free);
      return this.forwardOut(address, port);
    }
  }

  /** Closes every connection. The next command reconnects. */
  close(): void {
    for (const { connection } of this.#lines) connection.then((one) => one.close()).catch(() => undefined);
    this.#lines = [];
  }

  /**
   * Waits after the server has refused a session. The server has either reached its session limit, or still counts a session that has just
   * ended.
   */
  async #backOff(line: Line, others: number, attempt: number): Promise<void> {
    const isSettled = performance.now() - line.lastEndAt > COUNTED_ON_MS;
    if (isSettled && others > 0) this.#sessionsMax = Math.min(this.#sessionsMax, others);
    await letTimePass(attempt * PAUSE_MS);
  }

  #free(): Line {
    const free = this.#lines.find(({ sessions }) => sessions < this.#sessionsMax);
    if (free) return free;
    const line: Line = {
      connection: connect(this.target, () => this.#transport()),
      sessions: 0,
      lastEndAt: 0,
    };
    this.#lines = [...this.#lines, line];
    const forget = (): void => this.#forget(line);
    line.connection.then(({ closed }) => closed.then(forget), forget);
    return line;
  }

  #forget(line: Line): void {
    this.#lines = this.#lines.filter((one) => one !== line);
  }

  async #transport(): Promise<Duplex | undefined> {
    const { host, port, proxyCommand } = this.target;
    if (this.#jump) return this.#jump.forwardOut(host, port);
    return proxyCommand === undefined ? undefined : runProxyCommand(this.target, proxyCommand);
  }
}

function isRefusal(thrown: unknown): boolean {
  return /channel open failure/i.test(asError(thrown).message);
}

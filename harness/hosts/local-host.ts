// A host that is the machine on which holdfast runs. Commands run as the current user.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import type { Duplex } from 'node:stream';
import { asError, HoldfastError } from '../util/errors.ts';
import { signalProcess } from '../util/processes/own-process.ts';
import { withTimeout } from '../util/wait.ts';
import { shellQuote } from './host.ts';
import { listProcessTree } from './processes.ts';
import { SessionHost } from './session-host.ts';
import { shellExitCode, type CommandSession, type SessionEnd, type SessionRequest } from './session.ts';

const DIAL_TIMEOUT_MS = 5_000;

export interface LocalCommandOptions {
  /** Variables that are added to the environment of this process. */
  readonly env?: Readonly<Record<string, string>>;
  /** Called with every line of standard output and standard error. */
  readonly onLine?: (line: string) => void;
}

export class LocalHost extends SessionHost {
  readonly #options: LocalCommandOptions;
  /** The PID of each running command, by the tag of the command. */
  readonly #pids = new Map<string | undefined, number | undefined>();

  constructor(name: string, address: string, options: LocalCommandOptions = {}) {
    super(name, address);
    this.#options = options;
  }

  async dial(address: string, port: number): Promise<Duplex> {
    const socket = connect({ host: address, port });
    try {
      await withTimeout(`connection to ${address}:${port}`, DIAL_TIMEOUT_MS, once(socket, 'connect'));
      return socket;
    } catch (thrown) {
      socket.destroy();
      throw new HoldfastError(`${this.name}: connection to ${address}:${port} failed`, { cause: thrown });
    }
  }

  protected override async openSession({ argv, stdin, tag }: SessionRequest): Promise<CommandSession> {
    const { env, onLine } = this.#options;
    const [name = '', value = ''] = tag?.split('=') ?? [];
    const tagVariable = tag === undefined ? {} : { [name]: value };
    const [file = '', ...rest] = argv;
    const child = spawn(file, rest, { env: { ...process.env, ...env, ...tagVariable }, stdio: 'pipe' });
    this.#pids.set(tag, child.pid);
    child.once('exit', () => this.#pids.delete(tag));
    const ended = new Promise<SessionEnd>((resolve) => {
      child.once('close', (code, signal) => resolve({ exitCode: shellExitCode(code, signal) }));
    });
    // Write errors are ignored: the exit code reports how the command ended.
    child.stdin.on('error', () => undefined);
    await once(child, 'spawn');
    if (!stdin) child.stdin.end();
    if (onLine)
      for (const input of [child.stdout, child.stderr]) createInterface({ input }).on('line', onLine);
    return {
      stdin: child.stdin,
      stdout: child.stdout,
      stderr: child.stderr,
      ended,
      disconnect: () => {
        for (const stream of [child.stdin, child.stdout, child.stderr]) stream.destroy();
      },
    };
  }

  /** Only Linux exposes the environment of all processes. On other systems, the command's process tree is signalled instead. */
  protected override async signalTagged(tag: string, name: 'TERM' | 'KILL'): Promise<void> {
    if (process.platform === 'linux') return super.signalTagged(tag, name);
    const pid = this.#pids.get(tag);
    for (const one of pid === undefined ? [] : await listProcessTree(pid)) signalProcess(one, `SIG${name}`);
  }

  protected override pasteable(argv: readonly string[]): string {
    return shellQuote(argv);
  }

  protected override describeOpenError(error: Error): string {
    return `not started: ${asError(error).message}`;
  }
}

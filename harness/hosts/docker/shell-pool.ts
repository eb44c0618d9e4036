// Runs short commands in shells that stay open on a host. A `docker exec` takes more CPU time than most of the commands that it starts.
import { randomUUID } from 'node:crypto';
import { Socket } from 'node:net';
import { PassThrough, type Readable } from 'node:stream';
import { withTimeout } from '../../util/wait.ts';
import { shellQuote } from '../host.ts';
import type { CommandSession, SessionEnd, SessionRequest } from '../session.ts';

/** A shell that takes longer to answer is given up. Its host may be frozen, and must not run the command when it thaws. */
const ANSWER_TIMEOUT_MS = 1_000;
const IDLE_TIMEOUT_MS = 120_000;
const MAX_IDLE_SHELLS = 8;
/** A shell reads and copies text slowly, so a longer input gets a session of its own. */
const MAX_INPUT_LENGTH = 128 * 1024;

/**
 * The shell's own messages, such as "Killed", are discarded, and commands get its stderr through descriptor 3. `shared` finds a process that
 * a command has left running with the shell's output, which would mix with the output of later commands.
 */
const SHELL_SETUP = `exec 3>&2 2> /dev/null
shared() {
  for process in /proc/[0-9]*; do
    [ "$process" != /proc/$$ ] || continue
    for file in "$process/fd/1" "$process/fd/2"; do
      if [ "$file" -ef /proc/$$/fd/1 ] || [ "$file" -ef /proc/$$/fd/3 ]; then return 0; fi
    done
  done
  return 1
}
`;

export class ShellPool {
  readonly #open: (request: SessionRequest) => Promise<CommandSession>;
  readonly #idle = new Map<Shell, NodeJS.Timeout>();

  /** @param open starts a command in a session of its own */
  constructor(open: (request: SessionRequest) => Promise<CommandSession>) {
    this.#open = open;
  }

  /** Starts a command in an idle shell or a new one. A command with a streamed or binary input gets a session of its own. */
  async start(request: SessionRequest): Promise<CommandSession> {
    const { argv, input, tag, signal } = request;
    if (input === undefined || input.length > MAX_INPUT_LENGTH || [input, ...argv].join().includes('\0'))
      return this.#open(request);
    const shell =
      (await this.#takeIdle()) ??
      new Shell(await this.#open({ argv: ['sh'], stdin: true, ...(signal && { signal }) }));
    if (signal?.aborted) this.#keep(shell);
    signal?.throwIfAborted();
    const command = `(${tag === undefined ? '' : `export ${shellQuote([tag])}; `}exec ${shellQuote(argv)}) 2>&3 3>&-`;
    const { session, isOpen } = shell.run(
      input === '' ? `${command} < /dev/null` : `printf %s ${shellQuote([input])} | ${command}`,
    );
    void isOpen.then((open) => open && this.#keep(shell));
    return session;
  }

  async #takeIdle(): Promise<Shell | undefined> {
    const shell = [...this.#idle.keys()].at(-1);
    if (!shell) return undefined;
    this.#forget(shell);
    const { isOpen } = shell.run('! shared || exit');
    if (await withTimeout('an idle shell', ANSWER_TIMEOUT_MS, isOpen).catch(() => false)) return shell;
    shell.close();
    return undefined;
  }

  #keep(shell: Shell): void {
    if (this.#idle.size >= MAX_IDLE_SHELLS) {
      shell.close();
      return;
    }
    this.#idle.set(shell, setTimeout(() => shell.close(), IDLE_TIMEOUT_MS).unref());
    shell.rest(() => this.#forget(shell));
  }

  #forget(shell: Shell): void {
    clearTimeout(this.#idle.get(shell));
    this.#idle.delete(shell);
  }
}

/** One shell on a host. It exits when its stdin closes, so it also exits if holdfast is killed. */
class Shell {
  readonly #session: CommandSession;
  #onEnd: ((end: SessionEnd) => void) | undefined;

  constructor(session: CommandSession) {
    this.#session = session;
    void session.ended.then((end) => this.#onEnd?.(end));
    session.stdin.write(SHELL_SETUP);
  }

  /** @returns the command, and whether the shell has outlived it */
  run(line: string): { readonly session: CommandSession; readonly isOpen: Promise<boolean> } {
    const { stdin, stdout, stderr } = this.#session;
    const mark = `\0${randomUUID()}`;
    const outputs = [new MarkedOutput(stdout, mark), new MarkedOutput(stderr, mark)] as const;
    const { promise: ended, resolve: end } = deferred<SessionEnd>();
    const { promise: isOpen, resolve: setOpen } = deferred<boolean>();
    let isRunning = true;
    const finish = (how: SessionEnd, open: boolean): void => {
      isRunning = false;
      for (const output of outputs) output.end();
      setOpen(open);
      end(how);
    };
    this.#onEnd = (how) => finish(how, false);
    void Promise.all(outputs.map((one) => one.exitCode)).then(([exitCode = 0]) => finish({ exitCode }, true));
    if (stdin instanceof Socket) stdin.ref();
    // The braces keep the shell from running half a command if the connection breaks.
    const printMark = `printf '\\000${mark.slice(1)}%03d' "$code"`;
    stdin.write(`{ ${line}; code=$?; ${printMark}; ${printMark} >&3; }\n`);
    const [{ bytes: out }, { bytes: errors }] = outputs;
    const disconnect = (): void => {
      if (isRunning) this.close();
    };
    return {
      session: { stdin: new PassThrough().resume(), stdout: out, stderr: errors, ended, disconnect },
      isOpen,
    };
  }

  /** An idle shell does not keep holdfast from exiting. */
  rest(onEnd: () => void): void {
    this.#onEnd = onEnd;
    if (this.#session.stdin instanceof Socket) this.#session.stdin.unref();
  }

  close(): void {
    this.#session.disconnect();
  }
}

const EXIT_CODE_DIGITS = 3;

/** Collects one output of a command, which ends with a mark and the exit code. */
class MarkedOutput {
  /** Receives everything at once, at the end. */
  readonly bytes = new PassThrough();
  readonly exitCode: Promise<number>;
  readonly #chunks: Buffer[] = [];
  readonly #mark: string;
  readonly #detach: () => void;

  constructor(source: Readable, mark: string) {
    const { promise, resolve } = deferred<number>();
    let tail = '';
    const take = (chunk: Buffer): void => {
      this.#chunks.push(chunk);
      tail = tail.slice(-mark.length - EXIT_CODE_DIGITS) + chunk.toString('latin1');
      const code = tail.split(mark)[1]?.slice(0, EXIT_CODE_DIGITS);
      if (code?.length === EXIT_CODE_DIGITS) resolve(Number(code));
    };
    source.on('data', take);
    [this.exitCode, this.#mark, this.#detach] = [promise, mark, () => source.off('data', take)];
  }

  end(): void {
    if (this.bytes.writableEnded) return;
    this.#detach();
    const all = Buffer.concat(this.#chunks);
    const at = all.indexOf(this.#mark);
    this.bytes.end(at < 0 ? all : all.subarray(0, at));
  }
}

function deferred<T>(): { readonly promise: Promise<T>; readonly resolve: (value: T) => void } {
  let resolve: (value: T) => void = () => undefined;
  const promise = new Promise<T>((resolved) => (resolve = resolved));
  return { promise, resolve };
}

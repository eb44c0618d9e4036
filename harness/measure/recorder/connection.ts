// The recorder as a process of its own: how a run starts it, and how a scenario opens its window in it.
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import type { TestbedDescriptor } from '../../domain/description.ts';
import type { Pace } from '../../domain/pace.ts';
import type { ProbeDefinition } from '../../record/events.ts';
import { JournalReader, sizeOf } from '../../record/journal.ts';
import { LiveState } from '../../record/live-state.ts';
import type { ClockOrigin } from '../../util/clock.ts';
import { EnvironmentError, HoldfastError } from '../../util/errors.ts';
import { isRunning, startOwnProcess } from '../../util/processes/own-process.ts';
import { withTimeout } from '../../util/wait.ts';
import type { ProbeSelection } from '../probes/probe.ts';
import type { Measuring, WindowRequest } from './cluster-recorder.ts';

const START_TIMEOUT_MS = 30_000;
/** Time to end an open window. */
const STOP_TIMEOUT_MS = 45_000;
const LIVE_INTERVAL_MS = 25;

/** Sent to the process as its first message. */
export interface RecorderOrder {
  readonly descriptor: TestbedDescriptor;
  readonly journal: string;
  readonly clock: ClockOrigin;
  readonly durationMs?: number | undefined;
  /** Added by the user. */
  readonly pace?: Pace | undefined;
  readonly ownProbes: readonly ProbeDefinition[];
  /** Of the pods that a probe creates. */
  readonly podImage?: string | undefined;
}

/** One line to the process; the answer is one line too. */
export type RecorderRequest =
  | { readonly prepare: ProbeSelection }
  | { readonly open: WindowRequest }
  /** With the probes of the next scenario, if there is one. */
  | {
      readonly close: { readonly next?: ProbeSelection | undefined; readonly healedMs?: number | undefined };
    };
export interface RecorderAnswer {
  readonly error?: { readonly message: string; readonly isEnvironment: boolean };
}

/** A recorder that is started again after its death. It ends with this process, whatever happens to it. */
export class RecorderProcess {
  #child = startProcess();
  #socket: Promise<string> | undefined;

  /** Where a scenario connects. @param order the same in every call */
  socket(order: RecorderOrder): Promise<string> {
    if (!isRunning(this.#child)) [this.#child, this.#socket] = [startProcess(), undefined];
    return (this.#socket ??= send(this.#child, order));
  }

  /** Starts these probes before a scenario asks for them. */
  async prepare(order: RecorderOrder, probes: ProbeSelection = {}): Promise<void> {
    const connection = await connectRecorder(await this.socket(order));
    await connection.prepare(probes).finally(() => connection.end());
  }

  /** Resolves when no window is open, for example after the death of a scenario. */
  async settled(): Promise<void> {
    if (!this.#socket || !isRunning(this.#child)) return;
    try {
      const connection = await connectRecorder(await this.#socket);
      await connection.close().finally(() => connection.end());
    } catch {
      // The scenario has the same error, or the recorder has died.
    }
  }

  async stop(): Promise<void> {
    const child = this.#child;
    if (!isRunning(child)) return;
    const ended = once(child, 'exit');
    child.disconnect();
    await withTimeout('the end of the recorder', STOP_TIMEOUT_MS, ended).catch(() => child.kill('SIGKILL'));
  }
}

function startProcess(): ChildProcess {
  return startOwnProcess('recorder', ['ignore', 'ignore', 'inherit', 'ipc']);
}

/** @returns the socket of the process */
async function send(child: ChildProcess, order: RecorderOrder): Promise<string> {
  child.send(order);
  const ready = once(child, 'message').then(([socket]) => String(socket));
  const early = once(child, 'exit').then(() => {
    throw new HoldfastError('the recorder ended before it was ready');
  });
  early.catch(() => undefined);
  return withTimeout('the start of the recorder', START_TIMEOUT_MS, Promise.race([ready, early]));
}

export interface RecorderConnection extends Measuring {
  /** Starts these probes before the window opens, unless they run already. */
  prepare(probes: ProbeSelection): Promise<void>;
  end(): void;
}

interface ConnectionOptions {
  /** Follows the window's events there, for `live`. */
  readonly journal?: string;
  /** Which probes the next scenario needs; they start when the window closes. */
  readonly next?: ProbeSelection | undefined;
}

export async function connectRecorder(
  socket: string,
  { journal, next }: ConnectionOptions = {},
): Promise<RecorderConnection> {
  const connection = connect(socket);
  const answers = createInterface({ input: connection })[Symbol.asyncIterator]();
  await once(connection, 'connect');
  const live = new LiveState();
  const reader = journal === undefined ? undefined : new JournalReader(journal, sizeOf(journal));
  const follow = (): void => {
    for (const event of reader?.read() ?? []) live.see(event);
  };
  const timer = setInterval(follow, LIVE_INTERVAL_MS);
  const ask = async (request: RecorderRequest): Promise<void> => {
    connection.write(`${JSON.stringify(request)}\n`);
    const answer = await answers.next();
    if (answer.done) throw new HoldfastError('the recorder has ended');
    const { error } = JSON.parse(answer.value) as RecorderAnswer;
    if (error) throw new (error.isEnvironment ? EnvironmentError : HoldfastError)(error.message);
    follow();
  };
  return {
    live,
    prepare: (probes) => ask({ prepare: probes }),
    open: (window) => ask({ open: window }),
    close: (healedMs) => ask({ close: { next, healedMs } }),
    end: () => {
      clearInterval(timer);
      connection.end();
    },
  };
}

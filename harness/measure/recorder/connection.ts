// Controls the recorder process: how a run starts the process, and how a scenario connects to it to open and close its window.
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import type { TestbedDescriptor } from '../../domain/description.ts';
import type { ProbePace } from '../../domain/pace.ts';
import type { ProbeDefinition } from '../../record/events.ts';
import { JournalReader, fileSizeBytes } from '../../record/journal.ts';
import { LiveState } from '../../record/live-state.ts';
import type { ClockOrigin } from '../../util/clock.ts';
import { EnvironmentError, HoldfastError } from '../../util/errors.ts';
import { isChildRunning, forkHoldfastProcess } from '../../util/processes/own-process.ts';
import { withTimeout } from '../../util/wait.ts';
import type { FunctionProbes } from '../functions/protocol.ts';
import type { ProbeSelection } from '../probes/probe.ts';
import type { ScenarioWindowControl, WindowRequest } from './cluster-recorder.ts';

const START_TIMEOUT_MS = 30_000;
/** This timeout leaves the recorder enough time to close an open window. */
const STOP_TIMEOUT_MS = 45_000;
/** Samples reach the journal only four times a second. */
const LIVE_STATE_POLL_INTERVAL_MS = 100;

/** The configuration that the recorder process receives as its first message. */
export interface RecorderProcessConfig {
  readonly descriptor: TestbedDescriptor;
  readonly journal: string;
  readonly clock: ClockOrigin;
  readonly durationMs?: number | undefined;
  /** The intervals and timeouts that the cluster can sustain. */
  readonly pace?: ProbePace | undefined;
  readonly ownProbes: readonly ProbeDefinition[];
  /** The image of the pods that the probe `new-pod` creates. */
  readonly podImage?: string | undefined;
  /** Set if a runbook may restore etcd behind running apiservers, whose caches then hide lost writes. */
  readonly hasRunbook?: boolean | undefined;
}

/** A request to the recorder process. Each request and each answer is one line of JSON. */
export type RecorderRequest =
  | { readonly prepare: ProbeSelection }
  | { readonly open: WindowRequest }
  /** `next` holds the probes of the next scenario, if there is a next scenario. */
  | {
      readonly close: { readonly next?: ProbeSelection | undefined; readonly healedMs?: number | undefined };
    };
export interface RecorderResponse {
  readonly error?: { readonly message: string; readonly isEnvironment: boolean };
}

/** Owns the recorder process, and starts a new process if the old one has died. The recorder also exits if this process is killed. */
export class RecorderProcess {
  #child = spawnRecorderProcess();
  #socket: Promise<string> | undefined;

  /**
   * Returns the path of the socket to which a scenario connects.
   * @param order applies only if the process has yet to start, as it has after `stop`
   */
  socket(order: RecorderProcessConfig): Promise<string> {
    if (!isChildRunning(this.#child)) [this.#child, this.#socket] = [spawnRecorderProcess(), undefined];
    return (this.#socket ??= configureRecorderProcess(this.#child, order));
  }

  /** Starts these probes ahead of the scenario that needs them. */
  async prepare(order: RecorderProcessConfig, probes: ProbeSelection = {}): Promise<void> {
    const connection = await connectRecorder(await this.socket(order));
    await connection.prepare(probes).finally(() => connection.end());
  }

  /** Closes any window that is still open, for example because a scenario process has died. */
  async settled(): Promise<void> {
    if (!this.#socket || !isChildRunning(this.#child)) return;
    try {
      const connection = await connectRecorder(await this.#socket);
      await connection.close().finally(() => connection.end());
    } catch {
      // Ignored: either the scenario reports the same error, or the recorder has died.
    }
  }

  async stop(): Promise<void> {
    const child = this.#child;
    if (!isChildRunning(child)) return;
    const ended = once(child, 'exit');
    child.disconnect();
    await withTimeout('the end of the recorder', STOP_TIMEOUT_MS, ended).catch(() => child.kill('SIGKILL'));
  }
}

function spawnRecorderProcess(): ChildProcess {
  return forkHoldfastProcess('recorder', ['ignore', 'ignore', 'inherit', 'ipc']);
}

/**
 * Sends the configuration to the recorder process.
 * @returns the path of its socket, once it is ready
 */
async function configureRecorderProcess(child: ChildProcess, order: RecorderProcessConfig): Promise<string> {
  child.send(order);
  const ready = once(child, 'message').then(([socket]) => String(socket));
  const early = once(child, 'exit').then(() => {
    throw new HoldfastError('the recorder ended before it was ready');
  });
  early.catch(() => undefined);
  return withTimeout('the start of the recorder', START_TIMEOUT_MS, Promise.race([ready, early]));
}

export interface RecorderConnection extends ScenarioWindowControl {
  /** Starts these probes before the window opens, unless they are already running. */
  prepare(probes: ProbeSelection): Promise<void>;
  end(): void;
}

interface RecorderConnectionOptions {
  /** The path of the journal, from which the connection reads new events to keep `live` up to date. */
  readonly journal?: string;
  /** Which probes the next scenario needs; they start when the window closes. */
  readonly next?: ProbeSelection | undefined;
  /** The probes of a test, which the window measures too. */
  readonly functions?: FunctionProbes | undefined;
}

export async function connectRecorder(
  socket: string,
  { journal, next, functions }: RecorderConnectionOptions = {},
): Promise<RecorderConnection> {
  const connection = connect(socket);
  const answers = createInterface({ input: connection })[Symbol.asyncIterator]();
  await once(connection, 'connect');
  const live = new LiveState();
  const reader = journal === undefined ? undefined : new JournalReader(journal, fileSizeBytes(journal));
  const follow = (): void => {
    for (const event of reader?.read() ?? []) live.see(event);
  };
  const timer = setInterval(follow, LIVE_STATE_POLL_INTERVAL_MS);
  const sendRequest = async (request: RecorderRequest): Promise<void> => {
    connection.write(`${JSON.stringify(request)}\n`);
    const answer = await answers.next();
    if (answer.done) throw new HoldfastError('the recorder has ended');
    const { error } = JSON.parse(answer.value) as RecorderResponse;
    if (error) throw new (error.isEnvironment ? EnvironmentError : HoldfastError)(error.message);
    follow();
  };
  return {
    live,
    prepare: (probes) => sendRequest({ prepare: probes }),
    open: (window) => sendRequest({ open: { ...window, functions } }),
    close: (healedMs) => sendRequest({ close: { next, healedMs } }),
    end: () => {
      clearInterval(timer);
      connection.end();
    },
  };
}

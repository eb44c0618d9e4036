// Runs scenarios in a child process. The run still owns the cluster: if the child dies, the run heals and judges the scenario, and starts a
// new child for the next scenario.
import type { ChildProcess } from 'node:child_process';
import { on, once } from 'node:events';
import type { Socket } from 'node:net';
import type { CallbackEnded, RunScenarioMessage, ScenarioProcessReply } from '../scenario/context.ts';
import { loadScenario } from '../scenario/files.ts';
import { callbackScenario, type RunCallback } from '../scenario/one-fault.ts';
import { scenarioLimitMs } from '../scenario/time-limits.ts';
import { isChildRunning, forkHoldfastProcess } from '../util/processes/own-process.ts';
import { MaskedLog } from './masked-log.ts';

/** How long the process may take to exit after SIGTERM, before it gets SIGKILL. */
const SIGKILL_GRACE_MS = 5_000;
/**
 * The process is killed if a scenario takes this much longer than its limit. This is a last resort: every wait in a scenario
 * has a shorter timeout.
 */
const MAX_SCENARIO_OVERHEAD_MS = 12 * 60_000;

export interface ScenarioControl {
  /** Replaces the signal of the run for one scenario. */
  readonly signal?: AbortSignal;
  /** Runs while the fault of `during` is active. */
  readonly callback?: RunCallback;
}

export class ScenarioProcess {
  readonly #log: MaskedLog;
  readonly #signal: AbortSignal;
  #process: ChildProcess | undefined;

  /**
   * Starts the child process.
   * @param logFile the file that receives what the scenarios print
   */
  constructor(logFile: string, signal: AbortSignal) {
    this.#log = new MaskedLog(logFile);
    this.#signal = signal;
    this.#ensureRunning();
  }

  /** Resolves when the scenario has ended, or when the child process has exited. */
  async perform(
    context: RunScenarioMessage,
    { signal = this.#signal, callback }: ScenarioControl = {},
  ): Promise<void> {
    // A load error is ignored here, because the child process loads the scenario too and reports the error.
    const definition = context.during
      ? callbackScenario(context.during)
      : await loadScenario(context.scenario).catch(() => undefined);
    const limitMs = definition ? scenarioLimitMs({ ...context, definition }) : 0;
    const child = this.#ensureRunning();
    const waiting = new AbortController();
    const exited = once(child, 'exit', waiting);
    const done = serveUntilDone(child, callback, waiting.signal);
    const end = (): void => terminateChildProcess(child);
    signal.addEventListener('abort', end, { once: true });
    const limit = setTimeout(end, MAX_SCENARIO_OVERHEAD_MS + limitMs);
    child.send(context);
    if (signal.aborted) end();
    await Promise.race([done, exited]);
    // Aborting removes the unused listener, which would otherwise pile up with each scenario.
    waiting.abort();
    clearTimeout(limit);
    signal.removeEventListener('abort', end);
    // The process reports the end of its scenario before it exits, and must not be given the next scenario meanwhile.
    if (child.killed) this.#process = undefined;
  }

  close(): void {
    if (this.#process?.connected) this.#process.disconnect();
    this.#log.flush();
  }

  #ensureRunning(): ChildProcess {
    if (isChildRunning(this.#process)) return this.#process;
    this.#process = forkHoldfastProcess('scenarios', ['ignore', 'pipe', 'pipe', 'ipc']);
    // The pipes are unreferenced, because a program that a scenario left running may hold them open and keep holdfast from exiting.
    for (const output of [this.#process.stdout, this.#process.stderr])
      this.#log.follow((output as Socket).unref());
    return this.#process;
  }
}

/** Runs the callback when the child process asks for it, and resolves when its scenario has ended. */
async function serveUntilDone(
  child: ChildProcess,
  callback: RunCallback | undefined,
  signal: AbortSignal,
): Promise<void> {
  for await (const [reply] of on(child, 'message', { signal }) as AsyncIterable<[ScenarioProcessReply]>) {
    if (reply === 'done') return;
    void callback?.(reply.injectedOn).then((failure) => {
      const ended: CallbackEnded = { callbackEnded: true, failure };
      if (!signal.aborted) child.send(ended, () => undefined);
    });
  }
}

function terminateChildProcess(child: ChildProcess): void {
  child.kill('SIGTERM');
  const last = setTimeout(() => child.kill('SIGKILL'), SIGKILL_GRACE_MS);
  child.once('exit', () => clearTimeout(last));
}

// Performs scenarios in a process of their own. The run owns the cluster: if the process dies, the run heals and judges, and starts
// another one for the next scenario.
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import type { ScenarioContext } from '../scenario/context.ts';
import { loadScenario } from '../scenario/files.ts';
import { bodyLimitMs } from '../scenario/time-limits.ts';
import { isRunning, startOwnProcess } from '../util/processes/own-process.ts';
import { MaskedLog } from './masked-log.ts';

/** Between SIGTERM and SIGKILL. */
const GRACE_MS = 5_000;
/** A last resort: everything that a scenario waits for has a shorter limit. This is the time beside its body. */
const BESIDE_BODY_MS = 12 * 60_000;

export class ScenarioProcess {
  readonly #log: MaskedLog;
  readonly #signal: AbortSignal;
  #process: ChildProcess | undefined;

  /** Starts the process. @param logFile for what scenarios print */
  constructor(logFile: string, signal: AbortSignal) {
    this.#log = new MaskedLog(logFile);
    this.#signal = signal;
    this.#running();
  }

  /** Resolves when the scenario has ended, or its process. */
  async perform(context: ScenarioContext): Promise<void> {
    // The process reports a scenario that cannot be loaded.
    const definition = await loadScenario(context.scenario).catch(() => undefined);
    const bodyMs = definition ? bodyLimitMs({ ...context, definition }) : 0;
    const child = this.#running();
    const waiting = new AbortController();
    const ended = Promise.race([once(child, 'message', waiting), once(child, 'exit', waiting)]);
    const end = (): void => endProcess(child);
    this.#signal.addEventListener('abort', end, { once: true });
    const limit = setTimeout(end, BESIDE_BODY_MS + bodyMs);
    child.send(context);
    if (this.#signal.aborted) end();
    await ended;
    // Otherwise each scenario of the run would leave its listeners behind.
    waiting.abort();
    clearTimeout(limit);
    this.#signal.removeEventListener('abort', end);
  }

  close(): void {
    if (this.#process?.connected) this.#process.disconnect();
    this.#log.flush();
  }

  #running(): ChildProcess {
    if (isRunning(this.#process)) return this.#process;
    this.#process = startOwnProcess('scenarios', ['ignore', 'pipe', 'pipe', 'ipc']);
    // A program that a scenario left behind may hold these pipes open, which must not keep holdfast running.
    for (const output of [this.#process.stdout, this.#process.stderr])
      this.#log.follow((output as Socket).unref());
    return this.#process;
  }
}

function endProcess(child: ChildProcess): void {
  child.kill('SIGTERM');
  const last = setTimeout(() => child.kill('SIGKILL'), GRACE_MS);
  child.once('exit', () => clearTimeout(last));
}

// A stack of cleanup functions. Push each one before the change that it reverts.
import { asError } from './errors.ts';
import { withTimeout } from './wait.ts';

export interface CleanupTask {
  readonly name: string;
  readonly timeoutMs: number;
  undo(): Promise<void>;
}

export class CleanupStack {
  readonly #undos: CleanupTask[] = [];

  push(undo: CleanupTask): void {
    this.#undos.push(undo);
  }

  /** Runs all cleanups in reverse order, each with its own timeout. It continues after errors, and returns them. */
  async close(): Promise<readonly Error[]> {
    const errors: Error[] = [];
    for (let undo = this.#undos.pop(); undo; undo = this.#undos.pop())
      errors.push(...(await runCleanupTask(undo)));
    return errors;
  }

  /** Runs all cleanups in parallel, and returns their errors. Use it for cleanups that do not depend on each other. */
  async closeTogether(): Promise<readonly Error[]> {
    return (await Promise.all(this.#undos.splice(0).map(runCleanupTask))).flat();
  }
}

async function runCleanupTask(undo: CleanupTask): Promise<readonly Error[]> {
  try {
    await withTimeout(undo.name, undo.timeoutMs, undo.undo());
    return [];
  } catch (thrown) {
    return [new Error(`${undo.name} failed`, { cause: asError(thrown) })];
  }
}

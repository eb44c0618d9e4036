// Runs steps in parallel. Each step starts as soon as the steps that it depends on have finished.
import { setMaxListeners } from 'node:events';
import { asError, HoldfastError } from './errors.ts';
import type { ProgressListener } from './progress.ts';
import { withTimeoutSignal, withTimeout } from './wait.ts';

export interface StepDuration {
  readonly name: string;
  readonly ms: number;
}

export interface StepWithDependencies<Context> {
  readonly name: string;
  /** Names of the steps that must finish first. */
  readonly needs: readonly string[];
  readonly timeoutMs: number;
  run(context: Context, signal: AbortSignal): Promise<void>;
}

export interface RunStepsOptions {
  readonly progress: ProgressListener;
  readonly signal?: AbortSignal;
  readonly sequential?: boolean;
}

/** A step failed. The `cause` of this error has the details, such as the host, the command and its output. */
export class StepError extends HoldfastError {
  readonly step: string;

  constructor(step: string, cause: Error) {
    super(`step "${step}" failed`, { cause });
    this.step = step;
  }
}

/**
 * Runs every step once and returns the durations. The first failure aborts the other steps, and is thrown after all of them
 * have ended.
 */
export async function runSteps<Context>(
  steps: readonly StepWithDependencies<Context>[],
  context: Context,
  options: RunStepsOptions,
): Promise<readonly StepDuration[]> {
  requireDependenciesListedFirst(steps);
  const failure = new AbortController();
  const signal = options.signal ? AbortSignal.any([options.signal, failure.signal]) : failure.signal;
  // Each running step listens to the signal, and Node.js would warn of a leak at the eleventh.
  setMaxListeners(0, signal);
  const times: StepDuration[] = [];
  const started = new Map<string, Promise<void>>();
  let previous: Promise<unknown> = Promise.resolve();

  for (const step of steps) {
    const needs = [
      ...step.needs.flatMap((name) => started.get(name) ?? []),
      ...(options.sequential ? [previous] : []),
    ];
    const work = Promise.all(needs).then(async () => {
      signal.throwIfAborted();
      times.push({ name: step.name, ms: await runStep(step, context, signal, options.progress) });
    });
    work.catch((thrown: unknown) => failure.abort(thrown));
    started.set(step.name, work);
    previous = work;
  }

  await Promise.allSettled(started.values());
  signal.throwIfAborted();
  return times;
}

async function runStep<Context>(
  step: StepWithDependencies<Context>,
  context: Context,
  signal: AbortSignal,
  progress: ProgressListener,
): Promise<number> {
  const startedAt = performance.now();
  progress.started(step.name);
  // The signal aborts the step at its timeout. A step that ignores the signal is abandoned one second later.
  try {
    await withTimeoutSignal(step.timeoutMs, signal, (limited) => {
      // A step may work on all hosts at once.
      setMaxListeners(0, limited);
      return withTimeout(`step "${step.name}"`, step.timeoutMs + 1000, step.run(context, limited));
    });
  } catch (thrown) {
    const error = asError(thrown);
    // If the step was aborted from outside, for example because another step failed, report it only as stopped.
    const failure = signal.aborted ? new Error('stopped') : error;
    progress.failed(step.name, performance.now() - startedAt, failure);
    throw signal.aborted ? error : new StepError(step.name, error);
  }
  const durationMs = performance.now() - startedAt;
  progress.finished(step.name, durationMs);
  return durationMs;
}

/** Checks that each step depends only on earlier steps, which keeps the list readable and rules out cycles. */
function requireDependenciesListedFirst<Context>(steps: readonly StepWithDependencies<Context>[]): void {
  const known = new Set<string>();
  for (const step of steps) {
    const unknown = step.needs.filter((name) => !known.has(name));
    if (unknown.length > 0)
      throw new Error(`step "${step.name}" needs ${unknown.join(', ')}, which is not listed before it`);
    known.add(step.name);
  }
}

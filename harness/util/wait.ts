// Waiting and timeouts.
import { setTimeout as sleep } from 'node:timers/promises';
import { asError, WaitTimeoutError } from './errors.ts';
import { stretched } from './patience.ts';
import { timeText } from './text.ts';

export interface WaitOptions {
  readonly timeoutMs: number;
  /** Pause between two attempts; default 200. */
  readonly intervalMs?: number;
  readonly signal?: AbortSignal;
}

/** The result of an attempt: a value, or a description of what is still missing. */
export type Attempt<T> = { readonly done: T } | { readonly missing: string };

/**
 * Repeats an attempt until it returns `done`. Errors count as `missing`.
 * @param what completes "waiting for …" in the error message
 * @throws WaitTimeoutError "timed out after <limit> waiting for <what>: <last answer>", or the signal's reason
 */
export async function waitFor<T>(
  what: string,
  { timeoutMs, intervalMs = 200, signal: parent }: WaitOptions,
  attempt: (signal: AbortSignal) => Promise<Attempt<T>>,
): Promise<T> {
  let last: { readonly text: string; readonly cause?: Error } = { text: 'no answer yet' };
  const repeat = async (signal: AbortSignal): Promise<T> => {
    for (;;) {
      try {
        const answer = await attempt(signal);
        if ('done' in answer) return answer.done;
        last = { text: answer.missing };
      } catch (thrown) {
        const cause = asError(thrown);
        last = { text: cause.message, cause };
      }
      await sleep(stretched(intervalMs), undefined, { signal });
    }
  };
  // The race also ends attempts that ignore the signal.
  const result = await withLimit(timeoutMs, parent, (signal) =>
    untilAborted(signal, repeat(signal)).catch(() => undefined),
  );
  if (result) return result.value;
  parent?.throwIfAborted();
  const { text, ...cause } = last;
  throw new WaitTimeoutError(
    `timed out after ${timeText(stretched(timeoutMs))} waiting for ${what}: ${text}`,
    cause,
  );
}

/**
 * Passes a signal to the work that is aborted after a timeout or with its parent. Does not use AbortSignal.any with
 * AbortSignal.timeout, because that signal can be garbage-collected before it fires (nodejs/node#57736).
 */
export async function withLimit<T>(
  timeoutMs: number,
  parent: AbortSignal | undefined,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const own = new AbortController();
  const abortWithParent = (): void => own.abort(parent?.reason);
  if (parent?.aborted) abortWithParent();
  parent?.addEventListener('abort', abortWithParent);
  const timer = setTimeout(() => own.abort(new LimitReached(stretched(timeoutMs))), stretched(timeoutMs));
  try {
    return await work(own.signal);
  } finally {
    clearTimeout(timer);
    parent?.removeEventListener('abort', abortWithParent);
  }
}

/** The abort reason after a timeout. */
export class LimitReached extends Error {
  constructor(timeoutMs: number) {
    super(`timed out (limit ${timeoutMs} ms)`);
  }
}

/** The value of the work; undefined if the signal is aborted first. Leaves no listener behind on signals that outlive the work. */
export async function untilAborted<T>(
  signal: AbortSignal,
  work: Promise<T>,
): Promise<{ value: T } | undefined> {
  const settled = new AbortController();
  const aborted = new Promise<undefined>((resolve) => {
    const finish = (): void => resolve(undefined);
    if (signal.aborted) finish();
    else signal.addEventListener('abort', finish, { once: true, signal: settled.signal });
  });
  try {
    return await Promise.race([work.then((value) => ({ value })), aborted]);
  } finally {
    settled.abort();
  }
}

/** Sleeps for an observation period. To wait for a state, use `waitFor`. Rejects when aborted. */
export async function letTimePass(durationMs: number, signal?: AbortSignal): Promise<void> {
  await sleep(durationMs, undefined, signal ? { signal } : {});
}

/** Rejects with a WaitTimeoutError after the timeout. Does not stop the work. */
export async function withTimeout<T>(what: string, timeoutMs: number, work: Promise<T>): Promise<T> {
  const done = new AbortController();
  const limit = sleep(stretched(timeoutMs), undefined, { signal: done.signal, ref: false }).then(
    () => {
      throw new WaitTimeoutError(`${what} timed out after ${timeText(stretched(timeoutMs))}`);
    },
    () => undefined as never,
  );
  try {
    return await Promise.race([work, limit]);
  } finally {
    done.abort();
  }
}

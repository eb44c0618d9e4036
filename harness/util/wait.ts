// Helpers for polling, sleeping and timeouts.
import { setTimeout as sleep } from 'node:timers/promises';
import { asError, WaitTimeoutError } from './errors.ts';
import { scaleTimeout } from './timeout-scale.ts';
import { formatVerdictTime } from './text.ts';

export interface WaitOptions {
  readonly timeoutMs: number;
  /** The pause between two attempts. The default is 200 ms. */
  readonly intervalMs?: number;
  readonly signal?: AbortSignal;
}

/** The result of an attempt: a value, or a description of what is still missing. */
export type PollResult<T> = { readonly done: T } | { readonly missing: string };

/**
 * Repeats an attempt until it returns `done`. Errors count as `missing`.
 * @param what completes "waiting for …" in the error message
 * @throws WaitTimeoutError "timed out after <limit> waiting for <what>: <last answer>", or the signal's reason
 */
export async function waitFor<T>(
  what: string,
  { timeoutMs, intervalMs = 200, signal: parent }: WaitOptions,
  attempt: (signal: AbortSignal) => Promise<PollResult<T>>,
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
      await sleep(scaleTimeout(intervalMs), undefined, { signal });
    }
  };
  // Racing against the signal ends the wait even if an attempt ignores the signal.
  const result = await withTimeoutSignal(timeoutMs, parent, (signal) =>
    raceWithAbortSignal(signal, repeat(signal)).catch(() => undefined),
  );
  if (result) return result.value;
  parent?.throwIfAborted();
  const { text, ...cause } = last;
  throw new WaitTimeoutError(
    `timed out after ${formatVerdictTime(scaleTimeout(timeoutMs))} waiting for ${what}: ${text}`,
    cause,
  );
}

/**
 * Runs `work` with a signal that is aborted after the timeout, or when the parent signal is aborted. It avoids AbortSignal.any with
 * AbortSignal.timeout, because that signal can be garbage-collected before it fires (nodejs/node#57736).
 */
export async function withTimeoutSignal<T>(
  timeoutMs: number,
  parent: AbortSignal | undefined,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const own = new AbortController();
  const abortWithParent = (): void => own.abort(parent?.reason);
  if (parent?.aborted) abortWithParent();
  parent?.addEventListener('abort', abortWithParent);
  const timer = setTimeout(
    () => own.abort(new TimeoutAbortReason(scaleTimeout(timeoutMs))),
    scaleTimeout(timeoutMs),
  );
  try {
    return await work(own.signal);
  } finally {
    clearTimeout(timer);
    parent?.removeEventListener('abort', abortWithParent);
  }
}

/** The reason with which a signal is aborted when its timeout expires. */
export class TimeoutAbortReason extends Error {
  constructor(timeoutMs: number) {
    super(`timed out (timeout ${formatVerdictTime(timeoutMs)})`);
  }
}

/**
 * Resolves with the value of `work`, or with undefined if the signal is aborted first. It leaves no listener on a signal that outlives the
 * work.
 */
export async function raceWithAbortSignal<T>(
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

/**
 * Sleeps for a fixed time, such as an observation period, and rejects if the signal is aborted. To wait for a state, use `waitFor` instead.
 */
export async function sleepFor(durationMs: number, signal?: AbortSignal): Promise<void> {
  await sleep(durationMs, undefined, signal ? { signal } : {});
}

/** Rejects with a WaitTimeoutError if `work` does not settle in time. The work itself is not stopped. */
export async function withTimeout<T>(what: string, timeoutMs: number, work: Promise<T>): Promise<T> {
  const done = new AbortController();
  const limit = sleep(scaleTimeout(timeoutMs), undefined, { signal: done.signal, ref: false }).then(
    () => {
      throw new WaitTimeoutError(`${what} timed out after ${formatVerdictTime(scaleTimeout(timeoutMs))}`);
    },
    () => undefined as never,
  );
  try {
    return await Promise.race([work, limit]);
  } finally {
    done.abort();
  }
}

import { getEventListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { describe, expect, it } from 'vitest';
import { WaitTimeoutError } from './errors.ts';
import { TimeoutAbortReason, waitFor, withTimeoutSignal, withTimeout } from './wait.ts';

const quick = { timeoutMs: 200, intervalMs: 5 };
const patient = { timeoutMs: 15_000, intervalMs: 5 };

describe('waiting for a state', () => {
  it('repeats until the attempt is done and returns its value', async () => {
    let asked = 0;
    const value = await waitFor('the third answer', patient, () => {
      asked += 1;
      return Promise.resolve(asked < 3 ? { missing: 'too early' } : { done: asked });
    });
    expect(value).toBe(3);
  });

  it('repeats after errors, including TypeErrors', async () => {
    let asked = 0;
    const value = await waitFor('no more errors', patient, () => {
      asked += 1;
      return asked < 3 ? Promise.reject(new TypeError('fetch failed')) : Promise.resolve({ done: 'up' });
    });
    expect(value).toBe('up');
  });

  it('reports what it waited for, the timeout and the last result', async () => {
    const waiting = waitFor('etcd healthy', quick, () => Promise.resolve({ missing: 'member 2 is not' }));
    await expect(waiting).rejects.toThrow('timed out after 200 ms waiting for etcd healthy: member 2 is not');
  });

  it('keeps the last failure as the cause', async () => {
    const failure = new Error('connection refused');
    const waiting = waitFor('etcd healthy', quick, () => Promise.reject(failure));
    await expect(waiting).rejects.toMatchObject({ cause: failure });
    await expect(waiting).rejects.toBeInstanceOf(WaitTimeoutError);
  });

  it('rejects with the abort reason', async () => {
    const stop = new AbortController();
    const waiting = waitFor('never', { timeoutMs: 60_000, intervalMs: 60_000, signal: stop.signal }, () =>
      Promise.resolve({ missing: 'still' }),
    );
    await sleep(20);
    stop.abort(new Error('interrupted by SIGINT'));
    await expect(waiting).rejects.toThrow('interrupted by SIGINT');
  });
});

describe('withTimeoutSignal', () => {
  it('ends the wait while an attempt hangs', async () => {
    const waiting = waitFor('an answer', quick, () => new Promise<never>(() => undefined));
    await expect(waiting).rejects.toThrow('timed out after 200 ms waiting for an answer: no answer yet');
  });

  it('works after a garbage collection', async () => {
    const stop = new AbortController();
    const waiting = waitFor('never', { ...quick, signal: stop.signal }, () => {
      collectGarbage();
      return Promise.resolve({ missing: 'still' });
    });
    await expect(waiting).rejects.toThrow('timed out after 200 ms waiting for never: still');
  });

  it('aborts the signal and leaves no listeners on its parent', async () => {
    const parent = new AbortController();
    const reason = await withTimeoutSignal(20, parent.signal, async (signal) => {
      await sleep(5000, undefined, { signal, ref: false }).catch(() => undefined);
      return signal.reason as unknown;
    });
    expect(reason).toBeInstanceOf(TimeoutAbortReason);
    expect(getEventListeners(parent.signal, 'abort')).toEqual([]);
  });

  it('aborts with its parent, for the same reason', async () => {
    const parent = new AbortController();
    parent.abort(new Error('interrupted'));
    expect(await withTimeoutSignal(5000, parent.signal, (signal) => Promise.resolve(signal.reason))).toEqual(
      new Error('interrupted'),
    );
  });
});

/** Forces a garbage collection. */
const collectGarbage = ((): (() => void) => {
  setFlagsFromString('--expose-gc');
  return runInNewContext('gc') as () => void;
})();

describe('withTimeout', () => {
  it('rejects with an error that names the work', async () => {
    await expect(withTimeout('healing', 20, sleep(5000, undefined, { ref: false }))).rejects.toThrow(
      'healing timed out after 20 ms',
    );
  });

  it('has no effect on work that finishes in time', async () => {
    expect(await withTimeout('healing', 1000, Promise.resolve('done'))).toBe('done');
  });
});

import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { LiveState } from '../record/live-state.ts';
import { clockOriginNow, createRunClock } from '../util/clock.ts';
import { AbortMonitor } from './abort-monitor.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test('the watch runs only between start and close', () => {
  const parent = new AbortController();
  const recorder = { append: () => undefined };
  const watch = new AbortMonitor({
    live: new LiveState(),
    recorder,
    clock: createRunClock(clockOriginNow()),
    signal: parent.signal,
    conditions: ['vip lost 20s'],
  });
  expect(vi.getTimerCount()).toBe(0);
  watch.start();
  expect(vi.getTimerCount()).toBe(1);
  watch.close();
  expect(vi.getTimerCount()).toBe(0);
  parent.abort();
  expect(watch.signal.aborted).toBe(false);
});

import { expect, test } from 'vitest';
import { createRunClock } from '../../util/clock.ts';
import { SleepAwareClock } from './sleep-aware-clock.ts';

const HOUR_MS = 3_600_000;

/** A machine whose monotonic clock stands still while it sleeps, or not. */
function machine(countsSleep: boolean): {
  readonly clock: SleepAwareClock;
  readonly ns: () => bigint;
  readonly pass: (ms: number) => void;
  readonly sleep: (ms: number) => void;
} {
  let [ms, uptimeMs] = [0, 500_000];
  const ns = (): bigint => BigInt(ms) * 1_000_000n;
  const base = createRunClock({ monotonicNs: '0', epochMs: 0 });
  const clock = new SleepAwareClock(base, () => ({ ns: ns(), uptimeMs }));
  const pass = (forMs: number): void => {
    ms += forMs;
    uptimeMs += forMs;
  };
  const sleep = (forMs: number): void => {
    if (countsSleep) ms += forMs;
    uptimeMs += forMs;
  };
  return { clock, ns, pass, sleep };
}

test.each([false, true])(
  'time goes on while the machine sleeps (monotonic clock counts it: %s)',
  (counts) => {
    const { clock, ns, pass, sleep } = machine(counts);
    pass(1_000);
    expect(clock.takeSleeps()).toEqual([]);
    const before = ns();
    pass(200);
    sleep(6 * HOUR_MS);
    pass(300);
    expect(clock.now()).toBe(6 * HOUR_MS + 1_500);
    expect(clock.fromMonotonicNs(before)).toBe(1_000);
    expect(clock.takeSleeps()).toEqual([{ fromMs: 1_000, atMs: 6 * HOUR_MS + 1_500 }]);
    pass(500);
    expect(clock.takeSleeps()).toEqual([]);
    expect(clock.fromMonotonicNs(ns())).toBe(6 * HOUR_MS + 2_000);
  },
);

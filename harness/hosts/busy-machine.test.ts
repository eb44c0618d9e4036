import { expect, test } from 'vitest';
import { stretchOnBusyMachine } from './busy-machine.ts';

test.each([
  [10_000, 0, 10_000],
  [10_000, 7, 10_000],
  [10_000, 20, 50_000],
  [10_000, 500, 100_000],
  [2_000, 20, 2_000],
])('a timeout of %i ms, at a load of %i for each core, lasts %i ms', (timeoutMs, load, expectedMs) => {
  expect(stretchOnBusyMachine(timeoutMs, load)).toBe(expectedMs);
});

import { expect, test } from 'vitest';
import { baselineLengthMs } from './baseline.ts';

test.each([
  ['is not longer for a URL with the defaults', 500, 2_000, 3_000],
  ['has six samples of a slow probe', 1_000, 3_000, 6_000],
  ['outlasts the timeout of a probe that hangs', 500, 10_000, 11_000],
])('the baseline %s', (_, intervalMs, timeoutMs, expectedMs) => {
  expect(baselineLengthMs(undefined, [{ intervalMs, timeoutMs }])).toBe(expectedMs);
});

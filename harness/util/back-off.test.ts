import { expect, test } from 'vitest';
import { backOffDelayMs, retryAfterMs } from './back-off.ts';

const BACK_OFF = { baseMs: 100, maxMs: 1000 };

test('pauses double up to the limit, and vary by half', () => {
  for (const [failures, longestMs] of [
    [1, 100],
    [3, 400],
    [9, 1000],
  ] as const) {
    const pausesMs = Array.from({ length: 200 }, () => backOffDelayMs(BACK_OFF, failures));
    expect(Math.min(...pausesMs)).toBeGreaterThanOrEqual(longestMs / 2);
    expect(Math.max(...pausesMs)).toBeLessThanOrEqual(longestMs);
    expect(new Set(pausesMs).size).toBeGreaterThan(100);
  }
});

test('a pause is as long as the server asks', () => {
  expect(backOffDelayMs(BACK_OFF, 1, 5000)).toBe(5000);
});

test.each([
  ['3', 3000],
  ['Thu, 24 Dec 2026 04:00:10 GMT', 10_000],
  ['Thu, 24 Dec 2026 03:00:00 GMT', 0],
  ['soon', undefined],
  [undefined, undefined],
])('Retry-After: %s', (header, expected) => {
  expect(retryAfterMs(header, Date.parse('2026-12-24T04:00:00Z'))).toBe(expected);
});

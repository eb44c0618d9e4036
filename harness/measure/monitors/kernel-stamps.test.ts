import { expect, test } from 'vitest';
import type { HostClock } from '../clock/host-clocks.ts';
import { orderedTimestampConverter } from './stream.ts';

/** A clock with a scripted error for each call. */
function clockOff(...offsMs: readonly number[]): HostClock {
  const left = [...offsMs];
  const cannot = (): never => {
    throw new Error('not used in tests');
  };
  return {
    fromMonotonicNs: cannot,
    fromEpochMs: (epochMs) => ({ atMs: epochMs + (left.shift() ?? 0) }),
  };
}

test('close events keep their order despite the resolution of the wall clock', () => {
  const stamp = orderedTimestampConverter(clockOff(0.9, 0.1, 0.5));
  expect([stamp(100).atMs, stamp(100.04).atMs, stamp(102).atMs]).toEqual([100.9, 100.9, 102.5]);
});

test('much older timestamps are kept, because the clock was set or they belong to a snapshot', () => {
  const stamp = orderedTimestampConverter(clockOff());
  expect([stamp(5000).atMs, stamp(2000).atMs, stamp(2001).atMs]).toEqual([5000, 2000, 2001]);
});

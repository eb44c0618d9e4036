import { expect, test } from 'vitest';
import type { Sample } from '../../record/events.ts';
import { excuseBriefThrottling } from './as-clients.ts';
import { streaksOf } from './streaks.ts';
import { wrongRejectionTimesMs } from './unmeasured.ts';

const STATUS: Readonly<Record<string, number>> = { t: 429, u: 401, x: 500 };

/** One for each 100 ms. */
function samples(pattern: string): Sample[] {
  return [...pattern].map((letter, index) => ({
    ...({
      type: 'sample',
      probe: 'api',
      atMs: 100 * index,
      durationMs: 5,
      firstByteMs: 2,
      lateMs: 0,
      ok: letter === '.',
    } as const),
    ...(STATUS[letter] !== undefined && { failure: 'status', status: STATUS[letter] }),
  }));
}

test.each([
  ['.........t'.repeat(6), []],
  [`.${'t'.repeat(21)}.`, [2_000]],
  ['.txt.', [200]],
])('throttling is an outage only if a retry would fail too: %s', (pattern, lengthsMs) => {
  expect(streaksOf(excuseBriefThrottling(samples(pattern))).map(({ lowerMs }) => lowerMs)).toEqual(lengthsMs);
});

test.each([
  ['that works again', '..uu..', [], [200, 300]],
  ['that never works again', '..uuuu', [], []],
  ['that is replaced', '..uuu..........', [350], []],
  ['whose replacement is rejected at first', '..uuuuuuu...', [250], [800]],
])('the wrong rejections of a login %s', (_, pattern, renewalsMs, wrongMs) => {
  expect(wrongRejectionTimesMs(samples(pattern), renewalsMs)).toEqual(wrongMs);
});

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { sampleAt } from '../../../test/fixtures/runs/sample-at.ts';
import type { Sample } from '../../record/events.ts';
import { streaksOf, consecutiveFailureRuns, mergeStreaks } from './streaks.ts';

/** One character per 100 ms: "+" is a success, "-" a failure, " " no sample. */
function series(picture: string): Sample[] {
  return Array.from(picture).flatMap((mark, index) =>
    mark === ' ' ? [] : [sampleAt(index * 100, mark === '+', mark === '-' ? 1000 : 5)],
  );
}

describe('outages', () => {
  test.each([
    ['', []],
    ['++++', []],
    ['++--++', [{ startMs: 200, lastFailedMs: 300, endMs: 400, lowerMs: 100, upperMs: 300 }]],
    ['+-+', [{ startMs: 100, lowerMs: 0, upperMs: 200, failures: 1 }]],
    ['--++', [{ startMs: 0, lowerMs: 100, upperMs: undefined, lastGoodMs: undefined }]],
    ['++--', [{ startMs: 200, lowerMs: 100, upperMs: undefined, endMs: undefined }]],
    ['---', [{ lowerMs: 200, upperMs: undefined, lastGoodMs: undefined, endMs: undefined }]],
    ['+-+-+', [{ startMs: 100 }, { startMs: 300 }]],
    ['+  --  +', [{ lowerMs: 100, upperMs: 700 }]],
  ])('in "%s" are found with their bounds', (picture, expected) => {
    const outages = streaksOf(series(picture));
    expect(outages).toHaveLength(expected.length);
    expect(outages).toMatchObject(expected);
  });

  test('do not end with one lucky answer, whose time is not part of them', () => {
    expect(streaksOf(series('+---+---+'))).toMatchObject([
      { startMs: 100, endMs: 800, failures: 6, lowerMs: 500, upperMs: 700 },
    ]);
  });

  test.each([
    ['two answers', '+----++----+', 2],
    ['answers that are not rare', '+-+-+-+-+-+', 5],
  ])('end with %s', (_, picture, outages) => {
    expect(streaksOf(series(picture))).toHaveLength(outages);
  });

  test('count failures by kind, also when they are merged', () => {
    const samples = [
      sampleAt(0, true),
      { ...sampleAt(100, false), failure: 'refused' as const },
      sampleAt(200, true),
      sampleAt(300, false),
      { atMs: 400, ok: false, durationMs: 5 },
    ];
    const outage = consecutiveFailureRuns(samples).reduce(mergeStreaks);
    expect(outage.failureKinds).toEqual(
      new Map([
        ['refused', 1],
        ['timeout', 1],
        ['other', 1],
      ]),
    );
  });
});

/** Samples of a service that is down from `fromMs` for `lengthMs`, taken at a regular interval with some lateness. */
const observed = fc
  .record({
    intervalMs: fc.integer({ min: 5, max: 500 }),
    phaseMs: fc.integer({ min: 0, max: 500 }),
    fromMs: fc.double({ min: 600, max: 3000, noNaN: true }),
    lengthMs: fc.double({ min: 0.001, max: 4000, noNaN: true }),
    lateMs: fc.iterator(fc.double({ min: 0, max: 3, noNaN: true }), { minLength: Infinity }),
    order: fc.iterator(fc.integer(), { minLength: Infinity }),
  })
  .map(({ intervalMs, phaseMs, fromMs, lengthMs, lateMs, order }) => {
    const number = Math.ceil((fromMs + lengthMs + 1500) / intervalMs);
    const samples = Array.from({ length: number }, (_, index) => {
      const atMs = (phaseMs % intervalMs) + index * intervalMs + next(lateMs);
      return sampleAt(atMs, atMs < fromMs || atMs >= fromMs + lengthMs);
    });
    const shuffled = samples
      .map((one) => ({ one, key: next(order) }))
      .toSorted((left, right) => left.key - right.key)
      .map(({ one }) => one);
    return { samples, shuffled, intervalMs, lengthMs };
  });

describe('for any outage and probe interval', () => {
  test('the bounds contain the true length and differ by at most two intervals and the lateness', async () => {
    await fc.assert(
      fc.property(observed, ({ shuffled, intervalMs, lengthMs }) => {
        const outages = streaksOf(shuffled);
        if (lengthMs > intervalMs + 3) expect(outages).toHaveLength(1);
        expect(outages.length).toBeLessThanOrEqual(1);
        for (const { lowerMs, upperMs = NaN } of outages) {
          expect(lowerMs).toBeLessThanOrEqual(lengthMs);
          expect(upperMs).toBeGreaterThanOrEqual(lengthMs);
          expect(upperMs - lowerMs).toBeLessThanOrEqual(2 * (intervalMs + 3));
        }
      }),
    );
  });

  test('the order of the samples does not matter', async () => {
    await fc.assert(
      fc.property(observed, ({ samples, shuffled }) => {
        expect(streaksOf(shuffled)).toEqual(streaksOf(samples));
      }),
    );
  });

  test('lost samples only widen the bounds', async () => {
    await fc.assert(
      fc.property(observed, fc.integer({ min: 2, max: 9 }), ({ samples }, nth) => {
        const [whole] = streaksOf(samples);
        const [thinned] = streaksOf(samples.filter((_, index) => index % nth !== 0));
        if (!whole || !thinned) return;
        expect(thinned.lowerMs).toBeLessThanOrEqual(whole.lowerMs);
        expect(thinned.upperMs ?? Infinity).toBeGreaterThanOrEqual(whole.upperMs ?? Infinity);
      }),
    );
  });
});

describe('for any series', () => {
  const marks = fc.array(fc.constantFrom('+', '-'), { minLength: 1, maxLength: 80 });

  test('every failed sample belongs to exactly one outage', async () => {
    await fc.assert(
      fc.property(marks, (picture) => {
        const failures = streaksOf(series(picture.join(''))).reduce(
          (sum, outage) => sum + outage.failures,
          0,
        );
        expect(failures).toBe(picture.filter((mark) => mark === '-').length);
      }),
    );
  });

  test('an outage is as long as its failed samples, and has no two answers in a row', async () => {
    await fc.assert(
      fc.property(marks, (picture) => {
        for (const { startMs, lastFailedMs, lowerMs, failures } of streaksOf(series(picture.join('')))) {
          expect(lowerMs).toBe(100 * (failures - 1));
          expect(picture.slice(startMs / 100, lastFailedMs / 100).join('')).not.toContain('++');
        }
      }),
    );
  });
});

function next(stream: Iterator<number>): number {
  return stream.next().value as number;
}

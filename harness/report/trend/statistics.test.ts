import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { median, medianConfidenceInterval, rankSumPValue } from './statistics.ts';

const values = fc.array(fc.integer({ min: 0, max: 5000 }), { minLength: 1, maxLength: 12 });

test('median returns the middle value, or the mean of the two middle ones', () => {
  expect([median([3, 1, 2]), median([4, 1, 3, 2]), median([7])]).toEqual([2, 2.5, 7]);
});

describe('the interval of the median', () => {
  test('needs six values for 95 %, and then spans all of them', () => {
    expect(medianConfidenceInterval([1, 2, 3, 4, 5], 0.95)).toBeUndefined();
    expect(medianConfidenceInterval([6, 1, 2, 3, 4, 5], 0.95)).toEqual({
      lower: 1,
      upper: 6,
      confidence: 1 - 2 / 64,
    });
  });

  test('becomes narrower with more values, as in published tables', () => {
    const twenty = Array.from({ length: 20 }, (_, index) => index + 1);
    // Order statistics 6 and 15 of 20: 95.86 %.
    expect(medianConfidenceInterval(twenty, 0.95)).toMatchObject({ lower: 6, upper: 15 });
    expect(medianConfidenceInterval(twenty, 0.95)?.confidence).toBeCloseTo(0.9586, 4);
  });

  test('contains the true median as often as its confidence promises', () => {
    let seed = 7;
    const random = (): number => (seed = (seed * 48_271) % 2_147_483_647) / 2_147_483_647;
    const tries = 2000;
    const covered = Array.from({ length: tries }, () => {
      const drawn = Array.from({ length: 12 }, () => random() ** 3);
      const { lower = 1, upper = 0 } = medianConfidenceInterval(drawn, 0.95) ?? {};
      return lower <= 0.125 && 0.125 <= upper;
    }).filter(Boolean).length;
    expect(covered / tries).toBeGreaterThan(0.94);
  });
});

describe('the rank-sum test', () => {
  test('returns 1 / (n + 1) for one value above n others', () => {
    expect(rankSumPValue([1, 2, 3, 4], [9])).toBeCloseTo(1 / 5, 12);
    expect(
      rankSumPValue(
        Array.from({ length: 19 }, (_, index) => index),
        [99],
      ),
    ).toBeCloseTo(0.05, 12);
  });

  test('matches published tables', () => {
    // 3 against 3, all higher: 1 in C(6, 3).
    expect(rankSumPValue([1, 2, 3], [4, 5, 6])).toBeCloseTo(1 / 20, 12);
    // U = 1 of 9: two of the twenty arrangements rank at least as high.
    expect(rankSumPValue([1, 2, 4], [3, 5, 6])).toBeCloseTo(2 / 20, 12);
  });

  test('returns a probability above 0 and up to 1, and 1 for equal values', async () => {
    await fc.assert(
      fc.property(values, values, (past, fresh) => {
        const p = rankSumPValue(past, fresh);
        expect(p).toBeLessThanOrEqual(1 + 1e-9);
        expect(p).toBeGreaterThan(0);
      }),
    );
    expect(rankSumPValue([5, 5, 5], [5, 5])).toBe(1);
    expect(rankSumPValue([], [1])).toBe(1);
  });

  test('returns a lower probability for larger new values', async () => {
    await fc.assert(
      fc.property(values, values, (past, fresh) => {
        const grown = fresh.map((value) => value + 10_000);
        expect(rankSumPValue(past, grown)).toBeLessThanOrEqual(rankSumPValue(past, fresh) + 1e-12);
      }),
    );
  });
});

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { sampleAt } from '../../../test/fixtures/runs/sample-at.ts';
import type { Sample } from '../../record/events.ts';
import { availabilityBounds } from './streaks.ts';

/** One character per 100 ms: "+" is a success, "-" a failure. */
function series(picture: string): Sample[] {
  return Array.from(picture, (mark, index) => sampleAt(index * 100, mark === '+'));
}

/**
 * Samples of a server that goes down and comes back at random times. Each state is longer than the gap between two samples,
 * which are taken at a regular interval with some lateness.
 */
const observed = fc
  .record({
    intervalMs: fc.integer({ min: 5, max: 500 }),
    phase: fc.double({ min: 0, max: 0.999, noNaN: true }),
    startsUp: fc.boolean(),
    stateMs: fc.array(fc.double({ min: 1010, max: 6000, noNaN: true }), { minLength: 1, maxLength: 8 }),
    lateMs: fc.iterator(fc.double({ min: 0, max: 4, noNaN: true }), { minLength: Infinity }),
    order: fc.iterator(fc.integer(), { minLength: Infinity }),
  })
  .map(({ intervalMs, phase, startsUp, stateMs, lateMs, order }) => {
    const changes = stateMs.map((_, index) => stateMs.slice(0, index + 1).reduce((sum, one) => sum + one, 0));
    // Late samples can be taken after the last change, so the last state has no end.
    const ends = [...changes, Infinity];
    const isUp = (atMs: number): boolean =>
      ends.findIndex((endMs) => atMs < endMs) % 2 === (startsUp ? 0 : 1);
    const number = Math.ceil((changes.at(-1) ?? 0) / intervalMs);
    const samples = Array.from({ length: number }, (_, index): Sample => {
      const atMs = (index + phase) * intervalMs + next(lateMs);
      return sampleAt(atMs, isUp(atMs));
    });
    const shuffled = samples
      .map((one) => ({ one, key: next(order) }))
      .toSorted((left, right) => left.key - right.key)
      .map(({ one }) => one);
    return { samples, shuffled, trueShare: shareUp(samples, ends, startsUp) };
  });

/** The share of the time from the first sample to the last in which the server was up. */
function shareUp(samples: readonly Sample[], ends: readonly number[], startsUp: boolean): number {
  const [fromMs, toMs] = [samples[0]?.atMs ?? NaN, samples.at(-1)?.atMs ?? NaN];
  const upMs = ends.reduce((sum, endMs, index) => {
    const isUp = index % 2 === (startsUp ? 0 : 1);
    const overlapMs = Math.min(endMs, toMs) - Math.max(ends[index - 1] ?? 0, fromMs);
    return isUp ? sum + Math.max(0, overlapMs) : sum;
  }, 0);
  return upMs / (toMs - fromMs);
}

describe('the availability', () => {
  test.each([
    ['++++++', { lower: 1, upper: 1 }],
    ['------', { lower: 0, upper: 0 }],
    ['++--++++++', { lower: 1 - 300 / 900, upper: 1 - 100 / 900 }],
    ['--+++++++++', { lower: 0.8, upper: 0.9 }],
    ['+++++++++--', { lower: 0.8, upper: 0.9 }],
    ['+-', { lower: 0, upper: 1 }],
  ])('of "%s" has the right bounds', (picture, expected) => {
    const bounds = availabilityBounds(series(picture));
    expect(bounds?.lower).toBeCloseTo(expected.lower, 9);
    expect(bounds?.upper).toBeCloseTo(expected.upper, 9);
  });

  test('is undefined for fewer than two samples', () => {
    expect(availabilityBounds([])).toBeUndefined();
    expect(availabilityBounds(series('+'))).toBeUndefined();
    expect(availabilityBounds(series('-'))).toBeUndefined();
  });

  test('never counts an answer as downtime', () => {
    const picture = '+'.repeat(5) + '-----+-----' + '+'.repeat(5);
    expect(availabilityBounds(series(picture))?.upper).toBeCloseTo(1 - 800 / 2000, 9);
  });

  test('has bounds that contain the true value, for any outages, interval, lateness and order', async () => {
    await fc.assert(
      fc.property(observed, ({ samples, shuffled, trueShare }) => {
        fc.pre(samples.length > 1);
        const bounds = availabilityBounds(shuffled);
        expect(bounds).toEqual(availabilityBounds(samples));
        expect(bounds?.lower).toBeLessThanOrEqual(trueShare + 1e-9);
        expect(bounds?.upper).toBeGreaterThanOrEqual(trueShare - 1e-9);
      }),
    );
  });

  test('has ordered bounds between 0 and 1', async () => {
    await fc.assert(
      fc.property(fc.array(fc.constantFrom('+', '-'), { minLength: 2, maxLength: 60 }), (marks) => {
        const { lower = NaN, upper = NaN } = availabilityBounds(series(marks.join(''))) ?? {};
        expect(lower).toBeGreaterThanOrEqual(0);
        expect(lower).toBeLessThanOrEqual(upper);
        expect(upper).toBeLessThanOrEqual(1);
      }),
    );
  });
});

function next(stream: Iterator<number>): number {
  return stream.next().value as number;
}

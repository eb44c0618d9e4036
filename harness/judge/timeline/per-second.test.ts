import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { sampleAt } from '../../../test/fixtures/runs/sample-at.ts';
import type { Sample } from '../../record/events.ts';
import { countOpenShiftDisruptions } from './per-second.ts';

/** One character per second: "+" is a success, "-" a failure, " " no sample. */
function seconds(picture: string, startMs = 340): Sample[] {
  return Array.from(picture).flatMap((mark, index) =>
    mark === ' ' ? [] : [sampleAt(startMs + index * 1000, mark === '+')],
  );
}

describe('the per-second view', () => {
  test.each([
    ['++++', { disruptions: 0, disruptedS: 0 }],
    ['+-++', { disruptions: 1, disruptedS: 1 }],
    ['+---+', { disruptions: 1, disruptedS: 3 }],
    ['+-+--+', { disruptions: 2, disruptedS: 3 }],
    ['--+', { disruptions: 1, disruptedS: 2 }],
    ['++--', { disruptions: 1, disruptedS: 2 }],
    ['-', { disruptions: 1, disruptedS: 1 }],
    ['+-  -+', { disruptions: 1, disruptedS: 4 }],
    ['+-  +', { disruptions: 1, disruptedS: 3 }],
  ])('of "%s" is %j', (picture, expected) => {
    expect(countOpenShiftDisruptions(seconds(picture))).toEqual(expected);
  });

  test('is undefined without samples', () => {
    expect(countOpenShiftDisruptions([])).toBeUndefined();
  });

  test('uses only the first sample of each second', () => {
    const fine = seconds('++++').flatMap((sample) => [
      { ...sample, atMs: sample.atMs + 500, ok: false },
      sample,
    ]);
    expect(countOpenShiftDisruptions(fine)).toEqual({ disruptions: 0, disruptedS: 0 });
  });

  test('has the true length of an outage, to within one probe interval and one second', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 5, max: 1000 }),
        fc.double({ min: 0, max: 0.999, noNaN: true }),
        fc.double({ min: 2000, max: 4000, noNaN: true }),
        fc.double({ min: 1, max: 9000, noNaN: true }),
        fc.iterator(fc.double({ min: 0, max: 3, noNaN: true }), { minLength: Infinity }),
        (intervalMs, phase, downMs, lengthMs, late) => {
          const number = Math.ceil((downMs + lengthMs + 3000) / intervalMs);
          const samples = Array.from({ length: number }, (_, index): Sample => {
            const atMs = (index + phase) * intervalMs + (late.next().value as number);
            return sampleAt(atMs, atMs < downMs || atMs >= downMs + lengthMs);
          });
          const { disruptions = NaN, disruptedS = NaN } = countOpenShiftDisruptions(samples) ?? {};
          // The first sample of a second may come one interval and its lateness after the second starts.
          const slackMs = intervalMs + 3;
          expect(Number.isInteger(disruptedS)).toBe(true);
          expect(disruptions).toBeLessThanOrEqual(1);
          expect(disruptedS).toBeGreaterThanOrEqual(disruptions);
          expect(disruptedS).toBeGreaterThanOrEqual(Math.floor((lengthMs - slackMs) / 1000));
          expect(disruptedS).toBeLessThanOrEqual(Math.floor((lengthMs + slackMs) / 1000) + 1);
        },
      ),
    );
  });

  test('has no more disrupted seconds than the series is long, and at least one per disruption', async () => {
    const marks = fc.array(fc.constantFrom('+', '-', ' '), { minLength: 1, maxLength: 60 });
    await fc.assert(
      fc.property(marks, (picture) => {
        const seen = countOpenShiftDisruptions(seconds(picture.join('')));
        const { disruptions = 0, disruptedS = 0 } = seen ?? {};
        expect(disruptedS).toBeGreaterThanOrEqual(disruptions);
        expect(disruptedS).toBeLessThanOrEqual(picture.length);
        expect(disruptions > 0).toBe(picture.includes('-'));
      }),
    );
  });
});

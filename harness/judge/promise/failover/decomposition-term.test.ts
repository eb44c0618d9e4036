import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  measureFailoverSteps,
  exactMoment,
  unobservedStep,
  durationBetween,
  type FailoverStep,
} from './decomposition-term.ts';
import type { TimeBounds } from '../../result/result.ts';

const injection = { fromMs: 1000, toMs: 1040 };

function term(name: string, fromMs: number, toMs: number | undefined): FailoverStep {
  const moment: TimeBounds = toMs === undefined ? { fromMs } : { fromMs, toMs };
  return { name, moment, detail: '' };
}

describe('the span between two moments', () => {
  const anyMoment = fc
    .tuple(fc.integer({ min: 0, max: 9000 }), fc.integer({ min: 0, max: 500 }), fc.nat(1000))
    .map(([fromMs, widthMs, share]) => ({
      moment: { fromMs, toMs: fromMs + widthMs },
      truthMs: fromMs + (widthMs * share) / 1000,
    }));

  test('contains the true duration, for any true times within their bounds', async () => {
    await fc.assert(
      fc.property(anyMoment, anyMoment, (one, other) => {
        const { lowerMs, upperMs = NaN } = durationBetween(one.moment, other.moment);
        const truthMs = Math.max(0, other.truthMs - one.truthMs);
        expect(lowerMs).toBeLessThanOrEqual(truthMs);
        expect(upperMs).toBeGreaterThanOrEqual(truthMs);
      }),
    );
  });

  test('has no upper bound if the second never happened, and lower bound 0 if the first did not', () => {
    expect(durationBetween(exactMoment(100), { fromMs: 900 })).toEqual({ lowerMs: 800 });
    expect(durationBetween({ fromMs: 100 }, exactMoment(900))).toEqual({ lowerMs: 0, upperMs: 800 });
  });
});

describe('a chain of terms', () => {
  test('measures each term from the previous one and from the fault', () => {
    const { terms } = measureFailoverSteps([term('a', 1200, 1210), term('b', 1300, 1350)], injection);
    expect(terms).toMatchObject([
      { name: 'a', sinceFault: { lowerMs: 160, upperMs: 210 } },
      { name: 'b', sincePrevious: { lowerMs: 90, upperMs: 150 }, sinceFault: { lowerMs: 260, upperMs: 350 } },
    ]);
    expect(terms[0]).not.toHaveProperty('sincePrevious');
  });

  test('measures a term after an unobserved one from the last that was seen', () => {
    const terms = [term('a', 1100, 1100), unobservedStep('b', 'no capture'), term('c', 1550, 1550)];
    expect(measureFailoverSteps(terms, injection).terms.at(-1)).toMatchObject({
      sincePrevious: { lowerMs: 450, upperMs: 450 },
    });
  });
});

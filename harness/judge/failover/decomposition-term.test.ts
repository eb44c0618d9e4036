import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  measureFailoverSteps,
  exactMoment,
  unobservedStep,
  durationBetween,
  type FailoverStep,
} from './decomposition-term.ts';
import type { TimeBounds } from '../result.ts';

const injection = { fromMs: 1000, toMs: 1040 };

function term(name: string, fromMs: number, toMs: number | undefined, allowedMs?: number): FailoverStep {
  const moment: TimeBounds = toMs === undefined ? { fromMs } : { fromMs, toMs };
  return { name, moment, detail: '', allowedMs };
}

describe('the span between two moments', () => {
  const anyMoment = fc
    .tuple(fc.integer({ min: 0, max: 9000 }), fc.integer({ min: 0, max: 500 }), fc.nat(1000))
    .map(([fromMs, widthMs, share]) => ({
      moment: { fromMs, toMs: fromMs + widthMs },
      truthMs: fromMs + (widthMs * share) / 1000,
    }));

  test('contains the true duration, for any true times within their bounds', () => {
    fc.assert(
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
    const { terms, overrun } = measureFailoverSteps(
      [term('a', 1200, 1210), term('b', 1300, 1350)],
      injection,
    );
    expect(terms).toMatchObject([
      { name: 'a', sinceFault: { lowerMs: 160, upperMs: 210 }, overran: false },
      { name: 'b', sincePrevious: { lowerMs: 90, upperMs: 150 }, sinceFault: { lowerMs: 260, upperMs: 350 } },
    ]);
    expect(terms[0]).not.toHaveProperty('sincePrevious');
    expect(overrun).toBeUndefined();
  });

  test('has an overrun only if a lower bound exceeds the limit, and names the worst', () => {
    const { terms, overrun } = measureFailoverSteps(
      [
        term('straddles', 1290, 1500, 300),
        term('much', 2900, 2910, 300),
        term('little', 3300, 3310, 300),
        term('in time', 3400, 3410, 300),
      ],
      injection,
    );
    expect(terms.map(({ overran }) => overran)).toEqual([false, true, true, false]);
    expect(overrun).toBe('much');
  });

  test('adds the limit of an unobserved term to the next one', () => {
    const terms = [
      term('a', 1100, 1100, 200),
      unobservedStep('b', 'no capture', 300),
      term('c', 1550, 1550, 200),
    ];
    expect(measureFailoverSteps(terms, injection).terms.at(-1)).toMatchObject({
      sincePrevious: { lowerMs: 450, upperMs: 450 },
      allowedMs: 500,
      overran: false,
    });
    expect(measureFailoverSteps(terms.with(1, unobservedStep('b', 'no capture')), injection).overrun).toBe(
      'c',
    );
  });

  test('does not judge terms after one that never happened', () => {
    const { terms, overrun } = measureFailoverSteps(
      [term('a', 1100, 1100, 200), term('never', 9000, undefined, 200), term('waits', 9900, undefined, 200)],
      injection,
    );
    expect(overrun).toBe('never');
    expect(terms.at(-1)).toMatchObject({ overran: false, sincePrevious: { lowerMs: 8800 } });
    expect(terms.at(-1)).not.toHaveProperty('allowedMs');
  });

  test('judges a term with a due time independently of the previous term', () => {
    const due = (atMs: number): FailoverStep => ({ ...term('due', atMs, atMs), dueMs: 5000 });
    const late = term('late', 4000, 4000, 200);
    expect(measureFailoverSteps([late, due(4900)], injection).terms[1]).toMatchObject({
      allowedMs: 1000,
      overran: false,
    });
    expect(measureFailoverSteps([late, due(5100)], injection).terms[1]).toMatchObject({
      allowedMs: 1000,
      overran: true,
    });
  });

  test('limits how long before the fault the first term may happen', () => {
    const lead = (atMs: number): FailoverStep => ({ ...term('lead', atMs, atMs), leadMs: 500 });
    expect(measureFailoverSteps([lead(600)], injection)).toMatchObject({
      terms: [{ allowedMs: 500, overran: false }],
    });
    expect(measureFailoverSteps([lead(400)], injection).overrun).toBe('lead');
  });

  test('has an overrun exactly if a lower bound exceeds the limit, for any terms', () => {
    const anyTerm = fc
      .tuple(fc.nat(9000), fc.option(fc.nat(500), { nil: undefined }), fc.nat(2000))
      .map(([fromMs, width, allowedMs]) =>
        term('t', fromMs, width === undefined ? undefined : fromMs + width, allowedMs),
      );
    fc.assert(
      fc.property(fc.array(anyTerm, { maxLength: 8 }), (terms) => {
        const decomposed = measureFailoverSteps(terms, injection);
        expect(decomposed.terms).toHaveLength(terms.length);
        for (const { overran, allowedMs, sincePrevious, sinceFault } of decomposed.terms) {
          const lowerMs = (sincePrevious ?? sinceFault)?.lowerMs ?? NaN;
          expect(overran).toBe(allowedMs !== undefined && lowerMs > allowedMs);
        }
        expect(decomposed.overrun !== undefined).toBe(decomposed.terms.some(({ overran }) => overran));
      }),
    );
  });
});

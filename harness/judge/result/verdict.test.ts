import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { judgeAgainstLimit, VERDICTS, worstCleanliness, worstVerdict } from './verdict.ts';

const verdicts = fc.constantFrom(...VERDICTS);

describe('combining verdicts', () => {
  it('returns the worst', () => {
    expect(worstVerdict(['pass', 'fail', 'invalid', 'inconclusive'])).toBe('fail');
    expect(worstVerdict(['pass', 'inconclusive', 'invalid'])).toBe('invalid');
  });

  it('does not return a pass without data', () => {
    expect(worstVerdict([])).toBe('invalid');
    expect(worstCleanliness([])).toBe('unknown');
  });

  it('returns a pass only if every part passed', async () => {
    await fc.assert(
      fc.property(fc.array(verdicts, { minLength: 1 }), (parts) => {
        expect(worstVerdict(parts) === 'pass').toBe(parts.every((part) => part === 'pass'));
      }),
    );
  });
});

describe('judging a bounded duration against a limit', () => {
  it('fails only if the lower bound exceeds it and passes only if the upper bound does not', () => {
    expect(judgeAgainstLimit({ lowerMs: 101, upperMs: 200 }, 100)).toBe('fail');
    expect(judgeAgainstLimit({ lowerMs: 50, upperMs: 100 }, 100)).toBe('pass');
    expect(judgeAgainstLimit({ lowerMs: 99, upperMs: 101 }, 100)).toBe('inconclusive');
  });
});

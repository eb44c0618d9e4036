import { describe, expect, test } from 'vitest';
import {
  capitalize,
  formatVerdictTimeRange,
  decimalsToTellFromLimit,
  formatRoundedTimeRange,
  formatRoundedTime,
  formatVerdictTime,
} from './text.ts';

test.each([
  [0, '0 ms'],
  [12.4, '12 ms'],
  [453, '450 ms'],
  [994, '990 ms'],
  [996, '1.0 s'],
  [3099, '3.1 s'],
  [24_080, '24.1 s'],
  [59_960, '1 min 0 s'],
  [80_000, '1 min 20 s'],
])('%d ms is "%s"', (timeMs, text) => {
  expect(formatRoundedTime(timeMs)).toBe(text);
});

test.each([
  [3099, 3399, '3.1–3.4 s'],
  [451, 603, '450–600 ms'],
  [899, 1101, '0.9–1.1 s'],
  [3099, 3101, '3.1 s'],
  [0, 199.8, 'up to 200 ms'],
  [0, 0, '0 ms'],
  [3099, undefined, 'at least 3.1 s'],
  [58_000, 61_000, '58.0 s – 1 min 1 s'],
  [80_000, 85_000, '1 min 20 s – 1 min 25 s'],
])('bounds of %d and %d ms are "%s"', (lowerMs, upperMs, text) => {
  expect(formatRoundedTimeRange(lowerMs, upperMs)).toBe(text);
});

describe('the sentence of a verdict', () => {
  test('has readable times', () => {
    expect(decimalsToTellFromLimit(10_200, 10_323, 11_336)).toBe(1);
    expect(formatVerdictTimeRange(10_323, 11_336)).toBe('10.3–11.3 s');
    expect(formatVerdictTime(10_200)).toBe('10.2 s');
    expect(formatVerdictTime(26_000)).toBe('26.0 s');
    expect(formatVerdictTime(-3000)).toBe('-3.0 s');
    expect(formatVerdictTimeRange(3400, undefined)).toBe('≥ 3.4 s');
  });

  test('keeps a time and its limit apart', () => {
    const decimals = decimalsToTellFromLimit(3879, 3899, 3990);
    expect(formatVerdictTimeRange(3899, 3990, decimals)).toBe('3.90–3.99 s');
    expect(formatVerdictTime(3879, decimals)).toBe('3.88 s');
    expect(decimalsToTellFromLimit(3879, 3879, undefined)).toBe(1);
  });

  test('keeps short times exact', () => {
    expect([formatVerdictTime(252), formatVerdictTime(250), formatVerdictTimeRange(0, 199)]).toEqual([
      '252 ms',
      '250 ms',
      '0–199 ms',
    ]);
  });
});

test('the name of a host is not capitalized', () => {
  expect(['worker-1 is silent', 'run 3 members'].map(capitalize)).toEqual([
    'worker-1 is silent',
    'Run 3 members',
  ]);
});

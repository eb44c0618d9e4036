import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { sampleAt } from '../../../test/fixtures/runs/sample-at.ts';
import { type Outage, outagesOf } from './outages.ts';

/** @param pattern one character for each request: X failed */
function disruptionsIn(pattern: string, intervalMs = 100, actionsMs: readonly number[] = []): Outage[] {
  return disruptionsAtEnd(pattern + '.'.repeat(100), intervalMs, actionsMs);
}

function disruptionsAtEnd(pattern: string, intervalMs = 100, actionsMs: readonly number[] = []): Outage[] {
  const samples = `.${pattern}`.split('').map((mark, index) => sampleAt(index * intervalMs, mark !== 'X'));
  return outagesOf(samples, { intervalMs, timeoutMs: 1_000 }, actionsMs);
}

const burst = (failed: number, served: number): string => 'X'.repeat(failed) + '.'.repeat(served);
const lengthsOf = (all: readonly Outage[]): number[] => all.map(({ lowerMs }) => lowerMs);

test.each([1, 2, 5, 10, 20, 40])('a third of the requests, in bursts of %i, are one disruption', (failed) => {
  const [only, ...others] = disruptionsIn(burst(failed, 2 * failed).repeat(200 / failed));
  expect(only).toMatchObject({ failures: 200, samples: 600 - 2 * failed });
  expect(others).toEqual([]);
});

test.each([100, 200, 500, 1_000, 2_000, 5_000, 10_000])(
  'at an interval of %i ms, one failure in five is a disruption, and one in twenty is not',
  (intervalMs) => {
    expect(disruptionsIn(burst(1, 4).repeat(30), intervalMs)).toHaveLength(1);
    expect(new Set(lengthsOf(disruptionsIn(burst(1, 19).repeat(30), intervalMs)))).toEqual(new Set([0]));
  },
);

test.each([500, 1_000, 2_000])(
  'at %i ms, probes that fall into step with a balancer see one disruption',
  (intervalMs) => {
    const inStep = burst(1, 1).repeat(10) + burst(0, 21);
    expect(disruptionsIn(inStep.repeat(3), intervalMs)).toHaveLength(1);
  },
);

test('single failures neither lengthen an outage nor form one', () => {
  expect(lengthsOf(disruptionsIn(burst(36, 20) + burst(1, 20) + burst(1, 0)))).toEqual([3_500, 0, 0]);
  expect(lengthsOf(disruptionsIn('X...X...X', 1_000))).toEqual([0, 0, 0]);
});

test('a failover and the return of the VIP after the healing are two disruptions', () => {
  const pattern = burst(36, 40) + burst(11, 0);
  expect(lengthsOf(disruptionsIn(pattern, 100, [7_000]))).toEqual([3_500, 1_000]);
  expect(lengthsOf(disruptionsIn(pattern))).toEqual([8_600]);
});

test.each([
  ['every third request fails', burst(1, 2).repeat(20), true],
  ['a third fails, in bursts', burst(20, 40).repeat(3), true],
  ['only the last request succeeds', burst(40, 1), true],
  ['a share failed until two seconds ago', burst(1, 2).repeat(20) + burst(0, 20), false],
  ['an outage ended just now', burst(40, 2), false],
  ['a single failure follows an outage', burst(40, 5) + burst(1, 20), false],
  ['single requests fail', burst(1, 19).repeat(9) + burst(1, 1), false],
])('only enough good requests end the last disruption: %s', (_, pattern, isOpen) => {
  expect(disruptionsAtEnd(pattern).at(-1)?.endMs === undefined).toBe(isOpen);
});

test('a further failure never shortens or divides a disruption', async () => {
  const patterns = fc
    .array(fc.tuple(fc.nat(12), fc.nat(60)), { minLength: 1 })
    .map((all) => all.map((one) => burst(...one)).join(''));
  const property = fc.property(patterns, fc.nat(), fc.nat(30_000), (pattern, place, actionMs) => {
    const at = place % (pattern.length + 1);
    const worse = disruptionsIn(`${pattern.slice(0, at)}X${pattern.slice(at + 1)}`, 100, [actionMs]);
    return disruptionsIn(pattern, 100, [actionMs]).every(({ startMs, lastFailedMs }) =>
      worse.some((one) => one.startMs <= startMs && one.lastFailedMs >= lastFailedMs),
    );
  });
  await fc.assert(property, { numRuns: 2_000 });
});

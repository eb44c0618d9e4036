import { expect, test } from 'vitest';
import { goodRun } from '../../test/fixtures/runs/good-run.ts';
import { reportOf } from '../../test/fixtures/runs/record-of.ts';
import { progressLine } from './progress-line.ts';
import { estimatedScenarioSeconds } from './shards/shards.ts';

const results = reportOf(goodRun()).result.scenarios;
const plan = new Array<string>(35).fill('power-off-vip-holder');
const usualMs = 1000 * estimatedScenarioSeconds('power-off-vip-holder');
const linesAt = (done: number, elapsedMs: number): string[] =>
  results.map((result) => progressLine(result, { plan, done, elapsedMs }));

test('a line has the verdict, the outage, the count and the time left', () => {
  const minutes = Math.round((23 * usualMs) / 60_000);
  expect(linesAt(12, 12 * usualMs)).toEqual([
    `PASS power-off-vip-holder, API down for 3.4 s (12 of 35, about ${minutes} min left)`,
  ]);
  expect(linesAt(35, 35 * usualMs)[0]).toMatch(/\(35 of 35\)$/);
});

test('a slow machine gets a longer estimate', () => {
  const minutes = (times: number): number =>
    Number(/(\d+) min/.exec(linesAt(12, times * 12 * usualMs).join())?.[1]);
  expect(minutes(2)).toBeGreaterThan(1.4 * minutes(1));
});

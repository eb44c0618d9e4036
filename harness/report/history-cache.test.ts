import { mkdirSync, mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import { goodRun } from '../../test/fixtures/runs/good-run.ts';
import { reportOf } from '../../test/fixtures/runs/record-of.ts';
import type { RunResultFile } from '../judge/result/result.ts';
import { readRunHistory } from './history.ts';
import { saveReferenceRuns } from './reference-runs.ts';
import { toTrendRun, type TrendRun } from './trend/measures.ts';
import { computeTrend } from './trend/trend.ts';

const { result: good } = reportOf(goodRun());
const idOf = (day: number): string => `20260101-020000-${1000 + day}`;

function night(day: number, longerMs: number): RunResultFile {
  const scenarios = good.scenarios.map((one) => ({
    ...one,
    outages: one.outages.map((outage) => ({ ...outage, lowerMs: outage.lowerMs + longerMs })),
  }));
  return { ...good, run: { ...good.run, id: idOf(day) }, scenarios };
}

function reportsFolder() {
  const reports = mkdtempSync(join(tmpdir(), 'holdfast-history-'));
  onTestFinished(() => rmSync(reports, { recursive: true }));
  const results = new Map<number, RunResultFile>();
  const pathOf = (day: number): string => join(reports, idOf(day), 'result.json');
  let clockS = 0;
  const write = (day: number, longerMs: number): void => {
    results.set(day, night(day, longerMs));
    mkdirSync(join(reports, idOf(day)), { recursive: true });
    writeFileSync(pathOf(day), JSON.stringify(results.get(day)));
    utimesSync(pathOf(day), (clockS += 1), clockS);
  };
  const remove = (day: number): void => {
    results.delete(day);
    rmSync(join(reports, idOf(day)), { recursive: true, force: true });
  };
  return { reports, results, pathOf, write, remove };
}

function outcomeOf(runs: readonly TrendRun[]) {
  const { regressions, rows, flaky } = computeTrend(runs, { last: 30, newest: 1 }) ?? {};
  return { regressions, rows, flaky };
}

test('the trend is that of all results, whichever are added, judged again or deleted', () => {
  const longerMs = fc.constantFrom(0, 300, 2_000, 10_000, 40_000);
  const stretches = fc.array(fc.tuple(fc.integer({ min: 15, max: 35 }), longerMs), {
    minLength: 3,
    maxLength: 3,
  });
  const changes = fc.array(fc.tuple(fc.nat(60), fc.option(longerMs, { freq: 2 })), {
    minLength: 2,
    maxLength: 4,
  });
  fc.assert(
    fc.property(stretches, changes, (nights, later) => {
      const { reports, results, write, remove } = reportsFolder();
      const check = (): void =>
        expect(outcomeOf(readRunHistory(reports).runs)).toEqual(
          outcomeOf([...results.values()].map(toTrendRun)),
        );
      for (const [count, ms] of nights) {
        for (let left = count; left > 0; left -= 1) write(results.size, ms);
        check();
      }
      for (const [day, ms] of [[0, null] as const, ...later]) {
        if (ms === null) remove(day);
        else write(day, ms);
        check();
      }
    }),
    { numRuns: 5 },
  );
});

test('a result is read once, and only the recent and decisive runs stay loaded', () => {
  const { reports, pathOf, write } = reportsFolder();
  for (let day = 0; day < 100; day += 1) write(day, day < 50 ? 0 : 10_000);
  const { listed, runs } = readRunHistory(reports);
  const days = (from: number, length: number): string[] =>
    Array.from({ length }, (_, day) => idOf(from + day));
  expect(listed).toHaveLength(100);
  expect(runs.map(({ id }) => id)).toEqual([...days(0, 10), ...days(49, 2), ...days(69, 31)]);
  expect(readRunHistory(reports, (all) => all.slice(20, 21)).runs.map(({ id }) => id)).toContain(idOf(20));
  // Size and time stay, so that only a read would notice.
  writeFileSync(pathOf(20), Buffer.alloc(readFileSync(pathOf(20)).length));
  utimesSync(pathOf(20), 21, 21);
  write(100, 0);
  expect(readRunHistory(reports).unreadable).toEqual([]);
  writeFileSync(join(reports, '.history.json'), '{"holdfast');
  expect(readRunHistory(reports).unreadable).toEqual([expect.stringContaining(idOf(20))]);
});

test('a reference that is judged again counts with its new values', () => {
  const { reports, results, write } = reportsFolder();
  for (let day = 0; day < 50; day += 1) write(day, day === 12 ? 0 : 40_000);
  saveReferenceRuns(reports, readRunHistory(reports).runs);
  write(12, 200_000);
  expect(outcomeOf(readRunHistory(reports).runs)).toEqual(outcomeOf([...results.values()].map(toTrendRun)));
});

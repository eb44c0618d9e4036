import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { EVERY_SCENARIO, SUITES } from '../../../scenarios/suites.ts';
import { UsageError } from '../../util/errors.ts';
import { scenariosOfShard, estimatedScenarioSeconds } from './shards.ts';

const allShards = (scenarios: readonly string[], total: number): (readonly string[])[] =>
  Array.from({ length: total }, (_, index) => scenariosOfShard(scenarios, { current: index + 1, total }));

/** A selection of scenarios in any order, some of them unknown to the table of durations. */
const selection = fc
  .uniqueArray(fc.constantFrom(...EVERY_SCENARIO, './chaos/mine.scenario.ts', './chaos/ours.scenario.yaml'), {
    minLength: 1,
  })
  .chain((scenarios) =>
    fc.record({ scenarios: fc.constant(scenarios), total: fc.integer({ min: 1, max: scenarios.length }) }),
  );

describe('shards', () => {
  test('contain each scenario once, in the order of the selection, and none is empty', async () => {
    await fc.assert(
      fc.property(selection, ({ scenarios, total }) => {
        const shards = allShards(scenarios, total);
        expect(shards.flat().toSorted()).toEqual(scenarios.toSorted());
        for (const shard of shards) {
          expect(shard).not.toEqual([]);
          expect(shard).toEqual(scenarios.filter((scenario) => shard.includes(scenario)));
        }
      }),
    );
  });

  test('differ by at most the longest scenario', async () => {
    await fc.assert(
      fc.property(selection, ({ scenarios, total }) => {
        const seconds = allShards(scenarios, total).map(secondsOfAll);
        const longest = Math.max(...scenarios.map(estimatedScenarioSeconds));
        expect(Math.max(...seconds) - Math.min(...seconds)).toBeLessThanOrEqual(longest);
      }),
    );
  });

  test.each([2, 3, 4, 6, 8])('of the suite nightly take about the same time: %i shards', (total) => {
    const seconds = allShards(SUITES['nightly'] ?? [], total).map(secondsOfAll);
    expect(Math.max(...seconds) / Math.min(...seconds)).toBeLessThanOrEqual(1.25);
  });

  test('cannot outnumber the scenarios', () => {
    expect(() => scenariosOfShard(['soak', 'heal-logapi'], { current: 1, total: 3 })).toThrow(UsageError);
  });
});

function secondsOfAll(scenarios: readonly string[]): number {
  return scenarios.reduce((sum, scenario) => sum + estimatedScenarioSeconds(scenario), 0);
}

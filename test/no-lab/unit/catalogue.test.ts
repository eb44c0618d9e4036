// Each fault is tried by a scenario: otherwise it is in no report, and can stop working unnoticed.
import { expect, test } from 'vitest';
import { loadScenario, builtInScenarioNames } from '../../../harness/scenario/files.ts';
import { UNDOABLE_FAULTS } from '../../support/undoable-faults.ts';

test('every fault is used by a scenario', { timeout: 120_000 }, async () => {
  const definitions = await Promise.all(builtInScenarioNames().map(loadScenario));
  const used = new Set(definitions.flatMap(({ faults }) => Object.values(faults).map(({ fault }) => fault)));
  const unused = UNDOABLE_FAULTS.map(({ name }) => name).filter((name) => !used.has(name as never));
  expect(unused).toEqual([]);
});

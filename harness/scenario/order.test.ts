import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { loadTopology } from '../config/read-topology.ts';
import { builtInScenarioNames } from './files.ts';
import { faultOrderOf } from './order.ts';

const { topology } = loadTopology();

test('a built-in scenario declares its order, unless it injects one fault once or is random', () => {
  const unordered = builtInScenarioNames().filter((name) => {
    const source = readFileSync(`scenarios/${name}.scenario.ts`, 'utf8');
    // The indentation shows whether the call is in a loop or a condition.
    const isOnce =
      source.match(/\binject\(/g)?.length === 1 && /^ {4}(const .* = )?await inject\(/m.test(source);
    return /\binject\b/.test(source) && !isOnce && !/^ {2}order:/m.test(source);
  });
  expect(unordered).toEqual(['soak']);
});

test.each([
  [[], 'the fault one is never injected'],
  [['one'], 'expected a list'],
  [[{ inject: 'one' }, { waitMs: -1 }], 'expected a list'],
])('the order %j is refused', (order, message) => {
  const faults = { one: { fault: 'freeze', target: 'master1' } } as const;
  expect(() => faultOrderOf({ faults, order: order as never }, topology)).toThrow(message);
});

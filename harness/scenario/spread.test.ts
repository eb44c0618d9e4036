import { expect, test } from 'vitest';
import type { LogapiPod } from '../measure/workload/logapi.ts';
import { selectSurplusPods } from './spread.ts';

const podsOn = (nodes: string, deleting = false): LogapiPod[] =>
  nodes.split(' ').map((node, index) => ({
    name: `${node}${index}`,
    node,
    version: 'v1',
    ready: true,
    deleting,
    restarts: 0,
    staysMs: 0,
  }));

test.each([
  ['a a a a a a', 'a b', 3],
  ['a a a b b b', 'a b c', 2],
  ['a a a a a b', 'a b', 0],
  ['a a a a a a', 'a', 0],
  ['a b', 'a b c', 0],
])('of pods on %s, with the workers %s, %i move', (nodes, workers, moved) => {
  expect(selectSurplusPods(podsOn(nodes), workers.split(' '))).toHaveLength(moved);
});

test('a pod that is being deleted does not count for its worker', () => {
  expect(selectSurplusPods([...podsOn('a a a a'), ...podsOn('b', true)], ['a', 'b'])).toHaveLength(2);
});

import { expect, test } from 'vitest';
import { chooseProbeNodes } from './probe-pods.ts';

const node = (name: string, labels: Readonly<Record<string, string>>, ready = 'True'): object => ({
  metadata: { name, labels },
  status: { conditions: [{ type: 'Ready', status: ready }] },
});
const zone = (name: string): Readonly<Record<string, string>> => ({ 'topology.kubernetes.io/zone': name });

test('probe pods run on workers in all zones first, and on no more than five nodes', () => {
  const nodes = [
    node('cp-1', { ...zone('a'), 'node-role.kubernetes.io/control-plane': '' }),
    node('a1', zone('a')),
    node('a2', zone('a')),
    node('a3', zone('a')),
    node('b1', zone('b')),
    node('c1', zone('c'), 'Unknown'),
  ];
  expect(chooseProbeNodes(nodes)).toEqual(['a1', 'b1', 'a2', 'a3', 'cp-1']);
  expect(chooseProbeNodes([...nodes, node('b2', zone('b'))])).toEqual(['a1', 'b1', 'a2', 'b2', 'a3']);
  expect(chooseProbeNodes(nodes.slice(0, 1))).toEqual(['cp-1']);
});

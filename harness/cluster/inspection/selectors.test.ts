import { expect, test } from 'vitest';
import { findSingleNodeWorkloads } from './selectors.ts';

const NODES = [
  { metadata: { name: 'a', labels: { role: 'edge', disk: 'ssd' } } },
  { metadata: { name: 'b', labels: { role: 'edge' } } },
  { metadata: { name: 'c' } },
];
const anyOf = (...requirements: readonly string[]) => {
  const nodeSelectorTerms = requirements
    .map((text) => text.split(' '))
    .map(([key = '', operator = '', ...values]) => ({ matchExpressions: [{ key, operator, values }] }));
  return {
    affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
  };
};

test.each([
  [{ nodeSelector: { role: 'worker' } }, true],
  [{ nodeSelector: { 'kubernetes.io/hostname': 'w' } }, undefined],
  [{ nodeName: 'w' }, undefined],
])('a second node like the only one fits %j: %s', (pod, expected) => {
  const worker = { metadata: { name: 'w', labels: { role: 'worker', 'kubernetes.io/hostname': 'w' } } };
  const workload = { kind: 'Deployment', metadata: {}, replicas: 2, pod: { containers: [], ...pod } };
  const found = findSingleNodeWorkloads([workload], [...NODES, worker]);
  expect(found.map(({ fitsSimilarNode }) => fitsSimilarNode)).toEqual([expected]);
});

test.each([
  [[], 'shop', 2, {}],
  [['b'], 'shop', 2, { nodeName: 'b' }],
  [[], 'shop', 1, { nodeName: 'b' }],
  [['b'], 'kube-system', 1, { nodeName: 'b' }],
  [[], 'kube-system', 0, { nodeName: 'b' }],
  [['a'], 'shop', 2, { nodeSelector: { disk: 'ssd' } }],
  [[], 'shop', 2, { nodeSelector: { role: 'edge' } }],
  [['c'], 'shop', 2, anyOf('role NotIn edge')],
  [['b'], 'shop', 2, { nodeSelector: { role: 'edge' }, ...anyOf('disk DoesNotExist') }],
  [[], 'shop', 2, anyOf('disk In ssd', 'role DoesNotExist')],
])('tied to %j: in %s, %i replicas with %j', (nodes, namespace, replicas, pod) => {
  const workload = { kind: 'Deployment', metadata: { namespace }, replicas, pod: { containers: [], ...pod } };
  expect(findSingleNodeWorkloads([workload], NODES).map(({ node }) => node)).toEqual(nodes);
});

import { expect, test } from 'vitest';
import { owningWorkloadOf } from './owners.ts';

test("a static pod is named without its node, also if the node's name occurs earlier in it", () => {
  const pod = { metadata: { name: 'kube-apiserver-a' }, spec: { nodeName: 'a' } };
  expect(owningWorkloadOf(pod)).toEqual(['Pod', 'kube-apiserver']);
});

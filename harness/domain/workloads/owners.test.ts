import { expect, test } from 'vitest';
import { isApplicationPod, owningWorkloadOf } from './owners.ts';

test("a static pod is named without its node, also if the node's name occurs earlier in it", () => {
  const pod = { metadata: { name: 'kube-apiserver-a' }, spec: { nodeName: 'a' } };
  expect(owningWorkloadOf(pod)).toEqual(['Pod', 'kube-apiserver']);
});

test("the API's balancer is no application, but an ingress with the same name is", () => {
  const ownedBy = (kind: string): Parameters<typeof isApplicationPod>[0] => ({
    metadata: {
      name: 'haproxy-cp-1',
      namespace: 'kube-system',
      ownerReferences: [{ kind, name: 'haproxy', controller: true }],
    },
    spec: { nodeName: 'cp-1', restartPolicy: 'Always' },
  });
  expect([ownedBy('Node'), ownedBy('DaemonSet')].map(isApplicationPod)).toEqual([false, true]);
});

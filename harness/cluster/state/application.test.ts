import { expect, test } from 'vitest';
import type { KubeApi } from '../../kube/client.ts';
import { unreadyWorkloads } from './application.ts';

const workload = (name: string, spec: object, status: object): object => ({
  metadata: { namespace: 'shop', name, generation: 2 },
  spec,
  status: { observedGeneration: 2, ...status },
});

const ITEMS: Readonly<Record<string, readonly object[]>> = {
  deployments: [
    workload('ready', { replicas: 2 }, { readyReplicas: 2 }),
    workload('off', { replicas: 0 }, {}),
    workload('changed', { replicas: 1 }, { readyReplicas: 1, observedGeneration: 1 }),
  ],
  statefulsets: [workload('db', { replicas: 3 }, {})],
  daemonsets: [workload('agent', {}, { desiredNumberScheduled: 2, numberReady: 1 })],
};

test('a workload is ready once its controller has seen it and all its pods are', async () => {
  const request = (_: string, path: string) => {
    const items = ITEMS[/(\w+)\?labelSelector=holdfast.purpose%3Dapplication/.exec(path)?.[1] ?? ''];
    return Promise.resolve({ status: 200, body: JSON.stringify({ items }) });
  };
  expect(await unreadyWorkloads({ request } as KubeApi)).toEqual([
    'deployments/shop/changed (1 of 1)',
    'statefulsets/shop/db (0 of 3)',
    'daemonsets/shop/agent (1 of 2)',
  ]);
});

import { expect, test } from 'vitest';
import { listingApi, podWith } from '../../../test/support/application.ts';
import { findUnreadyParts, listTerminatingPods } from './application.ts';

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

const unready = async (items: object): Promise<readonly string[]> =>
  (await findUnreadyParts(listingApi(items))).map(({ name, reason }) => `${name}: ${reason}`);

test('a workload is ready once its controller has seen it and all its pods are', async () => {
  expect(await unready(ITEMS)).toEqual([
    'Deployment shop/changed: its controller has not seen it',
    'StatefulSet shop/db: 0 of 3 pods are ready',
    'DaemonSet shop/agent: 1 of 2 pods are ready',
  ]);
});

test("a pod stands for its workload, and the lab's own pods do not count", async () => {
  const ownerReferences = [{ kind: 'StatefulSet', name: 'db', controller: true }];
  const pods = [
    podWith({ name: 'db-0', ownerReferences }, { running: {} }),
    podWith({ name: 'probe', namespace: 'holdfast' }, { running: {} }),
    podWith({ name: 'etcd-a', ownerReferences: [{ kind: 'Node' }] }, { running: {} }),
  ];
  expect(await unready({ pods, statefulsets: ITEMS['statefulsets'] })).toEqual([
    'shop/db-0: container main runs, but is not ready',
  ]);
});

test('an aggregated API must be available', async () => {
  const status = { conditions: [{ type: 'Available', status: 'False', message: 'no response' }] };
  const apiservices = [{ metadata: { name: 'v1.shop' }, spec: { service: {} }, status }];
  expect(await unready({ apiservices })).toEqual(['APIService v1.shop: no response']);
});

test('a deleted pod is terminating until shortly after its grace period', async () => {
  const pods = [
    { name: 'new' },
    { name: 'old', deletionTimestamp: '2027-01-05T08:00:30Z' },
    { name: 'stuck', deletionTimestamp: '2027-01-05T07:59:00Z' },
    { name: 'probe', namespace: 'holdfast', deletionTimestamp: '2027-01-05T08:00:30Z' },
  ].map((metadata) => podWith(metadata, { running: {} }));
  const nowMs = Date.parse('2027-01-05T08:00:00Z');
  expect(await listTerminatingPods(listingApi({ pods }), nowMs)).toEqual(['shop/old']);
});

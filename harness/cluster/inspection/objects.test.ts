import { expect, test } from 'vitest';
import type { KubeApi } from '../../kube/client.ts';
import { InspectionCoverage } from './coverage.ts';
import { findApiUsers, findPullingStaticPods, readWorkloads } from './objects.ts';

const SERVER = '192.0.2.11:6443';
const metadataOf = (name: string) => ({ name, namespace: 'kube-system' });
const workload = (name: string, spec: object, status = {}) => ({
  metadata: metadataOf(name),
  spec: {
    ...spec,
    template: { spec: { containers: [{ name, args: [SERVER], envFrom: [{ configMapRef: { name } }] }] } },
  },
  status,
});
const staticPod = (name: string, imagePullPolicy: string) => ({
  metadata: { ...metadataOf(name), ownerReferences: [{ kind: 'Node' }] },
  spec: { containers: [{ name, image: `${name}:latest`, imagePullPolicy }] },
});

const LISTS: Readonly<Record<string, readonly object[]>> = {
  deployments: [workload('running', { replicas: 1 }), workload('stopped', { replicas: 0 })],
  daemonsets: [
    workload('nowhere', {}, { observedGeneration: 1, desiredNumberScheduled: 0 }),
    workload('new', {}, { desiredNumberScheduled: 0 }),
  ],
  configmaps: ['running', 'stopped', 'unused'].map((name) => ({
    metadata: metadataOf(name),
    data: { server: SERVER },
  })),
  pods: [staticPod('haproxy', 'Always'), staticPod('keepalived', 'IfNotPresent')],
};
const API: KubeApi = {
  request: (_, path) =>
    Promise.resolve({
      status: 200,
      body: JSON.stringify({ items: LISTS[/(\w+)(\?|$)/.exec(path)?.[1] ?? ''] ?? [] }),
    }),
};

test('a workload that wants no pods is no client of the API, and neither is its ConfigMap', async () => {
  const coverage = new InspectionCoverage();
  const users = await findApiUsers(API, await readWorkloads(API, coverage), coverage);
  expect(users.flatMap(({ where, servers }) => (servers.includes(SERVER) ? where : [])).sort()).toEqual([
    'ConfigMap kube-system/running',
    'ConfigMap kube-system/unused',
    'DaemonSet kube-system/new',
    'Deployment kube-system/running',
  ]);
});

test('static pods that pull at each start are found', async () => {
  const workloads = await readWorkloads(API, new InspectionCoverage());
  expect(findPullingStaticPods(workloads)).toEqual([{ name: 'haproxy', image: 'haproxy:latest' }]);
});

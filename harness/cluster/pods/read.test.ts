import type * as k8s from '@kubernetes/client-node';
import { expect, test } from 'vitest';
import type { KubeApi } from '../../kube/client.ts';
import { valueIfRead } from '../../domain/snapshot.ts';
import { NodesByAddress } from './addresses.ts';
import { readPods } from './read.ts';
import { readRoutes } from './routes.ts';
import { inlineVolumesOf } from './volumes.ts';

const NODES = new NodesByAddress([
  { name: 'w-1', addresses: ['192.0.2.1', '2001:db8::1'] },
  { name: 'w-2', addresses: ['192.0.2.2'] },
]);

/** Lists these objects for the paths that end in their keys, and nothing for other paths. A number is an HTTP status. */
function apiWith(lists: Readonly<Record<string, readonly object[] | number>>): KubeApi {
  const request = (_: string, path: string) => {
    const items = lists[/\w+(?=\?|$)/.exec(path)?.[0] ?? ''] ?? [];
    const status = typeof items === 'number' ? items : 200;
    return Promise.resolve({ status, body: JSON.stringify({ items }) });
  };
  return { request };
}

test.each<[Partial<k8s.V1Volume>, object[]]>([
  [{ nfs: { server: 'w-2', path: '/' } }, [{ servedBy: ['w-2'] }]],
  [{ nfs: { server: '2001:db8::1', path: '/' } }, [{ servedBy: ['w-1'] }]],
  [{ nfs: { server: '192.0.2.11', path: '/' } }, []],
  [{ cephfs: { monitors: ['[2001:db8::1]:6789', '192.0.2.2:6789'] } }, [{ servedBy: ['w-1', 'w-2'] }]],
  [{ iscsi: { targetPortal: '192.0.2.1:3260', portals: ['192.0.2.9'], iqn: '', lun: 0 } }, []],
  [{ csi: { driver: 'smb', volumeAttributes: { source: '//192.0.2.2/share' } } }, [{ servedBy: ['w-2'] }]],
  [{ hostPath: { path: '/var/lib/mysql' } }, [{ hostPath: '/var/lib/mysql' }]],
  [{ hostPath: { path: '/var/lib/mysql' }, name: 'read-only' }, []],
  [{ hostPath: { path: '/var/lib/kubelet/pods' } }, []],
  [{ hostPath: { path: '/library' } }, [{ hostPath: '/library' }]],
])('the volume %j', (volume, facts) => {
  const volumeMounts = [
    { name: 'data', mountPath: '/a' },
    { name: 'read-only', mountPath: '/b', readOnly: true },
  ];
  const spec = { containers: [{ name: 'main', volumeMounts }], volumes: [{ name: 'data', ...volume }] };
  expect(inlineVolumesOf(spec, NODES)).toEqual(facts);
});

test("an operator's pods and budgets count, and so does a Deployment without pods", async () => {
  const pod = (kind: string, restartPolicy: string, creationTimestamp = new Date()) => ({
    metadata: {
      namespace: 'a',
      name: kind,
      creationTimestamp,
      ownerReferences: [{ kind, name: kind, controller: true }],
    },
    spec: { restartPolicy, containers: [] },
  });
  const selector = { matchLabels: { 'strimzi.io/cluster': 'orders' } };
  const status = { observedGeneration: 1, desiredHealthy: 2, disruptionsAllowed: 1 };
  const api = apiWith({
    pods: [
      pod('Job', 'Never'),
      pod('Pod', 'Never'),
      pod('VM', 'Never'),
      pod('PodSet', 'Always', new Date(0)),
    ],
    deployments: [0, 2].map((replicas) => ({
      metadata: { namespace: 'a', name: `d${replicas}` },
      spec: { replicas, template: {} },
    })),
    poddisruptionbudgets: [1, 2].map((generation) => ({
      metadata: { generation },
      spec: { selector },
      status,
    })),
  });
  const { workloads = [], budgets } = valueIfRead(await readPods(api, undefined, [])) ?? {};
  expect(
    workloads.map(({ name, isIgnored, wanted, pods }) => [name, isIgnored, wanted, pods[0]?.isLongUnready]),
  ).toEqual([
    ['a/Job', true, undefined, undefined],
    ['a/Pod', true, undefined, undefined],
    ['a/VM', undefined, undefined, undefined],
    ['a/PodSet', undefined, 1, true],
    ['a/d2', undefined, 2, undefined],
  ]);
  expect(workloads[1]).toMatchObject({ isOwnedByPod: true, runsOnce: true });
  expect(budgets).toMatchObject([{ disruptionsAllowed: 1 }, { disruptionsAllowed: 0 }]);
});

test('a Service has the endpoints that serve, also on a release without EndpointSlices', async () => {
  const metadata = { namespace: 'a', name: 'db', labels: { 'kubernetes.io/service-name': 'db' } };
  const services = [{ metadata, spec: { externalIPs: ['192.0.2.2'] } }];
  const endpoints = [{}, { ready: true, serving: false }, { serving: true, terminating: true }].map(
    (conditions) => ({
      addresses: ['192.0.2.1'],
      conditions,
    }),
  );
  const sliced = apiWith({ services, endpointslices: [{ metadata, endpoints }] });
  const old = apiWith({
    services,
    endpointslices: 404,
    endpoints: [{ metadata, subsets: [{ addresses: [{ ip: '192.0.2.1' }] }] }],
  });
  for (const api of [sliced, old])
    expect(await readRoutes(api, NODES)).toMatchObject({
      services: [{ name: 'a/db', endpoints: [{ node: 'w-1' }], exposedBy: ['w-2'] }],
    });
  expect(await readRoutes(apiWith({ services: 403 }), NODES)).toHaveProperty('unread');
});

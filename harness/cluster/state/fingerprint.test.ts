import { expect, test } from 'vitest';
import { STACKED } from '../../../test/fixtures/runs/found-topology.ts';
import { fakeLab } from '../../../test/support/hosts/fake-lab.ts';
import type { Cluster } from '../cluster.ts';
import { takeFingerprint } from './fingerprint.ts';

const NODES = [
  { metadata: { name: 'cp-1' }, spec: {}, status: { conditions: [{ type: 'Ready', status: 'True' }] } },
  {
    metadata: { name: 'cp-2' },
    spec: {
      unschedulable: true,
      taints: [
        { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' },
        { key: 'team', value: 'db', effect: 'NoSchedule' },
      ],
    },
  },
];

/** @param failures how often the API does not answer at first */
function attachedCluster(failures = 0): Cluster {
  const lab = fakeLab(STACKED);
  for (const host of lab.hosts) host.when('sh -s', { stdout: '@@ boot\n1 (init) S 0\nabc\n' });
  let asked = 0;
  return {
    testbed: lab,
    topology: STACKED,
    request: () => Promise.resolve({ status: 200, body: JSON.stringify({ items: NODES }), host: 'cp-1' }),
    controlPlanePods: () =>
      (asked += 1) <= failures
        ? Promise.reject(new Error('no apiserver answered'))
        : Promise.resolve({ ready: ['kube-system/kube-apiserver-cp-1'], notReady: [] }),
    etcdHealthy: () => Promise.resolve([]),
    dnsReplicas: () => Promise.resolve(undefined),
  } as unknown as Cluster;
}

test('the fingerprint of an attached cluster contains its cordoned nodes and no workload', async () => {
  const { parts, lives } = await takeFingerprint(attachedCluster());
  expect(Object.keys(lives)).toEqual(STACKED.hosts.map(({ name }) => name));
  expect(parts).toMatchObject({
    'cp-1 manifests': '',
    'cluster control-plane pods Ready': 'kube-system/kube-apiserver-cp-1',
    'cluster nodes Ready': 'cp-1',
    'cluster objects of faults': expect.stringContaining('clusterrolebindings/cp-1') as string,
    'cluster nodes cordoned or tainted': 'cp-2 cordoned\ncp-2 team=db:NoSchedule',
  });
  expect(parts).not.toHaveProperty('cluster logapi replicas');
});

test('an API that fails twice gives the same fingerprint', async () => {
  expect(await takeFingerprint(attachedCluster(2))).toEqual(await takeFingerprint(attachedCluster()));
});

test('a list of objects that fails does not count as empty', async () => {
  const objectsWith = async (status: number): Promise<string | undefined> => {
    const request = (_: string, path: string): Promise<object> =>
      Promise.resolve({ status: path.includes('clusterrolebindings') ? status : 200, body: '{"items": []}' });
    const { parts } = await takeFingerprint(Object.assign(attachedCluster(), { request }));
    return parts['cluster objects of faults'];
  };
  await expect(objectsWith(500)).rejects.toThrow('HTTP 500');
  expect(await objectsWith(403)).toContain('clusterrolebindings: not checked');
  expect(await objectsWith(404)).toBe('');
});

test('an API that keeps failing is an error', async () => {
  await expect(takeFingerprint(attachedCluster(3))).rejects.toThrow('no apiserver answered');
});

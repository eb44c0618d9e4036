// Queries an API server with a real TLS connection.
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:https';
import { type AddressInfo, connect, createServer as createTcpServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { FOUND, STACKED } from '../../test/fixtures/runs/found-topology.ts';
import { fakeLab } from '../../test/support/hosts/fake-lab.ts';
import { makeCertificate } from '../../test/support/probes/scripted-servers.ts';
import { Cluster } from '../cluster/cluster.ts';
import { scaleTimeout } from '../util/timeout-scale.ts';
import { sleepFor } from '../util/wait.ts';
import { KubeClient } from './client.ts';

const node = (name: string, status: string): object => ({
  metadata: { name },
  status: { conditions: [{ type: 'Ready', status }] },
});
const ANSWERS: Readonly<Record<string, object>> = {
  '/api/v1/nodes?limit=250': { items: [node('cp-1', 'True')], metadata: { continue: 'a b' } },
  '/api/v1/nodes?continue=a+b&limit=250': { items: [node('cp-2', 'Unknown')], metadata: {} },
  '/api/v1/namespaces/kube-system/pods?fieldSelector=spec.nodeName%3Dcp-1&limit=250': {
    items: [
      {
        metadata: { name: 'kube-apiserver-cp-1' },
        status: {
          conditions: [{ type: 'Ready', status: 'True' }],
          containerStatuses: [{ containerID: 'containerd://e0a3' }],
        },
      },
    ],
  },
  '/apis/apps/v1/namespaces/default/deployments/logapi': {
    spec: { replicas: 6 },
    status: { availableReplicas: 5 },
  },
  '/apis/apps/v1/namespaces/kube-system/deployments?labelSelector=k8s-app%3Dkube-dns': {
    items: [{ spec: { replicas: 3 }, status: { availableReplicas: 2 } }],
  },
  // The Deployment does not know yet that only one is ready.
  '/api/v1/namespaces/kube-system/pods?labelSelector=k8s-app%3Dkube-dns&limit=250': {
    items: ['True', 'False', 'False'].map((status) => node('kube-dns', status)),
  },
  '/apis/apps/v1/namespaces/kube-system/daemonsets?labelSelector=k8s-app%3Dkube-dns': { items: [] },
  '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kube-scheduler': {
    spec: { holderIdentity: 'cp-2_1234' },
  },
};

async function clusterWithApi(): Promise<{ cluster: Cluster; requests: string[]; dialled: string[] }> {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-api-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [server, client] = [await makeCertificate(folder, 'api'), await makeCertificate(folder, 'admin')];
  const requests: string[] = [];
  const options = { ...server, ca: [client.cert], requestCert: true, rejectUnauthorized: true };
  const api = createServer(options, (request, response) => {
    const { method = '', url = '' } = request;
    requests.push(`${method} ${url}`);
    request.resume();
    const isEmpty = url.includes('kube-system/pods');
    const isBusy = url === '/busy' && requests.filter((one) => one.endsWith(url)).length === 1;
    if (isBusy) response.setHeader('retry-after', '1');
    response.statusCode = isBusy ? 429 : url in ANSWERS || isEmpty ? 200 : 404;
    response.end(JSON.stringify(ANSWERS[url] ?? (isEmpty ? { items: [] } : { kind: 'Status' })));
  });
  await new Promise<void>((resolve) => api.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => {
    api.closeAllConnections();
    api.close();
  });
  // The first master does not answer.
  const hosts = STACKED.hosts.map((host) =>
    host.name === 'cp-1' ? host : { ...host, address: '127.0.0.1' },
  );
  const { port } = api.address() as AddressInfo;
  const lab = fakeLab({ ...STACKED, hosts, cluster: { ...FOUND, apiPort: port } });
  const dialled: string[] = [];
  lab.observer.dial = (address) => {
    dialled.push(address);
    return address === '127.0.0.1'
      ? Promise.resolve(connect(port, address))
      : Promise.reject(new Error('no route'));
  };
  const base64 = (pem: string): string => Buffer.from(pem).toString('base64');
  const adminConf = {
    contexts: [{ name: 'c', context: { cluster: 'k', user: 'u' } }],
    'current-context': 'c',
    clusters: [
      { name: 'k', cluster: { server: 'https://x', 'certificate-authority-data': base64(server.cert) } },
    ],
    users: [
      {
        name: 'u',
        user: { 'client-certificate-data': base64(client.cert), 'client-key-data': base64(client.key) },
      },
    ],
  };
  lab.host('cp-2').when("sh -c 'cat ", { stdout: JSON.stringify(adminConf) });
  for (const host of lab.hosts) host.when('uname -n', { stdout: `${host.name}\n` });
  const cluster = await Cluster.attach(lab);
  onTestFinished(() => cluster.close());
  return { cluster, requests, dialled };
}

test('a request waits for a busy apiserver as long as that asks', async () => {
  const { cluster, requests } = await clusterWithApi();
  const startedMs = performance.now();
  expect(await cluster.request('GET', '/busy')).toMatchObject({ status: 404 });
  expect(performance.now() - startedMs).toBeGreaterThanOrEqual(990);
  expect(requests).toEqual(['GET /busy', 'GET /busy']);
});

test(
  'an inspection gets its answer over connections that open too slowly for polling',
  { tags: ['night'] },
  async () => {
    const { cluster } = await clusterWithApi();
    const { observer } = cluster.testbed;
    const dial = observer.dial.bind(observer);
    observer.dial = async (address, port) => {
      if (address === '127.0.0.1') await sleepFor(scaleTimeout(3_500));
      return dial(address, port);
    };
    await Promise.all([
      expect(cluster.request('GET', '/polled')).rejects.toThrow('no apiserver answered'),
      expect(cluster.patient.request('GET', '/inspected')).resolves.toMatchObject({ status: 404 }),
    ]);
  },
);

test('a request without an answer is named in the error', async () => {
  const silent = createTcpServer().listen(0, '127.0.0.1');
  onTestFinished(() => void silent.close());
  await once(silent, 'listening');
  const { port } = silent.address() as AddressInfo;
  const client = new KubeClient({ url: `https://127.0.0.1:${port}`, client: {}, timeoutMs: 100 });
  await expect(client.request('GET', '/version')).rejects.toThrow(
    'GET /version: no answer from 127.0.0.1 within 100 ms',
  );
});

test('connections that are still opening count for the limit', async () => {
  let accepted = 0;
  const silent = createTcpServer(() => (accepted += 1)).listen(0, '127.0.0.1');
  onTestFinished(() => void silent.close());
  await once(silent, 'listening');
  const { port } = silent.address() as AddressInfo;
  const client = new KubeClient({
    url: `https://127.0.0.1:${port}`,
    client: {},
    sockets: 2,
    timeoutMs: 1_000,
  });
  const requests = Promise.allSettled(Array.from({ length: 6 }, () => client.request('GET', '/version')));
  await once(silent, 'connection');
  await sleepFor(300);
  expect(accepted).toBe(2);
  await requests;
});

test('a connection is used again, but not after a pause in which it may have died', async () => {
  const { cluster, dialled } = await clusterWithApi();
  const connections = (): number => dialled.filter((address) => address === '127.0.0.1').length;
  await cluster.request('GET', '/first');
  await cluster.request('GET', '/second');
  expect(connections()).toBe(1);
  await sleepFor(4_500);
  await cluster.request('GET', '/third');
  expect(connections()).toBe(2);
});

test('the state of a cluster comes from the first apiserver that answers', async () => {
  const { cluster, requests } = await clusterWithApi();
  expect(await cluster.nodeStates()).toEqual({ ready: ['cp-1'], notReady: ['cp-2'] });
  const pods = await cluster.controlPlanePods();
  expect(pods.ready).toEqual(['kube-system/kube-apiserver-cp-1']);
  expect(pods.containers).toContainEqual(
    expect.objectContaining({ pod: 'kube-system/kube-apiserver-cp-1', host: 'cp-1', ids: ['e0a3'] }),
  );
  expect(await cluster.logapiReplicas()).toEqual({ wanted: 6, available: 5 });
  expect(await cluster.dnsReplicas()).toEqual({ wanted: 3, available: 1 });
  expect(await cluster.leaseHolder('kube-scheduler')).toBe('cp-2');
  await expect(cluster.leaseHolder('other')).rejects.toThrow('no lease other');
  expect(await cluster.serviceAddress('default', 'missing')).toBeUndefined();
  expect(await cluster.request('DELETE', '/api/v1/nodes/n')).toMatchObject({ status: 404, host: 'cp-2' });
  expect(requests.at(-1)).toBe('DELETE /api/v1/nodes/n');
});

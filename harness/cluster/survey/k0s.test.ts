// A cluster of k0s, as its processes and files describe it: three controllers that are no nodes, a VIP of its own, and two workers.
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:https';
import { type AddressInfo, connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { FakeHost } from '../../../test/support/hosts/fake-host.ts';
import { makeCertificate } from '../../../test/support/probes/scripted-servers.ts';
import { kubernetesNodeHosts } from '../../domain/description.ts';
import { missingRequirement } from '../../domain/facts.ts';
import { discoverCluster } from './discover.ts';
import { describeClusterLimitations } from './limitations.ts';

const VIP = '10.10.110.100';
const PKI = '/var/lib/k0s/pki';
const CONF = `vrrp_instance k0s-vip-0 {
    state BACKUP
    interface eth0
    virtual_router_id 77
    priority 200
    advert_int 1
    virtual_ipaddress {
        ${VIP}/32
    }
}
`;

const PROCESSES = {
  'kube-apiserver': [
    '/usr/local/bin/kube-apiserver',
    '--secure-port=6443',
    '--advertise-address=127.0.0.1',
    `--tls-cert-file=${PKI}/server.crt`,
    '--etcd-servers=https://127.0.0.1:2379',
    `--etcd-cafile=${PKI}/etcd/ca.crt`,
    `--etcd-certfile=${PKI}/apiserver-etcd-client.crt`,
    `--etcd-keyfile=${PKI}/apiserver-etcd-client.key`,
    '--service-cluster-ip-range=10.96.0.0/12',
  ],
  'kube-controller-manager': ['/usr/local/bin/kube-controller-manager', '--cluster-cidr=10.244.0.0/16'],
  'kube-scheduler': ['/usr/local/bin/kube-scheduler'],
  etcd: ['/usr/bin/etcd', '--data-dir=/var/lib/k0s/etcd'],
  keepalived: ['/usr/sbin/keepalived', '--use-file', '/run/k0s/keepalived.conf'],
};

function surveyOf(name: string, address: string, isController: boolean): string {
  const processes = isController ? PROCESSES : { kubelet: ['/usr/bin/kubelet'], containerd: ['containerd'] };
  const sections: Readonly<Record<string, string>> = {
    hostname: name,
    root: '0',
    addresses: `${address}/24`,
    units: isController ? 'k0scontroller' : 'k0sworker',
    ...Object.fromEntries(
      Object.entries(processes).map(([key, words]) => [`process ${key}`, words.join('\n')]),
    ),
    ...(isController && {
      'environment etcd': `ETCD_NAME=${name}`,
      redirects: `-A PREROUTING -d ${VIP}/32 -p tcp -m tcp --dport 6443 -j REDIRECT --to-ports 6444`,
      server: 'https://localhost:6443',
      'keepalived /run/k0s/keepalived.conf': CONF,
    }),
    timers: 'yes',
  };
  return Object.entries(sections)
    .map(([title, text]) => `@@ ${title}\n${text}\n`)
    .join('');
}

const verbs = ['get', 'list', 'watch', 'create', 'update', 'delete', 'deletecollection'];
const resources = (...names: readonly string[]): object => ({
  resources: names.map((name) => ({ name, verbs })),
});
const lease = { spec: { leaseDurationSeconds: 15 } };
const LEASES = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases';
const node = (name: string, address: string): object => ({
  metadata: { name },
  status: {
    addresses: [{ type: 'InternalIP', address }],
    nodeInfo: { containerRuntimeVersion: 'containerd://2.1.9' },
  },
});
const ANSWERS: Readonly<Record<string, object>> = {
  '/version': { gitVersion: 'v1.34.3+k0s' },
  '/api/v1': resources('namespaces', 'configmaps', 'nodes', 'pods', 'services'),
  '/apis/apps/v1': resources('deployments', 'daemonsets'),
  '/apis/coordination.k8s.io/v1': resources('leases'),
  '/api/v1/nodes?limit=250': {
    items: [node('worker-1', '10.10.110.21'), node('worker-2', '10.10.110.22')],
    metadata: {},
  },
  [`${LEASES}/kube-controller-manager`]: lease,
  [`${LEASES}/kube-scheduler`]: lease,
};

/** An observer whose connections all lead to an apiserver, and the kubeconfig for it. */
async function apiserver(): Promise<{ readonly observer: FakeHost; readonly kubeconfig: string }> {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-k0s-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const { cert, key } = await makeCertificate(folder, 'api');
  const api = createServer({ cert, key }, ({ url = '' }, response) => {
    response.statusCode = url in ANSWERS ? 200 : 404;
    response.end(JSON.stringify(ANSWERS[url] ?? {}));
  });
  await new Promise<void>((resolve) => api.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void api.close());
  const { port } = api.address() as AddressInfo;
  const observer = new FakeHost('jump', '10.10.110.5').when('curl', { stdout: '401' });
  observer.dial = () => Promise.resolve(connect(port, '127.0.0.1'));
  const [ca, own] = [cert, key].map((pem) => Buffer.from(pem).toString('base64'));
  const kubeconfig = JSON.stringify({
    'current-context': 'Default',
    contexts: [{ name: 'Default', context: { cluster: 'local', user: 'user' } }],
    clusters: [
      { name: 'local', cluster: { server: 'https://localhost:6443', 'certificate-authority-data': ca } },
    ],
    users: [{ name: 'user', user: { 'client-certificate-data': ca, 'client-key-data': own } }],
  });
  return { observer, kubeconfig };
}

const ADDRESSES = {
  ...{ 'cp-a': '10.10.110.11', 'cp-b': '10.10.110.12', 'cp-c': '10.10.110.13' },
  ...{ 'worker-1': '10.10.110.21', 'worker-2': '10.10.110.22' },
};

test('a cluster of k0s is discovered with its own VIP, and controllers that are no nodes', async () => {
  const { observer, kubeconfig } = await apiserver();
  const hosts = Object.entries(ADDRESSES).map(([name, address]) =>
    new FakeHost(name, address)
      .when('sh -s', { stdout: surveyOf(name, address, name.startsWith('cp')) })
      .when("sh -c 'cat ", { stdout: kubeconfig })
      .when("sh -c 'getent", { stdout: '127.0.0.1 STREAM localhost\n' })
      .when('test -r', { exitCode: 0 }),
  );
  const entries = hosts.map(({ name, address }) => ({
    name,
    address,
    ssh: {},
    power: { off: 'a', on: 'b' },
  }));
  const found = await discoverCluster(
    { name: 'k0s', hosts: entries, observer: { name: 'jump' } },
    hosts,
    observer,
  );
  const { topology } = found;
  expect(topology.vip).toEqual({ address: VIP, prefixLength: 32 });
  expect(topology.hosts[0]).toMatchObject({
    ...{ name: 'cp-a', roles: ['master', 'etcd'], priority: 200, isNode: false, etcdName: 'cp-a' },
    ...{ etcdDataDir: '/var/lib/k0s/etcd', apiserverCertificate: `${PKI}/server.crt` },
  });
  expect(kubernetesNodeHosts(topology).map(({ name }) => name)).toEqual(['worker-1', 'worker-2']);
  expect(topology.cluster).toMatchObject({
    distribution: 'k0s',
    health: 'authenticated',
    vip: { by: 'keepalived', conf: '/run/k0s/keepalived.conf' },
    balancer: { noticeMs: 25_000, from: 'the source of k0s' },
    etcd: { localUrl: 'https://127.0.0.1:2379', servers: { 'cp-a': ['cp-a'], 'cp-b': ['cp-b'] } },
    unknown: [],
  });
  // Its proxy sends clients of the VIP to any apiserver.
  expect(missingRequirement(topology, ['vip apiserver'])).toContain('a load balancer behind the VIP');
  expect(describeClusterLimitations(found)[0]).toContain('No deployment logapi');
});

import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import {
  apiserverManifest,
  type ClusterToCopy,
  clusterToCopy,
  type HostToCopy,
  hostToCopy,
  sourceOf,
} from '../../../test/support/cluster-to-copy.ts';
import { loadTopology } from '../../config/read-topology.ts';
import type { DescribedTopology } from '../../domain/topology/topology.ts';
import { UsageError } from '../../util/errors.ts';
import { copyCluster, requireKubeadmCluster } from './copy-cluster.ts';
import { writeCopy } from './lab-folder.ts';

const root = mkdtempSync(join(tmpdir(), 'copy-'));
afterAll(() => rmSync(root, { recursive: true }));

interface Copied {
  readonly folder: string;
  readonly files: Readonly<Record<string, string>>;
  readonly notes: string;
  readonly topology: DescribedTopology;
}

/** Every copy must be a valid lab, and must not contain the word that all secrets of these tests have. */
async function copy(
  change: (cluster: ClusterToCopy, masters: readonly HostToCopy[]) => void = () => undefined,
): Promise<Copied> {
  const cluster = clusterToCopy();
  change(cluster, cluster.hosts.slice(0, 3));
  const { files, notes } = await copyCluster(sourceOf(cluster));
  expect(JSON.stringify(files)).not.toContain('hunter');
  const folder = mkdtempSync(join(root, 'lab-'));
  writeCopy(folder, files);
  const { topology } = loadTopology(join(folder, 'lab.yaml'), 'lab');
  return {
    folder,
    topology,
    notes: notes.join('\n'),
    files: Object.fromEntries(files.map(({ path, text }) => [path, text])),
  };
}

function runs(host: HostToCopy, ...words: readonly [string, ...string[]]): void {
  const unit = {
    isActive: true,
    isEnabled: false,
    restart: 'no',
    path: `/usr/lib/systemd/system/${words[0]}.service`,
    dropIns: [],
  };
  const { units, commandLines } = host.facts;
  host.facts = {
    ...host.facts,
    isDebian: false,
    units: { ...units, [words[0]]: unit },
    commandLines: { ...commandLines, [words[0]]: words },
  };
}

test('equal files go to the folder of their role, with their modes, and two workers come from different zones', async () => {
  const { files, folder, topology, notes } = await copy((cluster) => {
    cluster.hosts = cluster.hosts.map((host) => ({ ...host, zone: host.name.endsWith('3') ? 'b' : 'a' }));
  });
  expect(Object.keys(files)).toEqual([
    'files/masters/etc/keepalived/check.sh',
    ...[1, 2, 3].map((number) => `files/cp-${number}/etc/keepalived/keepalived.conf`),
    'kubeadm.yaml',
    'lab.yaml',
  ]);
  expect(statSync(join(folder, 'files/masters/etc/keepalived/check.sh')).mode & 0o777).toBe(0o750);
  expect(topology.hosts.slice(2)).toMatchObject([
    { name: 'cp-3', address: '10.1.0.13', roles: ['master', 'etcd'], priority: 187, interface: 'ens3' },
    { name: 'worker-1', zone: 'a' },
    { name: 'worker-3', zone: 'b' },
  ]);
  expect(notes).not.toContain('Review');
  expect(notes).toContain('1 worker: worker-2');
  expect(files['lab.yaml']).toContain('#   - 1 worker: worker-2');
});

test('includes and scripts are followed, but data that a script reads is not', async () => {
  const { files, notes } = await copy((_, masters) => {
    for (const { files: own } of masters) {
      own['/etc/keepalived/keepalived.conf'] += 'include conf.d/*.conf\n';
      own['/etc/keepalived/conf.d/more.conf'] =
        'global_defs {\n script_user checker\n startup_script /opt/alert.sh\n}\n';
      own['/etc/keepalived/check.sh'] =
        '#!/bin/sh\n. /etc/keepalived/settings\ncurl -u "ann:$P" -d "$(cat /etc/word)" $URL\n';
      own['/etc/keepalived/settings'] = 'P=hunter2\nURL=localhost\n';
      own['/etc/word'] = 'hunter3';
      own['/opt/alert.sh'] = '#!/bin/sh\nmailer login ann hunter4\n';
    }
  });
  expect(files['files/masters/etc/keepalived/settings']).toBe('P=masked2\nURL=localhost\n');
  expect(files['files/masters/opt/alert.sh']).toContain('did not copy');
  expect(files['files/masters/etc/sysusers.d/copy.conf']).toBe('u checker -\n');
  expect(notes).toMatch(/cp-1, cp-2, cp-3: \/etc\/word, because.*\/opt\/alert.sh, because line 2/s);
});

test('a line that is not known to be harmless is named, and the lab waits for it', async () => {
  const copying = copy((_, masters) => {
    for (const { files } of masters) files['/etc/keepalived/check.sh'] = '#!/bin/sh\nnotify ann hunter\n';
  });
  await expect(copying).rejects.toThrow('files/masters/etc/keepalived/check.sh:2: found FILL_IN');
});

test("HAProxy keeps its checks, its unit and its servers' names, but no certificate", async () => {
  const { files, topology } = await copy((_, masters) => {
    for (const host of masters) {
      runs(host, 'haproxy', '-f', '/etc/haproxy/haproxy.cfg', '-f', '/etc/haproxy/conf.d');
      host.names = { 'one.example.com': '10.1.0.11', 'unused.example.com': '10.1.0.12' };
      host.files['/usr/lib/systemd/system/haproxy.service'] = '[Service]\nExecStart=/opt/sbin/haproxy -Ws\n';
      host.files['/etc/haproxy/conf.d/stats.cfg'] = 'listen stats\n bind :9000 ssl crt /etc/haproxy/stats\n';
      host.files['/etc/haproxy/stats'] = 'hunter';
      host.files['/etc/haproxy/haproxy.cfg'] =
        'listen api\n bind :8443\n server one one.example.com:6443 check inter 7s verify required ca-file /ca\n';
    }
  });
  expect(files).toMatchObject({
    'files/masters/etc/haproxy/conf.d/stats.cfg': 'listen stats\n bind :9000\n',
    'files/masters/etc/systemd/system/haproxy.service': '[Service]\nExecStart=/usr/sbin/haproxy -Ws\n',
    'files/masters/etc/systemd/system-preset/10-copy.preset': 'disable haproxy.service\n',
    'files/masters/etc/hosts': '10.1.0.11 one.example.com\n',
  });
  expect(files['files/masters/etc/haproxy/haproxy.cfg']).toContain('check inter 7s verify none\n');
  expect(topology.balancer?.port).toBe(8443);
});

test('a static pod brings the files that it mounts, and other static pods are listed', async () => {
  const { files, notes } = await copy(({ hosts }) => {
    const own = hosts[3]?.files ?? {};
    own['/etc/kubernetes/manifests/kms.yaml'] =
      'metadata: { name: kms }\nspec: { containers: [{ image: kms, args: [hunter] }] }';
    own['/etc/kubernetes/manifests/proxy.yaml'] = `metadata: { name: proxy }
spec:
  containers: [{ name: a, image: 'nginx:1', volumeMounts: [{ name: a, mountPath: /etc/nginx }] }]
  volumes: [{ name: a, hostPath: { path: /opt/proxy } }]`;
    own['/opt/proxy/nginx.conf'] = 'events {}\ninclude /etc/nginx/api.conf;\n';
    own['/opt/proxy/api.conf'] = 'stream {}\n';
  });
  expect(Object.keys(files).filter((path) => path.includes('worker-1'))).toEqual(
    ['etc/kubernetes/manifests/proxy.yaml', 'opt/proxy/nginx.conf', 'opt/proxy/api.conf'].map(
      (path) => `files/worker-1/${path}`,
    ),
  );
  expect(notes).toMatch(/kms.yaml.*the image nginx:1/s);
});

test('flags that a lab cannot start with are listed, and an edit on one host reaches only that host', async () => {
  const flags = {
    'audit-policy-file': '/audit/policy.yaml',
    'encryption-provider-config': '/kms/config.yaml',
    'oidc-client-id': 'a',
  };
  const { files, notes } = await copy((cluster, masters) => {
    const extraVolumes = ['/audit', '/kms'].map((path) => ({
      name: path.slice(1),
      hostPath: `/etc${path}`,
      mountPath: path,
    }));
    cluster.kubeadm = {
      apiServer: { extraArgs: Object.entries(flags).map(([name, value]) => ({ name, value })), extraVolumes },
    };
    for (const { name, files: own } of masters) {
      const words = Object.entries({
        ...flags,
        ...(name === 'cp-2' && { 'authorization-mode': 'RBAC,Webhook' }),
      });
      const manifest = apiserverManifest(
        words.map((one) => `--${one.join('=')}`),
        ['/audit', '/kms'],
      );
      own['/etc/kubernetes/manifests/kube-apiserver.yaml'] = manifest.replaceAll(
        / path: (?=\/(audit|kms))/g,
        ' path: /etc',
      );
      own['/etc/audit/policy.yaml'] = 'kind: Policy\nrules: [{ resources: [{ resources: [secrets] }] }]\n';
      own['/etc/kms/config.yaml'] = 'secret: hunter';
    }
  });
  expect(parseAllDocuments(files['kubeadm.yaml'] ?? '')[0]?.toJS()).toHaveProperty('apiServer', {
    extraArgs: [{ name: 'audit-policy-file', value: '/audit/policy.yaml' }],
    extraVolumes: [
      { name: 'audit', hostPath: '/etc/audit', mountPath: '/audit', pathType: 'DirectoryOrCreate' },
    ],
  });
  const manifests = Object.keys(files).filter((path) => path.includes('manifests'));
  expect(manifests).toEqual(['files/cp-2/etc/kubernetes/manifests/kube-apiserver.yaml']);
  expect(parse(files[manifests[0] ?? ''] ?? '')).toHaveProperty('spec.containers.0.command', [
    ...['kube-apiserver', '--client-ca-file=/etc/kubernetes/pki/ca.crt'],
    ...['--audit-policy-file=/audit/policy.yaml', '--authorization-mode=RBAC'],
  ]);
  expect(files['files/masters/etc/audit/policy.yaml']).toContain('secrets');
  expect(notes).toMatch(/--encryption-provider-config of kube-apiserver.*--oidc-client-id/s);
});

test('a kubelet and a name that lead to one node still do, and kube-proxy is listed', async () => {
  const { files, notes, topology } = await copy((cluster) => {
    cluster.kubeadm = { controlPlaneEndpoint: 'api.example.com:6443' };
    cluster.api = { kubeProxyServer: 'https://10.1.0.11:6443' };
    for (const host of cluster.hosts) {
      host.names = { 'api.example.com': host.name === 'worker-2' ? '10.1.0.12' : '10.1.0.100' };
      if (host.name === 'worker-1') host.facts = { ...host.facts, kubeletServer: 'https://10.1.0.11:6443' };
    }
  });
  expect(files['files/worker-1/etc/systemd/system/kubelet.service.d/90-server.conf']).toContain(
    '//10.1.0.11:6443',
  );
  expect(topology.hosts.slice(3).map(({ names }) => names?.['api.example.com'])).toEqual([
    '10.1.0.100',
    '10.1.0.12',
  ]);
  expect(notes).toContain("kube-proxy's server https://10.1.0.11:6443");
});

test('an external load balancer and an external etcd get hosts of their own', async () => {
  const { topology, notes } = await copy((cluster) => {
    cluster.vip = { by: 'other' };
    cluster.hosts = [11, 12].map((last) => hostToCopy(`cp-${last}`, last, ['master']));
    for (const host of cluster.hosts) host.facts = { ...host.facts, commandLines: {} };
    cluster.kubeadm = {
      etcd: { external: { endpoints: ['https://10.1.1.7:2379'], caFile: '/etc/etcd/ca' } },
    };
  });
  expect(topology).toMatchObject({ network: '10.1.0.0/23', balancer: { port: 6443 } });
  expect(topology.hosts.slice(2)).toMatchObject([
    { address: '10.1.1.7', roles: ['etcd'] },
    { roles: ['balancer'] },
  ]);
  expect(notes).toMatch(/the load balancer at 10.1.0.100.*TLS between/s);
});

test('other distributions, and control-plane nodes without access, are refused', async () => {
  const { topology, api, readerOf } = sourceOf(clusterToCopy());
  expect(() =>
    requireKubeadmCluster({ ...topology, cluster: { ...topology.cluster, distribution: 'k3s' } }),
  ).toThrow(UsageError);
  const nodes = [{ metadata: { name: 'cp-4', labels: { 'node-role.kubernetes.io/control-plane': '' } } }];
  await expect(copyCluster({ topology, readerOf, api: { ...api, nodes } })).rejects.toThrow(
    'lacks the control-plane node cp-4',
  );
});

test('a copy replaces no file, and leaves nothing if it cannot be written', () => {
  const folder = mkdtempSync(join(root, 'own-'));
  const file = (path: string): { path: string; mode: number; text: string } => ({
    path,
    mode: 0o644,
    text: '',
  });
  const impossible = ['kubeadm.yaml', 'files/a', 'files/a/b'].map(file);
  expect(() => writeCopy(join(folder, 'new/lab'), impossible)).toThrow(UsageError);
  expect(existsSync(join(folder, 'new'))).toBe(false);
  writeFileSync(join(folder, 'notes'), 'mine');
  expect(() => writeCopy(folder, impossible)).toThrow(UsageError);
  expect(readdirSync(folder)).toEqual(['notes']);
  writeFileSync(join(folder, 'lab.yaml'), 'mine');
  expect(() => writeCopy(folder, [file('lab.yaml')])).toThrow('lab.yaml already exists');
  expect(readFileSync(join(folder, 'lab.yaml'), 'utf8')).toBe('mine');
});

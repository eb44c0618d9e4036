import { chmodSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import {
  editedFile,
  HAPROXY_CFG,
  KEEPALIVED_CONF,
  KUBEADM_YAML,
  type RepositoryFiles,
  writeRepository,
} from '../../../test/support/lab-files.ts';
import type { DescribedTopology } from '../../domain/topology/topology.ts';
import { UsageError } from '../../util/errors.ts';
import { loadTopology } from '../read-topology.ts';
import { readUserText } from './host-files.ts';

function repository(changes: RepositoryFiles = {}): string {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-files-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return writeRepository(folder, changes);
}

const load = (path: string): DescribedTopology => loadTopology(path, 'lab').topology;

test('the plan follows the files, and contains none of their secrets', () => {
  const topology = load(repository());
  expect(topology).toMatchObject({
    kubernetesVersion: 'v1.34.3',
    serviceNetwork: '10.200.0.0/16',
    keepalived: { virtualRouterId: 50, check: { intervalS: 1, weight: -20 } },
    hosts: [
      {
        priority: 110,
        interface: 'bond0.50',
        names: { 'api.prod.test': '10.10.50.10', 'cp-2.prod.test': '10.10.50.12' },
      },
      { priority: 120, interface: 'bond0.50' },
    ],
    observer: { names: { 'api.prod.test': '10.10.50.10' } },
    cluster: {
      apiPort: 6444,
      endpointPort: 443,
      endpointName: 'api.prod.test',
      balancer: { noticeMs: expect.any(Number) as number },
      timers: {
        leaseDuration: { value: 20_000, from: 'deploy/kubeadm.yaml:12 (--leader-elect-lease-duration)' },
      },
    },
  });
  expect(topology.haproxy).toBeUndefined();
  expect(JSON.stringify(topology)).not.toContain('s3cret');
});

test('files for a host replace those for its role, which replace those for all, in any order of the keys', () => {
  const topology = load(
    repository({
      ...editedFile(
        'lab.yaml',
        '  masters: deploy/common',
        '  cp-2: own\n  masters: [deploy/common, role]\n  all: any',
      ),
      'own/etc/a': 'own',
      'role/etc/a': 'role',
      'any/etc/a': 'any',
      'any/etc/b': 'any',
    }),
  );
  const read = (host: string, path: string): string | undefined => readUserText(topology, host, path)?.text;
  expect([read('cp-2', '/etc/a'), read('cp-1', '/etc/a'), read('cp-1', '/etc/b')]).toEqual([
    'own',
    'role',
    'any',
  ]);
});

test('a link into the repository is copied, and any other link stays a link', () => {
  const path = repository({ 'shared.txt': 'shared' });
  const etc = join(dirname(path), 'deploy/common/etc');
  symlinkSync('../../../shared.txt', join(etc, 'copied'));
  symlinkSync('/dev/null', join(etc, 'masked'));
  const topology = load(path);
  expect(readUserText(topology, 'cp-1', '/etc/copied')?.text).toBe('shared');
  expect(topology.userFiles?.hosts['cp-1']?.['/etc/masked']).toMatchObject({ link: '/dev/null' });
});

test('the content and the executable bit identify a file, and a file that changes meanwhile is refused', () => {
  const path = repository();
  const before = load(path);
  chmodSync(join(dirname(path), 'deploy/common/etc/keepalived/check.sh'), 0o644);
  expect(load(path).userFiles).not.toEqual(before.userFiles);
  writeFileSync(join(dirname(path), HAPROXY_CFG), '');
  expect(() => readUserText(before, 'cp-1', '/etc/haproxy/haproxy.cfg')).toThrow(/haproxy\.cfg has changed/);
});

test("a DaemonSet that writes a CNI configuration is the lab's pod network", () => {
  const daemonSet = 'kind: DaemonSet\nspec: { volumes: [{ hostPath: { path: /etc/cni/net.d } }] }\n';
  const changes = {
    ...editedFile('lab.yaml', 'dns: none', 'application: { manifests: [apps] }'),
    'apps/shop.yaml': 'kind: Pod\n',
  };
  expect(load(repository(changes)).userFiles?.podNetwork).toBeUndefined();
  expect(load(repository({ ...changes, 'apps/net.yaml': daemonSet })).userFiles?.podNetwork).toMatchObject([
    { source: 'apps/net.yaml' },
  ]);
});

test('kubeadm runs etcd if exactly the masters have its role, unless the documents name an external one', () => {
  const stacked = editedFile('lab.yaml', 'roles: [master] }', 'roles: [master, etcd] }');
  const external = editedFile(
    KUBEADM_YAML,
    'networking:',
    'etcd: { external: { endpoints: [a, b] } }\nnetworking:',
  );
  expect(load(repository(stacked))).toMatchObject({ hasEtcdPods: true, hosts: [{ etcdName: 'cp-1' }, {}] });
  expect(load(repository({ ...stacked, ...external }))).not.toHaveProperty('hasEtcdPods');
  expect(load(repository())).not.toHaveProperty('hasEtcdPods');
});

test("the hosts have the data folder of kubeadm's etcd", () => {
  const stacked = editedFile('lab.yaml', 'roles: [master] }', 'roles: [master, etcd] }');
  const local = editedFile(
    KUBEADM_YAML,
    'networking:',
    'etcd: { local: { dataDir: /srv/etcd } }\nnetworking:',
  );
  expect(load(repository({ ...stacked, ...local })).hosts[0]?.etcdDataDir).toBe('/srv/etcd');
});

test.each<[string, RepositoryFiles, RegExp]>([
  [
    'an unknown host',
    editedFile('lab.yaml', 'masters:', 'master:'),
    /lab\.yaml:7:3: files\.master: .*did you mean masters\?/,
  ],
  [
    'a role without hosts',
    editedFile('lab.yaml', 'masters:', 'nodes:'),
    /found nodes, expected one of all, masters, etcd, cp-1/,
  ],
  ['a missing folder', editedFile('lab.yaml', 'deploy/common', 'build'), /found no folder build/],
  [
    'a folder below the root',
    editedFile('lab.yaml', 'deploy/common', 'deploy/common/etc'),
    /found haproxy in .*expected the folders of a host's root/,
  ],
  [
    'a template',
    { 'deploy/common/etc/nginx/nginx.conf.j2': '' },
    /found the template deploy\S+nginx\.conf\.j2/,
  ],
  [
    'files for only one master',
    editedFile('lab.yaml', 'masters:', 'cp-1:'),
    /keepalived\.conf for cp-1, but not for cp-2/,
  ],
  [
    'another VIP',
    editedFile(KEEPALIVED_CONF, '50.10/32', '50.99/32'),
    /keepalived\.conf: expected the VIP 10\.10\.50\.10/,
  ],
  [
    'a missing document',
    editedFile('lab.yaml', 'kubeadm.yaml', 'gone.yaml'),
    /kubeadm\[0\]: cannot read deploy\/gone\.yaml/,
  ],
  [
    'a document of another kind',
    { [KUBEADM_YAML]: 'apiVersion: v1\nkind: ConfigMap\n' },
    /kubeadm\.yaml:2:1: kind: found "ConfigMap"/,
  ],
  [
    'an endpoint elsewhere',
    editedFile(KUBEADM_YAML, 'api.prod.test', '10.10.9.9'),
    /kubeadm\.yaml:9:1: controlPlaneEndpoint: .*expected the VIP/,
  ],
  [
    'local etcd without stacked roles',
    editedFile(KUBEADM_YAML, 'networking:', 'etcd: { local: {} }\nnetworking:'),
    /etcd\.local: /,
  ],
  [
    'a static pod without containers',
    { 'deploy/common/etc/kubernetes/manifests/a.yaml': 'kind: Pod\n' },
    /a\.yaml:1:1: spec: expected a Pod/,
  ],
])('%s is bad input', (_what, changes, message) => {
  const path = repository(changes);
  expect(() => load(path)).toThrow(UsageError);
  expect(() => load(path)).toThrow(message);
});

test.each([
  ['http://cp-2.prod.test:2379', { 'cp-1': ['cp-2'], 'cp-2': ['cp-2'] }],
  // cp-1 has no member of its own.
  ['http://10.10.50.12:2379,http://localhost:2379', { 'cp-2': ['cp-2'] }],
  ['http://etcd.prod.test:2379', {}],
])('apiservers use the etcd members at %s, or unknown ones', (urls, servers) => {
  const flag = `apiServer: { extraArgs: { etcd-servers: "${urls}" } }\nnetworking:`;
  expect(load(repository(editedFile(KUBEADM_YAML, 'networking:', flag))).cluster.etcd.servers).toEqual(
    servers,
  );
});

// Files that users wrote for earlier versions: each fixture has every key that holdfast 0.2 accepted.
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { loadInventory } from '../../../harness/cluster/survey/inventory.ts';
import { loadTopology } from '../../../harness/config/read-topology.ts';
import { loadSettings } from '../../../harness/run/options/settings-file.ts';
import { readYamlScenario } from '../../../harness/scenario/yaml-scenario.ts';

function pathOf(name: string): string {
  return fileURLToPath(new URL(`../../fixtures/stored/${name}`, import.meta.url));
}

test('a scenario', () => {
  expect(readYamlScenario(pathOf('scenario.yaml'))).toMatchObject({
    faults: {
      'fault 1': { fault: 'kill-process', target: 'vip-holder', params: { process: 'kubelet', stays: true } },
      'fault 2': { fault: 'power-off', target: ['master1', 'node1'] },
    },
    limits: ['api outage 5s', 'api availability 99.5%'],
    losesQuorum: true,
  });
});

test('an inventory', () => {
  const ssh = {
    config: pathOf('ssh_config'),
    host: '192.0.2.1',
    port: 2222,
    user: 'admin',
    identityFile: '~/.ssh/lab',
    passwordFrom: 'LAB_PASSWORD',
    sudo: true,
    jump: 'admin@192.0.2.2:22',
    knownHosts: pathOf('known_hosts'),
  };
  expect(loadInventory(pathOf('inventory.yaml'))).toEqual({
    name: 'shop',
    hosts: [
      {
        name: 'cp-a',
        address: '192.0.2.11',
        ssh: { ...ssh, proxyCommand: 'nc %h %p' },
        power: { off: 'ipmitool -H bmc-a chassis power off', on: 'ipmitool -H bmc-a chassis power on' },
      },
      { name: 'worker-1', ssh },
    ],
    observer: { name: 'jump', address: '192.0.2.5', ssh: { ...ssh, user: 'me', sudo: false } },
    protect: ['worker-1'],
    endpoint: '192.0.2.10:6443',
  });
});

test('settings', () => {
  const access = { headers: { Authorization: 'Bearer token' }, ca: pathOf('ca.pem') };
  expect(loadSettings(pathOf('settings.yaml'))).toMatchObject({
    clusters: { shop: { name: 'shop', hosts: [{ name: 'cp-a' }], observer: { local: true } } },
    probes: [
      { name: 'checkout', url: 'https://shop.example.com/health', expect: 200, intervalMs: 500, ...access },
      { name: 'errors', ...access },
    ],
    limits: ['api outage 5s', 'checkout availability 99.5%', 'errors outage 0s'],
    notify: [{ url: 'https://chat.example.com/hook', format: 'slack', when: 'problem' }],
  });
});

test('a topology', () => {
  const ssh = { user: 'root', identityFile: '~/.ssh/lab' };
  expect(loadTopology(pathOf('topology.yaml')).topology).toMatchObject({
    name: 'own',
    vip: { address: '10.10.102.21', prefixLength: 24 },
    keepalived: { virtualRouterId: 51, garpMasterRefreshS: 0, check: { intervalS: 2, weight: -20 } },
    guard: 'on',
    dns: 'deployment',
    hosts: [
      { name: 'm1', roles: ['master'], priority: 100, ssh: { ...ssh, port: 2222 } },
      { name: 'm2', power: { off: 'cut m2', on: 'restore m2' }, ssh },
      { name: 'n1', roles: ['node', 'etcd'], etcdName: 'etcd01', etcdDataDir: '/var/lib/etcd/etcd01' },
    ],
    protect: ['n1'],
    observer: { name: 'observer', address: '10.10.103.200', ssh: { user: 'me' } },
  });
});

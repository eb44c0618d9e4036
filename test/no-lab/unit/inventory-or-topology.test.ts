// attach, predict and lint take the same file.
import { expect, test } from 'vitest';
import { parseInventory } from '../../../harness/cluster/survey/inventory.ts';
import { readClusterFiles } from '../../../harness/config/cluster-files.ts';
import { parseTopology } from '../../../harness/config/read-topology.ts';
import { filesOn, ROOT } from '../../support/manual.ts';

const PROD = `${filesOn('docs/topology.md').get('prod.yaml')}endpoint: api.example.com:6443
observer: local
upgrade: { to: v1.34.3, kubeadm: install-kubeadm, kubelet: install-kubelet }
`;

test('the file of the manual has both the access and the design', () => {
  const { hosts, endpoint, upgrade } = parseInventory(PROD, 'prod.yaml');
  expect([hosts[0]?.ssh.user, endpoint, upgrade?.kubeadm]).toEqual([
    'admin',
    'api.example.com:6443',
    'install-kubeadm',
  ]);
  expect(parseTopology(PROD, 'prod.yaml').topology.hosts[0]?.roles).toEqual(['master', 'etcd']);
});

test('each says in one sentence what a file lacks', () => {
  expect(() => parseTopology('hosts: [{ name: a, address: 192.0.2.1 }]', 'prod.yaml')).toThrow(
    /^prod.yaml lacks the vip and the roles of its hosts: .* --cluster prod$/,
  );
  expect(() => parseInventory('keepalived: { advertIntervalS: 2 }', 'prod.yaml')).toThrow(
    /^prod.yaml lacks hosts: .*$/,
  );
});

test('lint and predict say so too', () => {
  expect(() => readClusterFiles([`${ROOT}/test/fixtures/stored/inventory.yaml`])).toThrow(
    'lacks the vip and the roles',
  );
});

test.each([parseInventory, parseTopology])('a misspelt key remains an error', (parse) => {
  expect(() => parse(`${PROD}protekt: [cp-1]\n`, 'prod.yaml')).toThrow('protekt');
});

// Ordinary designs as their users describe them, given to the command itself.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { type ClusterPrediction, type Ended, startHoldfast } from '../../support/holdfast-command.ts';

const LIMIT = { timeout: 120_000 };
const folder = mkdtempSync(join(tmpdir(), 'holdfast-designs-'));
afterAll(() => rmSync(folder, { recursive: true }));

const mastersWith = (roles: string, more: readonly string[] = []): string =>
  [1, 2, 3]
    .map((n) => `  - { name: cp-${n}, address: 10.1.0.1${n}, roles: [${roles}]${more[n - 1] ?? ''} }\n`)
    .join('');
const WORKER = '  - { name: w-1, address: 10.1.0.21, roles: [node] }\n';

const DESIGNS = {
  // The VIP as lint recommends it, and everything else as kubeadm does it.
  stacked: `network: 10.1.0.0/24
vip: 10.1.0.10/32
observer: { name: observer, address: 10.1.0.200 }
hosts:
${mastersWith('master, etcd')}${WORKER}`,
  'own-times': `vip: 10.1.0.10/24
keepalived: { check: { intervalS: 3, weight: -2 } }
hosts:
${mastersWith(
  'master, etcd',
  [101, 100, 100].map((priority) => `, priority: ${priority}, etcdDataDir: /data/etcd`),
)}${WORKER}`,
  // As kubespray sets it up.
  'all-members': `vip: 10.1.0.10\netcdServers: all\nhosts:\n${mastersWith('master, etcd')}`,
  five: `vip: 10.1.0.10
hosts:
${mastersWith('master, etcd')}  - { name: cp-4, address: 10.1.0.14, roles: [master, etcd] }
  - { name: cp-5, address: 10.1.0.15, roles: [master, etcd] }
`,
  external: `vip: 10.1.0.10
hosts:
${mastersWith('master')}  - { name: e-1, address: 10.1.0.31, roles: [etcd] }
  - { name: e-2, address: 10.1.0.32, roles: [etcd] }
  - { name: e-3, address: 10.1.0.33, roles: [etcd] }
`,
  balanced: `vip: 10.1.0.10
balancer: { port: 8443, intervalS: 2, fall: 3 }
keepalived: { check: { intervalS: 3, weight: -2, fall: 10, rise: 2 } }
hosts:
${mastersWith('master, etcd')}`,
  balancers: `vip: 10.1.0.10
hosts:
  - { name: lb-1, address: 10.1.0.1, roles: [balancer] }
  - { name: lb-2, address: 10.1.0.2, roles: [balancer] }
${mastersWith('master, etcd')}`,
};

function fileWith(name: string, text: string): string {
  const path = join(folder, name);
  mkdirSync(join(path, '..'), { recursive: true });
  writeFileSync(path, text);
  return path;
}

const predict = (...files: readonly string[]): Promise<Ended> =>
  startHoldfast(folder, 'predict', '--json', ...files).ended;

/** Design → scenario → longest outage of the API. */
function apiOutages({ stdout }: Ended): Readonly<Record<string, Readonly<Record<string, string>>>> {
  const all = JSON.parse(stdout) as ClusterPrediction[];
  return Object.fromEntries(
    all.map(({ cluster, scenarios }) => [
      cluster,
      Object.fromEntries(scenarios.map(({ scenario, outages }) => [scenario, outages['api'] ?? ''])),
    ]),
  );
}

test('predict is right about ordinary designs', { ...LIMIT, tags: ['night'] }, async () => {
  const files = Object.entries(DESIGNS).map(([name, text]) => fileWith(`${name}.yaml`, text));
  const ended = await predict(...files);
  expect(ended.stderr).toBe('');
  expect(ended.exitCode).toBe(0);
  const outages = apiOutages(ended);
  // Each apiserver has its own etcd member: one election.
  expect(outages['stacked']).toMatchObject({
    'power-off-master': '4.00 s',
    'power-off-two-masters': 'until healed',
  });
  expect(outages['own-times']).toMatchObject({ 'power-off-master': '4.00 s' });
  // Connections to a silent member last until etcd's client gives up.
  expect(outages['all-members']).toMatchObject({ 'power-off-master': '44.0 s' });
  expect(outages['five']).toMatchObject({ 'power-off-two-masters': '4.00 s' });
  expect(outages['external']).toMatchObject({
    'power-off-vip-holder': '3.88 s',
    'power-off-master2': 'none',
  });
  // HAProxy has to notice, and the VIP stays.
  expect(outages['balanced']).toMatchObject({ 'power-off-master2': '12.0 s', 'kill-apiserver': '12.0 s' });
  expect(outages['balancers']).toMatchObject({
    'power-off-vip-holder': '3.88 s',
    'power-off-master': '12.0 s',
  });
  expect(outages['balancers']).not.toHaveProperty('power-off-two-masters');
});

const confOf = (priority: number): string => `vrrp_script check {
  script "/etc/keepalived/check_apiserver.sh"
  interval 3
  fall 2
  weight -20
}
vrrp_instance VI_1 {
  state BACKUP
  interface eth0
  virtual_router_id 51
  priority ${priority}
  advert_int 2
  virtual_ipaddress { 10.1.0.10/24 }
  track_script { check }
}
`;

test('predict uses the files of keepalived and HAProxy', LIMIT, async () => {
  const topology = fileWith('prod.yaml', DESIGNS.stacked);
  // The second host has the best priority.
  const confs = [100, 120, 90].map((priority, index) =>
    fileWith(`hosts/cp-${index + 1}/keepalived.conf`, confOf(priority)),
  );
  for (const n of [1, 2, 3]) {
    fileWith(`hosts/cp-${n}/check_apiserver.sh`, '#!/bin/sh\ncurl -fsk https://localhost:8443/healthz\n');
  }
  const cfg = fileWith(
    'haproxy.cfg',
    'frontend api\n  mode tcp\n  bind *:8443\n  default_backend api\nbackend api\n  mode tcp\n' +
      '  server cp-1 10.1.0.11:6443 check inter 1s fall 2\n  server cp-2 10.1.0.12:6443 check inter 1s fall 2\n',
  );
  const ended = await predict(topology, ...confs, cfg);
  expect(ended.stderr).toBe('');
  const { prod = {} } = apiOutages(ended);
  // Three adverts of 2 s, the skew time of priority 100, and the allowance.
  expect(prod['power-off-vip-holder']).toBe('6.86 s');
  expect(prod['power-off-master2']).toBe('6.86 s');
  expect(prod['kill-apiserver']).toBe('4.00 s');
});

test(
  'a check that HAProxy runs notices only that it has stopped',
  { ...LIMIT, tags: ['night'] },
  async () => {
    const topology = fileWith('balancers.yaml', DESIGNS.balancers);
    const confs = [101, 100].map((priority, index) =>
      fileWith(
        `lb-${index + 1}/keepalived.conf`,
        confOf(priority).replace('/etc/keepalived/check_apiserver.sh', 'killall -0 haproxy'),
      ),
    );
    const { balancers = {} } = apiOutages(await predict(topology, ...confs));
    expect(balancers).toMatchObject({
      'kill-apiserver': '12.0 s',
      'stop-balancer-on-vip-holder': expect.stringMatching(/^[\d.]+ s$/) as string,
      'hang-balancer-on-vip-holder': 'until healed',
    });
  },
);

test('predict refuses files that do not fit, with exit code 3', LIMIT, async () => {
  const topology = fileWith('prod.yaml', DESIGNS.stacked);
  const ended = await predict(topology, fileWith('keepalived.conf', confOf(100)));
  expect(ended.exitCode).toBe(3);
  expect(ended.stderr).toContain(
    'found 1 keepalived.conf for 3 hosts, expected one for each of cp-1, cp-2, cp-3',
  );
});

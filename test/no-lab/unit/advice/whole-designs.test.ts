// Findings and predictions that need several files, the order of the holders, or the user's limit.
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { loadDesigns } from '../../../../harness/advise/designs.ts';
import { lint } from '../../../../harness/advise/lint-files.ts';
import { predict } from '../../../../harness/advise/predict.ts';
import { edited, type Files, findingsIn, HAPROXY, HOST, KEEPALIVED, VIP, written } from './files.ts';
import { NGINX } from './installer-remedies.ts';

const HOSTS = `hosts:
  - { name: a, address: ${HOST}, roles: [master, etcd] }
  - { name: b, address: 192.0.2.12, roles: [master, etcd] }
  - { name: c, address: 192.0.2.13, roles: [master, etcd] }
  - { name: w, address: 192.0.2.21, roles: [node] }
`;
const THROUGH_HAPROXY = edited(KEEPALIVED, ':6443', ':8443');
const ON_LOOPBACK = edited(NGINX, 'listen 8443', 'listen 127.0.0.1:7443');

const kubeadm = (endpoint: string): string =>
  `apiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\ncontrolPlaneEndpoint: ${endpoint}\n`;

const folderWith = (files: Files): string => dirname(written({ '.keep': '', ...files })[0] ?? '');

const weaknessesIn = (files: Files, ...limits: readonly string[]) =>
  lint([folderWith(files)], [], limits)
    .flatMap(({ findings }) => findings)
    .filter(({ severity }) => severity !== 'note');

async function outageOfApi(wanted: string, ...names: readonly string[]): Promise<string | undefined> {
  const [{ scenarios = [] } = {}] = await Promise.all(loadDesigns(names).map((design) => predict(design)));
  return scenarios.find(({ scenario }) => scenario === wanted)?.outages['api'];
}

test('the weight must suffice for every successor, and the remedy as printed does', () => {
  const withWeight = (weight: string) =>
    Object.fromEntries(
      [150, 145, 120].map((priority, index) => [
        `cp-${index + 1}/keepalived.conf`,
        KEEPALIVED.replace(/priority \d+/, `priority ${priority}`).replace(/weight -\d+/, `weight ${weight}`),
      ]),
    );
  const [finding, ...others] = weaknessesIn(withWeight('-20'));
  expect([finding?.id, others]).toEqual(['weight-too-small', []]);
  expect(finding?.what).toMatch(/cp-2.* still has priority 125 .* the next host has 120/);
  expect(weaknessesIn(withWeight(/\((-\d+)\)/.exec(finding?.remedy ?? '')?.[1] ?? ''))).toEqual([]);
});

test.each([
  [60, [], ['adverts-slow']],
  [60, ['api-access outage 5m in single-failures'], []],
  [6, [], []],
  [6, ['api-access outage 15s'], ['adverts-slow']],
])('advert_int %d with the limits %j has the weaknesses %j', (seconds, limits, ids) => {
  const conf = KEEPALIVED.replace(/advert_int \d+/, `advert_int ${seconds}`);
  expect(weaknessesIn({ 'keepalived.conf': conf }, ...limits).map(({ id }) => id)).toEqual(ids);
});

test.each([
  [`${HOST}:6443`, 'pinned-to-one-apiserver'],
  [VIP, 'endpoint-passes-balancer-by'],
  [`${VIP}:6443`, 'endpoint-passes-balancer-by'],
])('behind HAProxy, the endpoint %s is %s, and the remedy as printed passes', (endpoint, id) => {
  const files = { 'keepalived.conf': THROUGH_HAPROXY, 'haproxy.cfg': HAPROXY };
  const findings = weaknessesIn({ ...files, 'kubeadm.yaml': kubeadm(endpoint) });
  expect(findings).toMatchObject([{ id, remedy: `set controlPlaneEndpoint to ${VIP}:8443` }]);
  expect(weaknessesIn({ ...files, 'kubeadm.yaml': kubeadm(`${VIP}:8443`) })).toEqual([]);
});

test.each([
  [VIP, /until healed/],
  [`${VIP}:8443`, /^\d/],
])('with the endpoint %s, the loss of an apiserver lasts %s', async (endpoint, outage) => {
  const folder = folderWith({
    'lab.yaml': `vip: ${VIP}\n${HOSTS}files: { masters: all }\nkubeadm: [kubeadm.yaml]\n`,
    'all/etc/keepalived/keepalived.conf': THROUGH_HAPROXY,
    'all/etc/haproxy/haproxy.cfg': HAPROXY,
    'kubeadm.yaml': kubeadm(endpoint),
  });
  expect(await outageOfApi('kill-apiserver', join(folder, 'lab.yaml'))).toMatch(outage);
});

test('predict takes the balancer on the loopback from a file beside the topology', async () => {
  const folder = folderWith({ 'site.yaml': `vip: 127.0.0.1\n${HOSTS}`, 'nginx.conf': ON_LOOPBACK });
  const names = ['site.yaml', 'nginx.conf'].map((name) => join(folder, name));
  expect(await outageOfApi('hang-apiserver', ...names)).toMatch(/may fail|until healed/);
});

test('keepalived need not check a balancer that listens only on the loopback', () => {
  const files = { 'keepalived.conf': THROUGH_HAPROXY, 'haproxy.cfg': HAPROXY };
  for (const nginx of [ON_LOOPBACK, edited(ON_LOOPBACK, '7443', '{{ port }}')])
    expect(weaknessesIn({ ...files, 'node/nginx.conf.j2': nginx })).toEqual([]);
});

test('a script, and the hosts behind a name, are not checked', () => {
  const folder = folderWith({ 'kubeadm.yaml': kubeadm('master01:6443'), 'backup.sh': '#!/bin/sh\ntrue\n' });
  const [{ notChecked = [], ignoredFiles } = {}] = lint([folder]);
  expect(notChecked.join('\n')).toMatch(
    /whether master01 is only one host[^]*backup\.sh: lint does not read/,
  );
  expect(ignoredFiles).toBeUndefined();
});

test('the settings of k0s in a K0sControlPlane have the same findings as in k0s.yaml', () => {
  const k0s = `{ apiVersion: k0s.k0sproject.io/v1beta1, kind: ClusterConfig, spec: { network: { controlPlaneLoadBalancing:
    { enabled: true, keepalived: { vrrpInstances: [{ virtualIPs: [${VIP}/24], authPass: abcd1234 }] } } } } }`;
  const wrapped = `apiVersion: controlplane.cluster.x-k8s.io/v1beta1\nkind: K0sControlPlane\nspec: { k0sConfigSpec: { k0s: ${k0s} } }`;
  const [plain, inside] = [k0s, wrapped].map((text) =>
    weaknessesIn({ 'k0s.yaml': text }).map(({ id }) => id),
  );
  expect(plain).toContain('k0s-proxy-keeps-lost-apiserver');
  expect(inside).toEqual(plain);
});

test('a stats socket in a folder below /run is a note', () => {
  const withSocket = (path: string) =>
    findingsIn({ 'haproxy.cfg': `global\n  stats socket ${path} mode 660\n${HAPROXY}` });
  expect(withSocket('/run/haproxy/admin.sock')).toMatchObject([
    { id: 'balancer-needs-folder', severity: 'note' },
  ]);
  expect(withSocket('/run/haproxy.sock')).toEqual([]);
});

// A rule finds its defect however a file spells it, and stays silent on files that only look alike.
import { expect, test } from 'vitest';
import { lint } from '../../../../harness/advise/lint-files.ts';
import { edited, type Files, HAPROXY, HOST, KEEPALIVED, POD, VIP, written } from './files.ts';
import { NGINX } from './installer-remedies.ts';

const found = (files: Files, wanted: string) =>
  lint(written(files))
    .flatMap(({ findings }) => findings)
    .filter(({ id }) => id === wanted);
const names = (files: Files, id: string): string[] =>
  found(files, id).flatMap(({ where }) => where.split(', ').map((one) => one.replace(/.*\//, '')));
const kubeadm = (kind: string, text: string): string =>
  `apiVersion: kubeadm.k8s.io/v1beta3\nkind: ${kind}Configuration\n${text}\n`;
const cluster = (text: string, port = 6443): string =>
  kubeadm('Cluster', `controlPlaneEndpoint: ${VIP}:${port}\n${text}`);

test.each([
  ['kube-vip:latest', '', 1],
  ['kube-vip', '', 1],
  ['kube-vip:latest', 'IfNotPresent', 0],
  ['kube-vip@sha256:0a1b', '', 0],
  ['kube-vip:${VERSION}', '', 0],
])('the image %s with the pull policy "%s" needs the registry: %i', (image, policy, count) => {
  const pod = edited(
    POD,
    'ghcr.io/kube-vip/kube-vip:v1.2.3',
    `registry.test:5000/${image}${policy && `\n      imagePullPolicy: ${policy}`}`,
  );
  expect(found({ 'pod.yaml': pod }, 'kube-vip-needs-registry')).toHaveLength(count);
});

test.each([
  ['', 0],
  [', pullPolicy: Always', 1],
])('Helm values without a tag%s need the registry: %i', (policy, count) => {
  const values = `image: { repository: ghcr.io/kube-vip/kube-vip${policy} }\nconfig: { address: ${VIP} }\nenv: { cp_enable: "true" }\n`;
  expect(found({ 'values.yaml': values }, 'kube-vip-needs-registry')).toHaveLength(count);
});

test.each([
  [`listen-peer-urls: "https://${HOST}:2380"`, 1],
  [`listen-client-urls: "https://127.0.0.1:2379,https://${HOST}:2379"`, 1],
  ['initial-advertise-peer-urls: "https://cp-1.test:2380", name: cp-1', 2],
  ['listen-peer-urls: "https://[2001:db8::1]:2380"', 1],
  ['listen-metrics-urls: "http://0.0.0.0:2381,http://[::]:2381"', 0],
  ['listen-peer-urls: "https://${OWN}:2380"', 0],
  [
    `listen-peer-urls: "https://${HOST}:2380", initial-cluster: "a=https://a:2380,b=https://b:2380,c=https://c:2380"`,
    0,
  ],
])('etcd with { %s } for all nodes has %i findings', (args, count) => {
  const text = cluster(`etcd: { local: { extraArgs: { ${args} } } }`);
  expect(found({ 'kubeadm.yaml': text }, 'node-setting-for-all')).toHaveLength(count);
});

test("the file of one external etcd host, as in kubeadm's guide, needs no endpoint", () => {
  const args = `name: a, listen-peer-urls: "https://${HOST}:2380", initial-cluster: "a=https://a:2380,b=https://b:2380,c=https://c:2380"`;
  const files = written({ 'etcd.yaml': kubeadm('Cluster', `etcd: { local: { extraArgs: { ${args} } } }`) });
  expect(lint(files).flatMap(({ findings }) => findings)).toEqual([]);
});

test.each([
  ['x x y', ['2 of the 3 etcd members are on x']],
  ['x x x y z', ['3 of the 5 etcd members are on x']],
  ['x x y y z', []],
  ['${IP[0]} ${IP[1]} ${IP[2]}', []],
])('etcd members on the hosts %s', (hosts, expected) => {
  const members = hosts.split(' ').map((host, index) => `m${index}=https://${host}:238${index}`);
  const script = `#!/bin/sh\netcd --name m0 --initial-cluster ${members.join()}\n`;
  expect(found({ 'etcd.sh': script }, 'etcd-tolerates-nothing').map(({ what }) => what)).toEqual(expected);
});

test.each([
  [8443, 0],
  [6443, 0],
  [9443, 1],
])('an endpoint on port %i of a VIP whose balancer listens on 8443 has %i findings', (port, count) => {
  const files = { 'kubeadm.yaml': cluster('', port), 'keepalived.conf': KEEPALIVED };
  expect(found({ ...files, 'haproxy.cfg': HAPROXY }, 'endpoint-wrong-port')).toHaveLength(count);
  expect(found(files, 'endpoint-wrong-port')).toEqual([]);
});

const server = (text: string): string =>
  `token: example\ncni: canal\nwrite-kubeconfig-mode: "0600"\n${text}\n`;

test.each([
  [VIP, '', ['second.yaml']],
  ['api.test', '', ['second.yaml']],
  [VIP, `tls-san: [${VIP}]`, []],
  ['first.test', 'tls-san: [second.test]', []],
])(
  'nodes join through %s, which the first server certifies; the second has "%s"',
  (address, certified, expected) => {
    const join = `server: https://${address}:9345`;
    const files = {
      'first.yaml': server(`tls-san: [${address}]`),
      'second.yaml': server(`${join}\n${certified}`),
      'agent.yaml': `token: example\n${join}\n`,
    };
    expect(names(files, 'certificate-not-for-clients')).toEqual(expected);
  },
);

test.each([
  [HOST, ['note']],
  [VIP, []],
])('nodes that join through %s depend on one server: %j', (address, expected) => {
  const rke2 = {
    'first.yaml': server(`node-ip: ${HOST}`),
    'second.yaml': server(`server: https://${address}:9345`),
  };
  const ofKubeadm = {
    'init.yaml': `${cluster('')}---\n${kubeadm('Init', `localAPIEndpoint: { advertiseAddress: ${HOST} }`)}`,
    'join.yaml': kubeadm(
      'Join',
      `controlPlane: {}\ndiscovery: { bootstrapToken: { apiServerEndpoint: "${address}:6443" } }`,
    ),
  };
  for (const files of [rke2, ofKubeadm])
    expect(found(files, 'pinned-to-one-apiserver').map(({ severity }) => severity)).toEqual(expected);
});

test('if the endpoint is the advertised address, the remedy has both readings', () => {
  const text = `${cluster('')}---\n${kubeadm('Init', `localAPIEndpoint: { advertiseAddress: ${VIP} }`)}`;
  expect(found({ 'kubeadm.yaml': text }, 'pinned-to-one-apiserver')[0]?.remedy).toMatch(
    /set controlPlaneEndpoint .* set localAPIEndpoint.advertiseAddress/,
  );
});

test('a balancer with two apiservers gets a note, and one with three does not', () => {
  expect(names({ 'nginx.conf': NGINX, 'haproxy.cfg': HAPROXY }, 'two-masters')).toHaveLength(2);
  expect(found({ 'haproxy.cfg': `${HAPROXY}  server cp3 192.0.2.13:6443\n` }, 'two-masters')).toEqual([]);
});

test.each([
  [6443, '', ['weakness']],
  [6443, NGINX, ['note']],
  [8443, '', []],
])('nginx passes HTTP requests to port %i', (port, stream, expected) => {
  const http = `http {
  upstream web { server ${HOST}:${port}; }
  server { listen 443 ssl; location / { proxy_pass https://web; } }
}\n`;
  const findings = found({ 'nginx.conf': `${stream || 'events {}\n'}${http}` }, 'balancer-ends-tls');
  expect(findings.map(({ severity }) => severity)).toEqual(expected);
});

// Like remedies.ts, for the files of nginx, kubeadm, k3s, RKE2 and Talos, and for files that are wrong only together.
import { edited, HAPROXY, HOST, KEEPALIVED, POD, times, variable, VIP } from './files.ts';
import { inFile } from './remedies.ts';

export const NGINX = `events {}
stream {
  upstream api {
    server ${HOST}:6443;
    server 192.0.2.12:6443;
  }
  server {
    listen 8443;
    proxy_connect_timeout 1s;
    proxy_timeout 1h;
    proxy_pass api;
  }
}
`;

export const OF_NGINX = inFile('nginx.conf', NGINX, [
  ['balancer-cuts-idle', 'proxy_timeout 1h', '1h', '8s'],
  ['balancer-notices-late', 'proxy_connect_timeout 1s', 'proxy_connect_timeout 1s;', ''],
  ['balancer-one-server', 'add a server', 'server 192.0.2.12:6443;', ''],
  ['balancer-same-server', 'its own control-plane node', '192.0.2.12', HOST],
  ['balancer-few-connections', 'remove max_conns', `${HOST}:6443`, `${HOST}:6443 max_conns=100`],
  ['balancer-sends-proxy-header', 'remove proxy_protocol', '8443;', '8443; proxy_protocol on;'],
  ['balancer-does-not-start', 'that upstream', 'proxy_pass api', 'proxy_pass apis'],
  ['balancer-does-not-start', 'write proxy_timeout', 'proxy_timeout', 'proxy_timout'],
  ['balancer-does-not-start', 'remove one', 'listen 8443;', 'listen 8443; listen 8443;'],
  ['balancer-does-not-start', 'add listen', 'listen 8443;', ''],
  ['balancer-does-not-start', 'semicolon', 'listen 8443;', 'listen 8443'],
  ['balancer-does-not-start', 'brace', '  }\n}', '  }'],
]);

const KUBEADM = `apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
controlPlaneEndpoint: ${VIP}:6443
apiServer: {}
scheduler: {}
etcd: { external: { endpoints: [https://a:2379, https://b:2379, https://c:2379] } }
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: { advertiseAddress: ${HOST} }
`;
const K3S = `server: https://${VIP}:6443\ntls-san: [${VIP}]\nnode-ip: ${HOST}\n`;
const FIRST_K3S = { 'first.yaml': `cluster-init: true\ntls-san: [${VIP}]\n` };
const TALOS = `machine:
  type: controlplane
  network: { interfaces: [{ addresses: [${HOST}/24], vip: { ip: ${VIP} } }] }
cluster: { controlPlane: { endpoint: "https://${VIP}:6443" } }
`;
const BEHIND_HAPROXY = edited(
  KEEPALIVED,
  ':6443',
  ':8443',
  'advert_int',
  `unicast_src_ip ${HOST}\n  advert_int`,
);
const SCRIPT = `#!/bin/sh\ncurl -fsk -m 1 https://127.0.0.1:6443/readyz || exit 1\n`;
const VIRTUAL_SERVER = `virtual_server fwmark 1 {\n  lb_algo rr\n  lb_kind DR\n  real_server ${HOST} 6443 {\n  }\n}\n`;

export const OF_INSTALLERS = [
  ...inFile('kubeadm.yaml', KUBEADM, [
    [
      'apiserver-address',
      'remove apiServer.extraArgs',
      'apiServer: {}',
      `apiServer: { extraArgs: [{ name: advertise-address, value: ${HOST} }] }`,
    ],
    [
      'etcd-elects-slowly',
      'at most 5000',
      '{ external: { endpoints: [https://a:2379, https://b:2379, https://c:2379] } }',
      '{ local: { extraArgs: [{ name: election-timeout, value: "50000" }] } }',
      '{ local: { extraArgs: [{ name: election-timeout, value: "5000" }] } }',
    ],
    ['pinned-to-one-apiserver', 'set controlPlaneEndpoint', `${VIP}:6443`, `${HOST}:6443`],
    ['pinned-to-one-apiserver', 'set controlPlaneEndpoint', `controlPlaneEndpoint: ${VIP}:6443`, ''],
    [
      'no-leader-election',
      'remove leader-elect',
      'scheduler: {}',
      'scheduler: { extraArgs: { leader-elect: "false" } }',
    ],
    ['etcd-tolerates-nothing', 'run 3 members', ', https://c:2379', ''],
    ['etcd-tolerates-nothing', 'a host of its own', 'https://c:2379', 'https://a:2381'],
    [
      'node-setting-for-all',
      'remove bind-address from scheduler.extraArgs',
      'scheduler: {}',
      `scheduler: { extraArgs: { bind-address: ${HOST} } }`,
    ],
  ]),
  ...inFile(
    'config.yaml',
    K3S,
    [
      ['apiserver-address', 'remove advertise-address', 'node-ip', `advertise-address: ${VIP}\nnode-ip`],
      ['settings-differ', 'the same cluster-cidr', 'node-ip', 'cluster-cidr: 10.0.0.0/16\nnode-ip'],
      ['several-first-servers', 'one server', `server: https://${VIP}:6443`, 'cluster-init: true'],
    ],
    FIRST_K3S,
  ),
  ...inFile('config.yaml', K3S, [['certificate-not-for-clients', `add ${VIP}`, `[${VIP}]`, `[${HOST}]`]], {
    'pod.yaml': edited(POD, times(18, 8, 1), times(36, 16, 1)),
  }),
  ...inFile('talos.yaml', TALOS, [
    ['pinned-to-one-apiserver', `to ${VIP}`, `https://${VIP}`, `https://${HOST}`],
    ['endpoint-wrong-port', `to https://${VIP}:6443`, `${VIP}:6443`, VIP],
  ]),
  ...inFile(
    'pod.yaml',
    POD,
    [
      ['kube-vip-wrong-port', 'set port to "6443"', 'env: [', `env: [${variable('port', '8443')} `],
      [
        'kube-vip-needs-registry',
        'IfNotPresent',
        'env: [',
        'imagePullPolicy: Always\n      env: [',
        'imagePullPolicy: IfNotPresent\n      env: [',
      ],
    ],
    { 'kubeadm.yaml': KUBEADM },
  ),
  ...inFile(
    'haproxy.cfg',
    HAPROXY,
    [
      ['balancer-ends-tls', 'remove ssl', 'check check-ssl', 'ssl check check-ssl'],
      ['balancer-port-taken', 'such as 8443', 'bind :8443', 'bind :6443'],
      [
        'check-finds-no-listener',
        '127.0.0.1:8443',
        'bind :8443',
        `bind ${VIP}:8443`,
        `bind ${VIP}:8443,127.0.0.1:8443`,
      ],
    ],
    { 'keepalived.conf': BEHIND_HAPROXY },
  ),
  ...inFile(
    'kubeadm.yaml',
    edited(KUBEADM, `${VIP}:6443`, `${VIP}:8443`),
    [['endpoint-passes-balancer-by', `to ${VIP}:8443`, `${VIP}:8443`, VIP]],
    { 'keepalived.conf': edited(KEEPALIVED, ':6443', ':8443'), 'haproxy.cfg': HAPROXY },
  ),
  ...inFile('keepalived.conf', `${BEHIND_HAPROXY}${VIRTUAL_SERVER}`, [
    ['adverts-slow', 'advert_int 1', 'advert_int 1', 'advert_int 5'],
    ['directors-loop', 'fwmark', 'fwmark 1', `${VIP} 6443`],
    ['setting-ignored', 'correct', 'lb_algo rr', 'lb_algo roundrobin'],
    ['setting-ignored', 'correct', 'priority', 'priorty'],
  ]),
  ...inFile(
    'check.sh',
    SCRIPT,
    [
      ['check-stops-keepalived', 'exit with 1', 'exit 1', 'systemctl stop keepalived'],
      [
        'check-only-on-holder',
        '127.0.0.1',
        SCRIPT,
        `#!/bin/sh\nif ip address | grep -q ${VIP}; then\n  curl -fsk -m 1 https://${VIP}:6443/readyz\nfi\n`,
      ],
      [
        'check-ignores-errors',
        'remove the grep',
        '-fsk -m 1 https://127.0.0.1:6443/readyz',
        '-sk -m 1 https://127.0.0.1:6443/ | grep -q apiVersion',
      ],
    ],
    { 'keepalived.conf': KEEPALIVED.replace(/".*"/, '"/opt/check.sh"') },
  ),
];

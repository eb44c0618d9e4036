// As remedies.ts, for kube-vip, k0s and topologies.
import {
  ALIAS,
  DAEMON_SET,
  edited,
  HOST,
  K0SCTL,
  KEEPALIVED,
  MOUNT,
  OWN_ADDRESS,
  POD,
  times,
  variable,
  VIP,
} from './files.ts';
import { inFile, RKE2 } from './remedies.ts';

const START = 'kube-vip-does-not-start';
const [GOOD, ADDRESS, ARP] = [times(18, 8, 1), variable('address', VIP), variable('vip_arp', 'true')];
const host = (value: string): string => variable('KUBERNETES_SERVICE_HOST', value);
const OWN_FILE = variable('k8s_config_file', '/etc/kubernetes/super-admin.conf');

export const OF_KUBE_VIP = [
  ...inFile('kube-vip.yaml', POD, [
    [
      'kube-vip-releases-late',
      'vip_leaseduration=22, vip_renewdeadline=10 and vip_retryperiod=1',
      GOOD,
      '',
      times(22, 10, 1),
    ],
    [
      'kube-vip-releases-late',
      'vip_leaseduration=18, vip_renewdeadline=8 and vip_retryperiod=1; 34, 16 and 1 if',
      GOOD,
      times(14, 6, 2),
    ],
    ['kube-vip-misses-renewal', 'vip_leaseduration=18, vip_renewdeadline=8', GOOD, times(10, 3, 1)],
    [START, 'vip_leaseduration=22, vip_renewdeadline=10', GOOD, times(10, 10, 2), times(22, 10, 1)],
    [START, 'without a unit', '"18"', '"18s"'],
    [START, '"true" or "false"', '"true"', '"yes"'],
    [START, 'set cp_enable', variable('cp_enable', 'true'), ''],
    [
      'kube-vip-on-loopback',
      'set vip_interface',
      ARP,
      `${ARP}${variable('vip_interface', 'lo')}`,
      `${ARP}${variable('vip_interface', 'eth0')}`,
    ],
    [START, 'set vip_arp', ARP, ''],
    [
      START,
      'to "false"',
      ARP,
      `${ARP}${variable('bgp_enable', 'true')}`,
      `${ARP}${variable('bgp_enable', 'false')}`,
    ],
    [START, 'set address to the VIP', ADDRESS, ''],
    [START, `set address to ${VIP}`, VIP, `${VIP}/24`],
    [
      START,
      'set vip_subnet to "32"',
      ADDRESS,
      variable('vip_address', VIP),
      `${variable('vip_address', VIP)}${variable('vip_subnet', '32')}`,
    ],
    [START, 'at /etc/kubernetes/admin.conf', MOUNT, ''],
    ['kube-vip-without-api', 'host alias kubernetes for 127.0.0.1', ALIAS, ''],
  ]),
  ...inFile('kube-vip.yaml', POD.replaceAll('admin.conf', 'super-admin.conf'), [
    [
      'kube-vip-needs-vip',
      'kubernetes_addr=https://kubernetes:6443',
      ARP,
      `${ARP}${OWN_FILE}`,
      `${ARP}${OWN_FILE}${variable('kubernetes_addr', 'https://kubernetes:6443')}`,
    ],
  ]),
  ...inFile(
    'kube-vip.yaml',
    DAEMON_SET,
    [
      ['kube-vip-keeps-lease', 'status.hostIP', OWN_ADDRESS, ''],
      ['kube-vip-keeps-lease', 'status.hostIP', OWN_ADDRESS, host(HOST)],
      ['kube-vip-needs-vip', 'status.hostIP', OWN_ADDRESS, host(VIP)],
      ['kube-vip-without-api', 'status.hostIP', OWN_ADDRESS, host('127.0.0.1')],
    ],
    { 'kubeadm.yaml': 'apiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\n' },
  ),
  ...inFile(
    'kube-vip.yaml',
    DAEMON_SET,
    [
      [
        'kube-vip-releases-late',
        'vip_leaseduration=42, vip_renewdeadline=20',
        GOOD,
        times(30, 20, 4),
        times(42, 20, 1),
      ],
      ['kube-vip-misses-renewal', 'vip_leaseduration=34, vip_renewdeadline=16', GOOD, GOOD, times(34, 16, 1)],
    ],
    RKE2,
  ),
];

const BGP_URL = variable('control_plane_health_check_address', 'https://kubernetes:6443/livez');
const BGP_CA = variable('control_plane_health_check_ca_path', '/etc/kubernetes/pki/ca.crt');
const hosts = (...roles: readonly string[]): string =>
  roles
    .map((own, index) => `\n  - { name: h${index}, address: 10.10.102.${index + 1}, roles: [${own}] }`)
    .join('');
const [MASTERS, WORKERS, MEMBERS] = [
  ['master', 'master', 'master'],
  ['node', 'node'],
  ['etcd', 'etcd', 'etcd'],
];
const SSL_GET = 'SSL_GET {\n url {\n path /readyz\n status_code 200\n}\n}';
const HOSTS = hosts(...MASTERS, ...WORKERS, ...MEMBERS);

/** One host and one apiserver cannot show these. */
export const OF_CLUSTERS = [
  ...inFile(
    'keepalived.conf',
    `${KEEPALIVED}virtual_server ${VIP} 6443 {\n real_server ${HOST} 6443 {\n${SSL_GET}\n}\n}\n`,
    [['real-server-checks-port-only', 'SSL_GET', SSL_GET, 'TCP_CHECK {\n}']],
  ),
  ...inFile(
    'kube-vip.yaml',
    POD,
    [
      [START, 'like containers', '  volumes:', '      volumes:'],
      [START, 'in quotes', '"18"', '18'],
      ['kube-vip-leases-differ', 'same vip_leasename', ARP, `${ARP}${variable('vip_leasename', 'mine')}`],
      ['addresses-differ', 'same address', VIP, '192.0.2.9'],
    ],
    { 'other.yaml': POD },
  ),
  ...inFile('kube-vip.yaml', DAEMON_SET, [
    [
      'kube-vip-same-name',
      'spec.nodeName',
      ARP,
      `${ARP}${variable('vip_nodename', 'cp1')}`,
      `${ARP}{ name: vip_nodename, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } },`,
    ],
  ]),
  ...inFile(
    'kube-vip.yaml',
    edited(POD.replaceAll('/admin.conf', ''), ARP, `${variable('bgp_enable', 'true')}${BGP_URL}${BGP_CA}`),
    [
      ['kube-vip-announces-unchecked', 'https://kubernetes:6443/livez', `${BGP_URL}${BGP_CA}`, ''],
      ['kube-vip-check-fails', '/etc/kubernetes/pki/ca.crt', BGP_CA, ''],
    ],
  ),
  ...inFile('k0sctl.yaml', K0SCTL, [
    ['k0s-workers-use-one-controller', 'enabled to true', '{ enabled: true }', '{}'],
    [
      'k0s-one-address',
      'spec.api.address to ""',
      '{}',
      `{ address: ${HOST} }`,
      `{ address: "", sans: [${HOST}] }`,
    ],
    ['k0s-sqlite', 'to etcd', 'etcd', 'kine'],
    ['k0s-does-not-start', '1 to 8 characters', 'secret', 'much-too-long'],
    ['k0s-does-not-start', 'prefix length', '/24', ''],
    [
      'k0s-address-is-vip',
      'spec.api.address to ""',
      '{}',
      `{ address: ${VIP} }`,
      `{ address: "", sans: [${VIP}] }`,
    ],
    [
      'k0s-one-unicast-source',
      'unicastPeers to []',
      'secret',
      `secret, unicastSourceIP: ${HOST}, unicastPeers: [192.0.2.12]`,
      'secret, unicastSourceIP: "", unicastPeers: []',
    ],
    ['k0s-virtual-servers-on-workers', 'role controller', 'controller', 'controller+worker'],
    ['etcd-tolerates-nothing', 'run 3 controllers', ', { role: controller }', ''],
  ]),
  ...inFile(
    'k0sctl.yaml',
    edited(
      K0SCTL,
      '{}',
      '{ externalAddress: lb.example }',
      '{ enabled: true }',
      '{ enabled: false }',
      ' enabled: true',
      ' enabled: False',
      'virtualServers',
      'unused',
    ),
    [
      ['k0s-two-ways-to-the-api', 'enabled to false', 'false', 'true'],
      ['k0s-workers-use-one-controller', 'load balancer', 'lb.example', HOST],
      ['k0s-proxy-keeps-lost-apiserver', 'use a load balancer', 'False', 'true'],
    ],
  ),
  ...inFile('design.yaml', `vip: 10.10.102.21/32\nhosts:${HOSTS}\n`, [
    ['vip-mask', '/32', '/32', '/24'],
    ['endpoint-on-one-host', 'an unused address', '10.10.102.21/32', '10.10.102.1/32'],
    [
      'endpoint-on-one-host',
      'add a second balancer',
      HOSTS,
      hosts(...MASTERS, ...WORKERS, ...MEMBERS, 'balancer'),
      hosts(...MASTERS, ...WORKERS, ...MEMBERS, 'balancer', 'balancer'),
    ],
    ['one-master', 'add two', HOSTS, hosts('master', ...WORKERS, ...MEMBERS)],
    ['two-masters', 'add a third', HOSTS, hosts('master', 'master', ...WORKERS, ...MEMBERS)],
    ['one-node', 'add a second', HOSTS, hosts(...MASTERS, 'node', ...MEMBERS)],
    ['etcd-on-nodes', 'dedicated hosts', HOSTS, hosts(...MASTERS, 'node, etcd', 'node, etcd', 'etcd')],
    ['etcd-tolerates-nothing', 'run 3 members', HOSTS, hosts(...MASTERS, ...WORKERS, 'etcd')],
    [
      'etcd-even',
      'run 5 members',
      HOSTS,
      hosts(...MASTERS, ...WORKERS, ...MEMBERS, 'etcd'),
      hosts(...MASTERS, ...WORKERS, ...MEMBERS, 'etcd', 'etcd'),
    ],
  ]),
];

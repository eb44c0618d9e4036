// The distributions that the night tries, real or as stand-ins, each with the weaknesses that docs/findings.md describes for it.
import type { ForeignClusterOptions } from '../../support/clusters/foreign-cluster.ts';
import { type Expected, weakness } from '../../support/verdicts.ts';

export interface Subject extends Pick<ForeignClusterOptions, 'variant'>, Expected {
  readonly name: string;
  readonly program?: 'k0s' | 'kube-vip';
  /** No stand-in can replace that program. */
  readonly needsProgram?: true;
}

const ISOLATED = ['isolate-master', 'isolate-vip-holder'];
const REBOOTED = ['reboot-master', 'reboot-masters-in-turn'];
const SWITCHED_OFF = ['power-off-master', 'power-off-vip-holder', 'roll-logapi-while-master2-down'];
/** A control-plane node is lost, and with it a member of etcd. */
const HOST_LOST = [...ISOLATED, ...REBOOTED, ...SWITCHED_OFF];
/** A member of etcd is lost, while the apiserver beside it keeps running. */
const MEMBER_LOST = ['etcd-member-down', 'etcd-leader-down'];
const APISERVER_KILLED = ['kill-apiserver', 'kill-apiserver-on-vip-holder'];

const KUBE_VIP = [
  ...weakness(
    'kube-vip-misses-renewal',
    [...HOST_LOST, 'etcd-leader-down'],
    40,
    'A renewal waits for the lost leader of etcd.',
  ),
  ...weakness(
    'kube-vip-releases-late',
    [...ISOLATED, ...MEMBER_LOST, 'hang-apiserver'],
    'repair',
    'The lease is shorter than two renew deadlines.',
  ),
];
const OWN_MEMBER_ONLY = 'Each apiserver uses only the member on its own host.';
const LOCAL_MEMBER = [
  ...weakness('lost-own-etcd-member', MEMBER_LOST, 'repair', OWN_MEMBER_ONLY),
  ...weakness('own-apiserver-without-etcd', MEMBER_LOST, 'repair', OWN_MEMBER_ONLY),
];
const FORMER_HOLDER = weakness(
  'connections-from-the-vip',
  [...MEMBER_LOST, ...APISERVER_KILLED],
  120,
  'Clients on the holder use the VIP.',
);
const CHECK_ONLY_CONNECTS = weakness(
  'balancer-keeps-lost-server',
  [...MEMBER_LOST, 'hang-apiserver'],
  'repair',
  'The health check only connects.',
);
const PROXY_ON_NODE = 'The proxy on each worker leaves an apiserver only if a connection to it fails.';
const ALL_MEMBERS = 'Each apiserver uses all members.';

export const SUBJECTS: readonly Subject[] = [
  {
    name: 'kubeadm',
    variant: 'kube-vip',
    program: 'kube-vip',
    accept: [...KUBE_VIP, ...LOCAL_MEMBER, ...FORMER_HOLDER],
  },
  { name: 'kubeadm-BGP', variant: 'bgp', program: 'kube-vip', needsProgram: true },
  {
    name: 'k0s',
    variant: 'systemd',
    program: 'k0s',
    needsProgram: true,
    accept: [
      ...weakness(
        'missed-gratuitous-arp',
        ISOLATED,
        'repair',
        'keepalived does not repeat its gratuitous ARP.',
      ),
      ...weakness('connection-outlasts-check', MEMBER_LOST, 'repair', 'The proxy keeps open connections.'),
      ...weakness('node-keeps-lost-server', MEMBER_LOST, 120, PROXY_ON_NODE),
    ],
    // Its controllers are no nodes, so they cannot be drained.
    unavailable: ['reboot-masters-in-turn'],
  },
  {
    name: 'kubespray',
    variant: 'kubespray',
    program: 'kube-vip',
    accept: [
      ...KUBE_VIP,
      ...weakness('kube-vip-asks-lost-member', HOST_LOST, 60, ALL_MEMBERS),
      ...weakness('member-returns-without-leader', ISOLATED, 30, ALL_MEMBERS),
    ],
  },
  {
    name: 'RKE2',
    variant: 'RKE2',
    program: 'kube-vip',
    accept: [
      ...KUBE_VIP,
      ...LOCAL_MEMBER,
      ...FORMER_HOLDER,
      ...weakness(
        'kube-vip-keeps-lease',
        APISERVER_KILLED,
        'repair',
        'kube-vip renews its lease through the Service.',
      ),
      ...weakness('node-keeps-lost-server', MEMBER_LOST, 120, PROXY_ON_NODE),
    ],
  },
  { name: 'k3s', variant: 'k3s', program: 'kube-vip', accept: [...KUBE_VIP, ...FORMER_HOLDER] },
  { name: 'OpenShift', variant: 'OpenShift' },
  { name: 'kOps', variant: 'kOps', accept: CHECK_ONLY_CONNECTS },
  {
    name: 'MicroK8s',
    variant: 'MicroK8s',
    accept: [
      ...CHECK_ONLY_CONNECTS,
      ...weakness('node-keeps-lost-server', ['hang-apiserver'], 120, PROXY_ON_NODE),
    ],
    // It has dqlite instead of etcd.
    unavailable: MEMBER_LOST,
  },
  // Pods cannot reboot a host cleanly.
  { name: 'Talos', variant: 'Talos', accept: CHECK_ONLY_CONNECTS, unavailable: REBOOTED },
];

// The distributions that the night tries, real or as stand-ins, each with the weaknesses that docs/findings.md describes for it.
import type { ForeignClusterOptions } from '../clusters/foreign-cluster.ts';
import type { Expected } from '../support/verdicts.ts';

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

const KUBE_VIP = {
  'kube-vip-misses-renewal': [...HOST_LOST, 'etcd-leader-down'],
  'kube-vip-releases-late': [...ISOLATED, ...MEMBER_LOST, 'hang-apiserver'],
};
/** Each apiserver uses only the member on its own host. */
const LOCAL_MEMBER = {
  'lost-own-etcd-member': MEMBER_LOST,
  'own-apiserver-without-etcd': MEMBER_LOST,
};
/** The holder loses the VIP and keeps running, with clients of its own that use the VIP. */
const FORMER_HOLDER = { 'connections-from-the-vip': [...MEMBER_LOST, ...APISERVER_KILLED] };
const CHECK_ONLY_CONNECTS = { 'balancer-keeps-lost-server': [...MEMBER_LOST, 'hang-apiserver'] };

export const SUBJECTS: readonly Subject[] = [
  {
    name: 'kubeadm',
    variant: 'kube-vip',
    program: 'kube-vip',
    failures: { ...KUBE_VIP, ...LOCAL_MEMBER, ...FORMER_HOLDER },
  },
  { name: 'kubeadm-BGP', variant: 'bgp', program: 'kube-vip', needsProgram: true },
  {
    name: 'k0s',
    variant: 'systemd',
    program: 'k0s',
    needsProgram: true,
    failures: {
      'missed-gratuitous-arp': ISOLATED,
      'connection-outlasts-check': MEMBER_LOST,
      'node-keeps-lost-server': MEMBER_LOST,
    },
    // Its controllers are no nodes, so they cannot be drained.
    unavailable: ['reboot-masters-in-turn'],
  },
  {
    name: 'kubespray',
    variant: 'kubespray',
    program: 'kube-vip',
    failures: {
      ...KUBE_VIP,
      'kube-vip-asks-lost-member': HOST_LOST,
      'member-returns-without-leader': ISOLATED,
    },
  },
  {
    name: 'RKE2',
    variant: 'RKE2',
    program: 'kube-vip',
    failures: {
      ...KUBE_VIP,
      ...LOCAL_MEMBER,
      ...FORMER_HOLDER,
      'kube-vip-keeps-lease': APISERVER_KILLED,
      'node-keeps-lost-server': MEMBER_LOST,
    },
  },
  { name: 'k3s', variant: 'k3s', program: 'kube-vip', failures: { ...KUBE_VIP, ...FORMER_HOLDER } },
  { name: 'OpenShift', variant: 'OpenShift' },
  { name: 'kOps', variant: 'kOps', failures: CHECK_ONLY_CONNECTS },
  {
    name: 'MicroK8s',
    variant: 'MicroK8s',
    // The proxy on each worker also leaves an apiserver only if a connection to it fails.
    failures: { ...CHECK_ONLY_CONNECTS, 'node-keeps-lost-server': ['hang-apiserver'] },
    // It has dqlite instead of etcd.
    unavailable: MEMBER_LOST,
  },
  // Pods cannot reboot a host cleanly.
  { name: 'Talos', variant: 'Talos', failures: CHECK_ONLY_CONNECTS, unavailable: REBOOTED },
];

// Lists the programs that hosts need. holdfast copies missing programs to the hosts, except for v1.4.5, which has its own installation.
import type { HostPlan } from '../../../domain/description.ts';

/** Cluster creation and faults need these programs on every host. */
const ON_EVERY_HOST = words('containerd ctr kubelet kubeadm kubectl iptables iptables-save conntrack curl');
const ON_MASTERS = words('keepalived rsyslogd arping');
const ON_ETCD_HOSTS = words('etcd etcdctl');
/** These programs are not checked as requirements: other programs start them, or only some faults need them. */
export const USEFUL_PROGRAMS = words(
  'containerd-shim-runc-v2 runc ip6tables ip6tables-save iptables-restore ip6tables-restore ipset ebtables ethtool tc ' +
    'modprobe sysctl ps pgrep pkill killall ping socat tcpdump',
);

/** All programs that holdfast can copy to a host. */
export const HOST_PROGRAMS = [...ON_EVERY_HOST, ...ON_MASTERS, ...ON_ETCD_HOSTS, ...USEFUL_PROGRAMS];

export const OBSERVER_PROGRAMS = words('node curl ip tcpdump');

export function programsOf({ roles }: HostPlan): readonly string[] {
  return [
    ...ON_EVERY_HOST,
    ...(roles.includes('master') ? ON_MASTERS : []),
    ...(roles.includes('etcd') ? ON_ETCD_HOSTS : []),
  ];
}

function words(text: string): readonly string[] {
  return text.split(' ');
}

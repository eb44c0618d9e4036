// Lists the programs that hosts need. holdfast copies missing programs to the hosts, except for v1.4.5, which has its own installation.
import type { HostPlan } from '../../../domain/description.ts';

/** Cluster creation and faults need these programs on every host. */
const PROGRAMS_ON_EVERY_HOST = splitOnSpaces(
  'containerd ctr kubelet kubeadm kubectl iptables iptables-save conntrack curl',
);
const PROGRAMS_ON_MASTERS = splitOnSpaces('keepalived rsyslogd arping');
const PROGRAMS_ON_ETCD_HOSTS = splitOnSpaces('etcd etcdctl');
/** These programs are not checked as requirements: other programs start them, or only some faults need them. */
export const OPTIONAL_PROGRAMS = splitOnSpaces(
  'containerd-shim-runc-v2 runc ip6tables ip6tables-save iptables-restore ip6tables-restore ipset ebtables ethtool tc ' +
    'modprobe sysctl ps pgrep pkill killall ping socat tcpdump',
);

/** All programs that holdfast can copy to a host. */
export const HOST_PROGRAMS = [
  ...PROGRAMS_ON_EVERY_HOST,
  ...PROGRAMS_ON_MASTERS,
  ...PROGRAMS_ON_ETCD_HOSTS,
  ...OPTIONAL_PROGRAMS,
];

export const OBSERVER_PROGRAMS = splitOnSpaces('node curl ip tcpdump');

export function requiredProgramsOf({ roles }: HostPlan): readonly string[] {
  return [
    ...PROGRAMS_ON_EVERY_HOST,
    ...(roles.includes('master') ? PROGRAMS_ON_MASTERS : []),
    ...(roles.includes('etcd') ? PROGRAMS_ON_ETCD_HOSTS : []),
  ];
}

function splitOnSpaces(text: string): readonly string[] {
  return text.split(' ');
}

// Takes from a bare host all that a fresh installation of Debian does not have.
import type { Host } from '../../../harness/hosts/host.ts';

/**
 * socat stays: through it, tests reach sshd (ssh-lab.ts). The files are deleted, because dpkg would take twenty seconds. For new releases
 * of Kubernetes, the image has containerd and etcd without their packages.
 */
const SCRIPT = `systemctl disable --now --quiet kubelet containerd rsyslog 2> /dev/null
systemctl stop syslog.socket
removed=$(apt-get --simulate purge --auto-remove '~i~n^etcd-' runc containernetworking-plugins keepalived rsyslog \\
  $firewall conntrack ebtables ethtool iputils-ping iputils-arping tcpdump curl jq psmisc nodejs | awk '/^Purg/ { print $2 }')
dpkg --listfiles $removed | sort -u | while read -r file; do [ -d "$file" ] || echo "$file"; done | xargs rm -f
rm -f /usr/bin/containerd* /usr/bin/ctr /usr/bin/etcd* /usr/lib/systemd/system/containerd.service /usr/lib/systemd/system/etcd.service
rm -rf /usr/bin/kube* /usr/lib/cni /opt/holdfast /etc/containerd /etc/cni /etc/kubernetes /etc/sysctl.d/10-holdfast.conf \\
  /etc/systemd/system/kubelet.service* /etc/systemd/system/containerd.service.d /etc/systemd/system/etcd.service.d \\
  /etc/systemd/system/keepalived.service.d /var/lib/containerd /run/containerd /var/lib/kubelet /var/lib/etcd
find /usr/bin /usr/sbin -xtype l -delete
userdel etcd
systemctl daemon-reload
for program in containerd kubelet keepalived etcd $firewall curl; do ! command -v $program || exit; done`;

/** A host with firewalld keeps what that needs. */
export async function makePlain(host: Host): Promise<void> {
  await host.run(['sh', '-c', `[ -e /etc/firewalld ] || firewall='iptables ipset'\n${SCRIPT}`]);
}

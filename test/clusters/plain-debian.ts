// Takes from a bare host all that a fresh installation of Debian does not have.
import type { Host } from '../../harness/hosts/host.ts';

/** socat stays: through it, tests reach sshd (ssh-lab.ts). The files are deleted, because dpkg would take twenty seconds. */
const SCRIPT = `systemctl disable --now --quiet kubelet containerd rsyslog 2> /dev/null
systemctl stop syslog.socket
removed=$(apt-get --simulate purge --auto-remove containerd runc containernetworking-plugins etcd-server etcd-client keepalived rsyslog \\
  $firewall conntrack ebtables ethtool iputils-ping iputils-arping tcpdump curl jq psmisc nodejs | awk '/^Purg/ { print $2 }')
dpkg --listfiles $removed | sort -u | while read -r file; do [ -d "$file" ] || echo "$file"; done | xargs rm -f
rm -rf /usr/bin/kube* /usr/lib/cni /opt/holdfast /etc/containerd /etc/cni /etc/kubernetes /etc/sysctl.d/10-holdfast.conf \\
  /etc/systemd/system/kubelet.service* /etc/systemd/system/containerd.service.d /etc/systemd/system/etcd.service.d \\
  /etc/systemd/system/keepalived.service.d /var/lib/containerd /run/containerd /var/lib/kubelet /var/lib/etcd
find /usr/bin /usr/sbin -xtype l -delete
userdel etcd
systemctl daemon-reload
! command -v containerd kubelet keepalived etcd iptables curl`;

/** A host with firewalld keeps what that needs. */
export async function makePlain(host: Host): Promise<void> {
  await host.run(['sh', '-c', `[ -e /etc/firewalld ] || firewall='iptables ipset'\n${SCRIPT}`]);
}

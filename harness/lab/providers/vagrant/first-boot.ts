// Prepares a new virtual machine before anything is installed on it.
import { type Host, shellQuote } from '../../../hosts/host.ts';
import { waitForSystemd } from '../../../hosts/systemd.ts';
import type { DescribedTopology } from '../../../domain/topology/topology.ts';
import type { StepWithDependencies } from '../../../util/steps.ts';
import { BOOT_TIMEOUT_MS } from './machine-power.ts';

const SETUP_SCRIPT_TIMEOUT_MS = 120_000;

/**
 * This script makes SELinux permissive, as kubeadm's guide requires. It also points the repositories of CentOS 7 to vault.centos.org, where
 * they have moved; only VirtualBox machines can reach that site.
 */
const CENTOS_SETUP_SCRIPT = `if [ -e /sys/fs/selinux/enforce ]; then
  setenforce 0
  sed -i 's/^SELINUX=enforcing/SELINUX=permissive/' /etc/selinux/config
fi
[ ! -e /etc/yum.repos.d/CentOS-Base.repo ] || sed -i -e '/^mirrorlist=/d' \\
  -e 's|^#baseurl=http://mirror\\(.centos.org/.*\\)|baseurl=https://vault\\1\\nskip_if_unavailable=1|' /etc/yum.repos.d/CentOS-Base.repo`;

/** Prepares a new machine and waits until it has booted. */
export function firstBootStep(topology: DescribedTopology): (host: Host) => StepWithDependencies<void> {
  return (host) => ({
    name: `host ${host.name}`,
    needs: [],
    timeoutMs: BOOT_TIMEOUT_MS,
    run: async (_, signal) => {
      // The script ends with sync, so that the files survive an immediate power cut.
      const stdin = [hostNamesScript(host, topology), CENTOS_SETUP_SCRIPT, 'sync'].join('\n');
      await host.run(['sh', '-eu', '-s'], { stdin, timeoutMs: SETUP_SCRIPT_TIMEOUT_MS, signal });
      await waitForSystemd(host, { timeoutMs: BOOT_TIMEOUT_MS, signal, accepts: 'degraded' });
    },
  });
}

/**
 * Returns the script that sets the host name and /etc/hosts. Vagrant must not do this, because it would map the host name to a loopback
 * address, which breaks clusters.
 */
function hostNamesScript(host: Host, topology: DescribedTopology): string {
  const everyone = [...topology.hosts, topology.observer];
  const hosts = ['127.0.0.1 localhost', ...everyone.map(({ name, address }) => `${address} ${name}`), ''];
  return `hostnamectl set-hostname ${shellQuote([host.name])}
cat > /etc/hosts <<'END_OF_FILE'
${hosts.join('\n')}END_OF_FILE`;
}

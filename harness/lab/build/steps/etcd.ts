// Starts the external etcd and verifies it with `etcdctl member list` and a health check of each member.
import { hostsWithRole } from '../../../domain/description.ts';
import { etcdEndpoints } from '../../../domain/etcd-shell.ts';
import { waitFor } from '../../../util/wait.ts';
import { type ClusterContext, onEach } from '../context.ts';
import { etcdMemberName } from '../etcd.ts';

/** Ten times the default CPUWeight (systemd.resource-control(5)), so that kubelet and containerd do not slow etcd down. */
const ETCD_CPU_WEIGHT = 1_000;
/**
 * All units together, against 100 per core for all pods together. With less, pods would slow etcd down. With much more, running pods
 * would answer too late while kubelet and containerd start others.
 */
const UNITS_CPU_WEIGHT = 300;
/** The same share with cgroup v2, where kubelet gives pods only 39 per core (kubelet, getCPUWeight). */
const UNITS_CPU_WEIGHT_V2 = 117;
/**
 * Outside of /var/lib/etcd, the unit's user cannot create the data directory. --no-block, because a member only becomes active once a
 * majority runs. Before version 232, systemd has only CPUShares.
 */
const START = `. /etc/default/etcd
user=$(systemctl show --property User etcd | cut -d = -f 2)
[ -e "$ETCD_DATA_DIR" ] || { mkdir -p -m 700 "$ETCD_DATA_DIR" && chown "\${user:-root}:" "$ETCD_DATA_DIR"; }
weigh() { systemctl set-property "$1" "CPUWeight=$2" 2> /dev/null || systemctl set-property "$1" "CPUShares=$(($2 * 1024 / 100))"; }
weigh etcd.service ${ETCD_CPU_WEIGHT}
weight=${UNITS_CPU_WEIGHT}
[ ! -e /sys/fs/cgroup/cgroup.controllers ] || weight=${UNITS_CPU_WEIGHT_V2}
weigh system.slice $weight
systemctl enable --quiet etcd
systemctl start --no-block etcd`;

export async function startEtcd(context: ClusterContext): Promise<void> {
  const { lab, topology, signal } = context;
  const members = hostsWithRole(topology, 'etcd');
  await onEach(context, members, (host) => host.run(['sh', '-euc', START], { signal }));
  const etcdctl = `ETCDCTL_API=3 etcdctl --endpoints=${etcdEndpoints(topology).join(',')}`;
  const argv = ['sh', '-c', `${etcdctl} endpoint health && ${etcdctl} member list`];
  const first = lab.host(members[0]?.name ?? '');
  const limit = { timeoutMs: 120_000, intervalMs: 300, signal };
  await waitFor('etcd members started and healthy', limit, async () => {
    const { stdout } = await first.run(argv, { timeoutMs: 20_000, signal });
    const missing = members.map(etcdMemberName).filter((name) => !stdout.includes(`started, ${name}`));
    return missing.length === 0
      ? { done: undefined }
      : { missing: `${missing.join(', ')} not started in:\n${stdout}` };
  });
}

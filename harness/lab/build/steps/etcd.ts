// Starts the external etcd and verifies it with `etcdctl member list` and a health check of each member.
import { hostsWithRole } from '../../../domain/description.ts';
import { etcdEndpoints } from '../../../domain/etcd-shell.ts';
import { waitFor } from '../../../util/wait.ts';
import { type ClusterCreationContext, runOnEachHost } from '../context.ts';
import { etcdMemberName } from '../etcd.ts';
import { findRefusedEtcdFlag } from '../user-files/rejections.ts';

/** etcd gets ten times the default CPUWeight (systemd.resource-control(5)), so that kubelet and containerd do not slow it down. */
const ETCD_CPU_WEIGHT = 1_000;
/**
 * The CPU weight of all systemd services together (system.slice); all pods together have 100 per core. With a lower weight, pods would slow
 * etcd down. With a much higher weight, running pods would answer too late while kubelet and containerd start other pods.
 */
const SYSTEM_SLICE_CPU_WEIGHT = 300;
/** The weight that gives system.slice the same share under cgroup v2, where kubelet gives pods only 39 per core (kubelet, getCPUWeight). */
const SYSTEM_SLICE_CPU_WEIGHT_V2 = 117;
/**
 * The script creates the data directory, because etcd's user cannot create it outside /var/lib/etcd. It starts etcd with --no-block,
 * because a member becomes active only when a majority is running. It falls back to CPUShares, because systemd before version 232 has no
 * CPUWeight.
 */
const START_ETCD_SCRIPT = `. /etc/default/etcd
user=$(systemctl show --property User etcd | cut -d = -f 2)
[ -e "$ETCD_DATA_DIR" ] || { mkdir -p -m 700 "$ETCD_DATA_DIR" && chown "\${user:-root}:" "$ETCD_DATA_DIR"; }
weigh() { systemctl set-property "$1" "CPUWeight=$2" 2> /dev/null || systemctl set-property "$1" "CPUShares=$(($2 * 1024 / 100))"; }
weigh etcd.service ${ETCD_CPU_WEIGHT}
weight=${SYSTEM_SLICE_CPU_WEIGHT}
[ ! -e /sys/fs/cgroup/cgroup.controllers ] || weight=${SYSTEM_SLICE_CPU_WEIGHT_V2}
weigh system.slice $weight
systemctl "$1" --quiet etcd
systemctl start --no-block etcd`;

export async function startEtcd(context: ClusterCreationContext): Promise<void> {
  const { lab, topology, signal } = context;
  const members = hostsWithRole(topology, 'etcd');
  const start = ['sh', '-euc', START_ETCD_SCRIPT, 'sh', topology.userFiles ? 'preset' : 'enable'];
  await runOnEachHost(context, members, (host) => host.run(start, { signal }));
  const etcdctl = `ETCDCTL_API=3 etcdctl --endpoints=${etcdEndpoints(topology).join(',')}`;
  const argv = ['sh', '-c', `${etcdctl} endpoint health && ${etcdctl} member list`];
  const first = lab.host(members[0]?.name ?? '');
  const limit = { timeoutMs: 120_000, intervalMs: 300, signal };
  const refusal = await waitFor<Error | undefined>('etcd members started and healthy', limit, async () => {
    for (const { name } of topology.userFiles ? members : []) {
      const error = await findRefusedEtcdFlag(context, lab.host(name));
      if (error) return { done: error };
    }
    const { stdout } = await first.run(argv, { timeoutMs: 20_000, signal });
    const missing = members.map(etcdMemberName).filter((name) => !stdout.includes(`started, ${name}`));
    return missing.length === 0
      ? { done: undefined }
      : { missing: `${missing.join(', ')} not started in:\n${stdout}` };
  });
  if (refusal) throw refusal;
}

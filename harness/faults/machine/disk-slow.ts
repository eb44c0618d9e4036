// Slows down the disk for etcd alone. Every entry of etcd's log waits for a write (etcd.io, "What does the etcd warning 'failed
// to send out heartbeat on time' mean?").
import { etcdCurl } from '../../domain/etcd-shell.ts';
import { supervisorOf } from '../../domain/facts.ts';
import type { Evidence } from '../../record/events.ts';
import {
  type FaultCall,
  type FaultPlan,
  firstReason,
  type HostAction,
  impaired,
  onEachTarget,
} from '../fault.ts';
import { pidsOf } from '../process/processes.ts';
import { onHosts } from '../undo/on-host.ts';
import { independently, UNDO_FOLDER } from '../undo/own-undo.ts';
import { type DiskLimit, IO_GROUP, limitDisk, unlimitDisk } from './disk-limit.ts';
import { HAS_CGROUP_V2, ownGroup, removeGroup, reviveUnits, startHog, stopHog } from './resources.ts';

const TRIAL_WRITES = 4;
const METRICS_S = 4;
const MOVE_EVERY_S = 1;

export const diskSlow = onHosts({
  name: 'disk-slow',
  summary: "Limits etcd to a few disk writes per second with the kernel's block I/O throttle.",
  parameters: {
    writesPerS: { summary: 'writes per second', default: 10, min: 1, max: 1000 },
  },
  effect: ({ targets, params }) =>
    impaired(targets, `etcd is limited to ${String(params['writesPerS'])} disk writes per second`),
  unavailable: firstReason(cannotThrottle),
  scripts: (plan) => plan.targets.map((host) => ({ host, ...scriptsFor(plan, host) })),
  evidence: onEachTarget(checkWriteTime, checkFsyncMetric),
});

/**
 * In version 1 of control groups, units share a group for the disk, so etcd is moved to another one. Everywhere else, the limit is set in
 * the group that etcd has.
 */
function scriptsFor(
  plan: FaultPlan & { readonly id: string },
  host: string,
): Pick<HostAction, 'inject' | 'undo'> {
  const { id, topology } = plan;
  const writesPerS = Number(plan.params['writesPerS']);
  const pids = pidsOf('etcd', topology);
  const device = `$(${deviceOf(dataDirOf(plan, host))})`;
  const limit = { id, pids, device, writesPerS };
  const isRunning = `[ -n "$({ ${pids}; } | head -n 1)" ] || { echo "no etcd runs here" >&2; exit 1; }`;
  const inPlace = { inject: limitDisk(limit), undo: unlimitDisk(id) };
  const isPod = supervisorOf('etcd', topology) === 'static-pod';
  const choose = (moved: string, limited: string): string =>
    isPod ? limited : `if ${HAS_CGROUP_V2}; then\n${limited}\nelse\n${moved}\nfi`;
  const moveBack = `${stopHog(id)}
${removeGroup('blkio', id, `$(cat ${groupBefore(id)} 2> /dev/null || true)`)}
rm -f ${groupBefore(id)}`;
  return {
    inject: `${isRunning}\n${choose(moveToOwnGroup(limit), inPlace.inject)}`,
    undo: independently(choose(moveBack, inPlace.undo), reviveUnits(id)),
  };
}

/** Repeated, so that a restarted etcd is throttled too. */
function moveToOwnGroup({ id, pids, device, writesPerS }: DiskLimit): string {
  const group = ownGroup('blkio', id);
  const move = `while :; do for pid in $({ ${pids}; }); do echo $pid > ${group}/cgroup.procs; done; sleep ${MOVE_EVERY_S}; done`;
  return `etcd=$({ ${pids}; } | head -n 1)
awk -F : '$2 ~ /(^|,)blkio(,|$)/ { print $3 }' /proc/$etcd/cgroup > ${groupBefore(id)}
mkdir -p ${group}
echo "${device} ${writesPerS}" > ${group}/blkio.throttle.write_iops_device
${startHog(id, move)}
for tenth in $(seq 50); do [ -s ${group}/cgroup.procs ] && break || sleep 0.1; done`;
}

/** The file with the control group that etcd was in. */
function groupBefore(id: string): string {
  return `${UNDO_FOLDER}/${id}.blkio`;
}

function dataDirOf({ topology }: FaultPlan, host: string): string {
  return topology.hosts.find(({ name }) => name === host)?.etcdDataDir ?? '/var/lib/etcd';
}

/** Shell: the disk that holds a folder, as "major:minor". Only whole disks can be throttled, not partitions. */
function deviceOf(folder: string): string {
  return `dev=$(findmnt -n -o MAJ:MIN -T ${folder} | tail -n 1 | tr -d " "); [ ! -e /sys/dev/block/$dev/partition ] || dev=$(cat /sys/dev/block/$dev/../dev); echo $dev`;
}

async function cannotThrottle(call: FaultCall, target: string): Promise<string | undefined> {
  const folder = call.topology.hosts.find(({ name }) => name === target)?.etcdDataDir;
  if (folder === undefined) return `${target} does not run etcd`;
  const script = `if ${HAS_CGROUP_V2}; then
  grep -qw io /sys/fs/cgroup/cgroup.controllers || echo "its kernel has no limit for disks (the io controller of cgroup v2)"
elif [ ! -w /sys/fs/cgroup/blkio ]; then echo "it cannot create control groups"
else
  mkdir /sys/fs/cgroup/blkio/holdfast-look 2> /dev/null || true
  [ -e /sys/fs/cgroup/blkio/holdfast-look/blkio.throttle.write_iops_device ] || echo "its kernel has no throttle for block devices"
  rmdir /sys/fs/cgroup/blkio/holdfast-look
fi
[ -d ${folder} ] || echo "it has no ${folder}, where etcd keeps its data"
dev=$(${deviceOf(folder)})
[ -n "$dev" ] && [ -e /sys/dev/block/$dev ] || echo "${folder} is on no block device ($dev)"`;
  const { stdout } = await call.testbed.host(target).run(['sh', '-c', script], { timeoutMs: 10_000 });
  const reason = stdout.trim().split('\n')[0] ?? '';
  return reason === '' ? undefined : `${target}: ${reason}`;
}

/** Writes from within etcd's control group, where the throttle applies too. */
async function checkWriteTime(call: FaultCall, target: string): Promise<Evidence> {
  const file = `${dataDirOf(call, target)}/holdfast-${call.id}`;
  const script = `${IO_GROUP}
echo $$ > "$(io_group "$({ ${pidsOf('etcd', call.topology)}; } | head -n 1)")/cgroup.procs"
date +%s%N; dd if=/dev/zero of=${file} bs=4k count=${TRIAL_WRITES} oflag=dsync 2> /dev/null; date +%s%N; rm -f ${file}`;
  const { stdout } = await call.testbed.host(target).run(['sh', '-c', script], { timeoutMs: 60_000 });
  const [fromNs = NaN, toNs = NaN] = stdout.trim().split('\n').map(Number);
  const writeMs = (toNs - fromNs) / 1e6 / TRIAL_WRITES;
  return {
    witness: `writes on ${target}`,
    holds: writeMs >= 0.5 * leastMs(call),
    detail: `one write takes ${Math.round(writeMs)} ms`,
  };
}

/** Time between two writes at the configured rate. */
function leastMs({ params }: FaultCall): number {
  return 1000 / Number(params['writesPerS']);
}

/** Reads etcd's own metric for fsync of its log. */
async function checkFsyncMetric(call: FaultCall, target: string): Promise<Evidence> {
  const metrics = `${etcdCurl(call.topology, target, 'metrics')} | awk '/^etcd_disk_wal_fsync_duration_seconds_(sum|count)/ { print $2 }'`;
  const script = `${metrics}; sleep ${METRICS_S}; ${metrics}`;
  const { stdout } = await call.testbed.host(target).run(['sh', '-c', script], { timeoutMs: 30_000 });
  const [sum0 = NaN, count0 = NaN, sum1 = NaN, count1 = NaN] = stdout.trim().split('\n').map(Number);
  const syncs = count1 - count0;
  const meanMs = (1000 * (sum1 - sum0)) / syncs;
  return {
    witness: `etcd on ${target}`,
    // Not a single finished write in that time also proves that the disk is slow.
    holds: syncs === 0 || meanMs >= 0.5 * leastMs(call),
    detail:
      syncs === 0 ? `no write finished in ${METRICS_S} s` : `fsync of its log takes ${Math.round(meanMs)} ms`,
  };
}

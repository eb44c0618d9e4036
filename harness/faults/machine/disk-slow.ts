// This fault slows down the disk for etcd only. etcd must write every log entry to disk before it continues (etcd.io, "What does the etcd
// warning 'failed to send out heartbeat on time' mean?").
import { etcdCurlCommand } from '../../domain/etcd-shell.ts';
import { supervisorOf } from '../../domain/facts.ts';
import type { Evidence } from '../../record/events.ts';
import { formatVerdictTime } from '../../util/text.ts';
import {
  type FaultCall,
  type FaultPlan,
  firstUnavailableReason,
  type HostFaultScripts,
  impairedEffect,
  checkEachTarget,
} from '../fault.ts';
import { printPidsCommand } from '../process/processes.ts';
import { defineHostFault } from '../undo/on-host.ts';
import { independentSteps, UNDO_FOLDER } from '../undo/undo-script.ts';
import {
  type DiskLimit,
  IO_GROUP_SHELL_FUNCTION,
  throttleDiskScript,
  unthrottleDiskScript,
} from './disk-limit.ts';
import {
  HAS_CGROUP_V2,
  faultCgroupPath,
  removeFaultCgroupScript,
  restartFailedUnitsScript,
  startHogScript,
  stopHogScript,
} from './resources.ts';

const TEST_WRITE_COUNT = 4;
const MEASUREMENT_S = 4;
const TIMED_OUT = 'timed out';
const CGROUP_MOVE_INTERVAL_S = 1;

export const diskSlow = defineHostFault({
  name: 'disk-slow',
  summary: "Limits etcd to a few disk writes per second with the kernel's block I/O throttle.",
  parameters: {
    writesPerS: { summary: 'writes per second (2 or more with cgroup v2)', default: 10, min: 1, max: 1000 },
  },
  effect: ({ targets, params }) =>
    impairedEffect(targets, `etcd is limited to ${String(params['writesPerS'])} disk writes per second`),
  unavailable: firstUnavailableReason(whyCannotThrottle),
  scripts: (plan) => plan.targets.map((host) => ({ host, ...diskSlowScripts(plan, host) })),
  evidence: checkEachTarget(checkWriteTime, checkFsyncMetric),
});

/**
 * In cgroup v1, all systemd units share one blkio cgroup, so an etcd unit is moved to a new cgroup. In all other cases, the limit is set in
 * etcd's current cgroup.
 */
function diskSlowScripts(
  plan: FaultPlan & { readonly id: string },
  host: string,
): Pick<HostFaultScripts, 'inject' | 'undo'> {
  const { id, topology } = plan;
  const writesPerS = Number(plan.params['writesPerS']);
  const pids = printPidsCommand('etcd', topology);
  const device = `$(${printDiskDeviceCommand(etcdDataDirOf(plan, host))})`;
  const limit = { id, pids, device, writesPerS };
  const isRunning = `[ -n "$({ ${pids}; } | head -n 1)" ] || { echo "no etcd runs here" >&2; exit 1; }`;
  const inPlace = { inject: throttleDiskScript(limit), undo: unthrottleDiskScript(id) };
  const isPod = supervisorOf('etcd', topology) === 'static-pod';
  const choose = (moved: string, limited: string): string =>
    isPod ? limited : `if ${HAS_CGROUP_V2}; then\n${limited}\nelse\n${moved}\nfi`;
  const moveBack = `${stopHogScript(id)}
${removeFaultCgroupScript('blkio', id, `$(cat ${previousCgroupFile(id)} 2> /dev/null || true)`)}
rm -f ${previousCgroupFile(id)}`;
  return {
    inject: `${isRunning}\n${choose(moveToThrottledCgroup(limit), inPlace.inject)}`,
    undo: independentSteps(choose(moveBack, inPlace.undo), restartFailedUnitsScript(id)),
  };
}

/**
 * Returns a shell script that moves etcd to a throttled cgroup. The move is repeated in a loop, so that a restarted etcd is throttled too.
 */
function moveToThrottledCgroup({ id, pids, device, writesPerS }: DiskLimit): string {
  const group = faultCgroupPath('blkio', id);
  const move = `while :; do for pid in $({ ${pids}; }); do echo $pid > ${group}/cgroup.procs; done; sleep ${CGROUP_MOVE_INTERVAL_S}; done`;
  return `etcd=$({ ${pids}; } | head -n 1)
awk -F : '$2 ~ /(^|,)blkio(,|$)/ { print $3 }' /proc/$etcd/cgroup > ${previousCgroupFile(id)}
mkdir -p ${group}
echo "${device} ${writesPerS}" > ${group}/blkio.throttle.write_iops_device
${startHogScript(id, move)}
for tenth in $(seq 50); do [ -s ${group}/cgroup.procs ] && break || sleep 0.1; done`;
}

/** Returns the path of the file that records which cgroup etcd was in before the fault. */
function previousCgroupFile(id: string): string {
  return `${UNDO_FOLDER}/${id}.blkio`;
}

function etcdDataDirOf({ topology }: FaultPlan, host: string): string {
  return topology.hosts.find(({ name }) => name === host)?.etcdDataDir ?? '/var/lib/etcd';
}

/**
 * Returns a shell command that prints the "major:minor" number of the disk that holds a folder. The kernel throttles only whole disks, not
 * partitions.
 */
function printDiskDeviceCommand(folder: string): string {
  return `dev=$(findmnt -n -o MAJ:MIN -T ${folder} | tail -n 1 | tr -d " "); [ ! -e /sys/dev/block/$dev/partition ] || dev=$(cat /sys/dev/block/$dev/../dev); echo $dev`;
}

async function whyCannotThrottle(call: FaultCall, target: string): Promise<string | undefined> {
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
dev=$(${printDiskDeviceCommand(folder)})
[ -n "$dev" ] && [ -e /sys/dev/block/$dev ] || echo "${folder} is on no block device ($dev)"`;
  const { stdout } = await call.testbed.host(target).run(['sh', '-c', script], { timeoutMs: 10_000 });
  const reason = stdout.trim().split('\n')[0] ?? '';
  return reason === '' ? undefined : `${target}: ${reason}`;
}

/**
 * Times a few writes from inside etcd's cgroup, so that the throttle applies to them too. They may queue behind etcd's own writes for a
 * long time, and cannot be interrupted there. So they run in the background, and the check stops waiting after `MEASUREMENT_S`.
 */
async function checkWriteTime(call: FaultCall, target: string): Promise<Evidence> {
  const file = `${etcdDataDirOf(call, target)}/holdfast-${call.id}`;
  const script = `${IO_GROUP_SHELL_FUNCTION}
echo $$ > "$(io_group "$({ ${printPidsCommand('etcd', call.topology)}; } | head -n 1)")/cgroup.procs"
writes() {
  exec 2> /dev/null
  from=$(date +%s%N); dd if=/dev/zero of=${file} bs=4k count=${TEST_WRITE_COUNT} oflag=dsync; to=$(date +%s%N)
  rm -f ${file}; echo $((to - from))
}
{ writes & } | timeout ${MEASUREMENT_S} head -n 1; [ $? != 124 ] || echo ${TIMED_OUT}`;
  const { stdout } = await call.testbed.host(target).run(['sh', '-c', script], { timeoutMs: 30_000 });
  const witness = `writes on ${target}`;
  if (stdout.trim() === TIMED_OUT) {
    return { witness, holds: true, detail: `${TEST_WRITE_COUNT} writes take more than ${MEASUREMENT_S} s` };
  }
  const writeMs = Number.parseFloat(stdout) / 1e6 / TEST_WRITE_COUNT;
  return {
    witness,
    holds: writeMs >= 0.5 * throttledWriteIntervalMs(call),
    detail: `one write takes ${formatVerdictTime(writeMs)}`,
  };
}

function throttledWriteIntervalMs({ params }: FaultCall): number {
  return 1000 / Number(params['writesPerS']);
}

/** Reads etcd's own metric for the fsync duration of its write-ahead log. */
async function checkFsyncMetric(call: FaultCall, target: string): Promise<Evidence> {
  const metrics = `${etcdCurlCommand(call.topology, target, 'metrics')} | awk '/^etcd_disk_wal_fsync_duration_seconds_(sum|count)/ { print $2 }'`;
  const script = `${metrics}; sleep ${MEASUREMENT_S}; ${metrics}`;
  const { stdout } = await call.testbed.host(target).run(['sh', '-c', script], { timeoutMs: 30_000 });
  const [sum0 = NaN, count0 = NaN, sum1 = NaN, count1 = NaN] = stdout.trim().split('\n').map(Number);
  const syncs = count1 - count0;
  const meanMs = (1000 * (sum1 - sum0)) / syncs;
  const witness = `etcd on ${target}`;
  // If no fsync finished during the measurement, that also counts as proof of a slow disk.
  if (syncs === 0) return { witness, holds: true, detail: `no write finished in ${MEASUREMENT_S} s` };
  const holds = meanMs >= 0.5 * throttledWriteIntervalMs(call);
  const advice = holds ? '' : '; if this etcd writes little, lower writesPerS';
  return { witness, holds, detail: `fsync of its log takes ${formatVerdictTime(meanMs)}${advice}` };
}

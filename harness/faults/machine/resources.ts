// Helpers for the CPU, memory and disk faults: transient systemd units that use up a resource ("hogs"), and cgroup limits that a host sets
// on itself.
//
// A host that is a container sees the cores and memory of the whole machine. Using them up would disturb all other hosts and the
// measurements. Such a host therefore first limits its own root cgroup, and then uses up only what that limit allows.
import type { Host } from '../../hosts/host.ts';
import { setCgroupLimitCommand } from '../../hosts/cgroup-limits.ts';
import { IN_PERSISTENT_POD_TEST } from '../../hosts/pod-access/host-access.ts';
import { checkEachTarget } from '../fault.ts';
import { checkLoopUnitIsActive } from '../process/process-evidence.ts';
import { injectionMarkerPath, CLUSTER_UNITS, stopUnitScript, UNDO_FOLDER } from '../undo/undo-script.ts';

/** A shell condition that is true if the host is a container (systemd, "Container Interface"). */
export const IN_CONTAINER = '[ -e /run/systemd/container ]';

const CGROUP_ROOT = '/sys/fs/cgroup';

/** A shell condition that is true if the host uses cgroup v2. */
export const HAS_CGROUP_V2 = `[ -e ${CGROUP_ROOT}/cgroup.controllers ]`;

/** The file of one cgroup setting in cgroup v1 and in v2, relative to /sys/fs/cgroup. */
export interface CgroupSetting {
  readonly v1: string;
  readonly v2: string;
}

/** The CPU quota is in microseconds per CFS period. The faults keep the default period of 100 ms. */
export const CPU_QUOTA: CgroupSetting = { v1: 'cpu/cpu.cfs_quota_us', v2: 'cpu.max' };
export const MEMORY_LIMIT: CgroupSetting = { v1: 'memory/memory.limit_in_bytes', v2: 'memory.max' };

/** Returns a shell word that expands to the path of the setting in the host's cgroup version. */
export function cgroupSettingPath({ v1, v2 }: CgroupSetting): string {
  return `${CGROUP_ROOT}/$(${HAS_CGROUP_V2} && echo ${v2} || echo ${v1})`;
}

/** Returns the reason why a container host cannot change its own limit, or undefined if it can. The test writes the current value back. */
export async function whyCannotSetCgroupLimit(host: Host, limit: CgroupSetting): Promise<string | undefined> {
  const script = `file=${cgroupSettingPath(limit)}
if ${IN_PERSISTENT_POD_TEST}; then echo "its commands run in a pod, which is kept apart from the other programs"
elif ${IN_CONTAINER}; then
  { now=$(cat "$file") && { ${setCgroupLimitCommand('"$file"', '"$now"')}; }; } 2> /dev/null ||
    echo "it cannot change $file, so the other hosts on the same machine would be affected too"
fi`;
  const { stdout } = await host.run(['sh', '-c', script], { timeoutMs: 10_000 });
  const reason = stdout.trim();
  return reason === '' ? undefined : `${host.name}: ${reason}`;
}

/**
 * Returns a shell script that saves the current limit and sets a new limit.
 * @param value a shell word that expands to the new limit
 */
export function setCgroupLimitScript(limit: CgroupSetting, value: string, id: string): string {
  return `file=${cgroupSettingPath(limit)} value=${value}
cat "$file" > ${savedLimitFile(id)}
${setCgroupLimitCommand('"$file"', '"$value"')}`;
}

/** Returns an idempotent shell script that restores the limit that `setCgroupLimitScript` saved. */
export function restoreCgroupLimitScript(limit: CgroupSetting, id: string): string {
  return `if [ -s ${savedLimitFile(id)} ]; then
  file=${cgroupSettingPath(limit)} value=$(cat ${savedLimitFile(id)})
  ${setCgroupLimitCommand('"$file"', '"$value"')}
fi
rm -f ${savedLimitFile(id)}`;
}

function savedLimitFile(id: string): string {
  return `${UNDO_FOLDER}/${id}.former-limit`;
}

/** Returns the path of the cgroup that the fault creates below the host's root cgroup (cgroup v1). */
export function faultCgroupPath(controller: string, id: string): string {
  return `${CGROUP_ROOT}/${controller}/holdfast-${id}`;
}

/**
 * Returns an idempotent shell script that moves the remaining processes out of the fault's cgroup, and removes the cgroup.
 * @param to a shell word for the cgroup that receives the processes; the default is the root cgroup
 */
export function removeFaultCgroupScript(controller: string, id: string, to = ''): string {
  const group = faultCgroupPath(controller, id);
  return `if [ -d ${group} ]; then
  to=${CGROUP_ROOT}/${controller}${to}
  [ -d "$to" ] || to=${CGROUP_ROOT}/${controller}
  for pid in $(cat ${group}/cgroup.procs); do echo $pid > "$to/cgroup.procs" || true; done
  for try in 1 2 3 4 5; do rmdir ${group} 2> /dev/null && break || sleep 0.2; done
fi`;
}

/** Returns a shell command that runs `script` in a transient systemd unit. The script must not contain single quotes. */
export function startHogScript(id: string, script: string, ...flags: readonly string[]): string {
  // Dollar signs are doubled, because systemd would expand them as variables (systemd.service(5), "Command lines").
  const shell = script.replaceAll('$', () => '$$');
  return [`systemd-run --quiet --unit=${hogUnitName(id)}`, ...flags, `sh -c '${shell}'`].join(' ');
}

/** Returns an idempotent shell script that stops the hog's unit, and waits until all its processes have ended. */
export function stopHogScript(id: string): string {
  return `${stopUnitScript(hogUnitName(id))}
systemctl reset-failed ${hogUnitName(id)} 2> /dev/null || true`;
}

/** A `Fault.remains` method that checks that the hog's unit is still active on each target. */
export const checkHogIsRunning = checkEachTarget((call, target) =>
  checkLoopUnitIsActive(call, target, hogUnitName(call.id)),
);

/** Returns a shell command that prints the process ids of the hog, one per line. */
export function printHogPidsCommand(id: string): string {
  const group = `${hogCgroup(id)}/cgroup.procs`;
  return `cat ${CGROUP_ROOT}/systemd/${group} 2> /dev/null || cat ${CGROUP_ROOT}/${group}`;
}

export function hogCgroup(id: string): string {
  return `system.slice/${hogUnitName(id)}.service`;
}

function hogUnitName(id: string): string {
  return `holdfast-hog-${id}`;
}

/**
 * Returns an idempotent shell script that restarts the cluster's units that failed too often for systemd to retry (systemd.unit(5),
 * StartLimitBurst). Units that had already failed before the fault are left alone.
 */
export function restartFailedUnitsScript(id: string): string {
  return `revived=true
for unit in ${CLUSTER_UNITS.join(' ')}; do
  if systemctl is-failed --quiet $unit && ! grep -qx $unit.service ${injectionMarkerPath(id)}; then
    systemctl reset-failed $unit || true
    systemctl start --no-block $unit || revived=false
  fi
done
$revived`;
}

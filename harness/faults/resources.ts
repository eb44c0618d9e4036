// Shared by the resource faults: transient units that use up a resource ("hogs"), and limits that a host sets on itself.
//
// A host that is a container sees the cores and memory of the whole machine. Using them up would also affect every other host
// and the measurements. So such a host first limits its own root control group, and then fills that. Only version 1 of control
// groups allows this: in version 2, the root of a control group namespace belongs to its creator (cgroups(7), "nsdelegate").
import { posix } from 'node:path';
import type { Host } from '../hosts/host.ts';
import { IN_STAYING_POD } from '../hosts/pod-access/host-access.ts';
import { begunPath, UNDO_FOLDER } from './own-undo.ts';

/** Shell: whether the host is a container (systemd, container interface). */
export const IN_CONTAINER = '[ -e /run/systemd/container ]';

const GROUPS = '/sys/fs/cgroup';

/** Settings of the host's root control group. */
export const CPU_PERIOD = `${GROUPS}/cpu/cpu.cfs_period_us`;
export const CPU_QUOTA = `${GROUPS}/cpu/cpu.cfs_quota_us`;
export const MEMORY_LIMIT = `${GROUPS}/memory/memory.limit_in_bytes`;

/**
 * The reason why a host that is a container cannot limit itself, or undefined. Tries it by writing the current limit.
 * @param onMachine the reason for hosts that are machines; default: they need no limit
 */
export async function cannotLimit(host: Host, setting: string, onMachine = ''): Promise<string | undefined> {
  const others = 'so the other hosts on the same machine would be affected too';
  const script = `if ${IN_STAYING_POD}; then echo "its commands run in a pod, which is kept apart from the other programs"
elif ! ${IN_CONTAINER}; then echo "${onMachine}"
elif [ -e ${GROUPS}/cgroup.controllers ]; then echo "with cgroup v2 a container cannot limit itself, ${others}"
else { [ -e ${setting} ] && cat ${setting} > ${setting}; } 2> /dev/null || echo "it cannot change ${setting}, ${others}"; fi`;
  const { stdout } = await host.run(['sh', '-c', script], { timeoutMs: 10_000 });
  const reason = stdout.trim();
  return reason === '' ? undefined : `${host.name}: ${reason}`;
}

/** Shell: saves the current limit and sets a new one. @param value a shell word */
export function limitItself(setting: string, value: string, id: string): string {
  return `cat ${setting} > ${keptLimit(setting, id)}
echo ${value} > ${setting}`;
}

/** Shell, idempotent: restores the saved limit. */
export function liftLimit(setting: string, id: string): string {
  const kept = keptLimit(setting, id);
  return `if [ -e ${kept} ]; then
  [ ! -s ${kept} ] || cat ${kept} > ${setting}
  rm -f ${kept}
fi`;
}

function keptLimit(setting: string, id: string): string {
  return `${UNDO_FOLDER}/${id}.${posix.basename(setting)}`;
}

/** The fault's own control group, below the host's root. */
export function ownGroup(controller: string, id: string): string {
  return `${GROUPS}/${controller}/holdfast-${id}`;
}

/** Shell, idempotent. Remaining processes are moved to another group. @param to a shell word; default: the root group */
export function removeGroup(controller: string, id: string, to = ''): string {
  const group = ownGroup(controller, id);
  return `if [ -d ${group} ]; then
  to=${GROUPS}/${controller}${to}
  [ -d "$to" ] || to=${GROUPS}/${controller}
  for pid in $(cat ${group}/cgroup.procs); do echo $pid > "$to/cgroup.procs" || true; done
  for try in 1 2 3 4 5; do rmdir ${group} 2> /dev/null && break || sleep 0.2; done
fi`;
}

/** Shell: runs a script in a transient unit. The script must not contain single quotes. */
export function startHog(id: string, script: string): string {
  // systemd.service(5), "Command lines": $$ stands for one dollar sign.
  const shell = script.replaceAll('$', () => '$$');
  return `systemd-run --quiet --unit=${hogUnit(id)} sh -c '${shell}'`;
}

/** Shell, idempotent. Waits until all processes of the hog have ended. */
export function stopHog(id: string): string {
  return `systemctl stop ${hogUnit(id)} 2> /dev/null || true
systemctl reset-failed ${hogUnit(id)} 2> /dev/null || true`;
}

/** Shell: prints the process ids of the hog, one per line. */
export function hogPids(id: string): string {
  const group = `system.slice/${hogUnit(id)}.service/cgroup.procs`;
  return `cat ${GROUPS}/systemd/${group} 2> /dev/null || cat ${GROUPS}/${group}`;
}

function hogUnit(id: string): string {
  return `holdfast-hog-${id}`;
}

/**
 * Shell, idempotent: restarts units that failed too often for systemd to retry (systemd.unit(5), StartLimitBurst), except those that
 * had failed before the fault.
 */
export function reviveUnits(id: string): string {
  return `for unit in containerd docker crio etcd kubelet keepalived; do
  if systemctl is-failed --quiet $unit && ! grep -qx $unit.service ${begunPath(id)}; then
    systemctl reset-failed $unit
    systemctl start --no-block $unit
  fi
done`;
}

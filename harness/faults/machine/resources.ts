// Shared by the resource faults: transient units that use up a resource ("hogs"), and limits that a host sets on itself.
//
// A host that is a container sees the cores and memory of the whole machine. Using them up would also affect every other host
// and the measurements. So such a host first limits its own root control group, and then fills that.
import type { Host } from '../../hosts/host.ts';
import { setOwnLimit } from '../../hosts/own-limits.ts';
import { IN_STAYING_POD } from '../../hosts/pod-access/host-access.ts';
import { onEachTarget } from '../fault.ts';
import { checkLoop } from '../process/process-evidence.ts';
import { begunPath, CLUSTER_UNITS, stopUnit, UNDO_FOLDER } from '../undo/own-undo.ts';

/** Shell: whether the host is a container (systemd, container interface). */
export const IN_CONTAINER = '[ -e /run/systemd/container ]';

const GROUPS = '/sys/fs/cgroup';

/** Shell: whether the host uses version 2 of control groups for its resources. */
export const HAS_CGROUP_V2 = `[ -e ${GROUPS}/cgroup.controllers ]`;

/** A setting of the host's root control group: its file in each version. */
export interface Limit {
  readonly v1: string;
  readonly v2: string;
}

/** Microseconds in each period, whose default of 100 ms is kept. */
export const CPU_QUOTA: Limit = { v1: 'cpu/cpu.cfs_quota_us', v2: 'cpu.max' };
export const MEMORY_LIMIT: Limit = { v1: 'memory/memory.limit_in_bytes', v2: 'memory.max' };

/** A shell word. */
export function fileOf({ v1, v2 }: Limit): string {
  return `${GROUPS}/$(${HAS_CGROUP_V2} && echo ${v2} || echo ${v1})`;
}

/** The reason why a host that is a container cannot limit itself, or undefined. Tries it by writing the current limit. */
export async function cannotLimit(host: Host, limit: Limit): Promise<string | undefined> {
  const script = `file=${fileOf(limit)}
if ${IN_STAYING_POD}; then echo "its commands run in a pod, which is kept apart from the other programs"
elif ${IN_CONTAINER}; then
  { now=$(cat "$file") && { ${setOwnLimit('"$file"', '"$now"')}; }; } 2> /dev/null ||
    echo "it cannot change $file, so the other hosts on the same machine would be affected too"
fi`;
  const { stdout } = await host.run(['sh', '-c', script], { timeoutMs: 10_000 });
  const reason = stdout.trim();
  return reason === '' ? undefined : `${host.name}: ${reason}`;
}

/** Shell: saves the current limit and sets a new one. @param value a shell word */
export function limitItself(limit: Limit, value: string, id: string): string {
  return `file=${fileOf(limit)} value=${value}
cat "$file" > ${keptLimit(id)}
${setOwnLimit('"$file"', '"$value"')}`;
}

/** Shell, idempotent: restores the saved limit. */
export function liftLimit(limit: Limit, id: string): string {
  return `if [ -s ${keptLimit(id)} ]; then
  file=${fileOf(limit)} value=$(cat ${keptLimit(id)})
  ${setOwnLimit('"$file"', '"$value"')}
fi
rm -f ${keptLimit(id)}`;
}

function keptLimit(id: string): string {
  return `${UNDO_FOLDER}/${id}.former-limit`;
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
  return `${stopUnit(hogUnit(id))}
systemctl reset-failed ${hogUnit(id)} 2> /dev/null || true`;
}

/** For `Fault.remains`. */
export const checkHog = onEachTarget((call, target) => checkLoop(call, target, hogUnit(call.id)));

/** Shell: prints the process ids of the hog, one per line. */
export function hogPids(id: string): string {
  const group = `${hogGroup(id)}/cgroup.procs`;
  return `cat ${GROUPS}/systemd/${group} 2> /dev/null || cat ${GROUPS}/${group}`;
}

export function hogGroup(id: string): string {
  return `system.slice/${hogUnit(id)}.service`;
}

function hogUnit(id: string): string {
  return `holdfast-hog-${id}`;
}

/**
 * Shell, idempotent: restarts units that failed too often for systemd to retry (systemd.unit(5), StartLimitBurst), except those that
 * had failed before the fault.
 */
export function reviveUnits(id: string): string {
  return `revived=true
for unit in ${CLUSTER_UNITS.join(' ')}; do
  if systemctl is-failed --quiet $unit && ! grep -qx $unit.service ${begunPath(id)}; then
    systemctl reset-failed $unit || true
    systemctl start --no-block $unit || revived=false
  fi
done
$revived`;
}

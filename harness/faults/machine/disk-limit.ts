// Scripts that throttle the disk writes of a process in its current cgroup, with cgroup v1 or v2. A static pod always has its own cgroup
// for disk I/O, and in v2 a systemd unit has one too.
import { independentSteps, UNDO_FOLDER } from '../undo/undo-script.ts';
import { HAS_CGROUP_V2, startHogScript, stopHogScript } from './resources.ts';

const CGROUP_ROOT = '/sys/fs/cgroup';
const REAPPLY_INTERVAL_S = 1;

/**
 * Defines the shell function `io_group <pid>`, which prints the folder of the cgroup that controls the disk I/O of a process
 * (proc_pid_cgroup(5)).
 */
export const IO_GROUP_SHELL_FUNCTION = `io_group() {
  if ${HAS_CGROUP_V2}; then sed -n 's|^0::|${CGROUP_ROOT}|p' "/proc/$1/cgroup"
  else awk -F : '$2 ~ /(^|,)blkio(,|$)/ { print "${CGROUP_ROOT}/blkio" $3 }' "/proc/$1/cgroup"; fi
}`;

function diskLimitFiles(id: string): Readonly<Record<'worker' | 'limited' | 'enabled', string>> {
  return {
    worker: `${UNDO_FOLDER}/${id}.limit`,
    /** Each line of this file is "<cgroup> <device> <previous limit>". */
    limited: `${UNDO_FOLDER}/${id}.limited`,
    /** This file lists the cgroups in which the fault enabled the io controller. */
    enabled: `${UNDO_FOLDER}/${id}.enabled`,
  };
}

export interface DiskLimit {
  readonly id: string;
  /** A shell command that prints the ids of the processes to throttle, one per line. */
  readonly pids: string;
  /** A shell word that expands to the "major:minor" number of a whole disk. */
  readonly device: string;
  readonly writesPerS: number;
}

/**
 * Returns a shell script that sets the limit, and fails if the kernel refuses it. In cgroup v2, the script also enables the io controller
 * in all parent cgroups (Linux, Documentation/admin-guide/cgroup-v2.rst, "Enabling and Disabling").
 *
 * A background loop checks the limit every second, because a restarted pod gets a new cgroup. The loop skips a cgroup that already has the
 * limit, because writing it again lets a burst of writes through.
 */
export function throttleDiskScript({ id, pids, device, writesPerS }: DiskLimit): string {
  const { worker, limited, enabled } = diskLimitFiles(id);
  const advice = writesPerS === 1 ? '; with cgroup v2, set writesPerS to 2 or more' : '';
  return `echo "dev=${device}" > ${worker}
cat >> ${worker} <<'WORKER'
${IO_GROUP_SHELL_FUNCTION}
enable() {
  above=$(dirname "$1")
  case $above in ${CGROUP_ROOT} | ${CGROUP_ROOT}/*) ;; *) return 0 ;; esac
  enable "$above"
  above=$(dirname "$1")
  grep -qw io "$above/cgroup.subtree_control" && return 0
  echo +io > "$above/cgroup.subtree_control" && echo "$above" >> ${enabled}
}
limit() {
  if ${HAS_CGROUP_V2}; then
    [ -e "$1/io.max" ] || enable "$1"
    before=$(sed -n "s/^$dev .*wiops=\\([^ ]*\\).*/\\1/p" "$1/io.max")
    grep -qF "$1 " ${limited} || echo "$1 $dev \${before:-max}" >> ${limited}
    [ "$before" = ${writesPerS} ] || echo "$dev wiops=${writesPerS}" > "$1/io.max"
  else
    file=$1/blkio.throttle.write_iops_device
    before=$(sed -n "s/^$dev //p" "$file")
    grep -qF "$1 " ${limited} || echo "$1 $dev \${before:-0}" >> ${limited}
    [ "$before" = ${writesPerS} ] || echo "$dev ${writesPerS}" > "$file"
  fi
}
touch ${limited}
for pid in $({ ${pids}; }); do limit "$(io_group "$pid")"; done
WORKER
sh ${worker} && [ -s ${limited} ] || { echo "cannot limit the disk of its control group${advice}" >&2; exit 1; }
${startHogScript(id, `while sleep ${REAPPLY_INTERVAL_S}; do sh ${worker}; done`)}`;
}

/**
 * Returns an idempotent shell script that restores the previous limits. It skips cgroups that no longer exist because their pod has ended.
 */
export function unthrottleDiskScript(id: string): string {
  const { worker, limited, enabled } = diskLimitFiles(id);
  const lift = `lifted=true
if [ -e ${limited} ]; then
  while read -r group dev before; do
    if [ -e "$group/io.max" ]; then echo "$dev wiops=$before" > "$group/io.max" || lifted=false
    elif [ -e "$group/blkio.throttle.write_iops_device" ]; then echo "$dev $before" > "$group/blkio.throttle.write_iops_device" || lifted=false; fi
  done < ${limited}
fi
if [ -e ${enabled} ]; then
  # The deepest group first.
  sort -r ${enabled} | while read -r group; do echo -io > "$group/cgroup.subtree_control" || true; done
fi
$lifted
rm -f ${worker} ${limited} ${enabled}`;
  return independentSteps(stopHogScript(id), lift);
}

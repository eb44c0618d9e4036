// The undo that a host runs without holdfast: the script, the timer that runs the script at the fault's time limit, and the unit that runs
// it at boot.
//
// Everything must work with systemd 219 (CentOS 7), whose transient services have no Restart=. Oneshot services cannot have Restart= before
// version 244. Retries are therefore shell loops. On hosts without systemd, a pod takes over the role of systemd
// (harness/hosts/pod-access/stay.sh).

import { IN_PERSISTENT_POD_TEST } from '../../hosts/pod-access/host-access.ts';
import { DISTRIBUTION_UNITS } from '../../domain/distributions.ts';

/** The folder for undo scripts and for the files that they need. It survives a reboot. */
export const UNDO_FOLDER = '/var/lib/holdfast/undo';
const BOOT_UNDO_UNIT = 'holdfast-undo.service';
const SYSTEMD_UNIT_FOLDER = '/etc/systemd/system';
/**
 * The symlink that `systemctl enable` would create. Creating it directly avoids a reload of all units, which the next boot reads anyway.
 */
const BOOT_UNIT_SYMLINK = `${SYSTEMD_UNIT_FOLDER}/multi-user.target.wants/${BOOT_UNDO_UNIT}`;
const UNDO_RETRY_INTERVAL_S = 3;

export const CLUSTER_UNITS = [
  'containerd',
  'docker',
  'crio',
  'kubelet',
  'etcd',
  'keepalived',
  ...DISTRIBUTION_UNITS,
];

/**
 * The unit that runs all undo scripts at boot. The cluster's units wait until every script has run once. Failed scripts are retried in the
 * background, because some need the API or etcd. The last undo deletes this unit, and the reload of systemd is delayed, because the unit
 * would fail if it vanished while it was starting.
 */
const BOOT_UNIT_TEXT = `[Unit]
Description=Undoes faults of holdfast that survived a reboot
DefaultDependencies=no
After=local-fs.target
Before=network-pre.target ${CLUSTER_UNITS.map((unit) => `${unit}.service`).join(' ')}
[Service]
Type=forking
TimeoutStartSec=0
ExecStart=/bin/sh -c 'undo() { failed=; for one in ${UNDO_FOLDER}/*.sh; do [ ! -e "$$one" ] || sh "$$one" || failed=yes; done; }; undo; { sleep ${UNDO_RETRY_INTERVAL_S}; while [ -n "$$failed" ]; do undo; sleep ${UNDO_RETRY_INTERVAL_S}; done; systemctl daemon-reload; } &'`;

export function undoScriptPath(id: string): string {
  return `${UNDO_FOLDER}/${id}.sh`;
}

/**
 * Returns the path of the file that is created when the injection begins. The file contains the injection's PATH, and the units that had
 * already failed.
 */
export function injectionMarkerPath(id: string): string {
  return `${UNDO_FOLDER}/${id}.begun`;
}

/**
 * Returns a shell command that writes its input to a file and syncs it. Without the sync, ext4 can leave recently created files empty after
 * a power cut.
 */
export function durableWriteCommand(path: string): string {
  return `dd of=${path} conv=fsync status=none`;
}

/**
 * Returns the shell script that must run before a fault is injected. It writes a marker file, without which the undo script changes
 * nothing.
 */
export function beginInjectionScript(id: string): string {
  return `[ -e ${undoScriptPath(id)} ] || { echo "its deadline passed before it was injected" >&2; exit 1; }
{ echo "$PATH"; systemctl list-units --failed --no-legend --plain | awk '{ print $1 }'; } | ${durableWriteCommand(injectionMarkerPath(id))}`;
}

/**
 * Returns a shell script that runs every step even if an earlier step failed, and then fails if any step did. Each step stops at its first
 * error. Do not use the script in a condition or before `||`, where the shell ignores `set -e`.
 */
export function independentSteps(...steps: readonly string[]): string {
  const each = steps
    .filter((step) => step !== '')
    .map((step) => `(set -e\n${step}\n); failed=$((failed | $?))`);
  return `(set +e; failed=0\n${each.join('\n')}\nexit $failed)`;
}

/** Returns an idempotent shell command that stops a systemd unit, and fails only if the unit keeps running. */
export function stopUnitScript(unit: string): string {
  return `systemctl stop ${unit} 2> /dev/null || if systemctl is-active --quiet ${unit}; then echo "cannot stop ${unit}" >&2; exit 1; fi`;
}

function undoTimerName(id: string): string {
  return `holdfast-undo-${id}`;
}

/**
 * Returns the complete undo script of a fault. The script needs no free disk space, and does not wait for other faults. If it is started
 * twice, the second process waits for the first and then does nothing. It uses the PATH of the injection, because timers have a different
 * PATH than logins. The last undo on a host removes the boot unit.
 */
export function undoScript(id: string, undo: string): string {
  return `#!/bin/sh
# Undoes the fault ${id}, which holdfast injected. Written before it was, run by holdfast, by a timer, or at boot.
set -eu
[ ! -s ${injectionMarkerPath(id)} ] || { read -r path < ${injectionMarkerPath(id)} && PATH=$path:$PATH; } || true
exec 9< ${undoScriptPath(id)}
flock 9 || true
[ -e ${undoScriptPath(id)} ] || exit 0
if [ -e ${injectionMarkerPath(id)} ]; then
${undo}
fi
rm -f ${injectionMarkerPath(id)} ${undoScriptPath(id)}
# Otherwise a power cut could bring this script back, without the unit that runs it at boot.
sync ${UNDO_FOLDER} 2> /dev/null || true
systemctl stop ${undoTimerName(id)}.timer 2> /dev/null || true
if ! ls ${UNDO_FOLDER}/*.sh > /dev/null 2>&1; then
  rm -f ${BOOT_UNIT_SYMLINK} ${SYSTEMD_UNIT_FOLDER}/${BOOT_UNDO_UNIT}
  # While it runs, the boot unit reloads systemd itself.
  case $(systemctl is-active ${BOOT_UNDO_UNIT}) in activating | active) ;; *) systemctl daemon-reload || true ;; esac
fi
`;
}

/**
 * Returns a shell command that starts a timer, which retries a script until the script succeeds or is deleted. The arguments are shell
 * words. The loop uses line breaks instead of semicolons, because systemd 252 writes "\;" into the unit, which a later `daemon-reload`
 * misreads as part of the command.
 */
function startUndoTimerScript(unit: string, afterS: string, path: string): string {
  return `systemd-run --quiet --unit=${unit} --description='Undo of holdfast' --on-active=${afterS} \\
  --timer-property=AccuracySec=100ms /bin/sh -c "until [ ! -e ${path} ] || sh ${path}
do sleep ${UNDO_RETRY_INTERVAL_S}
done"`;
}

/** Returns a shell script that installs the boot unit and starts the undo timer. The undo script must already be on the host. */
export function armUndoScript(id: string, limitMs: number): string {
  return `
dd if=/dev/null of=${undoScriptPath(id)} conv=notrunc,nocreat,fsync status=none
mkdir -p $(dirname ${BOOT_UNIT_SYMLINK})
ln -sf ../${BOOT_UNDO_UNIT} ${BOOT_UNIT_SYMLINK}
${durableWriteCommand(`${SYSTEMD_UNIT_FOLDER}/${BOOT_UNDO_UNIT}`)} <<'UNIT'
${BOOT_UNIT_TEXT}
UNIT
${startUndoTimerScript(undoTimerName(id), (limitMs / 1000).toFixed(1), undoScriptPath(id))}
`;
}

/**
 * A shell script that tests whether the host can undo a fault by itself, with the same timer and unit as `armUndoScript`. It leaves nothing
 * behind. If the test fails, the script prints the reason.
 */
export const UNDO_SELF_TEST_SCRIPT = `exec 2>&1
command -v flock > /dev/null || { echo "it has no flock"; exit 1; }
name=holdfast-timer-check-$$
unit=/run/systemd/system/$name-boot.service
mark=/run/$name
trap 'rm -f $unit $mark' EXIT
if ! ${IN_PERSISTENT_POD_TEST}; then
cat > $unit <<'UNIT'
${BOOT_UNIT_TEXT}
UNIT
state=$(systemctl show -p LoadState $name-boot.service)
[ "$state" = LoadState=loaded ] || { echo "its systemd does not accept the unit for the undo at boot ($state)"; exit 1; }
fi
echo "rm $mark" > $mark
${startUndoTimerScript('$name', '0.1', '$mark')}
for tenth in $(seq 80); do [ ! -e $mark ] && break || sleep 0.1; done
[ ! -e $mark ] || { systemctl stop $name.timer || true; echo "a timer of systemd-run did not run within 8 s"; exit 1; }`;

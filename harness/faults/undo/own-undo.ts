// The undo that a host runs by itself: the script, the timer that runs it at the fault's time limit, and the unit that runs it at
// boot. All of it works with systemd 219, which CentOS 7 has: transient services have no Restart= there, and a service of the type
// oneshot cannot have it before version 244. So the retries are loops of the shell. On hosts without systemd, a pod plays its part
// (harness/hosts/pod-access/stay.sh).

import { IN_STAYING_POD } from '../../hosts/pod-access/host-access.ts';
import { PARENT_UNITS } from '../../domain/distributions.ts';

/** Also for what an undo needs: it survives a reboot. */
export const UNDO_FOLDER = '/var/lib/holdfast/undo';
const BOOT_UNIT = 'holdfast-undo.service';
const UNIT_FOLDER = '/etc/systemd/system';
/** What `systemctl enable` creates, without its reload of all units, because the next boot reads them anyway. */
const BOOT_LINK = `${UNIT_FOLDER}/multi-user.target.wants/${BOOT_UNIT}`;
const RETRY_S = 3;

export const CLUSTER_UNITS = [
  'containerd',
  'docker',
  'crio',
  'kubelet',
  'etcd',
  'keepalived',
  ...PARENT_UNITS,
];

/**
 * The units of the cluster wait until every undo has run once. Undos that fail are retried in the background, because some need the
 * API or etcd. The last undo deletes this unit, and systemd must not notice that before the unit has started, or it fails.
 */
const BOOT_UNIT_TEXT = `[Unit]
Description=Undoes faults of holdfast that survived a reboot
DefaultDependencies=no
After=local-fs.target
Before=network-pre.target ${CLUSTER_UNITS.map((unit) => `${unit}.service`).join(' ')}
[Service]
Type=forking
TimeoutStartSec=0
ExecStart=/bin/sh -c 'undo() { failed=; for one in ${UNDO_FOLDER}/*.sh; do [ ! -e "$$one" ] || sh "$$one" || failed=yes; done; }; undo; { sleep ${RETRY_S}; while [ -n "$$failed" ]; do undo; sleep ${RETRY_S}; done; systemctl daemon-reload; } &'`;

export function undoPath(id: string): string {
  return `${UNDO_FOLDER}/${id}.sh`;
}

/** Exists since the injection began. Contains its PATH, and the units that had failed before. */
export function begunPath(id: string): string {
  return `${UNDO_FOLDER}/${id}.begun`;
}

/**
 * Shell: writes its input to a file that a power cut does not empty. After one, ext4 has the files of the last seconds, but not yet what was
 * written to them.
 */
export function writeDurably(path: string): string {
  return `dd of=${path} conv=fsync status=none`;
}

/** Shell, to run before a fault is injected: without this, the undo changes nothing. */
export function beginInjection(id: string): string {
  return `[ -e ${undoPath(id)} ] || { echo "its time limit passed before it was injected" >&2; exit 1; }
{ echo "$PATH"; systemctl list-units --failed --no-legend --plain | awk '{ print $1 }'; } | ${writeDurably(begunPath(id))}`;
}

/**
 * Shell: runs every step, each until its first error, and fails if one of them did. A shell ignores `set -e` in conditions and before `||`, so
 * this must not stand there.
 */
export function independently(...steps: readonly string[]): string {
  const each = steps
    .filter((step) => step !== '')
    .map((step) => `(set -e\n${step}\n); failed=$((failed | $?))`);
  return `(set +e; failed=0\n${each.join('\n')}\nexit $failed)`;
}

/** Shell, idempotent: fails only if the unit keeps running. */
export function stopUnit(unit: string): string {
  return `systemctl stop ${unit} 2> /dev/null || if systemctl is-active --quiet ${unit}; then echo "cannot stop ${unit}" >&2; exit 1; fi`;
}

function timerOf(id: string): string {
  return `holdfast-undo-${id}`;
}

/**
 * Needs no disk space, and waits for no other fault. A second run waits for the first, and then has nothing to do. Timers have another PATH
 * than logins, so it uses that of the injection. The last undo removes the boot unit.
 */
export function undoScript(id: string, undo: string): string {
  return `#!/bin/sh
# Undoes the fault ${id}, which holdfast injected. Written before it was, run by holdfast, by a timer, or at boot.
set -eu
[ ! -s ${begunPath(id)} ] || { read -r path < ${begunPath(id)} && PATH=$path:$PATH; } || true
exec 9< ${undoPath(id)}
flock 9 || true
[ -e ${undoPath(id)} ] || exit 0
if [ -e ${begunPath(id)} ]; then
${undo}
fi
rm -f ${begunPath(id)} ${undoPath(id)}
systemctl stop ${timerOf(id)}.timer 2> /dev/null || true
if ! ls ${UNDO_FOLDER}/*.sh > /dev/null 2>&1; then
  rm -f ${BOOT_LINK} ${UNIT_FOLDER}/${BOOT_UNIT}
  # While it runs, the boot unit reloads systemd itself.
  case $(systemctl is-active ${BOOT_UNIT}) in activating | active) ;; *) systemctl daemon-reload || true ;; esac
fi
`;
}

/**
 * Shell: runs a script after some time, again and again until it succeeds or is gone. Arguments are words of the shell. The loop has line
 * breaks instead of semicolons: systemd 252 writes "\;" into the unit, which a later `daemon-reload` reads as a part of the command.
 */
function startTimer(unit: string, afterS: string, path: string): string {
  return `systemd-run --quiet --unit=${unit} --description='Undo of holdfast' --on-active=${afterS} \\
  --timer-property=AccuracySec=100ms /bin/sh -c "until [ ! -e ${path} ] || sh ${path}
do sleep ${RETRY_S}
done"`;
}

/** Shell. The undo script must be on the host. */
export function armUndo(id: string, limitMs: number): string {
  return `
dd if=/dev/null of=${undoPath(id)} conv=notrunc,nocreat,fsync status=none
mkdir -p $(dirname ${BOOT_LINK})
ln -sf ../${BOOT_UNIT} ${BOOT_LINK}
${writeDurably(`${UNIT_FOLDER}/${BOOT_UNIT}`)} <<'UNIT'
${BOOT_UNIT_TEXT}
UNIT
${startTimer(timerOf(id), (limitMs / 1000).toFixed(1), undoPath(id))}
`;
}

/**
 * Shell: checks that the host can undo a fault by itself, with the same timer and unit as `armUndo`. Leaves nothing behind. Prints
 * the reason and fails if it cannot.
 */
export const UNDO_REHEARSAL = `exec 2>&1
command -v flock > /dev/null || { echo "it has no flock"; exit 1; }
name=holdfast-timer-check-$$
unit=/run/systemd/system/$name-boot.service
mark=/run/$name
trap 'rm -f $unit $mark' EXIT
if ! ${IN_STAYING_POD}; then
cat > $unit <<'UNIT'
${BOOT_UNIT_TEXT}
UNIT
state=$(systemctl show -p LoadState $name-boot.service)
[ "$state" = LoadState=loaded ] || { echo "its systemd does not accept the unit for the undo at boot ($state)"; exit 1; }
fi
echo "rm $mark" > $mark
${startTimer('$name', '0.1', '$mark')}
for tenth in $(seq 80); do [ ! -e $mark ] && break || sleep 0.1; done
[ ! -e $mark ] || { systemctl stop $name.timer || true; echo "a timer of systemd-run did not run within 8 s"; exit 1; }`;

// Scripts that save and restore the queueing disciplines (qdiscs) that an interface had before a fault, such as the fq that Cilium
// installs. A fault is unavailable if its undo could not restore the qdiscs exactly.
import { UNDO_FOLDER } from '../undo/undo-script.ts';

/** Only these qdiscs can be restored. Other qdiscs may have configured classes, which `tc qdisc show` does not list. */
const RESTORABLE_QDISC_KINDS = 'fq|fq_codel|fq_pie|codel|cake|sfq|tbf|pfifo|bfifo|pfifo_fast|mq';

/**
 * Defines the shell function `list_queues`, which lists the qdiscs of $device. It omits the qdiscs at ffff: (ingress, clsact), which
 * survive a change of the root qdisc.
 */
const LIST_QDISCS_SHELL_FUNCTION = `list_queues() { tc qdisc show dev "$device" | sed 's/ refcnt [0-9]*//; s/ *$//' | awk '$5 !~ /^ffff:/' | sort -k 4r; }`;

/**
 * Defines the shell function `lay_queues`, which recreates the output of `list_queues` on $device, root first. It skips qdiscs with handle
 * 0, which the kernel creates by itself.
 */
const ADD_QDISCS_SHELL_FUNCTION = `lay_queues() { awk -v device="$device" '$3 != "0:" {
    isRoot = $4 == "root"
    line = "qdisc replace dev " device " " (isRoot ? "root" : "parent " $5) " handle " $3 " " $2
    for (i = isRoot ? 5 : 6; i <= NF && $2 != "pfifo_fast"; i++) line = line " " ($i ~ /^[0-9]+p$/ ? $i + 0 : $i)
    print line
  }' | tc -batch -; }`;

/**
 * A shell script that sets $queues_before to the qdiscs of $device, or to nothing if they are the kernel's defaults (handle 0). The script
 * fails if another fault has a qdisc on the interface.
 */
export const FIND_PREVIOUS_QDISCS = `${LIST_QDISCS_SHELL_FUNCTION}
queues_before=$(list_queues)
if echo "$queues_before" | awk '$3 != "0:" { own = 1 } END { exit own }'; then queues_before=''; fi
for handle in $(echo "$queues_before" | awk '$4 == "root" { print $3 }'); do
  ! grep -qsF "root handle $handle" ${UNDO_FOLDER}/*.sh || { echo "$device has the queueing discipline of another fault" >&2; exit 1; }
done`;

/** The file is in /run, because a reboot configures the interface anyway. */
function savedQdiscsFile(id: string): string {
  return `/run/holdfast-${id}.queues`;
}

/**
 * Returns a shell script that saves the qdiscs that FIND_PREVIOUS_QDISCS found. The file is renamed into place, so it is never incomplete.
 */
export function saveQdiscsScript(id: string): string {
  const file = savedQdiscsFile(id);
  return `printf '%s\\n' "$device" "$queues_before" > ${file}.new; mv ${file}.new ${file}`;
}

/**
 * Returns an idempotent shell script that restores the saved qdiscs.
 * @param remove a script that deletes the fault's qdisc from $device; it runs if no qdiscs were saved, or if restoring them failed
 */
export function restoreQdiscsScript(id: string, remove: string): string {
  const file = savedQdiscsFile(id);
  return `if [ -e ${file} ]; then
  ${ADD_QDISCS_SHELL_FUNCTION}
  read -r device < ${file}
  before=$(sed 1d ${file})
  if [ -z "$before" ] || ! echo "$before" | lay_queues; then
    ${remove}
    [ -z "$before" ]
  fi
fi
rm -f ${file} ${file}.new`;
}

const REFUSE_QDISC_SHELL_FUNCTION = `refuse() { echo "$device has a queueing discipline that could not be restored exactly: $(echo "$queues_before" | head -n 1)" >&2; exit 1; }`;

/**
 * A read-only shell script that inspects the host's real qdiscs, and fails if they could not be restored. It exports the variables that
 * TEST_QDISC_RESTORE needs.
 */
export const INSPECT_QDISCS_SCRIPT = `[ -n "$device" ] || { echo "no interface has its address" >&2; exit 1; }
${FIND_PREVIOUS_QDISCS}
${REFUSE_QDISC_SHELL_FUNCTION}
if [ -n "$queues_before" ]; then
  ! echo "$queues_before" | awk '{ print $2 }' | grep -qvxE '${RESTORABLE_QDISC_KINDS}' || refuse
  [ -z "$(tc filter show dev "$device")" ] || refuse
fi
set -- "/sys/class/net/$device/queues"/tx-*
transmit_queues=$#
mtu=$(cat "/sys/class/net/$device/mtu")
export queues_before transmit_queues mtu`;

/**
 * A shell script for a temporary network namespace. It recreates the qdiscs on an interface like $device, and fails if the result differs
 * from the original.
 */
export const TEST_QDISC_RESTORE = `if [ -n "$queues_before" ]; then
  ${REFUSE_QDISC_SHELL_FUNCTION}
  ${LIST_QDISCS_SHELL_FUNCTION}
  ${ADD_QDISCS_SHELL_FUNCTION}
  ip link add name "$device" mtu "$mtu" numtxqueues "$transmit_queues" type veth || refuse
  { echo "$queues_before" | lay_queues; } > /dev/null 2>&1 || refuse
  [ "$(list_queues)" = "$queues_before" ] || refuse
  ip link del dev "$device"
fi`;

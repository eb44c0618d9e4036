// The queueing disciplines that an interface had before a fault, for example fq, which Cilium installs. The fault replaces them, and
// its undo puts them back. `unavailable` refuses those that cannot be put back exactly.
import { UNDO_FOLDER } from '../undo/own-undo.ts';

/** Those without classes, which a listing of the disciplines would not show. */
const KINDS = 'fq|fq_codel|fq_pie|codel|cake|sfq|tbf|pfifo|bfifo|pfifo_fast|mq';

/** Shell function: lists the disciplines of $device. Those at ffff: (ingress, clsact) do not depend on the root and stay. */
const LIST_QUEUES = `list_queues() { tc qdisc show dev "$device" | sed 's/ refcnt [0-9]*//; s/ *$//' | awk '$5 !~ /^ffff:/' | sort -k 4r; }`;

/** Shell function: creates the listed disciplines on $device. The root comes first. Disciplines with the handle 0 come by themselves. */
const LAY_QUEUES = `lay_queues() { awk -v device="$device" '$3 != "0:" {
    isRoot = $4 == "root"
    line = "qdisc replace dev " device " " (isRoot ? "root" : "parent " $5) " handle " $3 " " $2
    for (i = isRoot ? 5 : 6; i <= NF && $2 != "pfifo_fast"; i++) line = line " " ($i ~ /^[0-9]+p$/ ? $i + 0 : $i)
    print line
  }' | tc -batch -; }`;

/**
 * Shell: sets $queues_before to the disciplines of $device, or to nothing if they are the kernel's default (handle 0). Fails if
 * another fault has one there.
 */
export const FIND_QUEUES = `${LIST_QUEUES}
queues_before=$(list_queues)
if echo "$queues_before" | awk '$3 != "0:" { own = 1 } END { exit own }'; then queues_before=''; fi
for handle in $(echo "$queues_before" | awk '$4 == "root" { print $3 }'); do
  ! grep -qsF "root handle $handle" ${UNDO_FOLDER}/*.sh || { echo "$device has the queueing discipline of another fault" >&2; exit 1; }
done`;

/** In /run, because a reboot sets up the interface anyway. */
function keptQueues(id: string): string {
  return `/run/holdfast-${id}.queues`;
}

/** Shell; needs FIND_QUEUES. The file is renamed into place, so it is never incomplete. */
export function keepQueues(id: string): string {
  const file = keptQueues(id);
  return `printf '%s\\n' "$device" "$queues_before" > ${file}.new; mv ${file}.new ${file}`;
}

/** Shell, idempotent. @param remove ends the fault on $device; runs unless the former disciplines have replaced it */
export function restoreQueues(id: string, remove: string): string {
  const file = keptQueues(id);
  return `if [ -e ${file} ]; then
  ${LAY_QUEUES}
  read -r device < ${file}
  before=$(sed 1d ${file})
  if [ -z "$before" ] || ! echo "$before" | lay_queues; then
    ${remove}
    [ -z "$before" ]
  fi
fi
rm -f ${file} ${file}.new`;
}

const REFUSE = `refuse() { echo "$device has a queueing discipline that could not be restored exactly: $(echo "$queues_before" | head -n 1)" >&2; exit 1; }`;

/** Shell, for the network of the host; changes nothing. Exports what REHEARSE_RESTORING needs. */
export const LOOK_AT_QUEUES = `[ -n "$device" ] || { echo "no interface has its address" >&2; exit 1; }
${FIND_QUEUES}
${REFUSE}
if [ -n "$queues_before" ]; then
  ! echo "$queues_before" | awk '{ print $2 }' | grep -qvxE '${KINDS}' || refuse
  [ -z "$(tc filter show dev "$device")" ] || refuse
fi
set -- "/sys/class/net/$device/queues"/tx-*
transmit_queues=$#
mtu=$(cat "/sys/class/net/$device/mtu")
export queues_before transmit_queues mtu`;

/** Shell, for a temporary network namespace: restores the disciplines on an interface like $device and compares the result. */
export const REHEARSE_RESTORING = `if [ -n "$queues_before" ]; then
  ${REFUSE}
  ${LIST_QUEUES}
  ${LAY_QUEUES}
  ip link add name "$device" mtu "$mtu" numtxqueues "$transmit_queues" type veth || refuse
  { echo "$queues_before" | lay_queues; } > /dev/null 2>&1 || refuse
  [ "$(list_queues)" = "$queues_before" ] || refuse
  ip link del dev "$device"
fi`;

// Scripts that add and remove the root queueing discipline (qdisc) of a host's interface. Each fault uses its own handle, so it never
// removes the qdisc of another fault. If SSH uses the interface, the fault's qdisc is attached to one HTB class, and SSH gets another
// class.
import type { Evidence } from '../../record/events.ts';
import type { FaultCall } from '../fault.ts';
import { addressOf } from './network-hosts.ts';
import type { Rehearsal } from './network-evidence.ts';
import { digestOf, findDevice } from './network-rules.ts';
import { allowInQueue, chooseBySshDevice, USE_MANAGEMENT_NETWORK } from './own-connection.ts';
import {
  FIND_QUEUES,
  keepQueues,
  LOOK_AT_QUEUES,
  REHEARSE_RESTORING,
  restoreQueues,
} from './queues-before.ts';

/**
 * The rate exceeds that of any interface, so the class itself limits nothing. The quantum is the number of bytes that the class may send
 * per turn.
 */
const OPEN_CLASS = 'htb rate 100gbit quantum 60000';

/**
 * Returns a shell script that saves the current qdiscs of $device, and installs the fault's qdisc. The script needs FIND_SSH_CONNECTION
 * first, and fails if another fault already has a qdisc on the interface.
 */
export function layQueue(id: string, discipline: string): string {
  const handle = handleOf(id);
  const replace = `tc qdisc replace dev "$device" root handle ${handle}:`;
  return `${FIND_QUEUES}
${keepQueues(id)}
${chooseBySshDevice({
  shared: `${replace} ${discipline}`,
  apart: `${replace} htb default 2\n${fillClasses(handle, discipline)}`,
})}`;
}

/**
 * Returns a shell script that adds one class for SSH and one for the fault. It uses tc-htb(8) and tc-u32(8), which more kernels have than
 * other classful qdiscs and filters.
 */
function fillClasses(handle: string, discipline: string): string {
  return `tc class add dev "$device" parent ${handle}: classid ${handle}:1 ${OPEN_CLASS}
${allowInQueue(handle, `${handle}:1`)}
tc class add dev "$device" parent ${handle}: classid ${handle}:2 ${OPEN_CLASS}
tc qdisc add dev "$device" parent ${handle}:2 ${discipline}`;
}

/** Returns a test that tries a qdisc on the loopback interface of a temporary network namespace, where it does no harm. */
export function queueRehearsal(discipline: string): Rehearsal {
  const classes = ['tc qdisc add dev lo root handle 1: htb default 2', fillClasses('1', discipline)];
  return {
    look: LOOK_AT_QUEUES,
    attempt: `${REHEARSE_RESTORING}
tc qdisc add dev lo root ${discipline}
tc qdisc del dev lo root
${chooseBySshDevice({
  shared: ':',
  apart: `why=$( { device=lo && ${classes.join('\n').replaceAll('\n', ' && ')}; } 2>&1) || {
  echo "SSH comes by $device and cannot be let through there ($why): ${USE_MANAGEMENT_NETWORK}"
  exit 1
}`,
})}`,
  };
}

/**
 * Returns an idempotent shell script that removes the fault's qdisc and restores the previous qdiscs. The kernel restores a default qdisc
 * by itself, and refuses to delete a qdisc that has another handle.
 */
export function clearQueue(id: string): string {
  return restoreQueues(
    id,
    `tc qdisc del dev "$device" root handle ${handleOf(id)}: 2> /dev/null ||
      if tc qdisc show dev "$device" | grep ' ${handleOf(id)}: root' >&2; then exit 1; fi`,
  );
}

/** Returns a shell script that prints the fault's qdisc on $device with its statistics, or nothing if the qdisc is gone. */
function showQueue(id: string): string {
  const handle = handleOf(id);
  return `queues=$(tc -s qdisc show dev "$device")
echo "$queues" | grep -A 3 ' parent ${handle}:2 ' || echo "$queues" | grep -A 3 ' ${handle}: root' || true`;
}

/** Derives a handle between 1 and 7ffe from the fault's id. The kernel assigns handles from 8000 upwards, and 0 and ffff are reserved. */
function handleOf(id: string): string {
  return (1 + (parseInt(digestOf(id, 6), 16) % 0x7ffe)).toString(16);
}

export async function checkQueue(call: FaultCall, host: string): Promise<Evidence> {
  const script = `${findDevice(addressOf(call.topology, host))}\n${showQueue(call.id)}`;
  const { stdout } = await call.testbed.host(host).run(['sh', '-c', script], { timeoutMs: 10_000 });
  const sent = Number(/Sent \d+ bytes (\d+) pkt/.exec(stdout)?.[1] ?? 0);
  return {
    witness: `queue on ${host}`,
    holds: sent > 0,
    detail: sent > 0 ? `${sent} packets passed the queue` : 'no packet passed the queue',
  };
}

// Scripts that add and remove the root queueing discipline (qdisc) of a host's interface. Each fault uses its own handle, so it never
// removes the qdisc of another fault. If SSH uses the interface, the fault's qdisc is attached to one HTB class, and SSH gets another
// class.
import type { Evidence } from '../../record/events.ts';
import type { FaultCall } from '../fault.ts';
import { hostAddress } from './network-hosts.ts';
import type { NetworkSupportTest } from './network-evidence.ts';
import { hashFaultId, requireDeviceScript } from './network-rules.ts';
import { allowSshInQdiscScript, branchOnSshDeviceScript, MANAGEMENT_NETWORK_HINT } from './ssh-connection.ts';
import {
  FIND_PREVIOUS_QDISCS,
  saveQdiscsScript,
  INSPECT_QDISCS_SCRIPT,
  TEST_QDISC_RESTORE,
  restoreQdiscsScript,
} from './previous-qdiscs.ts';

/**
 * The rate exceeds that of any interface, so the class itself limits nothing. The quantum is the number of bytes that the class may send
 * per turn.
 */
const UNLIMITED_HTB_CLASS = 'htb rate 100gbit quantum 60000';

/**
 * Returns a shell script that saves the current qdiscs of $device, and installs the fault's qdisc. The script needs FIND_SSH_CONNECTION
 * first, and fails if another fault already has a qdisc on the interface.
 */
export function addQdiscScript(id: string, discipline: string): string {
  const handle = qdiscHandle(id);
  const replace = `tc qdisc replace dev "$device" root handle ${handle}:`;
  return `${FIND_PREVIOUS_QDISCS}
${saveQdiscsScript(id)}
${branchOnSshDeviceScript({
  shared: `${replace} ${discipline}`,
  apart: `${replace} htb default 2\n${addHtbClassesScript(handle, discipline)}`,
})}`;
}

/**
 * Returns a shell script that adds one class for SSH and one for the fault. It uses tc-htb(8) and tc-u32(8), which more kernels have than
 * other classful qdiscs and filters.
 */
function addHtbClassesScript(handle: string, discipline: string): string {
  return `tc class add dev "$device" parent ${handle}: classid ${handle}:1 ${UNLIMITED_HTB_CLASS}
${allowSshInQdiscScript(handle, `${handle}:1`)}
tc class add dev "$device" parent ${handle}: classid ${handle}:2 ${UNLIMITED_HTB_CLASS}
tc qdisc add dev "$device" parent ${handle}:2 ${discipline}`;
}

/** Returns a test that tries a qdisc on the loopback interface of a temporary network namespace, where it does no harm. */
export function qdiscSupportTest(discipline: string): NetworkSupportTest {
  const classes = ['tc qdisc add dev lo root handle 1: htb default 2', addHtbClassesScript('1', discipline)];
  return {
    look: INSPECT_QDISCS_SCRIPT,
    attempt: `${TEST_QDISC_RESTORE}
tc qdisc add dev lo root ${discipline}
tc qdisc del dev lo root
${branchOnSshDeviceScript({
  shared: ':',
  apart: `why=$( { device=lo && ${classes.join('\n').replaceAll('\n', ' && ')}; } 2>&1) || {
  echo "SSH comes by $device and cannot be let through there ($why): ${MANAGEMENT_NETWORK_HINT}"
  exit 1
}`,
})}`,
  };
}

/**
 * Returns an idempotent shell script that removes the fault's qdisc and restores the previous qdiscs. The kernel restores a default qdisc
 * by itself, and refuses to delete a qdisc that has another handle.
 */
export function removeQdiscScript(id: string): string {
  return restoreQdiscsScript(
    id,
    `tc qdisc del dev "$device" root handle ${qdiscHandle(id)}: 2> /dev/null ||
      if tc qdisc show dev "$device" | grep ' ${qdiscHandle(id)}: root' >&2; then exit 1; fi`,
  );
}

/** Returns a shell script that prints the fault's qdisc on $device with its statistics, or nothing if the qdisc is gone. */
function showQdiscScript(id: string): string {
  const handle = qdiscHandle(id);
  return `queues=$(tc -s qdisc show dev "$device")
echo "$queues" | grep -A 3 ' parent ${handle}:2 ' || echo "$queues" | grep -A 3 ' ${handle}: root' || true`;
}

/** Derives a handle between 1 and 7ffe from the fault's id. The kernel assigns handles from 8000 upwards, and 0 and ffff are reserved. */
function qdiscHandle(id: string): string {
  return (1 + (parseInt(hashFaultId(id, 6), 16) % 0x7ffe)).toString(16);
}

export async function checkQdiscPassedPackets(call: FaultCall, host: string): Promise<Evidence> {
  const script = `${requireDeviceScript(hostAddress(call.topology, host))}\n${showQdiscScript(call.id)}`;
  const { stdout } = await call.testbed.host(host).run(['sh', '-c', script], { timeoutMs: 10_000 });
  const sent = Number(/Sent \d+ bytes (\d+) pkt/.exec(stdout)?.[1] ?? 0);
  return {
    witness: `queue on ${host}`,
    holds: sent > 0,
    detail: sent > 0 ? `${sent} packets passed the queue` : 'no packet passed the queue',
  };
}

// Scripts that drop all traffic on a host's interface, in one direction or both, without the host noticing.
import { hasVipHolder } from '../../domain/facts.ts';
import type { FaultPlan } from '../fault.ts';
import { independently } from '../undo/own-undo.ts';
import type { Rehearsal } from './network-evidence.ts';
import { addressOf } from './network-hosts.ts';
import { clearQueue, layQueue, queueRehearsal } from './network-queues.ts';
import {
  clearArpDrops,
  clearDrops,
  type Drop,
  findDevice,
  layArpDrops,
  layDrops,
  REQUIRE_ARP_TABLES,
  type Way,
} from './network-rules.ts';
import { FIND_OWN_CONNECTION } from './own-connection.ts';

/**
 * Returns a shell script that finds the host's interface, and the SSH connection that the fault must let through. Drop rules and qdiscs
 * need both.
 */
export function findInterface({ topology }: FaultPlan, host: string): string {
  return `${findDevice(addressOf(topology, host))}\n${FIND_OWN_CONNECTION}`;
}

/** Returns rules that drop the packets that pass the host's interface. `match` restricts the rules to some packets. */
export function dropsOnInterface(ways: readonly Way[], match = ''): readonly Drop[] {
  return ways.map((way) => ({ way, match: `${way === 'in' ? '-i' : '-o'} $device${match}` }));
}

/**
 * Returns the shell scripts that isolate a host (`lay`, which needs `findInterfaceScript` first) and that end the isolation (`clear`, which
 * is idempotent).
 *
 * Outgoing traffic is also dropped by a qdisc, because keepalived sends gratuitous ARP through a packet socket, which bypasses all ARP and
 * IP rules. Without the qdisc, an isolated standby would keep attracting the clients of the VIP.
 */
export function isolation(
  id: string,
  ways: readonly Way[],
): { readonly lay: string; readonly clear: string } {
  const drops = dropsOnInterface(ways);
  return {
    lay: [
      ...(ways.includes('out') ? [layQueue(id, DROPS_ALL)] : []),
      layArpDrops(id, drops),
      layDrops(id, drops),
    ].join('\n'),
    clear: independently(clearQueue(id), clearDrops(id), clearArpDrops(id)),
  };
}

const DROPS_ALL = 'pfifo limit 0';

/** ARP tables are required only if no outgoing traffic is dropped, because otherwise the qdisc stops outgoing ARP. */
export function isolationRehearsal({ topology }: FaultPlan, ways: readonly Way[]): Rehearsal {
  const queue = ways.includes('out') ? queueRehearsal(DROPS_ALL) : undefined;
  return {
    look: queue?.look ?? '',
    attempt: `iptables -t mangle -A INPUT -i lo -j DROP
${queue?.attempt ?? (hasVipHolder(topology) ? REQUIRE_ARP_TABLES : '')}`,
  };
}

// Drops everything that passes a host's interface, in one direction or both. The host does not notice.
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

/** Shell: finds the host's interface and the connection that must be let through on it. Rules and queues need both. */
export function findInterface({ topology }: FaultPlan, host: string): string {
  return `${findDevice(addressOf(topology, host))}\n${FIND_OWN_CONNECTION}`;
}

/** Drops packets that pass the host's interface; `match` restricts them. */
export function dropsOnInterface(ways: readonly Way[], match = ''): readonly Drop[] {
  return ways.map((way) => ({ way, match: `${way === 'in' ? '-i' : '-o'} $device${match}` }));
}

/**
 * keepalived sends gratuitous ARP through a packet socket, which bypasses all ARP and IP rules: an isolated standby would keep
 * redirecting the clients of the VIP to itself. Only the queue of the interface stops that.
 * @returns shell; `lay` needs `findInterface`, `clear` is idempotent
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

/** Shell for `refusalOf`. The queue stops outgoing ARP even without ARP tables. */
export function isolationRehearsal({ topology }: FaultPlan, ways: readonly Way[]): Rehearsal {
  const queue = ways.includes('out') ? queueRehearsal(DROPS_ALL) : undefined;
  return {
    look: queue?.look ?? '',
    attempt: `iptables -t mangle -A INPUT -i lo -j DROP
${queue?.attempt ?? (hasVipHolder(topology) ? REQUIRE_ARP_TABLES : '')}`,
  };
}

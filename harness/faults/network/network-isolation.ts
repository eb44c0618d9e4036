// Scripts that drop all traffic on a host's interface, in one direction or both, without the host noticing.
import { hasVipHolder } from '../../domain/facts.ts';
import type { FaultPlan } from '../fault.ts';
import { independentSteps } from '../undo/undo-script.ts';
import type { NetworkSupportTest } from './network-evidence.ts';
import { hostAddress } from './network-hosts.ts';
import { removeQdiscScript, addQdiscScript, qdiscSupportTest } from './network-queues.ts';
import {
  removeArpDropRulesScript,
  removeDropRulesScript,
  type DropRule,
  requireDeviceScript,
  addArpDropRulesScript,
  addDropRulesScript,
  REQUIRE_ARP_TABLES,
  type PacketDirection,
} from './network-rules.ts';
import { FIND_SSH_CONNECTION } from './ssh-connection.ts';

/**
 * Returns a shell script that finds the host's interface, and the SSH connection that the fault must let through. Drop rules and qdiscs
 * need both.
 */
export function findInterfaceScript({ topology }: FaultPlan, host: string): string {
  return `${requireDeviceScript(hostAddress(topology, host))}\n${FIND_SSH_CONNECTION}`;
}

/** Returns rules that drop the packets that pass the host's interface. `match` restricts the rules to some packets. */
export function interfaceDropRules(directions: readonly PacketDirection[], match = ''): readonly DropRule[] {
  return directions.map((way) => ({ way, match: `${way === 'in' ? '-i' : '-o'} $device${match}` }));
}

/**
 * Returns the shell scripts that isolate a host (`lay`, which needs `findInterfaceScript` first) and that end the isolation (`clear`, which
 * is idempotent).
 *
 * Outgoing traffic is also dropped by a qdisc, because keepalived sends gratuitous ARP through a packet socket, which bypasses all ARP and
 * IP rules. Without the qdisc, an isolated standby would keep attracting the clients of the VIP.
 */
export function isolationScripts(
  id: string,
  directions: readonly PacketDirection[],
): { readonly lay: string; readonly clear: string } {
  const drops = interfaceDropRules(directions);
  return {
    lay: [
      ...(directions.includes('out') ? [addQdiscScript(id, DROP_ALL_QDISC)] : []),
      addArpDropRulesScript(id, drops),
      addDropRulesScript(id, drops),
    ].join('\n'),
    clear: independentSteps(removeQdiscScript(id), removeDropRulesScript(id), removeArpDropRulesScript(id)),
  };
}

const DROP_ALL_QDISC = 'pfifo limit 0';

/** ARP tables are required only if no outgoing traffic is dropped, because otherwise the qdisc stops outgoing ARP. */
export function isolationSupportTest(
  { topology }: FaultPlan,
  directions: readonly PacketDirection[],
): NetworkSupportTest {
  const queue = directions.includes('out') ? qdiscSupportTest(DROP_ALL_QDISC) : undefined;
  return {
    look: queue?.look ?? '',
    attempt: `iptables -t mangle -A INPUT -i lo -j DROP
${queue?.attempt ?? (hasVipHolder(topology) ? REQUIRE_ARP_TABLES : '')}`,
  };
}

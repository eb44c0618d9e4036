// The iptables and arptables rules of a fault. Each fault has its own chains, which are removed by name; the iptables chains are added
// atomically. Whole tables are never listed, because one native nftables rule makes a table unreadable for iptables. The chains are in the
// mangle table, which packets pass before the filter table. In the filter table, kube-proxy would accept packets of established connections
// before they reached the fault's rules.
import { createHash } from 'node:crypto';
import { independentSteps } from '../undo/undo-script.ts';
import { allowSshArpCommand, allowSshIptablesRule } from './ssh-connection.ts';

/** The direction of a packet, as seen from the host that has the rule. */
export type PacketDirection = 'in' | 'out';

export interface DropRule {
  readonly way: PacketDirection;
  /**
   * The packets to drop, in the syntax of iptables(8). The host's shell expands the text, so it can call the functions in
   * `MAC_MATCH_SHELL_FUNCTIONS`.
   */
  readonly match: string;
}

const PACKET_DIRECTIONS: readonly PacketDirection[] = ['in', 'out'];
/** FORWARD is included because the packets of pods pass through that chain. */
const IPTABLES_BUILTIN_CHAINS = { in: ['INPUT', 'FORWARD'], out: ['OUTPUT', 'FORWARD'] } as const;
const ARPTABLES_BUILTIN_CHAINS = { in: ['INPUT'], out: ['OUTPUT'] } as const;
const IPTABLES_MANGLE_COMMAND = 'iptables -w -t mangle';

/** The name has at most 28 characters, which is the limit of iptables. */
export function faultChainName(id: string, way: PacketDirection): string {
  return `${faultChainPrefix(id)}-${way}`;
}

export function faultChainPrefix(id: string): string {
  return `holdfast-${hashFaultId(id, 12)}`;
}

export function hashFaultId(id: string, digits: number): string {
  return createHash('sha256').update(id).digest('hex').slice(0, digits);
}

/** Returns a shell script that sets $device to the interface that has the address, and fails if there is no such interface. */
export function requireDeviceScript(address: string): string {
  return `${findDeviceScript(address)}
[ -n "$device" ] || { echo "${address} is on no interface here" >&2; exit 1; }`;
}

/**
 * Returns a shell command that sets $device to the interface that has the address, or to the empty string if there is no such interface.
 */
export function findDeviceScript(address: string): string {
  return `device=$(ip -4 -o address show to ${address}/32 | awk '{ print $2; exit }')`;
}

/**
 * Defines shell functions that match all packets from another host by its MAC address, because packets from its pods or from the VIP have
 * other IP addresses. If the MAC address is unknown, the functions match the host's IP address.
 */
export const MAC_MATCH_SHELL_FUNCTIONS = `link_of() { ip -4 neigh show to "$1" | sed -n 's/.* lladdr \\([0-9a-f:]*\\).*/\\1/p' | head -n 1; }
from_link() { link=$(link_of "$1"); [ -n "$link" ] && echo "-m mac --mac-source $link" || echo "-s $1"; }
arp_from_link() { link=$(link_of "$1"); [ -n "$link" ] && echo "--source-mac $link" || echo "-s $1"; }`;

/**
 * Returns a shell script that adds all drop rules atomically. The rules also apply to established connections, except for the one that
 * FIND_SSH_CONNECTION found.
 */
export function addDropRulesScript(id: string, drops: readonly DropRule[]): string {
  const directions = PACKET_DIRECTIONS.filter((way) => drops.some((drop) => drop.way === way));
  return [
    'iptables-restore -w --noflush <<RULES',
    '*mangle',
    ...directions.map((way) => `:${faultChainName(id, way)} - [0:0]`),
    ...directions.map((way) => allowSshIptablesRule(faultChainName(id, way), way)),
    ...drops.map(({ way, match }) => `-A ${faultChainName(id, way)} ${match} -j DROP`),
    ...directions.flatMap((way) =>
      IPTABLES_BUILTIN_CHAINS[way].map((hook) => `-I ${hook} -j ${faultChainName(id, way)}`),
    ),
    'COMMIT',
    'RULES',
  ].join('\n');
}

/**
 * Returns a shell script that drops ARP packets, with which the VIP is announced. The script does nothing on a host without ARP tables;
 * `REQUIRE_ARP_TABLES` tests for them.
 */
export function addArpDropRulesScript(id: string, drops: readonly DropRule[]): string {
  const directions = PACKET_DIRECTIONS.filter((way) => drops.some((drop) => drop.way === way));
  const chains = directions.map((way) => {
    const chain = faultChainName(id, way);
    return [
      `if arptables -N ${chain} 2> /dev/null; then`,
      allowSshArpCommand(chain, way),
      ...drops
        .filter((drop) => drop.way === way)
        .map(({ match }) => `arptables -A ${chain} ${match} -j DROP`),
      `arptables -I ${ARPTABLES_BUILTIN_CHAINS[way][0]} -j ${chain}`,
      'fi',
    ];
  });
  return chains.flat().join('\n');
}

/** A shell script that fails if the host has no ARP tables. It adds a rule, so it must run in a temporary network namespace. */
export const REQUIRE_ARP_TABLES = `arptables -A INPUT --source-mac 02:00:00:00:00:01 -j DROP 2> /dev/null || {
  echo "it has no ARP tables (arptables), so announcements of the VIP would pass the cut"
  exit 1
}`;

/** Returns an idempotent shell script that removes the fault's iptables chains and the jumps to them, and nothing else. */
export function removeDropRulesScript(id: string): string {
  return independentSteps(
    ...PACKET_DIRECTIONS.map((way) =>
      removeChainScript(IPTABLES_MANGLE_COMMAND, faultChainName(id, way), IPTABLES_BUILTIN_CHAINS[way]),
    ),
  );
}

/** Returns an idempotent shell script that removes the fault's arptables chains. */
export function removeArpDropRulesScript(id: string): string {
  const chains = PACKET_DIRECTIONS.map((way) =>
    removeChainScript('arptables', faultChainName(id, way), ARPTABLES_BUILTIN_CHAINS[way]),
  );
  return `if command -v arptables > /dev/null; then\n${independentSteps(...chains)}\nfi`;
}

/**
 * Returns a shell script that flushes a chain, deletes the jumps to it, and deletes the chain. Either of the first two steps ends the
 * fault. A firewall reload may have removed the chain or duplicated the jumps. Only known error messages count as "the chain is already
 * gone".
 */
function removeChainScript(command: string, chain: string, hooks: readonly string[]): string {
  return `said=$(${command} -F ${chain} 2>&1) || case $said in *'No chain'* | *'not exist'* | *'not supported'*) exit 0 ;; esac
for hook in ${hooks.join(' ')}; do for _ in 1 2 3; do ${command} -D $hook -j ${chain} 2> /dev/null || break; done; done
${command} -X ${chain}`;
}

/** Returns a script for `HostFaultScripts.trial`, which adds an empty chain and tests that the undo can remove it. */
export function testChainRemovalScript(id: string): string {
  const trial = `${id}-trial`;
  const chain = faultChainName(trial, 'in');
  return `${IPTABLES_MANGLE_COMMAND} -N ${chain}
${IPTABLES_MANGLE_COMMAND} -I INPUT -j ${chain} || true
${removeDropRulesScript(trial)}`;
}

/** Returns a shell script that prints one line per drop rule of the fault, such as "in 12" for twelve dropped incoming packets. */
export function dropCountersScript(id: string): string {
  const counts = PACKET_DIRECTIONS.map(
    (
      way,
    ) => `${IPTABLES_MANGLE_COMMAND} -v -S ${faultChainName(id, way)} | sed -n '/-j DROP/s/.* -c \\([0-9]*\\) .*/${way} \\1/p'
arptables -L ${faultChainName(id, way)} -v -n -x | sed -n '/-j DROP/s/.*pcnt=\\([0-9]*\\).*/${way} \\1/p'`,
  );
  return `exec 2> /dev/null\n${counts.join('\n')}`;
}

/** @param counts the output of `dropCountersScript` */
export function sumDroppedPackets(counts: string, way: PacketDirection): number {
  return counts
    .split('\n')
    .map((line) => line.split(' '))
    .filter(([counted]) => counted === way)
    .reduce((sum, [, packets]) => sum + Number(packets), 0);
}

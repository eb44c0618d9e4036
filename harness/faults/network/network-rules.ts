// Packet and ARP rules of a fault, in chains of its own that are added atomically and removed by name. One native rule of
// nftables makes a table unreadable for iptables, so tables are never listed. The chains are in the mangle table, which comes before the
// filter table: there, kube-proxy accepts packets of known connections before any rule of ours.
import { createHash } from 'node:crypto';
import { independently } from '../undo/own-undo.ts';
import { allowInArp, allowInRules } from './own-connection.ts';

/** Seen from the host on which the rule stands. */
export type Way = 'in' | 'out';

export interface Drop {
  readonly way: Way;
  /** In the syntax of iptables(8); expanded by the host's shell, see `RULE_FUNCTIONS`. */
  readonly match: string;
}

const WAYS: readonly Way[] = ['in', 'out'];
/** Forwarded packets belong to pods. */
const HOOKS = { in: ['INPUT', 'FORWARD'], out: ['OUTPUT', 'FORWARD'] } as const;
const ARP_HOOKS = { in: ['INPUT'], out: ['OUTPUT'] } as const;
const IPTABLES = 'iptables -w -t mangle';

/** At most 28 characters, the limit of iptables. */
export function chainOf(id: string, way: Way): string {
  return `${chainPrefix(id)}-${way}`;
}

export function chainPrefix(id: string): string {
  return `holdfast-${digestOf(id, 12)}`;
}

/** A short form of the fault's id. */
export function digestOf(id: string, digits: number): string {
  return createHash('sha256').update(id).digest('hex').slice(0, digits);
}

/** Shell: sets $device to the interface with the host's own address, and fails if there is none. */
export function findDevice(address: string): string {
  return `${lookForDevice(address)}
[ -n "$device" ] || { echo "${address} is on no interface here" >&2; exit 1; }`;
}

/** Shell: like `findDevice`, but $device may be empty. */
export function lookForDevice(address: string): string {
  return `device=$(ip -4 -o address show to ${address}/32 | awk '{ print $2; exit }')`;
}

/**
 * Shell: matches all packets from a neighbour by its link address, because packets from its pods or from the VIP have other IP
 * addresses. Falls back to its IP address if the link address is unknown.
 */
export const RULE_FUNCTIONS = `link_of() { ip -4 neigh show to "$1" | sed -n 's/.* lladdr \\([0-9a-f:]*\\).*/\\1/p' | head -n 1; }
from_link() { link=$(link_of "$1"); [ -n "$link" ] && echo "-m mac --mac-source $link" || echo "-s $1"; }
arp_from_link() { link=$(link_of "$1"); [ -n "$link" ] && echo "--source-mac $link" || echo "-s $1"; }`;

/** Shell: adds all rules atomically. They apply to established connections too, except the one from FIND_OWN_CONNECTION. */
export function layDrops(id: string, drops: readonly Drop[]): string {
  const ways = WAYS.filter((way) => drops.some((drop) => drop.way === way));
  return [
    'iptables-restore -w --noflush <<RULES',
    '*mangle',
    ...ways.map((way) => `:${chainOf(id, way)} - [0:0]`),
    ...ways.map((way) => allowInRules(chainOf(id, way), way)),
    ...drops.map(({ way, match }) => `-A ${chainOf(id, way)} ${match} -j DROP`),
    ...ways.flatMap((way) => HOOKS[way].map((hook) => `-I ${hook} -j ${chainOf(id, way)}`)),
    'COMMIT',
    'RULES',
  ].join('\n');
}

/** Shell: stops a host from exchanging ARP, which announces the VIP. Does nothing without ARP tables; see `REQUIRE_ARP_TABLES`. */
export function layArpDrops(id: string, drops: readonly Drop[]): string {
  const ways = WAYS.filter((way) => drops.some((drop) => drop.way === way));
  const chains = ways.map((way) => {
    const chain = chainOf(id, way);
    return [
      `if arptables -N ${chain} 2> /dev/null; then`,
      allowInArp(chain, way),
      ...drops
        .filter((drop) => drop.way === way)
        .map(({ match }) => `arptables -A ${chain} ${match} -j DROP`),
      `arptables -I ${ARP_HOOKS[way][0]} -j ${chain}`,
      'fi',
    ];
  });
  return chains.flat().join('\n');
}

/** Shell, for a temporary network namespace. */
export const REQUIRE_ARP_TABLES = `arptables -A INPUT --source-mac 02:00:00:00:00:01 -j DROP 2> /dev/null || {
  echo "it has no ARP tables (arptables), so announcements of the VIP would pass the cut"
  exit 1
}`;

/** Shell, idempotent: removes the fault's chains and the jumps to them, and nothing else. */
export function clearDrops(id: string): string {
  return independently(...WAYS.map((way) => clear(IPTABLES, chainOf(id, way), HOOKS[way])));
}

/** Shell, idempotent. */
export function clearArpDrops(id: string): string {
  const chains = WAYS.map((way) => clear('arptables', chainOf(id, way), ARP_HOOKS[way]));
  return `if command -v arptables > /dev/null; then\n${independently(...chains)}\nfi`;
}

/**
 * An empty chain ends the fault, and so does one without jumps. A reloaded firewall may have removed the chain, or doubled the jumps. Any
 * other error must not be taken for a chain that is gone.
 */
function clear(command: string, chain: string, hooks: readonly string[]): string {
  return `said=$(${command} -F ${chain} 2>&1) || case $said in *'No chain'* | *'not exist'* | *'not supported'*) exit 0 ;; esac
for hook in ${hooks.join(' ')}; do for _ in 1 2 3; do ${command} -D $hook -j ${chain} 2> /dev/null || break; done; done
${command} -X ${chain}`;
}

/** For `HostAction.trial`: adds and removes chains that drop nothing. */
export function tryClearing(id: string): string {
  const trial = `${id}-trial`;
  const chain = chainOf(trial, 'in');
  return `${IPTABLES} -N ${chain}
${IPTABLES} -I INPUT -j ${chain} || true
${clearDrops(trial)}`;
}

/** Shell: prints one line per drop rule of the fault, such as "in 12" for twelve incoming packets dropped. */
export function countDrops(id: string): string {
  const counts = WAYS.map(
    (way) => `${IPTABLES} -v -S ${chainOf(id, way)} | sed -n '/-j DROP/s/.* -c \\([0-9]*\\) .*/${way} \\1/p'
arptables -L ${chainOf(id, way)} -v -n -x | sed -n '/-j DROP/s/.*pcnt=\\([0-9]*\\).*/${way} \\1/p'`,
  );
  return `exec 2> /dev/null\n${counts.join('\n')}`;
}

/** @param counts as printed by `countDrops` */
export function droppedIn(counts: string, way: Way): number {
  return counts
    .split('\n')
    .map((line) => line.split(' '))
    .filter(([counted]) => counted === way)
    .reduce((sum, [, packets]) => sum + Number(packets), 0);
}

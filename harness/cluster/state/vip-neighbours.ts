// Finds and removes stale ARP entries for the VIP. After two nodes have held the VIP at the same time, the node that keeps it sends no
// gratuitous ARP, so clients may keep sending to the other node. Such an entry can last forever: the former holder forwards TCP handshakes,
// whose replies confirm the entry (arp(7)), but drops the packets that follow (kube-proxy's "ctstate INVALID" rule).
import type { Host } from '../../hosts/host.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { parseOutputSections } from '../sections.ts';

const COMMAND_TIMEOUT_MS = 10_000;

/** Whether a host holds the VIP, and which MAC address its ARP entry for the VIP points to. */
export interface VipArpState {
  readonly holds: boolean;
  /** The MAC address of the host's main interface, in lower case. */
  readonly linkAddress: string | undefined;
  /** The MAC address to which the host sends packets for the VIP, or undefined if it has no valid ARP entry. */
  readonly sendsTo: string | undefined;
}

export interface StaleArpEntries {
  /** The only control-plane node that holds the VIP. */
  readonly holder: string;
  /** The hosts, possibly including the observer, whose ARP entry for the VIP does not point to the holder. */
  readonly hosts: readonly string[];
}

/** Returns the POSIX sh script whose output `parseVipArpState` parses. */
export function vipArpStateScript(vip: string): string {
  return `echo '@@ neighbour'; ip -4 -oneline neigh show to ${vip}
echo '@@ links'; ip -oneline link show
echo '@@ addresses'; ip -4 -oneline address show`;
}

export function parseVipArpState(
  sections: ReadonlyMap<string, string>,
  address: string,
  vip: string,
): VipArpState {
  const linesOf = (title: string): readonly string[] => (sections.get(title) ?? '').split('\n');
  const [neighbour = ''] = linesOf('neighbour');
  const addresses = linesOf('addresses');
  // An address is matched to its link by the interface index. Example lines: "38: eth0 inet 10.10.102.91/23 brd …" and "38: eth0@if39:
  // <BROADCAST,…> … link/ether 02:42:0a:0a:66:5b brd …".
  const [index] = addresses.find((line) => line.includes(` ${address}/`))?.split(' ') ?? [];
  const link = linesOf('links').find((line) => line.split(' ')[0] === index) ?? '';
  return {
    holds: addresses.some((line) => line.includes(` ${vip}/`)),
    linkAddress: / link\/\S+ (\S+)/.exec(link)?.[1]?.toLowerCase(),
    sendsTo: neighbour.includes(' FAILED') ? undefined : / lladdr (\S+)/.exec(neighbour)?.[1]?.toLowerCase(),
  };
}

/**
 * @param views the ARP state of each host and of the observer
 * @returns undefined unless exactly one host holds the VIP
 */
export function staleArpEntriesIn(views: ReadonlyMap<string, VipArpState>): StaleArpEntries | undefined {
  const [holder, ...others] = [...views].filter(([, { holds }]) => holds);
  if (!holder || others.length > 0) return undefined;
  const [name, { linkAddress }] = holder;
  const misled = [...views].filter(
    ([host, { sendsTo }]) => host !== name && (sendsTo ?? linkAddress) !== linkAddress,
  );
  return { holder: name, hosts: misled.map(([host]) => host) };
}

/** Reads the ARP entry for the VIP on every host and on the observer, and finds the stale entries. */
export async function findStaleArpEntries({
  hosts,
  observer,
  descriptor,
}: Testbed): Promise<StaleArpEntries | undefined> {
  const views = [...hosts, observer].map((host) => readVipArpState(host, descriptor.topology.vip.address));
  return staleArpEntriesIn(new Map(await Promise.all(views)));
}

export async function readVipArpState(
  host: Host,
  vip: string,
): Promise<readonly [host: string, VipArpState]> {
  // An observer may lack ip(8), as macOS does. Its ARP entry is then unknown.
  const options = { timeoutMs: COMMAND_TIMEOUT_MS, acceptExitCodes: [0, 127] };
  const { stdout } = await host.run(['sh', '-c', vipArpStateScript(vip)], options);
  return [host.name, parseVipArpState(parseOutputSections(stdout), host.address, vip)];
}

/** Deletes the ARP entries for the VIP on the given hosts, so that their next packet triggers a new ARP request. */
export async function flushVipArpEntries(testbed: Testbed, hosts: readonly string[]): Promise<void> {
  const { address } = testbed.descriptor.topology.vip;
  await Promise.all(
    [...testbed.hosts, testbed.observer]
      .filter(({ name }) => hosts.includes(name))
      .map((host) =>
        host.run(['ip', '-4', 'neigh', 'flush', 'to', address], { timeoutMs: COMMAND_TIMEOUT_MS }),
      ),
  );
}

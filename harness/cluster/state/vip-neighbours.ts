// Finds and removes outdated ARP entries for the VIP. After two masters have held the VIP, the one that keeps it sends no
// gratuitous ARP, so clients may go on sending to the other one. Such an entry can last forever: the old master forwards the
// handshakes, whose answers confirm the entry (arp(7)), and drops the packets that follow (kube-proxy, "ctstate INVALID").
import type { Host } from '../../hosts/host.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { sectionsOf } from '../sections.ts';

const TIMEOUT_MS = 10_000;

/** What a host knows of the VIP. */
export interface VipView {
  readonly holds: boolean;
  /** Of the interface with the host's own address; lower case. */
  readonly linkAddress: string | undefined;
  /** Where it sends packets for the VIP; undefined without a valid ARP entry. */
  readonly sendsTo: string | undefined;
}

export interface Misled {
  /** The one master that holds the VIP. */
  readonly holder: string;
  /** Hosts, and the observer, whose ARP entry for the VIP names another. */
  readonly hosts: readonly string[];
}

/** For POSIX sh; `readVipView` reads its output. */
export function vipViewScript(vip: string): string {
  return `echo '@@ neighbour'; ip -4 -oneline neigh show to ${vip}
echo '@@ links'; ip -oneline link show
echo '@@ addresses'; ip -4 -oneline address show`;
}

export function readVipView(sections: ReadonlyMap<string, string>, address: string, vip: string): VipView {
  const linesOf = (title: string): readonly string[] => (sections.get(title) ?? '').split('\n');
  const [neighbour = ''] = linesOf('neighbour');
  const addresses = linesOf('addresses');
  // "38: eth0    inet 10.10.102.91/23 brd …" and "38: eth0@if39: <BROADCAST,…> … link/ether 02:42:0a:0a:66:5b brd …"
  const [index] = addresses.find((line) => line.includes(` ${address}/`))?.split(' ') ?? [];
  const link = linesOf('links').find((line) => line.split(' ')[0] === index) ?? '';
  return {
    holds: addresses.some((line) => line.includes(` ${vip}/`)),
    linkAddress: / link\/\S+ (\S+)/.exec(link)?.[1]?.toLowerCase(),
    sendsTo: neighbour.includes(' FAILED') ? undefined : / lladdr (\S+)/.exec(neighbour)?.[1]?.toLowerCase(),
  };
}

/** @param views of each host and the observer. @returns undefined unless exactly one of them holds the VIP */
export function misledBy(views: ReadonlyMap<string, VipView>): Misled | undefined {
  const [holder, ...others] = [...views].filter(([, { holds }]) => holds);
  if (!holder || others.length > 0) return undefined;
  const [name, { linkAddress }] = holder;
  const misled = [...views].filter(
    ([host, { sendsTo }]) => host !== name && (sendsTo ?? linkAddress) !== linkAddress,
  );
  return { holder: name, hosts: misled.map(([host]) => host) };
}

/** Asks every host and the observer. */
export async function findMisled({ hosts, observer, descriptor }: Testbed): Promise<Misled | undefined> {
  const views = [...hosts, observer].map((host) => askForVip(host, descriptor.topology.vip.address));
  return misledBy(new Map(await Promise.all(views)));
}

export async function askForVip(host: Host, vip: string): Promise<readonly [host: string, VipView]> {
  // An observer may lack ip(8), as macOS does. Then its entry is unknown.
  const options = { timeoutMs: TIMEOUT_MS, acceptExitCodes: [0, 127] };
  const { stdout } = await host.run(['sh', '-c', vipViewScript(vip)], options);
  return [host.name, readVipView(sectionsOf(stdout), host.address, vip)];
}

/** Deletes the entries, so that the next packet triggers a new ARP request. */
export async function flushVipArpEntries(testbed: Testbed, hosts: readonly string[]): Promise<void> {
  const { address } = testbed.descriptor.topology.vip;
  await Promise.all(
    [...testbed.hosts, testbed.observer]
      .filter(({ name }) => hosts.includes(name))
      .map((host) => host.run(['ip', '-4', 'neigh', 'flush', 'to', address], { timeoutMs: TIMEOUT_MS })),
  );
}

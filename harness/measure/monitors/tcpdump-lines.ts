// Parses lines of `tcpdump -n -e -tt`. Without -v, a packet is one line, and the password of VRRP's simple authentication is
// not printed.
import type { VrrpAdvert } from '../../record/events.ts';

export type TcpdumpLine =
  | { readonly kind: 'listening' }
  | { readonly kind: 'advert'; readonly epochMs: number; readonly advert: CapturedAdvert }
  /** A gratuitous ARP packet, with the MAC address that the sender announces for the VIP. */
  | { readonly kind: 'gratuitous'; readonly epochMs: number; readonly linkAddress: string }
  /** The number of packets that the kernel dropped from the capture, which tcpdump prints when it exits. */
  | { readonly kind: 'dropped'; readonly packets: number };

type CapturedAdvert = Pick<VrrpAdvert, 'source' | 'virtualRouterId' | 'priority' | 'advertIntervalS'>;

// Matches an Ethernet frame as tcpdump 4.99 prints it (print-ether.c). For example: "1795425867.862890 02:42:0a:0a:66:5b >
// 01:00:5e:00:00:12, ethertype IPv4 (0x0800), length 54: …"
const ETHERNET_FRAME_PATTERN =
  /^(\d+\.\d+) ([0-9a-f:]{17}) > [0-9a-f:]{17}, ethertype (IPv4|ARP) [^:]*: (.*)$/;
// Matches a VRRP advert (print-vrrp.c). The interval is in seconds in version 2, and in hundredths of a second ("cs") in version 3. Adverts
// that passed a router have "(ttl 254)" before the id and do not match, because receivers discard them too (RFC 5798 section 7.1).
const VRRP_ADVERT_PATTERN =
  /^(\d+\.\d+\.\d+\.\d+) > \S+: VRRPv[23], Advertisement, vrid (\d+), prio (\d+), .*intvl (\d+)(c?)s\b/;
// These patterns match ARP packets (print-arp.c). keepalived announces the VIP with broadcast requests; other programs use replies.
const ARP_REQUEST =
  /^(?:Ethernet \(len 6\), IPv4 \(len 4\), )?Request who-has (\S+?)(?: \(\S+\))? tell (\S+), /;
const ARP_REPLY = /^(?:Ethernet \(len 6\), IPv4 \(len 4\), )?Reply (\S+) is-at ([0-9a-f:]{17}), /;
const LISTENING_LINE_PATTERN = /^(?:tcpdump: )?listening on /;
const DROPPED_PACKETS_PATTERN = /^(\d+) packets? dropped by kernel/;

/**
 * Returns the tcpdump filter for VRRP adverts, and for ARP packets with the VIP as both sender and target (RFC 5227 section 3). tcpdump
 * does not print the target of an ARP reply, so only the filter can recognise a gratuitous reply.
 */
export function tcpdumpFilter(vip: string): string {
  const octets = vip.split('.').map((octet) => Number(octet).toString(16).padStart(2, '0'));
  const address = `0x${octets.join('')}`;
  return `vrrp or (arp[14:4] = ${address} and arp[24:4] = ${address})`;
}

/** Returns undefined for a line that is none of the kinds in `TcpdumpLine`. */
export function parseTcpdumpLine(line: string, vip: string): TcpdumpLine | undefined {
  const [, epochS, link = '', ethertype, payload = ''] = ETHERNET_FRAME_PATTERN.exec(line) ?? [];
  if (epochS === undefined) return parseStatusLine(line);
  const epochMs = Number(epochS) * 1000;
  if (ethertype === 'IPv4') return parseAdvert(payload, epochMs);
  const [, wanted, asking] = ARP_REQUEST.exec(payload) ?? [];
  if (wanted === vip && asking === vip) return { kind: 'gratuitous', epochMs, linkAddress: link };
  const [, announcedAddress, linkAddress = ''] = ARP_REPLY.exec(payload) ?? [];
  return announcedAddress === vip ? { kind: 'gratuitous', epochMs, linkAddress } : undefined;
}

function parseAdvert(payload: string, epochMs: number): TcpdumpLine | undefined {
  const [, source, id, priority, interval, centi] = VRRP_ADVERT_PATTERN.exec(payload) ?? [];
  if (source === undefined) return undefined;
  const advertIntervalS = Number(interval) / (centi === 'c' ? 100 : 1);
  const advert = { source, virtualRouterId: Number(id), priority: Number(priority), advertIntervalS };
  return { kind: 'advert', epochMs, advert };
}

function parseStatusLine(line: string): TcpdumpLine | undefined {
  if (LISTENING_LINE_PATTERN.test(line)) return { kind: 'listening' };
  const dropped = DROPPED_PACKETS_PATTERN.exec(line);
  return dropped ? { kind: 'dropped', packets: Number(dropped[1]) } : undefined;
}

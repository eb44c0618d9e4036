// The journal events of the VIP's monitors: the holders of the VIP, and VRRP and ARP packets.
import type { RunTimestamp } from '../util/clock.ts';

export interface VipAddressEvent extends RunTimestamp {
  readonly type: 'vip.address';
  readonly host: string;
  readonly present: boolean;
  /**
   * "snapshot" is the state at the start, and "event" is a change that the kernel reported. "lost" means that the monitor ended because its
   * host went down.
   */
  readonly source: 'snapshot' | 'event' | 'lost';
}

export interface PowerChanged {
  readonly type: 'power';
  readonly atMs: number;
  readonly host: string;
  readonly state: 'on' | 'off';
}

/** The MAC addresses of the control-plane nodes, which identify these nodes in ARP packets. */
export interface LinkAddresses {
  readonly type: 'link.addresses';
  readonly atMs: number;
  /** The MAC address of each host, in lower case with colons. */
  readonly addresses: Readonly<Record<string, string>>;
}

/** The packet capture on the observer started or stopped. Nothing is known of packets at other times. */
export interface PacketCaptureEvent {
  readonly type: 'capture';
  readonly atMs: number;
  readonly state: 'started' | 'stopped';
  /** Packets that the kernel dropped before they were read. */
  readonly dropped?: number;
  readonly detail?: string | undefined;
}

/** A VRRP advert on the wire (RFC 3768 section 5, RFC 5798 section 5). */
export interface VrrpAdvert extends RunTimestamp {
  readonly type: 'vrrp.advert';
  readonly source: string;
  /** The host that has the source address. The field is absent for an unknown sender. */
  readonly host?: string;
  readonly virtualRouterId: number;
  /** The sender's VRRP priority. Priority 0 means that the sender is releasing the VIP. */
  readonly priority: number;
  readonly advertIntervalS: number;
}

/** A gratuitous ARP for the VIP on the wire (RFC 5227 section 3). */
export interface GratuitousArp extends RunTimestamp {
  readonly type: 'arp.gratuitous';
  readonly linkAddress: string;
  readonly host?: string;
}

/** The observer's own ARP entry for the VIP. */
export interface ArpEntry extends RunTimestamp {
  readonly type: 'arp.entry';
  /** The MAC address. It is absent if there is no resolved entry. */
  readonly linkAddress?: string;
  readonly host?: string;
  /**
   * The kernel's state of the entry, such as REACHABLE, STALE, DELAY, PROBE, INCOMPLETE or FAILED. The field is absent if there is no
   * entry.
   */
  readonly state?: string;
  /**
   * "snapshot" is the state at the start, and "event" is a change that the kernel reported. "lost" means that the monitor has ended, so the
   * entry is unknown.
   */
  readonly source: 'snapshot' | 'event' | 'lost';
}

export type VipEvent =
  VipAddressEvent | PowerChanged | LinkAddresses | PacketCaptureEvent | VrrpAdvert | GratuitousArp | ArpEntry;

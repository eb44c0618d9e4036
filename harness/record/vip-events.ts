// What the monitors saw of the VIP: its holders, and VRRP and ARP packets.
import type { Stamp } from '../util/clock.ts';

export interface VipAddress extends Stamp {
  readonly type: 'vip.address';
  readonly host: string;
  readonly present: boolean;
  /** snapshot: the state at the start; event: a change reported by the kernel; lost: the watch ended with its host. */
  readonly source: 'snapshot' | 'event' | 'lost';
}

export interface PowerChanged {
  readonly type: 'power';
  readonly atMs: number;
  readonly host: string;
  readonly state: 'on' | 'off';
}

/** Link-layer addresses of the masters, to identify them in ARP packets. */
export interface LinkAddresses {
  readonly type: 'link.addresses';
  readonly atMs: number;
  /** Host → address, lower case with colons. */
  readonly addresses: Readonly<Record<string, string>>;
}

/** The packet capture on the observer started or stopped. Nothing is known of packets at other times. */
export interface CaptureChanged {
  readonly type: 'capture';
  readonly atMs: number;
  readonly state: 'started' | 'stopped';
  /** Packets that the kernel dropped before they were read. */
  readonly dropped?: number;
  readonly detail?: string | undefined;
}

/** A VRRP advert on the wire (RFC 3768 section 5, RFC 5798 section 5). */
export interface VrrpAdvert extends Stamp {
  readonly type: 'vrrp.advert';
  readonly source: string;
  /** The host with that address; absent for an unknown sender. */
  readonly host?: string;
  readonly virtualRouterId: number;
  /** 0: the sender releases the address. */
  readonly priority: number;
  readonly advertIntervalS: number;
}

/** A gratuitous ARP for the VIP on the wire (RFC 5227 section 3). */
export interface GratuitousArp extends Stamp {
  readonly type: 'arp.gratuitous';
  readonly linkAddress: string;
  readonly host?: string;
}

/** The observer's own ARP entry for the VIP. */
export interface ArpEntry extends Stamp {
  readonly type: 'arp.entry';
  /** Absent without a resolved entry. */
  readonly linkAddress?: string;
  readonly host?: string;
  /** The kernel's state: REACHABLE, STALE, DELAY, PROBE, INCOMPLETE, FAILED …; absent: no entry. */
  readonly state?: string;
  /** snapshot: the state at the start; event: a change reported by the kernel; lost: the watch ended, so nothing is known. */
  readonly source: 'snapshot' | 'event' | 'lost';
}

export type VipEvent =
  VipAddress | PowerChanged | LinkAddresses | CaptureChanged | VrrpAdvert | GratuitousArp | ArpEntry;

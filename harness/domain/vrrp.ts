// VRRP elections and timers as keepalived implements them (RFC 3768 and 5798, section 6.1).
import ipaddr from 'ipaddr.js';
import type { LintFinding } from './finding.ts';

/** A VRRP instance from a host's current keepalived.conf. Times are in seconds, as in the file. */
export interface VrrpInstance {
  readonly host: string;
  readonly address: string;
  readonly name: string;
  readonly state: 'MASTER' | 'BACKUP';
  readonly virtualRouterId: number;
  readonly priority: number;
  readonly advertIntervalS: number;
  readonly preempt: boolean;
  /** Seconds between repeated gratuitous ARPs of the holder. 0 (keepalived's default) or absent: no repetition. */
  readonly garpMasterRefreshS?: number;
  readonly trackScripts: readonly TrackScript[];
  readonly virtualAddresses: readonly string[];
  /** VRRP protocol version; default 2, as in keepalived. It determines the unit of the skew time. */
  readonly version?: 2 | 3;
  readonly interface?: string;
  /** The source of its adverts (unicast_src_ip, mcast_src_ip); by default an address of the interface. */
  readonly sourceAddress?: string;
  /** The setting that makes the holder drop all packets to the VIP. */
  readonly dropsPackets?: 'vrrp_strict' | 'strict_mode' | 'no_accept';
  /** How long a better host lets the current holder keep the VIP. */
  readonly preemptDelayS?: number;
  /** Type and password. Before it is recorded, the password is replaced by a number (withoutPasswords). */
  readonly authentication?: string;
  /** Adverts are sent to these addresses only; absent: multicast. */
  readonly unicastPeers?: readonly string[];
  readonly syncGroup?: string;
  readonly otherChecks?: readonly OtherCheck[];
  /** Checks that the file lists for the instance, but that have no effect. */
  readonly ignoredChecks?: readonly IgnoredCheck[];
  /** Whether included files could not be read, so that settings may be missing. The virtual router ID is 0 if it is one of them. */
  readonly incomplete?: boolean;
  /** Of a template: the settings whose values are unknown. */
  readonly placeholders?: readonly string[];
  /** Whether keepalived balances the VIP over servers that it checks itself (virtual_server). */
  readonly balances?: boolean;
}

/** A keepalived.conf as one host reads it. Its instances are in the section `vrrp` of the snapshot. */
export interface KeepalivedFile {
  readonly host: string;
  /** "vrrp_instance VI_1" and "vrrp_script chk" → file:line */
  readonly places: Readonly<Record<string, string>>;
  /** What the reader has noticed about single lines. */
  readonly remarks: readonly LintFinding[];
}

/** What keepalived tracks for an instance. Without a weight, a failed check releases the VIP. */
export interface TrackedCheck {
  readonly name: string;
  readonly weight: number;
  /** Whether success and failure are swapped. */
  readonly reverse?: boolean;
}

export interface OtherCheck extends TrackedCheck {
  readonly kind: 'process' | 'interface' | 'file' | 'bfd';
}

export interface IgnoredCheck {
  readonly name: string;
  /** option: something else than a weight follows its name. */
  readonly reason: 'undefined' | 'defined later' | 'option' | 'sync group';
}

export interface TrackScript extends TrackedCheck {
  readonly command: string;
  /** Content of the script file on an attached cluster. */
  readonly content?: string;
  readonly intervalS: number;
  readonly timeoutS: number;
  readonly fall: number;
  readonly rise: number;
}

/**
 * Time a takeover may take beyond the protocol's timers: a timer that fires late, adding the address, sending gratuitous
 * ARP. On a loaded two-core machine that takes tens of milliseconds. A quarter of the default advert interval is well
 * above that, and still reveals a delay of one whole advert.
 */
export const TAKEOVER_ALLOWANCE_MS = 250;

/** keepalived's VRRP_PRIO_OWNER: checks never change this base priority. */
export const PRIORITY_OF_OWNER = 255;

/** The priority while all checks succeed. */
export function effectivePriority(instance: VrrpInstance): number {
  return priorityWith(instance, () => true);
}

/**
 * The priority while some checks fail, limited to 1 to 254: a negative weight is added when its check fails, a positive one when it
 * succeeds.
 */
export function priorityWith(
  { priority, trackScripts, otherChecks = [] }: VrrpInstance,
  succeeds: (check: TrackedCheck) => boolean,
): number {
  if (priority === PRIORITY_OF_OWNER) return priority;
  // The value of a tracked file is multiplied by its weight. The value is 0 until a program writes another one.
  const checks = [...trackScripts, ...otherChecks.filter(({ kind }) => kind !== 'file')];
  const change = checks.reduce((sum, check) => {
    const { weight, reverse = false } = check;
    const own = succeeds(check) ? Math.max(0, weight) : Math.min(0, weight);
    return sum + (reverse ? -own : own);
  }, 0);
  return Math.max(1, Math.min(PRIORITY_OF_OWNER - 1, priority + change));
}

/** keepalived has separate virtual router IDs for IPv4 and IPv6. */
export function isIpv6({ virtualAddresses }: VrrpInstance): boolean {
  return virtualAddresses[0]?.includes(':') ?? false;
}

/** Replaces each password by a number, so that it can be recorded which hosts have the same. */
export function withoutPasswords(instances: readonly VrrpInstance[]): readonly VrrpInstance[] {
  const known = [...new Set(instances.map(({ authentication }) => authentication))];
  return instances.map((instance) => {
    const { authentication } = instance;
    if (authentication === undefined) return instance;
    const [type = ''] = authentication.split(' ');
    return { ...instance, authentication: `${type} ${known.indexOf(authentication) + 1}` };
  });
}

/** Skew_Time: shorter for higher priorities. Its unit is the second in version 2, the advert interval in version 3. */
export function skewMs(instance: VrrpInstance): number {
  const unitMs = 1000 * (instance.version === 3 ? instance.advertIntervalS : 1);
  return ((256 - effectivePriority(instance)) / 256) * unitMs;
}

/** Master_Down_Interval: time from the last advert a backup received until it takes over. */
export function masterDownMs(instance: VrrpInstance): number {
  return 3 * advertMs(instance) + skewMs(instance);
}

/**
 * The backup with the timers that it uses while it accepts this master's adverts: version 3 adopts their interval (RFC 5798, section
 * 6.1, Master_Adver_Interval).
 */
export function asBackupOf(master: VrrpInstance, backup: VrrpInstance): VrrpInstance {
  return backup.version === 3 ? { ...backup, advertIntervalS: master.advertIntervalS } : backup;
}

/** Version 2 has only whole seconds, and only version 2 has authentication (keepalived.conf(5)). */
export function needsVersion3(advertIntervalS: number): boolean {
  return !Number.isInteger(advertIntervalS);
}

/** Hosts discard adverts of another version and, in version 2, with another interval. */
export function speaksWith(one: VrrpInstance, other: VrrpInstance): boolean {
  const { version = 2 } = one;
  return version === (other.version ?? 2) && (version === 3 || one.advertIntervalS === other.advertIntervalS);
}

/** The elected master: highest effective priority, then highest address. */
export function electMaster(instances: readonly VrrpInstance[]): VrrpInstance | undefined {
  return instances.toSorted(
    (one, other) =>
      effectivePriority(other) - effectivePriority(one) ||
      compareAddresses(advertAddress(other), advertAddress(one)),
  )[0];
}

/** The address that breaks ties. */
export function advertAddress({ sourceAddress, address }: VrrpInstance): string {
  return sourceAddress !== undefined && ipaddr.isValid(sourceAddress) ? sourceAddress : address;
}

/** The formula as text, for reports. */
export function skewFormula(instance: VrrpInstance): string {
  const unit = instance.version === 3 ? 'advert_int' : '1 s';
  return `(256 − ${effectivePriority(instance)})/256 × ${unit}`;
}

export function advertMs({ advertIntervalS }: VrrpInstance): number {
  return 1000 * advertIntervalS;
}

/** Compares by bytes, as keepalived does to break ties: negative if the first address is lower. */
export function compareAddresses(one: string, other: string): number {
  const [left, right] = [ipaddr.parse(one).toByteArray(), ipaddr.parse(other).toByteArray()];
  const differs = left.findIndex((byte, index) => byte !== right[index]);
  return differs === -1 ? 0 : (left[differs] ?? 0) - (right[differs] ?? 0);
}

/** By the name of an instance. k0s writes its keepalived.conf at each start, so no advice to edit it helps. */
export function isOfK0s(name: string): boolean {
  return name.startsWith('k0s-vip-');
}

/** The priority while some scripts fail; undefined when a script without weight fails (FAULT state). */
export function priorityWhile(
  instance: VrrpInstance,
  succeeds: (script: TrackScript) => boolean,
): number | undefined {
  const { trackScripts } = instance;
  if (trackScripts.some((script) => script.weight === 0 && succeeds(script) === (script.reverse ?? false)))
    return undefined;
  const failing: readonly TrackedCheck[] = trackScripts.filter((script) => !succeeds(script));
  return priorityWith(instance, (check) => !failing.includes(check));
}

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
  /**
   * The interval at which the VIP holder repeats its gratuitous ARPs. If it is 0 (keepalived's default) or absent, they are not repeated.
   */
  readonly garpMasterRefreshS?: number;
  readonly trackScripts: readonly TrackScript[];
  readonly virtualAddresses: readonly string[];
  /** VRRP protocol version; default 2, as in keepalived. It determines the unit of the skew time. */
  readonly version?: 2 | 3;
  readonly interface?: string;
  /** The source address of the instance's adverts (unicast_src_ip or mcast_src_ip). Default: an address of the interface. */
  readonly sourceAddress?: string;
  /** The setting that makes the holder drop all packets to the VIP. */
  readonly dropsPackets?: 'vrrp_strict' | 'strict_mode' | 'no_accept';
  /** How long a host with a higher priority waits before it takes the VIP from the current holder. */
  readonly preemptDelayS?: number;
  /** The authentication type and password. `withoutPasswords` replaces the password with a number before the instance is recorded. */
  readonly authentication?: string;
  /** The only addresses to which adverts are sent. If this is absent, adverts use multicast. */
  readonly unicastPeers?: readonly string[];
  readonly syncGroup?: string;
  readonly otherChecks?: readonly NonScriptCheck[];
  /** Checks that the file lists for the instance, but that have no effect. */
  readonly ignoredChecks?: readonly IgnoredCheck[];
  /** Whether included files could not be read, so that settings may be missing. A missing virtual router ID is stored as 0. */
  readonly incomplete?: boolean;
  /** If the file is a template, the settings whose values are placeholders and therefore unknown. */
  readonly placeholders?: readonly string[];
  /** Whether keepalived balances the VIP over servers that it checks itself (virtual_server). */
  readonly balances?: boolean;
}

/** A keepalived.conf as one host reads it. Its instances are in the section `vrrp` of the snapshot. */
export interface KeepalivedFile {
  readonly host: string;
  /** Maps each block, such as "vrrp_instance VI_1" or "vrrp_script chk", to its "file:line". */
  readonly places: Readonly<Record<string, string>>;
  /** Findings about single lines, which the parser made while it read the file. */
  readonly remarks: readonly LintFinding[];
}

/** A check that keepalived tracks for an instance. If the check has no weight, its failure releases the VIP. */
export interface TrackedCheck {
  readonly name: string;
  readonly weight: number;
  /** Whether the check has the option `reverse`, which swaps the effects of success and failure. */
  readonly reverse?: boolean;
}

export interface NonScriptCheck extends TrackedCheck {
  readonly kind: 'process' | 'interface' | 'file' | 'bfd';
  /** The name of the tracked process. Absent for other kinds, and in older journals. */
  readonly process?: string;
  /** How long keepalived waits for a tracked process to come back before the check fails. */
  readonly delayS?: number;
}

export interface IgnoredCheck {
  readonly name: string;
  /** Why the check has no effect. "option" means that something other than a weight follows the check's name. */
  readonly reason: 'undefined' | 'defined later' | 'option' | 'sync group';
}

export type ScriptStartProblem =
  'not executable' | 'carriage return' | 'carriage return in argument' | 'byte order mark' | 'no interpreter';

export type CheckScriptFile = Pick<TrackScript, 'content' | 'cannotStart'>;

export interface TrackScript extends TrackedCheck {
  readonly command: string;
  /** Content of the script file on an attached cluster. */
  readonly content?: string;
  /** Why keepalived cannot start the script file. See lint/keepalived/start.ts for what follows. */
  readonly cannotStart?: ScriptStartProblem;
  readonly intervalS: number;
  readonly timeoutS: number;
  readonly fall: number;
  readonly rise: number;
}

/**
 * The time that a takeover may take beyond the VRRP timers, for a late timer, adding the address and sending gratuitous ARP. On a loaded
 * two-core machine these steps take tens of milliseconds. A quarter of the default advert interval is well above that, and still reveals a
 * delay of one whole advert.
 */
export const TAKEOVER_ALLOWANCE_MS = 250;

/** keepalived's VRRP_PRIO_OWNER: checks never change this base priority. */
export const ADDRESS_OWNER_PRIORITY = 255;

/** Returns the instance's priority while all its checks succeed. */
export function effectivePriority(instance: VrrpInstance): number {
  return priorityForCheckResults(instance, () => true);
}

/**
 * Returns the priority for the given check results, limited to the range 1 to 254. A negative weight is added when its check fails, and a
 * positive weight when its check succeeds.
 */
export function priorityForCheckResults(
  { priority, trackScripts, otherChecks = [] }: VrrpInstance,
  succeeds: (check: TrackedCheck) => boolean,
): number {
  if (priority === ADDRESS_OWNER_PRIORITY) return priority;
  // Tracked files are left out: their weight is multiplied by the file's value, which is 0 until a program writes to the file.
  const checks = [...trackScripts, ...otherChecks.filter(({ kind }) => kind !== 'file')];
  const change = checks.reduce((sum, check) => {
    const { weight, reverse = false } = check;
    const own = succeeds(check) ? Math.max(0, weight) : Math.min(0, weight);
    return sum + (reverse ? -own : own);
  }, 0);
  return Math.max(1, Math.min(ADDRESS_OWNER_PRIORITY - 1, priority + change));
}

/** The address family matters, because keepalived has separate virtual router IDs for IPv4 and IPv6. */
export function isIpv6({ virtualAddresses }: VrrpInstance): boolean {
  return virtualAddresses[0]?.includes(':') ?? false;
}

/** Replaces each password with a number, so that a record shows which hosts share a password without revealing it. */
export function withoutPasswords(instances: readonly VrrpInstance[]): readonly VrrpInstance[] {
  const known = [...new Set(instances.map(({ authentication }) => authentication))];
  return instances.map((instance) => {
    const { authentication } = instance;
    if (authentication === undefined) return instance;
    const [type = ''] = authentication.split(' ');
    return { ...instance, authentication: `${type} ${known.indexOf(authentication) + 1}` };
  });
}

/**
 * Returns VRRP's Skew_Time, which is shorter for higher priorities. It is a fraction of a second in version 2, and of the advert interval
 * in version 3.
 */
export function skewMs(instance: VrrpInstance): number {
  const unitMs = 1000 * (instance.version === 3 ? instance.advertIntervalS : 1);
  return ((256 - effectivePriority(instance)) / 256) * unitMs;
}

/** Returns VRRP's Master_Down_Interval: the time from the last advert that a backup received until the backup takes over. */
export function masterDownMs(instance: VrrpInstance): number {
  return 3 * advertIntervalMs(instance) + skewMs(instance);
}

/**
 * Returns the backup with the timers that it uses while it follows this master. In version 3, a backup adopts the master's advert interval
 * (RFC 5798, section 6.1, Master_Adver_Interval).
 */
export function withMasterAdvertInterval(master: VrrpInstance, backup: VrrpInstance): VrrpInstance {
  return backup.version === 3 ? { ...backup, advertIntervalS: master.advertIntervalS } : backup;
}

/** VRRP version 2 supports only whole seconds (keepalived.conf(5)). It is also the only version with authentication. */
export function needsVrrpVersion3(advertIntervalS: number): boolean {
  return !Number.isInteger(advertIntervalS);
}

/** Hosts discard adverts of a different VRRP version. In version 2, they also discard adverts with a different interval. */
export function hasCompatibleAdverts(one: VrrpInstance, other: VrrpInstance): boolean {
  const { version = 2 } = one;
  return version === (other.version ?? 2) && (version === 3 || one.advertIntervalS === other.advertIntervalS);
}

/** Returns the instance that VRRP elects: the highest effective priority wins, and the highest address breaks a tie. */
export function electVrrpMaster(instances: readonly VrrpInstance[]): VrrpInstance | undefined {
  return instances.toSorted(
    (one, other) =>
      effectivePriority(other) - effectivePriority(one) ||
      compareAddresses(advertAddress(other), advertAddress(one)),
  )[0];
}

/** Returns the source address of the instance's adverts, which breaks ties between equal priorities. */
export function advertAddress({ sourceAddress, address }: VrrpInstance): string {
  return sourceAddress !== undefined && ipaddr.isValid(sourceAddress) ? sourceAddress : address;
}

/** Returns the formula of Skew_Time as text, for reports. */
export function skewFormula(instance: VrrpInstance): string {
  const unit = instance.version === 3 ? 'advert_int' : '1 s';
  return `(256 − ${effectivePriority(instance)})/256 × ${unit}`;
}

export function advertIntervalMs({ advertIntervalS }: VrrpInstance): number {
  return 1000 * advertIntervalS;
}

/** Compares addresses byte by byte, as keepalived does to break ties. Returns a negative number if the first address is lower. */
export function compareAddresses(one: string, other: string): number {
  const [left, right] = [ipaddr.parse(one).toByteArray(), ipaddr.parse(other).toByteArray()];
  const differs = left.findIndex((byte, index) => byte !== right[index]);
  return differs === -1 ? 0 : (left[differs] ?? 0) - (right[differs] ?? 0);
}

/**
 * Recognises a VRRP instance of k0s by its name. k0s rewrites its keepalived.conf at each start, so advice to edit that file is useless.
 */
export function isK0sVrrpInstance(name: string): boolean {
  return name.startsWith('k0s-vip-');
}

/**
 * Returns the priority for the given script results, or undefined if a check without a weight fails (keepalived's FAULT state).
 * @param failedOthers the failing checks that are not scripts
 */
export function priorityForScriptResults(
  instance: VrrpInstance,
  succeeds: (script: TrackScript) => boolean,
  failedOthers: readonly NonScriptCheck[] = [],
): number | undefined {
  const { trackScripts } = instance;
  if (trackScripts.some((script) => script.weight === 0 && succeeds(script) === (script.reverse ?? false)))
    return undefined;
  if (failedOthers.some(({ weight }) => weight === 0)) return undefined;
  const failing: readonly TrackedCheck[] = [
    ...trackScripts.filter((script) => !succeeds(script)),
    ...failedOthers,
  ];
  return priorityForCheckResults(instance, (check) => !failing.includes(check));
}

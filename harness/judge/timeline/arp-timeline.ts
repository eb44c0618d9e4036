// Compares a client's ARP entry for the VIP with the actual holder over time.
import type { ArpEntry } from '../../record/events.ts';
import { sortedByTime } from './streaks.ts';
import { type Span, spansBetween, totalSpanMs } from './span.ts';
import { vipHolderPeriodAt, type VipHolderPeriod, type VipTimeline } from './vip-timeline.ts';

/** A period in which neither the ARP entry nor the VIP holders changed. */
export interface ArpEntryPeriod extends Span {
  /**
   * `fresh`: the entry points to a VIP holder.
   * `stale`: the entry points to a host that certainly did not hold the VIP.
   * `unsure`: the entry points to a possible holder or an unknown link address.
   * `unresolved`: the entry has no link address.
   */
  readonly state: 'fresh' | 'stale' | 'unsure' | 'unresolved';
  /** The host that the entry points to. */
  readonly host?: string | undefined;
  /** True if another host certainly held the VIP, so that an up-to-date entry would have worked. */
  readonly isHeldElsewhere: boolean;
}

export interface ArpTimeline {
  /** The periods in order, without the times in which the entry or all holders were not monitored. */
  readonly stretches: readonly ArpEntryPeriod[];
  /** The total time in which the entry was certainly stale. */
  readonly staleMs: number;
  /** The part of `staleMs` in which another host held the VIP, which is the outage caused by the stale entry alone. */
  readonly misledMs: number;
}

/** A period in which it is uncertain whether a host held the VIP. */
export interface UncertainHolderPeriod extends Span {
  readonly host: string;
}

/**
 * @param entries the ARP entries of one observer, in the order of its kernel's events
 * @param endMs the end of the last period, unless monitoring ended earlier
 * @param doubts periods in which a holder is uncertain, such as while a fault takes effect
 */
export function buildArpTimeline(
  entries: readonly ArpEntry[],
  vip: VipTimeline,
  endMs: number,
  doubts: readonly UncertainHolderPeriod[] = [],
): ArpTimeline {
  const ordered = sortedByTime(entries).filter(({ atMs }) => atMs < endMs);
  const cuts = [...vip.stretches, ...doubts].flatMap(({ fromMs, toMs }) => [fromMs, toMs]);
  const stretches = ordered.flatMap((entry, index): ArpEntryPeriod[] => {
    if (entry.source === 'lost') return [];
    const untilMs = ordered[index + 1]?.atMs ?? endMs;
    const inside = cuts.filter((cutMs) => entry.atMs < cutMs && cutMs < untilMs);
    return spansBetween([entry.atMs, ...inside, untilMs]).flatMap((part) => {
      const middleMs = (part.fromMs + part.toMs) / 2;
      const at = vipHolderPeriodAt(vip, middleMs);
      const uncertainHolders = doubts.filter(({ fromMs, toMs }) => fromMs <= middleMs && middleMs <= toMs);
      return at
        ? [{ ...part, ...classifyArpEntry(entry, at, new Set(uncertainHolders.map(({ host }) => host))) }]
        : [];
    });
  });
  const stale = stretches.filter(({ state }) => state === 'stale');
  return {
    stretches,
    staleMs: totalSpanMs(stale),
    misledMs: totalSpanMs(stale.filter(({ isHeldElsewhere }) => isHeldElsewhere)),
  };
}

function classifyArpEntry(
  { linkAddress, host }: ArpEntry,
  { holders, unmonitored }: VipHolderPeriod,
  uncertainHolders: ReadonlySet<string>,
): Pick<ArpEntryPeriod, 'state' | 'host' | 'isHeldElsewhere'> {
  if (linkAddress === undefined) return { state: 'unresolved', isHeldElsewhere: false };
  const isHeldElsewhere = holders.some((name) => name !== host && !uncertainHolders.has(name));
  const isHolder = host !== undefined && holders.includes(host);
  if (host === undefined || unmonitored.includes(host) || (isHolder && uncertainHolders.has(host))) {
    return { host, state: 'unsure', isHeldElsewhere };
  }
  return { host, state: isHolder ? 'fresh' : 'stale', isHeldElsewhere };
}

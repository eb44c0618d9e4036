// Compares a client's ARP entry for the VIP with the actual holder over time.
import type { ArpEntry } from '../../record/events.ts';
import { inOrder } from './series.ts';
import { type Span, spansBetween, totalMs } from './span.ts';
import { vipAt, type VipStretch, type VipTimeline } from './vip-timeline.ts';

/** A period in which neither the ARP entry nor the VIP holders changed. */
export interface ArpStretch extends Span {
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
  readonly stretches: readonly ArpStretch[];
  /** The total time in which the entry was certainly stale. */
  readonly staleMs: number;
  /** The part of `staleMs` in which another host held the VIP, which is the outage caused by the stale entry alone. */
  readonly misledMs: number;
}

/** A period in which it is uncertain whether a host held the VIP. */
export interface Doubt extends Span {
  readonly host: string;
}

/**
 * @param entries the ARP entries of one observer, in the order of its kernel's events
 * @param endMs the end of the last period, unless monitoring ended earlier
 * @param doubts periods in which a holder is uncertain, such as while a fault takes effect
 */
export function arpTimeline(
  entries: readonly ArpEntry[],
  vip: VipTimeline,
  endMs: number,
  doubts: readonly Doubt[] = [],
): ArpTimeline {
  const ordered = inOrder(entries).filter(({ atMs }) => atMs < endMs);
  const cuts = [...vip.stretches, ...doubts].flatMap(({ fromMs, toMs }) => [fromMs, toMs]);
  const stretches = ordered.flatMap((entry, index): ArpStretch[] => {
    if (entry.source === 'lost') return [];
    const untilMs = ordered[index + 1]?.atMs ?? endMs;
    const inside = cuts.filter((cutMs) => entry.atMs < cutMs && cutMs < untilMs);
    return spansBetween([entry.atMs, ...inside, untilMs]).flatMap((part) => {
      const middleMs = (part.fromMs + part.toMs) / 2;
      const at = vipAt(vip, middleMs);
      const doubted = doubts.filter(({ fromMs, toMs }) => fromMs <= middleMs && middleMs <= toMs);
      return at ? [{ ...part, ...judged(entry, at, new Set(doubted.map(({ host }) => host))) }] : [];
    });
  });
  const stale = stretches.filter(({ state }) => state === 'stale');
  return {
    stretches,
    staleMs: totalMs(stale),
    misledMs: totalMs(stale.filter(({ isHeldElsewhere }) => isHeldElsewhere)),
  };
}

function judged(
  { linkAddress, host }: ArpEntry,
  { holders, unmonitored }: VipStretch,
  doubted: ReadonlySet<string>,
): Pick<ArpStretch, 'state' | 'host' | 'isHeldElsewhere'> {
  if (linkAddress === undefined) return { state: 'unresolved', isHeldElsewhere: false };
  const isHeldElsewhere = holders.some((name) => name !== host && !doubted.has(name));
  const isHolder = host !== undefined && holders.includes(host);
  if (host === undefined || unmonitored.includes(host) || (isHolder && doubted.has(host))) {
    return { host, state: 'unsure', isHeldElsewhere };
  }
  return { host, state: isHolder ? 'fresh' : 'stale', isHeldElsewhere };
}

// Compares a client's ARP entry for the VIP with the actual holder over time.
import type { ArpEntry } from '../../record/events.ts';
import { inOrder } from './series.ts';
import { type Span, spansBetween, totalMs } from './span.ts';
import { vipAt, type VipStretch, type VipTimeline } from './vip-timeline.ts';

/** A period without changes to the entry or the holders. */
export interface ArpStretch extends Span {
  /**
   * fresh: the entry points to a holder. stale: it points to a host that certainly did not hold the VIP. unsure: it points to
   * a possible holder or an unknown link address. unresolved: the entry has no link address.
   */
  readonly state: 'fresh' | 'stale' | 'unsure' | 'unresolved';
  /** The host that the entry points to. */
  readonly host?: string | undefined;
  /** Another host certainly held the VIP, so that a fresh entry would have worked. */
  readonly isHeldElsewhere: boolean;
}

export interface ArpTimeline {
  /** Excludes times in which the entry or all holders were unmonitored. */
  readonly stretches: readonly ArpStretch[];
  /** Time in which the entry was certainly stale. */
  readonly staleMs: number;
  /** The part in which another host held the VIP: the outage caused by the stale entry alone. */
  readonly misledMs: number;
}

/** A period in which a host lost the VIP at an unknown time. */
export interface Doubt extends Span {
  readonly host: string;
}

/**
 * @param entries of one observer, in the order of its kernel's events
 * @param endMs end of the last stretch, unless the watch ended earlier
 * @param doubts additional uncertainty about holders, such as the time at which a fault takes effect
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

// Derives which hosts held the VIP over time from address events and power changes.
import type { PowerChanged, VipAddressEvent } from '../../record/events.ts';
import type { VipMove } from '../result/result.ts';
import { sortedByTime } from './streaks.ts';
import { type Span, totalSpanMs } from './span.ts';

/** A period in which the VIP holders did not change. */
export interface VipHolderPeriod extends Span {
  /** Hosts known to hold the VIP. */
  readonly holders: readonly string[];
  /**
   * Running hosts whose addresses were not monitored: the monitor had not started yet, was lost, or the host had just booted after a power
   * cut.
   */
  readonly unmonitored: readonly string[];
}

export interface VipTimeline {
  readonly stretches: readonly VipHolderPeriod[];
  /** The moves of the VIP. The first holder of the record does not count as a move. `to` is undefined if no other host took over. */
  readonly moves: readonly VipMove[];
  /** The time in which certainly no host held the VIP. Times with unmonitored hosts do not count. */
  readonly noHolderMs: number;
  /** The time in which two or more hosts were known to hold the VIP. */
  readonly dualHolderMs: number;
}

/**
 * @param hosts all hosts that could hold the VIP
 * @param endMs the end of the last period
 */
export function buildVipTimeline(
  events: readonly (VipAddressEvent | PowerChanged)[],
  hosts: readonly string[],
  endMs: number,
): VipTimeline {
  const ordered = sortedByTime(events.filter((event) => hosts.includes(event.host) && event.atMs <= endMs));
  const stretches: VipHolderPeriod[] = [];
  const moves = new VipMoveLog();
  const holders = new Set<string>();
  const unmonitored = new Set(hosts);
  const off = new Set<string>();
  const change = (set: Set<string>, host: string, isMember: boolean): unknown =>
    isMember ? set.add(host) : set.delete(host);

  for (const [index, event] of ordered.entries()) {
    const { host } = event;
    const before = new Set(holders);
    // A power cut removes the address. After the boot, the host's addresses are unknown until its monitor has restarted.
    const isMonitored = event.type === 'vip.address' && event.source !== 'lost';
    const isOff = event.type === 'power' ? event.state === 'off' : !isMonitored && off.has(host);
    change(off, host, isOff);
    change(unmonitored, host, !isMonitored && !isOff);
    change(holders, host, isMonitored && event.present);
    moves.note(event, before, holders);
    const [fromMs, toMs] = [event.atMs, ordered[index + 1]?.atMs ?? endMs];
    if (toMs > fromMs) stretches.push({ fromMs, toMs, holders: [...holders], unmonitored: [...unmonitored] });
  }
  return {
    stretches,
    moves: moves.moves,
    noHolderMs: totalSpanMs(
      stretches.filter((one) => one.holders.length === 0 && one.unmonitored.length === 0),
    ),
    dualHolderMs: totalSpanMs(stretches.filter((one) => one.holders.length >= 2)),
  };
}

/**
 * Shifts the events so that every host holds the VIP for the shortest or longest time that its clock uncertainty allows. Exact timestamps
 * are unchanged.
 * @param moreMs the uncertainty of another clock that the events will be compared with
 */
export function shiftByClockUncertainty(
  events: readonly (VipAddressEvent | PowerChanged)[],
  held: 'shortest' | 'longest',
  moreMs = 0,
): readonly (VipAddressEvent | PowerChanged)[] {
  const lastMs = new Map<string, number>();
  return sortedByTime(events).map((event) => {
    const shiftMs = moreMs + (event.type === 'power' ? 0 : (event.uncertaintyMs ?? 0));
    const isGain = event.type === 'vip.address' && event.present;
    const isLater = isGain === (held === 'shortest');
    // Events of the same host keep their order.
    const atMs = Math.max(lastMs.get(event.host) ?? -Infinity, event.atMs + (isLater ? shiftMs : -shiftMs));
    lastMs.set(event.host, atMs);
    return atMs === event.atMs ? event : { ...event, atMs };
  });
}

/** Returns the period of the timeline that contains the given time, or undefined if the time is outside the record. */
export function vipHolderPeriodAt(timeline: VipTimeline, atMs: number): VipHolderPeriod | undefined {
  return timeline.stretches.findLast((stretch) => stretch.fromMs <= atMs && atMs <= stretch.toMs);
}

/** Turns changes of the VIP holders into moves. With several holders, the host that took the VIP last counts as the holder. */
class VipMoveLog {
  readonly moves: VipMove[] = [];
  #holder: string | undefined;

  note(
    event: VipAddressEvent | PowerChanged,
    before: ReadonlySet<string>,
    holders: ReadonlySet<string>,
  ): void {
    if (holders.has(event.host) && !before.has(event.host)) {
      const isFirst = this.#holder === undefined && 'source' in event && event.source === 'snapshot';
      if (isFirst) this.#holder = event.host;
      else this.#moveTo(event.host, event.atMs);
    } else if (this.#holder !== undefined && before.has(this.#holder) && !holders.has(this.#holder)) {
      const [other] = holders;
      // Record the loss as a move without a destination, which is replaced if another host takes over.
      if (other === undefined) this.moves.push({ from: this.#holder, to: undefined, atMs: event.atMs });
      else this.#moveTo(other, event.atMs);
    }
  }

  #moveTo(to: string, atMs: number): void {
    const last = this.moves.at(-1);
    const isLost = last !== undefined && last.to === undefined;
    if (isLost && last.from !== to) this.moves.pop();
    this.moves.push({ from: isLost && last.from === to ? undefined : this.#holder, to, atMs });
    this.#holder = to;
  }
}

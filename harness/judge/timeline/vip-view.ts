// Builds the VIP timelines of a scenario: which hosts held the VIP, and which host the observer's ARP entry pointed to.
import type { FaultInjected, PowerChanged, ScenarioRecord, VipAddressEvent } from '../../record/events.ts';
import { memoize } from '../../util/memoize.ts';
import { eventsOfType, injectedFaults, vipHostsOf, recordEndMs } from './scenario-view.ts';
import { buildArpTimeline, type ArpTimeline, type UncertainHolderPeriod } from './arp-timeline.ts';
import {
  vipHolderPeriodAt,
  buildVipTimeline,
  type VipTimeline,
  shiftByClockUncertainty,
} from './vip-timeline.ts';

type VipHolderEvents = readonly (VipAddressEvent | PowerChanged)[];

/** Returns the timeline of the VIP holders. A host without power counts as not holding the VIP, although it cannot be monitored. */
export const vipTimelineOf = memoizedVipTimeline((events) => events);
/** Returns the timeline in which each host holds the VIP as briefly as the clock uncertainty allows, so every overlap in it is certain. */
export const certainVipTimelineOf = memoizedVipTimeline((events) =>
  shiftByClockUncertainty(events, 'shortest'),
);
/** Returns the timeline in which each host holds the VIP as long as the clock uncertainty allows, so it has every possible overlap. */
export const possibleVipTimelineOf = memoizedVipTimeline((events) =>
  shiftByClockUncertainty(events, 'longest'),
);

function memoizedVipTimeline(
  shifted: (events: VipHolderEvents) => VipHolderEvents,
): (record: ScenarioRecord) => VipTimeline {
  return memoize(
    (record: ScenarioRecord) => vipTimelineFromEvents(record, shifted(vipHolderEventsOf(record))),
    ({ events }) => events.length,
  );
}

/** Returns the hosts that held the VIP at a given time, or may have held it given the clock uncertainty. */
export function vipHoldersAt(record: ScenarioRecord, atMs: number): readonly string[] {
  return vipHolderPeriodAt(possibleVipTimelineOf(record), atMs)?.holders ?? [];
}

function vipTimelineFromEvents(record: ScenarioRecord, events: VipHolderEvents): VipTimeline {
  return buildVipTimeline(events, vipHostsOf(record), recordEndMs(record));
}

function vipHolderEventsOf(record: ScenarioRecord): VipHolderEvents {
  const addresses = eventsOfType(record.events, 'vip.address');
  const cutOff = injectedFaults(record).flatMap(({ effect, injected }) =>
    (effect?.hostsDown ?? []).map((host): PowerChanged => {
      return { type: 'power', atMs: poweredOffByMs(host, injected, addresses), host, state: 'off' };
    }),
  );
  return [...addresses, ...eventsOfType(record.events, 'power'), ...cutOff];
}

/**
 * Returns the latest time at which a host may have lost power: when its address monitor was lost during the injection, or else the end of
 * the injection.
 */
function poweredOffByMs(
  host: string,
  { fromMs, toMs }: FaultInjected,
  addresses: readonly VipAddressEvent[],
): number {
  const lost = addresses.find(
    (event) => event.host === host && event.source === 'lost' && event.atMs >= fromMs && event.atMs <= toMs,
  );
  return lost?.atMs ?? toMs;
}

/** @returns undefined if the observer's ARP entry and the VIP holders were never monitored at the same time */
export const arpTimelineOf = memoize(computeArpTimeline, ({ events }) => events.length);

function computeArpTimeline(record: ScenarioRecord): ArpTimeline | undefined {
  const entries = eventsOfType(record.events, 'arp.entry');
  const observerMs = entries.reduce((most, { uncertaintyMs = 0 }) => Math.max(most, uncertaintyMs), 0);
  const possible = vipTimelineFromEvents(
    record,
    shiftByClockUncertainty(vipHolderEventsOf(record), 'longest', observerMs),
  );
  // A host without power lost the VIP at some time during the injection.
  const cutOff = injectedFaults(record).flatMap(
    ({ prepared, injected: { fromMs, toMs } }): UncertainHolderPeriod[] =>
      (prepared.effect?.hostsDown ?? []).map((host) => {
        return { host, fromMs: fromMs - observerMs, toMs: toMs + observerMs };
      }),
  );
  // The time at which a host took or released the VIP has the uncertainty of both its own clock and the observer's clock.
  const moved = eventsOfType(record.events, 'vip.address').flatMap(
    ({ host, atMs, uncertaintyMs = 0 }): UncertainHolderPeriod[] => {
      const offMs = uncertaintyMs + observerMs;
      return offMs > 0 ? [{ host, fromMs: atMs - offMs, toMs: atMs + offMs }] : [];
    },
  );
  const timeline = buildArpTimeline(entries, possible, recordEndMs(record), [...cutOff, ...moved]);
  return timeline.stretches.length > 0 ? timeline : undefined;
}

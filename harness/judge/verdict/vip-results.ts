// Computes the VIP section of result.json from the hosts' addresses, the captured adverts and the observer's ARP entry.
import { hasVipHolder } from '../../domain/facts.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import type { ScenarioResult } from '../result/result.ts';
import { eventsOfType, recordEndMs } from '../timeline/scenario-view.ts';
import { buildAdvertTimeline, type AdvertTimeline } from '../timeline/vip-timeline-wire.ts';
import {
  arpTimelineOf,
  certainVipTimelineOf,
  possibleVipTimelineOf,
  vipTimelineOf,
} from '../timeline/vip-view.ts';

export function vipResult(record: ScenarioRecord): ScenarioResult['vip'] {
  if (!hasVipHolder(record.run.topology)) return { moves: [], noHolderMs: 0, dualHolderMs: 0 };
  const arp = arpTimelineOf(record);
  const wire = advertTimelineOf(record);
  const adverts: Record<string, number> = {};
  for (const one of wire?.advertisers ?? []) adverts[one.sender] = (adverts[one.sender] ?? 0) + one.adverts;
  return {
    moves: vipTimelineOf(record).moves,
    // Both times are lower bounds, given the clock uncertainty of the hosts.
    noHolderMs: possibleVipTimelineOf(record).noHolderMs,
    dualHolderMs: certainVipTimelineOf(record).dualHolderMs,
    ...(arp && { staleArpMs: arp.staleMs }),
    ...(wire && { adverts }),
  };
}

/** @returns undefined if no packets were captured */
export function advertTimelineOf(record: ScenarioRecord): AdvertTimeline | undefined {
  const adverts = eventsOfType(record.events, 'vrrp.advert');
  return buildAdvertTimeline([...eventsOfType(record.events, 'capture'), ...adverts], recordEndMs(record));
}

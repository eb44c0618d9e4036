// Finds a host that had the VIP for a moment, and whose gratuitous ARP was the last that clients received.
import type { ScenarioRecord, VipAddressEvent } from '../../../../record/events.ts';
import { eventsOfType } from '../../../timeline/scenario-view.ts';

/** A standby that can hear a better host gives up the VIP at that host's next advert, which is within this time. */
export const MAX_BRIEFLY_HELD_MS = 2_000;

interface BriefHolder {
  readonly takenMs: number;
  /** When clients sent to another host, and to which. */
  readonly back: { readonly atMs: number; readonly host?: string | undefined };
}

/** @param misledMs clients still sent to the host this long after it had released the VIP */
export function findBriefHolder(
  { events }: ScenarioRecord,
  { host, atMs: releasedMs }: VipAddressEvent,
  misledMs: number,
): BriefHolder | undefined {
  const taken = eventsOfType(events, 'vip.address').findLast(
    (one) => one.host === host && one.present && one.atMs <= releasedMs,
  );
  if (!taken || releasedMs - taken.atMs > MAX_BRIEFLY_HELD_MS) return undefined;
  const entries = eventsOfType(events, 'arp.entry').filter((entry) => entry.host !== undefined);
  const isMisled = entries.findLast(({ atMs }) => atMs <= releasedMs + misledMs)?.host === host;
  const back = entries.find((entry) => entry.atMs > releasedMs + misledMs && entry.host !== host);
  return isMisled && back ? { takenMs: taken.atMs, back } : undefined;
}

// keepalived: clients keep sending to a host that has released the VIP.
//
// After two hosts have held the VIP, the remaining holder sends no gratuitous ARP, because its state has not changed (keepalived,
// vrrp_state_master_rx, on an advert with a lower priority). ARP entries still point to the other host.
import { hasVrrp } from '../../../../domain/facts.ts';
import type { ScenarioRecord } from '../../../../record/events.ts';
import { formatDuration } from '../../../../util/text.ts';
import { eventsOfType, injectedFaults, latestVrrpInstances } from '../../../timeline/scenario-view.ts';
import {
  API_DEPENDENT_SUBJECTS,
  type Cause,
  hasCheckFailed,
  injectionStep,
  type CauseProof,
  eventsSinceSteadyState,
} from '../cause.ts';

/** The remedy recommends the garp_master_refresh that holdfast's labs use. */
const RECOMMENDED_GARP_REFRESH_S = 10;

export const missedGratuitousArp: Cause = {
  name: 'missed-gratuitous-arp',
  title: 'Clients keep sending to a host that no longer has the VIP',
  explanation:
    'After two hosts have had the VIP, ARP entries of clients can still lead to the one that released it. keepalived sends gratuitous ARP only when a host takes the VIP, unless it is configured to repeat that.',
  setting: 'garp_master_refresh',
  explains: [...API_DEPENDENT_SUBJECTS, 'repair'],
  prove(record, result) {
    const misled = eventsSinceSteadyState(record, eventsOfType(record.events, 'vip.misled'));
    if (misled.length === 0 || !isGarpRefreshOff(record)) return undefined;
    if (!hasCheckFailed(result, 'nodes-ready-afterwards')) return undefined;
    const longestMs = Math.max(...misled.map(({ forMs }) => forMs));
    return {
      steps: [
        ...injectedFaults(record).map((fault) => injectionStep(fault)),
        ...misled.flatMap(({ atMs, forMs, holder, hosts }) => [
          ...lastGratuitousArpSteps(record, atMs - forMs),
          {
            atMs: atMs - forMs,
            text: `${holder} has the VIP alone, but ${hosts.join(', ')} sends to another host`,
          },
          { atMs, text: `holdfast clears the ARP entries, after ${formatDuration(forMs)}` },
        ]),
      ].toSorted((one, other) => one.atMs - other.atMs),
      remedy: `Set garp_master_refresh ${RECOMMENDED_GARP_REFRESH_S} in keepalived.conf (now 0, which is off): clients then find the holder after ${RECOMMENDED_GARP_REFRESH_S} s at the latest, instead of more than ${formatDuration(longestMs)}.`,
      effectMs: misled.reduce((sum, { forMs }) => sum + forMs, 0),
    };
  },
};

function isGarpRefreshOff({ run, events }: ScenarioRecord): boolean {
  const instances = latestVrrpInstances(events);
  const isOff = instances.every(({ garpMasterRefreshS = 0 }) => garpMasterRefreshS === 0);
  return hasVrrp(run.topology) && instances.length > 0 && isOff;
}

/** Returns the last gratuitous ARP that the packet capture saw by that time, as a proof step. */
function lastGratuitousArpSteps({ events }: ScenarioRecord, beforeMs: number): CauseProof['steps'] {
  const last = eventsOfType(events, 'arp.gratuitous').findLast(({ atMs }) => atMs <= beforeMs);
  if (last?.host === undefined) return [];
  return [{ atMs: last.atMs, text: `the last gratuitous ARP for the VIP comes from ${last.host}` }];
}

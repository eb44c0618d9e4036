// Builds the chart lanes for the VIP: its holders, the VRRP adverts and gratuitous ARP on the wire, and the observer's ARP entry.
import { eventsOfType, vipHostsOf } from '../../../judge/timeline/scenario-view.ts';
import type { VipHolderPeriod } from '../../../judge/timeline/vip-timeline.ts';
import { arpTimelineOf, vipTimelineOf } from '../../../judge/timeline/vip-view.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import type { ChartLane } from '../../chart.ts';
import { type TimeAxis, type LaneStateChange, createSpan, spansFromStateChanges } from './axis.ts';

export function vipLanes(record: ScenarioRecord, axis: TimeAxis): ChartLane[] {
  const { stretches } = vipTimelineOf(record);
  const holders = vipHostsOf(record).map((host) => {
    const changes = stretches.map((stretch) => vipStateOfHost(stretch, host));
    return { name: host, spans: spansFromStateChanges(axis, changes) };
  });
  const announcements = eventsOfType(record.events, 'arp.gratuitous');
  return [
    ...holders,
    { name: 'no holder', spans: spansFromStateChanges(axis, stretches.map(noVipHolderState)) },
    {
      name: 'gratuitous ARP',
      spans: announcements.map(({ atMs, host, linkAddress }) =>
        createSpan(axis, atMs, atMs, 'info', `gratuitous ARP from ${host ?? linkAddress}`),
      ),
    },
    ...vrrpAdvertLanes(record, axis),
    { name: "observer's ARP entry", spans: spansFromStateChanges(axis, arpEntryChanges(record)) },
  ];
}

function vipStateOfHost(
  { fromMs: atMs, holders, unmonitored }: VipHolderPeriod,
  host: string,
): LaneStateChange {
  if (unmonitored.includes(host)) return { atMs, kind: 'unsure', label: `${host} was not watched` };
  if (!holders.includes(host)) return { atMs };
  const others = holders.filter((other) => other !== host);
  if (others.length === 0) return { atMs, kind: 'good', label: `${host} holds the VIP` };
  return { atMs, kind: 'bad', label: `${host} and ${others.join(', ')} hold the VIP` };
}

function noVipHolderState({ fromMs: atMs, holders, unmonitored }: VipHolderPeriod): LaneStateChange {
  if (holders.length > 0 || unmonitored.length > 0) return { atMs };
  return { atMs, kind: 'bad', label: 'no host holds the VIP' };
}

function vrrpAdvertLanes({ events }: ScenarioRecord, axis: TimeAxis): ChartLane[] {
  const senders = Map.groupBy(eventsOfType(events, 'vrrp.advert'), ({ host, source }) => host ?? source);
  return [...senders].map(([sender, adverts]) => ({
    name: `adverts from ${sender}`,
    spans: adverts.map(({ atMs, priority }) =>
      createSpan(axis, atMs, atMs, priority === 0 ? 'unsure' : 'info', `priority ${priority}`),
    ),
  }));
}

function arpEntryChanges(record: ScenarioRecord): LaneStateChange[] {
  const kinds = { fresh: 'good', stale: 'bad', unsure: 'unsure', unresolved: 'unsure' } as const;
  const stretches = arpTimelineOf(record)?.stretches ?? [];
  return stretches.map(({ fromMs, state, host = 'no host' }) => ({
    atMs: fromMs,
    kind: kinds[state],
    label: state === 'unresolved' ? state : `${host}, ${state}`,
  }));
}

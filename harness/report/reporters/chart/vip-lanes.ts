// Builds the chart lanes for the VIP: its holders, the VRRP adverts and gratuitous ARP on the wire, and the observer's ARP entry.
import { eventsOfType, mastersOf } from '../../../judge/scenario-view.ts';
import type { VipStretch } from '../../../judge/timelines/vip-timeline.ts';
import { arpTimelineOf, vipTimelineOf } from '../../../judge/timelines/vip-view.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import { groupedBy } from '../../../util/grouped.ts';
import type { Lane } from '../../chart.ts';
import { type Axis, type StateChange, span, spansOf } from './axis.ts';

export function vipLanes(record: ScenarioRecord, axis: Axis): Lane[] {
  const { stretches } = vipTimelineOf(record);
  const holders = mastersOf(record).map((host) => {
    const changes = stretches.map((stretch) => holding(stretch, host));
    return { name: host, spans: spansOf(axis, changes) };
  });
  const announcements = eventsOfType(record.events, 'arp.gratuitous');
  return [
    ...holders,
    { name: 'no holder', spans: spansOf(axis, stretches.map(withoutHolder)) },
    {
      name: 'gratuitous ARP',
      spans: announcements.map(({ atMs, host, linkAddress }) =>
        span(axis, atMs, atMs, 'info', `gratuitous ARP from ${host ?? linkAddress}`),
      ),
    },
    ...advertLanes(record, axis),
    { name: "observer's ARP entry", spans: spansOf(axis, arpChanges(record)) },
  ];
}

function holding({ fromMs: atMs, holders, unmonitored }: VipStretch, host: string): StateChange {
  if (unmonitored.includes(host)) return { atMs, kind: 'unsure', label: `${host} was not watched` };
  if (!holders.includes(host)) return { atMs };
  const others = holders.filter((other) => other !== host);
  if (others.length === 0) return { atMs, kind: 'good', label: `${host} holds the VIP` };
  return { atMs, kind: 'bad', label: `${host} and ${others.join(', ')} hold the VIP` };
}

function withoutHolder({ fromMs: atMs, holders, unmonitored }: VipStretch): StateChange {
  if (holders.length > 0 || unmonitored.length > 0) return { atMs };
  return { atMs, kind: 'bad', label: 'no host holds the VIP' };
}

function advertLanes({ events }: ScenarioRecord, axis: Axis): Lane[] {
  const senders = groupedBy(eventsOfType(events, 'vrrp.advert'), ({ host, source }) => host ?? source);
  return [...senders].map(([sender, adverts]) => ({
    name: `adverts from ${sender}`,
    spans: adverts.map(({ atMs, priority }) =>
      span(axis, atMs, atMs, priority === 0 ? 'unsure' : 'info', `priority ${priority}`),
    ),
  }));
}

function arpChanges(record: ScenarioRecord): StateChange[] {
  const kinds = { fresh: 'good', stale: 'bad', unsure: 'unsure', unresolved: 'unsure' } as const;
  const stretches = arpTimelineOf(record)?.stretches ?? [];
  return stretches.map(({ fromMs, state, host = 'no host' }) => ({
    atMs: fromMs,
    kind: kinds[state],
    label: state === 'unresolved' ? state : `${host}, ${state}`,
  }));
}

// Builds the chart lanes for the state of the cluster: the leaders of etcd, controller-manager and scheduler, the nodes, and the pods.
import { changesOf } from '../../../judge/results/cluster-changes.ts';
import { eventsOfType } from '../../../judge/scenario-view.ts';
import type { ClusterChange } from '../../../record/cluster-changes.ts';
import type { EtcdMember, PodState, ScenarioRecord } from '../../../record/events.ts';
import { groupedBy } from '../../../util/grouped.ts';
import type { Lane, LaneSpan } from '../../chart.ts';
import { changeText } from '../cluster-change-text.ts';
import { LEASE_RENEWAL_MS } from '../tolerance.ts';
import { type Axis, type StateChange, span, spansOf } from './axis.ts';

export function clusterLanes(record: ScenarioRecord, axis: Axis): Lane[] {
  return [
    { name: 'etcd leader', spans: spansOf(axis, leaderChanges(eventsOfType(record.events, 'etcd.member'))) },
    ...leaseLanes(record, axis),
    ...nodeLanes(record, axis),
    ...podLanes(record, axis),
    { name: 'cluster watch', spans: watchSpans(record, axis) },
  ];
}

/** Builds lanes for the changes that others made to the cluster. Each change happened at some time within its span. */
export function changeLanes(record: ScenarioRecord, axis: Axis): Lane[] {
  const changes = record.started.changedByOthers ? changesOf(record) : [];
  const subjectOf = ({ what, host }: ClusterChange): string =>
    what === 'note' ? 'notes' : `changes of ${host ?? 'the control plane'}`;
  return [...groupedBy(changes, subjectOf)].map(([name, some]) => ({
    name,
    spans: some.map((one) => span(axis, one.fromMs, one.atMs, 'info', changeText(one))),
  }));
}

/** Tracks the etcd leader that the members report. If the members disagree, the label names all reported leaders. */
function leaderChanges(seen: readonly EtcdMember[]): StateChange[] {
  const hostOf = new Map(seen.map(({ memberId, host }) => [memberId, host]));
  const named = new Map<string, string | undefined>();
  return seen.map(({ atMs, host, leaderId }) => {
    named.set(host, leaderId);
    const leaders = [...new Set(named.values())].filter((id) => id !== undefined);
    if (leaders.length === 0) return { atMs, kind: 'bad', label: 'no leader' };
    const names = leaders.map((id) => hostOf.get(id) ?? id).sort();
    return { atMs, kind: 'info', label: names.join(' or ') };
  });
}

function leaseLanes({ events }: ScenarioRecord, axis: Axis): Lane[] {
  const leases = groupedBy(eventsOfType(events, 'lease'), ({ lease }) => lease);
  return [...leases].map(([name, renewals]) => {
    const changes = renewals.flatMap(({ atMs, holder }, index): StateChange[] => {
      const nextMs = renewals[index + 1]?.atMs ?? axis.endMs;
      const held: StateChange = holder === undefined ? { atMs } : { atMs, kind: 'info', label: holder };
      if (nextMs - atMs <= LEASE_RENEWAL_MS) return [held];
      return [held, { atMs: atMs + LEASE_RENEWAL_MS, kind: 'bad', label: 'not renewed' }];
    });
    return { name, spans: spansOf(axis, changes) };
  });
}

function nodeLanes({ events }: ScenarioRecord, axis: Axis): Lane[] {
  const nodes = groupedBy(eventsOfType(events, 'node'), ({ node }) => node);
  return [...nodes].map(([node, conditions]) => {
    const changes = conditions.map(({ atMs, ready, reason = '', deleted }): StateChange => {
      if (deleted) return { atMs };
      return ready === 'True'
        ? { atMs, kind: 'good', label: 'Ready' }
        : { atMs, kind: 'bad', label: `not Ready: ${reason}` };
    });
    return { name: `node ${node}`, spans: spansOf(axis, changes) };
  });
}

function podLanes({ events, run }: ScenarioRecord, axis: Axis): Lane[] {
  return [...groupedBy(eventsOfType(events, 'pod'), ownerOf)].map(([owner, pods]) => ({
    // A static pod is named after its host, so its lane shows a single pod rather than a group.
    name: run.topology.hosts.some((host) => owner.endsWith(`-${host.name}`)) ? owner : `pods of ${owner}`,
    spans: spansOf(axis, readyChanges(pods)),
  }));
}

/** Matches the random suffixes in the names of ReplicaSets and pods. They contain no vowels (apimachinery, util/rand). */
const GENERATED = /(-[bcdfghjklmnpqrstvwxz2456789]{8,10})?-[bcdfghjklmnpqrstvwxz2456789]{5}$/;

/** Derives the workload from a pod name. For example, "default/logapi-7f4c76f4d6-2gqqn" yields "logapi". */
function ownerOf({ pod }: PodState): string {
  return pod.slice(pod.indexOf('/') + 1).replace(GENERATED, '');
}

function readyChanges(seen: readonly PodState[]): StateChange[] {
  const pods = new Map<string, PodState>();
  return seen.map((event) => {
    if (event.deleted === 'gone') pods.delete(event.pod);
    else pods.set(event.pod, event);
    const all = [...pods.values()];
    const ready = all.filter((pod) => pod.ready && pod.deleted === undefined).length;
    const kind = ready === 0 ? 'bad' : ready < all.length ? 'unsure' : 'good';
    return { atMs: event.atMs, kind, label: `${ready} of ${all.length} ready` };
  });
}

/** Returns spans that show when holdfast's watch of the Kubernetes API was open, and when it was lost. */
function watchSpans({ events }: ScenarioRecord, axis: Axis): LaneSpan[] {
  const seen = eventsOfType(events, 'cluster.watch');
  const changes = seen.map(({ atMs, change, host }): StateChange =>
    change === 'opened'
      ? { atMs, kind: 'info', label: `through ${host}` }
      : { atMs, kind: 'unsure', label: 'lost' },
  );
  const spans = spansOf(axis, changes);
  if (seen[0]?.change !== 'opened') return spans;
  return [span(axis, axis.startMs, seen[0].atMs, 'unsure', 'not open yet'), ...spans];
}

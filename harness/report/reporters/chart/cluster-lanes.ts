// Builds the chart lanes for the state of the cluster: the leaders of etcd, controller-manager and scheduler, the nodes, and the pods.
import { MAX_LEASE_RENEWAL_GAP_MS } from '../../../judge/account/estimates.ts';
import { datedClusterChanges } from '../../../judge/assembly/cluster-changes.ts';
import { eventsOfType } from '../../../judge/timeline/scenario-view.ts';
import type { ClusterChange } from '../../../record/cluster-changes.ts';
import type { EtcdMemberEvent, PodStateEvent, ScenarioRecord } from '../../../record/events.ts';
import type { ChartLane, LaneSpan } from '../../chart.ts';
import { describeClusterChange } from '../cluster-change-text.ts';
import { type TimeAxis, type LaneStateChange, createSpan, spansFromStateChanges } from './axis.ts';

export function clusterLanes(record: ScenarioRecord, axis: TimeAxis): ChartLane[] {
  return [
    {
      name: 'etcd leader',
      spans: spansFromStateChanges(axis, etcdLeaderChanges(eventsOfType(record.events, 'etcd.member'))),
    },
    ...leaseLanes(record, axis),
    ...nodeLanes(record, axis),
    ...podLanes(record, axis),
    { name: 'cluster watch', spans: apiWatchSpans(record, axis) },
  ];
}

/** Builds lanes for the changes that others made to the cluster. Each change happened at some time within its span. */
export function clusterChangeLanes(record: ScenarioRecord, axis: TimeAxis): ChartLane[] {
  const changes = record.started.changedByOthers ? datedClusterChanges(record) : [];
  const subjectOf = ({ what, host }: ClusterChange): string =>
    what === 'note' ? 'notes' : `changes of ${host ?? 'the control plane'}`;
  return [...Map.groupBy(changes, subjectOf)].map(([name, some]) => ({
    name,
    spans: some.map((one) => createSpan(axis, one.fromMs, one.atMs, 'info', describeClusterChange(one))),
  }));
}

/** Tracks the etcd leader that the members report. If the members disagree, the label names all reported leaders. */
function etcdLeaderChanges(seen: readonly EtcdMemberEvent[]): LaneStateChange[] {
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

function leaseLanes({ events }: ScenarioRecord, axis: TimeAxis): ChartLane[] {
  const leases = Map.groupBy(eventsOfType(events, 'lease'), ({ lease }) => lease);
  return [...leases].map(([name, renewals]) => {
    const changes = renewals.flatMap(({ atMs, holder }, index): LaneStateChange[] => {
      const nextMs = renewals[index + 1]?.atMs ?? axis.endMs;
      const held: LaneStateChange = holder === undefined ? { atMs } : { atMs, kind: 'info', label: holder };
      if (nextMs - atMs <= MAX_LEASE_RENEWAL_GAP_MS) return [held];
      return [held, { atMs: atMs + MAX_LEASE_RENEWAL_GAP_MS, kind: 'bad', label: 'not renewed' }];
    });
    return { name, spans: spansFromStateChanges(axis, changes) };
  });
}

function nodeLanes({ events }: ScenarioRecord, axis: TimeAxis): ChartLane[] {
  const nodes = Map.groupBy(eventsOfType(events, 'node'), ({ node }) => node);
  return [...nodes].map(([node, conditions]) => {
    const changes = conditions.map(({ atMs, ready, reason = '', deleted }): LaneStateChange => {
      if (deleted) return { atMs };
      return ready === 'True'
        ? { atMs, kind: 'good', label: 'Ready' }
        : { atMs, kind: 'bad', label: `not Ready: ${reason}` };
    });
    return { name: `node ${node}`, spans: spansFromStateChanges(axis, changes) };
  });
}

function podLanes({ events, run }: ScenarioRecord, axis: TimeAxis): ChartLane[] {
  return [...Map.groupBy(eventsOfType(events, 'pod'), workloadNameOfPod)].map(([owner, pods]) => ({
    // A static pod is named after its host, so its lane shows a single pod rather than a group.
    name: run.topology.hosts.some((host) => owner.endsWith(`-${host.name}`)) ? owner : `pods of ${owner}`,
    spans: spansFromStateChanges(axis, podReadinessChanges(pods)),
  }));
}

/** Matches the random suffixes in the names of ReplicaSets and pods. They contain no vowels (apimachinery, util/rand). */
const GENERATED_NAME_SUFFIX = /(-[bcdfghjklmnpqrstvwxz2456789]{8,10})?-[bcdfghjklmnpqrstvwxz2456789]{5}$/;

/** Derives the workload from a pod name. For example, "default/logapi-7f4c76f4d6-2gqqn" yields "logapi". */
function workloadNameOfPod({ pod }: PodStateEvent): string {
  return pod.slice(pod.indexOf('/') + 1).replace(GENERATED_NAME_SUFFIX, '');
}

function podReadinessChanges(seen: readonly PodStateEvent[]): LaneStateChange[] {
  const pods = new Map<string, PodStateEvent>();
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
function apiWatchSpans({ events }: ScenarioRecord, axis: TimeAxis): LaneSpan[] {
  const seen = eventsOfType(events, 'cluster.watch');
  const changes = seen.map(({ atMs, change, host }): LaneStateChange =>
    change === 'opened'
      ? { atMs, kind: 'info', label: `through ${host}` }
      : { atMs, kind: 'unsure', label: 'lost' },
  );
  const spans = spansFromStateChanges(axis, changes);
  if (seen[0]?.change !== 'opened') return spans;
  return [createSpan(axis, axis.startMs, seen[0].atMs, 'unsure', 'not open yet'), ...spans];
}

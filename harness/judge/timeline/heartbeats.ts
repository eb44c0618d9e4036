// Finds the gaps in the heartbeat of each node, and tells a node's own gaps from those that every client had.
import { type Description, hostsWithRole, kubernetesNodeHosts } from '../../domain/description.ts';
import { nodeGraceMs } from '../../domain/facts.ts';
import { damageFromFaults } from '../../model/damage.ts';
import type { FaultPrepared, ScenarioRecord } from '../../record/events.ts';
import { type HeartbeatEvent, isLateHeartbeat } from '../../record/heartbeats.ts';
import { isApiClientSeries } from '../../record/live-state.ts';
import { memoize } from '../../util/memoize.ts';
import { formatVerdictTimeRange } from '../../util/text.ts';
import type { HeartbeatGap, HeartbeatResult } from '../result/heartbeats.ts';
import { eventsOfType, injectedFaults, probeSeriesOf } from './scenario-view.ts';
import { clipSpans, type Span, totalSpanMs } from './span.ts';
import { sortedByTime } from './streaks.ts';

/** The clocks of a change on a host and of a request agree this well, and a request that hangs began before its cause. */
export const CHANGE_SLACK_MS = 1_500;

/**
 * Returns the nodes that are no fault's target and can reach every working control-plane node. Empty if the control-plane nodes cannot
 * reach each other, because a node may then depend on an apiserver without a quorum.
 */
export function nodesSparedBy(faults: readonly FaultPrepared[], topology: Description): readonly string[] {
  const damage = damageFromFaults(...faults);
  const hosts = topology.hosts.map(({ name }) => name);
  const working = hostsWithRole(topology, 'master')
    .map(({ name }) => name)
    .filter(
      (master) => damage.runs(master) && hosts.some((host) => host !== master && damage.linked(master, host)),
    );
  const reachesAll = (host: string): boolean => working.every((master) => damage.linked(host, master));
  if (!working.every(reachesAll)) return [];
  const targets = new Set(faults.flatMap(({ target }) => target.split(',')));
  return kubernetesNodeHosts(topology)
    .map(({ name }) => name)
    .filter((name) => !targets.has(name) && reachesAll(name));
}

export function nodesSparedByFaults(record: ScenarioRecord): readonly string[] {
  return nodesSparedBy(
    injectedFaults(record).map(({ prepared }) => prepared),
    record.run.topology,
  );
}

/** Returns when a change has started a node's apiserver or etcd member again. With kubeadm, its kubelet uses no other. */
function restartsOfOwnServers({ events }: ScenarioRecord, node: string): readonly number[] {
  return eventsOfType(events, 'drill.changed')
    .flatMap(({ restarts }) => restarts)
    .filter(({ host, name }) => host === node && (name === 'kube-apiserver' || name === 'etcd'))
    .map(({ atMs }) => atMs);
}

/** Returns the nodes that neither a fault nor a change has hit at any time. */
export function unaffectedNodes(record: ScenarioRecord): readonly string[] {
  return nodesSparedByFaults(record).filter((node) => restartsOfOwnServers(record, node).length === 0);
}

/** Whether a node was silent while it waited for its own server, and was back within a grace period of that server's start. */
export function isSilenceOfRestart(record: ScenarioRecord, node: string, { fromMs, toMs }: Span): boolean {
  const graceMs = nodeGraceMs(record.run.topology);
  return restartsOfOwnServers(record, node).some(
    (atMs) => fromMs <= atMs && atMs <= toMs + CHANGE_SLACK_MS && toMs <= atMs + graceMs,
  );
}

/**
 * Whether a fault that stopped the node's kubelet has ended, and the node has sent no heartbeat since. A host that boots opens kubelet's
 * port only after some seconds (cases/kubelet-of-an-earlier-fault).
 */
export function isKubeletStarting(record: ScenarioRecord, node: string, atMs: number): boolean {
  const lastMs = eventsOfType(record.events, 'heartbeat').findLast(
    (one) => one.node === node && one.atMs <= atMs,
  )?.atMs;
  return injectedFaults(record).some(
    ({ prepared, healingMs = Infinity }) =>
      (lastMs ?? Infinity) < healingMs &&
      healingMs <= atMs &&
      !damageFromFaults(prepared).runsProcess(node, 'kubelet'),
  );
}

/** Returns undefined if the record has no heartbeats. */
export const heartbeatsOf = memoize(
  (record: ScenarioRecord): HeartbeatResult | undefined => {
    const byNode = Map.groupBy(sortedByTime(eventsOfType(record.events, 'heartbeat')), ({ node }) => node);
    if (byNode.size === 0) return undefined;
    const gaps = [...byNode.values()].flatMap((beats) => gapsOfNode(record, beats));
    return {
      graceMs: nodeGraceMs(record.run.topology),
      gaps: gaps.toSorted((one, other) => other.lowerMs - one.lowerMs),
    };
  },
  ({ events }) => events.length,
);

/** The longest first. */
export function ownHeartbeatGaps(record: ScenarioRecord): readonly HeartbeatGap[] {
  return heartbeatsOf(record)?.gaps.filter(({ isOwn }) => isOwn) ?? [];
}

export function gapSpan({ fromMs, lowerMs, upperMs = lowerMs }: HeartbeatGap): Span {
  return { fromMs, toMs: fromMs + upperMs };
}

/** Returns a clause such as "worker-1 sent no heartbeat for 55.0 s". */
export function describeGap({ node, lowerMs, upperMs }: HeartbeatGap): string {
  return `${node} sent no heartbeat for ${formatVerdictTimeRange(lowerMs, upperMs)}`;
}

function gapsOfNode(record: ScenarioRecord, beats: readonly HeartbeatEvent[]): HeartbeatGap[] {
  const [first, last] = [beats[0], beats.at(-1)];
  if (!first || !last) return [];
  const { node, everyMs } = last;
  // Only the end of the probes writes a long watch's last heartbeats.
  const stopped = eventsOfType(record.events, 'probes.stopped').findLast(({ from }) => from === undefined);
  const spans = [
    ...beats.map(({ atMs, gapMs = 0 }) => ({
      fromMs: Math.max(first.atMs, atMs - gapMs),
      toMs: atMs,
      isOver: true,
    })),
    { fromMs: last.atMs, toMs: stopped?.atMs ?? last.atMs, isOver: false },
  ];
  return spans
    .filter(({ fromMs, toMs }) => isLateHeartbeat({ everyMs, gapMs: toMs - fromMs }))
    .map((span) => {
      const lengthMs = span.toMs - span.fromMs;
      const lowerMs = lengthMs - unwatchedMs(record, span, everyMs);
      const sharedMs = totalSpanMs(clipSpans(apiOutageSpans(record), span));
      // A renewal that meets an outage waits for one more interval, and only the next can succeed.
      const isOwn =
        isExpectedToReport(record, node, span) &&
        (sharedMs > 0 ? lowerMs - sharedMs >= 2 * everyMs : isLateHeartbeat({ everyMs, gapMs: lowerMs }));
      return { node, fromMs: span.fromMs, lowerMs, upperMs: span.isOver ? lengthMs : undefined, isOwn };
    });
}

/** A watch that opens again gets what it has missed. So only if the gap ends with that may its heartbeat have come earlier. */
function unwatchedMs({ events }: ScenarioRecord, { fromMs, toMs }: Span, everyMs: number): number {
  const changes = eventsOfType(events, 'cluster.watch').filter(({ atMs }) => atMs <= toMs);
  const [closed, last] = [changes.findLast(({ change }) => change === 'closed'), changes.at(-1)];
  const isRecent = last !== undefined && (last.change === 'closed' || toMs - last.atMs < everyMs / 10);
  return closed && isRecent ? toMs - Math.max(fromMs, closed.atMs) : 0;
}

/** kubelet needs writes. A watch may not have tried any. */
function apiOutageSpans(record: ScenarioRecord): Span[] {
  const all = probeSeriesOf(record);
  const series =
    all.find(({ definition }) => definition.capability === 'api-write') ??
    all.find(({ definition }) => isApiClientSeries(definition));
  return (series?.streaks ?? []).map(({ startMs, endMs = Infinity }) => ({ fromMs: startMs, toMs: endMs }));
}

/** A node may be silent if it was already down, drained or removed. */
function isExpectedToReport(record: ScenarioRecord, node: string, { fromMs, toMs }: Span): boolean {
  const states = eventsOfType(record.events, 'node').filter((one) => one.node === node && one.atMs <= toMs);
  const before = states.findLast(({ atMs }) => atMs <= fromMs) ?? states[0];
  if (before?.ready !== 'True' || before.cordoned || states.at(-1)?.deleted) return false;
  if (record.started.changedByOthers) return true;
  return nodesSparedByFaults(record).includes(node) && !isSilenceOfRestart(record, node, { fromMs, toMs });
}

// Finds the nodes that no fault affects, and whether they stay Ready. Their kubelets may reach the API by another route than holdfast's
// probes, such as a load balancer on each node.
import { clusterTimerOf, nodeGraceMs } from '../../../domain/facts.ts';
import type { NodeStateEvent, ScenarioRecord } from '../../../record/events.ts';
import type { HeartbeatGap } from '../../result/heartbeats.ts';
import {
  isSilenceOfRestart,
  nodesSparedByFaults,
  ownHeartbeatGaps,
  unaffectedNodes,
} from '../../timeline/heartbeats.ts';
import {
  baselineEndMs,
  eventsOfType,
  type InjectedFault,
  injectedFaults,
  probeSeriesOf,
} from '../../timeline/scenario-view.ts';
import { sortedByTime } from '../../timeline/streaks.ts';
import type { Span } from '../../timeline/span.ts';
import { NODE_MONITOR_PERIOD_MS } from '../../../model/timers.ts';

/** kubelet renews its lease every 10 s, and waits for up to 10 s for the answer (k8s.io/kubernetes, pkg/kubelet/kubelet.go). */
export const KUBELET_LEASE_RENEWAL_MS = 10_000 + 10_000;

export interface NotReadyNode {
  readonly node: string;
  readonly ready: NodeStateEvent['ready'];
  readonly reason: string | undefined;
  /** When Kubernetes marked the node as NotReady, or else when its grace period ran out. */
  readonly atMs: number;
  /** When the node's kubelet stopped reporting, if missing reports are why the node became NotReady. */
  readonly silentFromMs: number;
  readonly readyAgainMs: number | undefined;
  /** True if other clients reached the API while this node's kubelet did not report. */
  readonly isAlone: boolean;
  /** Set if the node missed its grace period, but no controller-manager marked it. */
  readonly gap?: HeartbeatGap;
}

/** Returns the unaffected nodes that became NotReady after a fault, or were silent for long enough. */
export function unaffectedNodesNotReady(record: ScenarioRecord): readonly NotReadyNode[] {
  const marked = nodesMarkedNotReady(record);
  const graceMs = nodeGraceMs(record.run.topology);
  const overdue = ownHeartbeatGaps(record).filter(
    ({ node, lowerMs }) => lowerMs > graceMs && !marked.some((one) => one.node === node && one.isAlone),
  );
  const unmarked = [...Map.groupBy(overdue, ({ node }) => node).values()].flatMap((same) => same.slice(0, 1));
  return [
    ...marked,
    ...unmarked.map((gap): NotReadyNode => {
      const { node, fromMs: silentFromMs, upperMs } = gap;
      const [atMs, readyAgainMs] = [silentFromMs + graceMs, upperMs && silentFromMs + upperMs];
      return {
        node,
        ready: 'Unknown',
        reason: undefined,
        atMs,
        silentFromMs,
        readyAgainMs,
        isAlone: true,
        gap,
      };
    }),
  ];
}

function nodesMarkedNotReady(record: ScenarioRecord): readonly NotReadyNode[] {
  const sinceMs =
    injectedFaults(record)[0]?.injected.fromMs ?? (record.started.applies && baselineEndMs(record));
  if (sinceMs === undefined) return [];
  const states = sortedByTime(eventsOfType(record.events, 'node'));
  return nodesSparedByFaults(record).flatMap((node) => {
    const own = states.filter((state) => state.node === node && !state.deleted);
    const losses = own.flatMap(({ atMs, ready, reason }, index) => {
      if (atMs <= sinceMs || ready === 'True' || own[index - 1]?.ready !== 'True') return [];
      const silentFromMs = atMs - (nodeMonitorGraceMs(record) ?? 0);
      const readyAgainMs = own.slice(index).find((later) => later.ready === 'True')?.atMs;
      return isSilenceOfRestart(record, node, { fromMs: silentFromMs, toMs: readyAgainMs ?? Infinity })
        ? []
        : { node, ready, reason, atMs, silentFromMs, readyAgainMs };
    });
    return losses.slice(0, 1).map((lost) => {
      const silence = { fromMs: lost.silentFromMs, toMs: lost.atMs };
      return { ...lost, isAlone: writesSucceededForMs(record, silence) >= KUBELET_LEASE_RENEWAL_MS };
    });
  });
}

/** Returns for how long other clients wrote successfully through the API, as kubelet must to renew its lease. */
function writesSucceededForMs(record: ScenarioRecord, { fromMs, toMs }: Span): number {
  const clients = probeSeriesOf(record).find(({ definition }) => definition.capability === 'api-write');
  if (!clients) return 0;
  const good = clients.samples.filter(({ ok, atMs }) => ok && atMs >= fromMs && atMs < toMs);
  return good.length * clients.definition.intervalMs;
}

/** Whether each fault lasted until every unaffected node had sent a heartbeat. A change is measured until all nodes run new pods. */
export function wereNodesHeard(record: ScenarioRecord): boolean {
  const [beats, faults] = [eventsOfType(record.events, 'heartbeat'), injectedFaults(record)];
  const isHeard = (name: string, { injected, healingMs = Infinity }: InjectedFault): boolean =>
    beats.some(({ node, atMs }) => node === name && atMs > injected.toMs && atMs < healingMs);
  if (record.started.applies && faults.length === 0) return beats.length > 0;
  return (
    faults.length > 0 &&
    unaffectedNodes(record).every((node) => faults.every((fault) => isHeard(node, fault)))
  );
}

/** Whether a fault lasted long enough for Kubernetes to mark a node as NotReady if its kubelet had lost the API. */
export function lastedPastNodeGrace(record: ScenarioRecord): boolean {
  return injectedFaults(record).some(
    (fault) => stableControllerTimeMs(record, fault) > notReadyDetectionMs(record),
  );
}

/** Returns how long Kubernetes needs to mark a silent node as NotReady, or Infinity if the grace period is unknown. */
export function notReadyDetectionMs(record: ScenarioRecord): number {
  return (nodeMonitorGraceMs(record) ?? Infinity) + NODE_MONITOR_PERIOD_MS;
}

/**
 * Returns for how long holdfast saw the same controller-manager renew its lease during a fault. A new leader restarts the grace period of
 * every node.
 */
function stableControllerTimeMs({ events }: ScenarioRecord, { injected, healingMs }: InjectedFault): number {
  const untilMs = healingMs ?? Infinity;
  const renewals = sortedByTime(eventsOfType(events, 'lease')).filter(
    ({ lease, atMs }) => lease === 'kube-controller-manager' && atMs < untilMs,
  );
  const last = renewals.at(-1);
  if (last?.holder === undefined) return 0;
  const since = renewals.find(({ holder, transitions }) => {
    return holder === last.holder && transitions === last.transitions;
  });
  return last.atMs - Math.max(injected.toMs, since?.atMs ?? Infinity);
}

function nodeMonitorGraceMs({ run }: ScenarioRecord): number | undefined {
  return clusterTimerOf(run.topology, 'nodeGrace')?.value;
}

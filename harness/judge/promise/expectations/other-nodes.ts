// Finds the nodes that no fault affects, and whether they stay Ready. Their kubelets may reach the API by another route than holdfast's
// probes, such as a load balancer on each node.
import { kubernetesNodeHosts } from '../../../domain/description.ts';
import { clusterTimerOf } from '../../../domain/facts.ts';
import type { NodeStateEvent, ScenarioRecord } from '../../../record/events.ts';
import {
  eventsOfType,
  type InjectedFault,
  injectedFaults,
  controlPlaneNodesOf,
  probeSeriesOf,
} from '../../timeline/scenario-view.ts';
import { sortedByTime } from '../../timeline/streaks.ts';
import type { Span } from '../../timeline/span.ts';
import { damageFromFaults } from '../../../model/damage.ts';
import { NODE_MONITOR_PERIOD_MS } from '../../../model/timers.ts';

/** kubelet renews its lease every 10 s, and waits for up to 10 s for the answer (k8s.io/kubernetes, pkg/kubelet/kubelet.go). */
export const KUBELET_LEASE_RENEWAL_MS = 10_000 + 10_000;

export interface NotReadyNode {
  readonly node: string;
  readonly ready: NodeStateEvent['ready'];
  readonly reason: string | undefined;
  /** When Kubernetes marked the node as NotReady. */
  readonly atMs: number;
  /** When the node's kubelet stopped reporting, if missing reports are why the node became NotReady. */
  readonly silentFromMs: number;
  readonly readyAgainMs: number | undefined;
  /** True if other clients reached the API while this node's kubelet did not report. */
  readonly isAlone: boolean;
}

/**
 * Returns the nodes that are no fault's target and can reach every working control-plane node. Empty if the control-plane nodes cannot
 * reach each other, because a node may then depend on an apiserver without a quorum.
 */
export function unaffectedNodes(record: ScenarioRecord): readonly string[] {
  const faults = injectedFaults(record);
  const damage = damageFromFaults(...faults);
  const hosts = record.run.topology.hosts.map(({ name }) => name);
  const working = controlPlaneNodesOf(record).filter(
    (master) => damage.runs(master) && hosts.some((host) => host !== master && damage.linked(master, host)),
  );
  const reachesAll = (host: string): boolean => working.every((master) => damage.linked(host, master));
  if (!working.every(reachesAll)) return [];
  const targets = new Set(faults.flatMap(({ prepared }) => prepared.target.split(',')));
  return kubernetesNodeHosts(record.run.topology)
    .map(({ name }) => name)
    .filter((name) => !targets.has(name) && reachesAll(name));
}

/** Returns, for each unaffected node, the first time that it became NotReady after a fault. */
export function unaffectedNodesNotReady(record: ScenarioRecord): readonly NotReadyNode[] {
  const [first] = injectedFaults(record);
  if (!first) return [];
  const states = sortedByTime(eventsOfType(record.events, 'node'));
  return unaffectedNodes(record).flatMap((node) => {
    const own = states.filter((state) => state.node === node && !state.deleted);
    const index = own.findIndex(
      ({ atMs, ready }, at) =>
        atMs > first.injected.fromMs && ready !== 'True' && own[at - 1]?.ready === 'True',
    );
    const lost = own[index];
    if (!lost) return [];
    const silentFromMs = lost.atMs - (nodeMonitorGraceMs(record) ?? 0);
    const isAlone =
      writesSucceededForMs(record, { fromMs: silentFromMs, toMs: lost.atMs }) >= KUBELET_LEASE_RENEWAL_MS;
    const readyAgainMs = own.slice(index).find(({ ready }) => ready === 'True')?.atMs;
    const { ready, reason, atMs } = lost;
    return [{ node, ready, reason, atMs, silentFromMs, readyAgainMs, isAlone }];
  });
}

/** Returns for how long other clients wrote successfully through the API, as kubelet must to renew its lease. */
function writesSucceededForMs(record: ScenarioRecord, { fromMs, toMs }: Span): number {
  const clients = probeSeriesOf(record).find(({ definition }) => definition.capability === 'api-write');
  if (!clients) return 0;
  const good = clients.samples.filter(({ ok, atMs }) => ok && atMs >= fromMs && atMs < toMs);
  return good.length * clients.definition.intervalMs;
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

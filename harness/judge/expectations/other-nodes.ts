// Nodes that no fault affects, and whether they stay Ready. Their kubelets may reach the API on another way than the clients that holdfast
// measures, such as a load balancer on each node.
import { clusterMembers } from '../../domain/description.ts';
import { timerOf } from '../../domain/facts.ts';
import type { NodeCondition, ScenarioRecord } from '../../record/events.ts';
import { eventsOfType, type InjectedFault, injectedFaults, mastersOf, seriesOf } from '../scenario-view.ts';
import { inOrder } from '../timelines/series.ts';
import type { Span } from '../timelines/span.ts';
import { damageBy } from '../../model/damage.ts';
import { NODE_MONITOR_MS } from '../../model/timers.ts';

/** kubelet renews its lease every 10 s, and waits for up to 10 s for the answer (k8s.io/kubernetes, pkg/kubelet/kubelet.go). */
export const RENEWAL_MS = 10_000 + 10_000;

export interface LostNode {
  readonly node: string;
  readonly ready: NodeCondition['ready'];
  readonly reason: string | undefined;
  /** When Kubernetes marked it. */
  readonly atMs: number;
  /** From when its kubelet was silent, if that is why. */
  readonly silentFromMs: number;
  readonly readyAgainMs: number | undefined;
  /** Other clients reached the API in the meantime. */
  readonly isAlone: boolean;
}

/**
 * Nodes that can reach every control-plane node that works. Empty if these cannot reach each other: nodes may then depend on one
 * without a quorum.
 */
export function otherNodes(record: ScenarioRecord): readonly string[] {
  const faults = injectedFaults(record);
  const damage = damageBy(...faults);
  const hosts = record.run.topology.hosts.map(({ name }) => name);
  const working = mastersOf(record).filter(
    (master) => damage.runs(master) && hosts.some((host) => host !== master && damage.linked(master, host)),
  );
  const reachesAll = (host: string): boolean => working.every((master) => damage.linked(host, master));
  if (!working.every(reachesAll)) return [];
  const targets = new Set(faults.flatMap(({ prepared }) => prepared.target.split(',')));
  return clusterMembers(record.run.topology)
    .map(({ name }) => name)
    .filter((name) => !targets.has(name) && reachesAll(name));
}

/** The first time that each of these nodes was not Ready after a fault. */
export function otherNodesLost(record: ScenarioRecord): readonly LostNode[] {
  const [first] = injectedFaults(record);
  if (!first) return [];
  const states = inOrder(eventsOfType(record.events, 'node'));
  return otherNodes(record).flatMap((node) => {
    const own = states.filter((state) => state.node === node && !state.deleted);
    const index = own.findIndex(
      ({ atMs, ready }, at) =>
        atMs > first.injected.fromMs && ready !== 'True' && own[at - 1]?.ready === 'True',
    );
    const lost = own[index];
    if (!lost) return [];
    const silentFromMs = lost.atMs - (graceMs(record) ?? 0);
    const isAlone = servedMs(record, { fromMs: silentFromMs, toMs: lost.atMs }) >= RENEWAL_MS;
    const readyAgainMs = own.slice(index).find(({ ready }) => ready === 'True')?.atMs;
    const { ready, reason, atMs } = lost;
    return [{ node, ready, reason, atMs, silentFromMs, readyAgainMs, isAlone }];
  });
}

/** How long other clients are known to have written through the API, as kubelet does to renew its lease. */
function servedMs(record: ScenarioRecord, { fromMs, toMs }: Span): number {
  const clients = seriesOf(record).find(({ definition }) => definition.capability === 'api-write');
  if (!clients) return 0;
  const good = clients.samples.filter(({ ok, atMs }) => ok && atMs >= fromMs && atMs < toMs);
  return good.length * clients.definition.intervalMs;
}

/** Whether a node whose kubelet lost the API through a fault would have been seen as not Ready while that fault was in force. */
export function isSeenLongEnough(record: ScenarioRecord): boolean {
  return injectedFaults(record).some((fault) => watchedMs(record, fault) > silenceShowsMs(record));
}

/** Infinity: unknown. */
export function silenceShowsMs(record: ScenarioRecord): number {
  return (graceMs(record) ?? Infinity) + NODE_MONITOR_MS;
}

/**
 * How long a fault was in force while the same controller-manager renewed its lease, and holdfast saw it. A new one gives every node the
 * whole time again.
 */
function watchedMs({ events }: ScenarioRecord, { injected, healingMs }: InjectedFault): number {
  const untilMs = healingMs ?? Infinity;
  const renewals = inOrder(eventsOfType(events, 'lease')).filter(
    ({ lease, atMs }) => lease === 'kube-controller-manager' && atMs < untilMs,
  );
  const last = renewals.at(-1);
  if (last?.holder === undefined) return 0;
  const since = renewals.find(({ holder, transitions }) => {
    return holder === last.holder && transitions === last.transitions;
  });
  return last.atMs - Math.max(injected.toMs, since?.atMs ?? Infinity);
}

function graceMs({ run }: ScenarioRecord): number | undefined {
  return timerOf(run.topology, 'nodeGrace')?.value;
}

// A Service sends requests to the pods of a dead node, until Kubernetes notices that the node has stopped reporting.
//
// kube-controller-manager waits for --node-monitor-grace-period before it marks the node and its pods as not ready (kubernetes.io, "Nodes",
// Node controller). kubelet renews its lease every 10 s, so a much shorter period would mark healthy nodes as NotReady.
import { clusterTimerOf } from '../../../domain/facts.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import { formatDuration } from '../../../util/text.ts';
import { damageFromFaults } from '../../../model/damage.ts';
import { endpointRemovalTime } from '../../../model/timers.ts';
import type { OutageResult, ScenarioResult } from '../../result/result.ts';
import { eventsOfType, type InjectedFault, injectedFaults } from '../../timeline/scenario-view.ts';
import { type Cause, outagesOverUserLimit, injectionStep, POD_DEPENDENT_SUBJECTS } from './cause.ts';
import { quorumLostBy } from './etcd/etcd-without-quorum.ts';

const RECOMMENDED_NODE_GRACE_MS = 20_000;
const SERVICE_CAPABILITIES: ReadonlySet<'service'> = new Set(['service']);

export const podsOfADeadNode: Cause = {
  name: 'pods-of-a-dead-node',
  title: 'A Service sends requests to the pods of a dead node',
  explanation:
    'Kubernetes waits for a grace period before it marks an unresponsive node as not Ready. Until then, the pods of that node stay in their Services, and requests routed to them fail on all nodes.',
  setting: 'node-monitor-grace-period',
  explains: POD_DEPENDENT_SUBJECTS,
  prove(record, result) {
    const [worst] = injectedFaults(record)
      .flatMap((fault) => deadNodeOutages(record, result, fault))
      .toSorted((one, other) => other.outage.lowerMs - one.outage.lowerMs);
    const remedy = worst && deadNodeRemedy(record, worst);
    if (!worst || remedy === undefined) return undefined;
    const { fault, outage, through, node, end } = worst;
    return {
      steps: [
        injectionStep(fault, `the pods on ${node} no longer answer`),
        { atMs: outage.startMs, text: `requests through ${through} fail` },
        end,
      ],
      remedy,
      effectMs: end.atMs - outage.startMs,
    };
  },
};

interface DeadNodeOutage {
  readonly fault: InjectedFault;
  readonly outage: OutageResult;
  /** The healthy node to which the probe sent its requests. */
  readonly through: string;
  /** The dead node. */
  readonly node: string;
  readonly end: { readonly atMs: number; readonly text: string };
}

/** Returns the Service outages that were seen through healthy nodes while Kubernetes still considered the dead node Ready. */
function deadNodeOutages(
  record: ScenarioRecord,
  result: ScenarioResult,
  fault: InjectedFault,
): DeadNodeOutage[] {
  const { injected, healed } = fault;
  const damage = damageFromFaults(fault);
  const states = eventsOfType(record.events, 'node').filter((one) => !damage.runs(one.node));
  return [...new Set(states.map(({ node }) => node))].flatMap((node) => {
    const noticed = states.find(
      (one) => one.node === node && one.atMs > injected.fromMs && one.ready !== 'True',
    );
    const end =
      noticed && noticed.atMs < (healed?.atMs ?? Infinity)
        ? { atMs: noticed.atMs, text: `Kubernetes marks ${node} and its pods as not ready` }
        : healed && { atMs: healed.atMs, text: `${node} is back, and was ready for Kubernetes all the time` };
    if (!end || !hasServingPod(record, node, injected.fromMs)) return [];
    return outagesOverUserLimit(result, SERVICE_CAPABILITIES).flatMap((outage) => {
      const through = result.probes.find(({ name }) => name === outage.probe)?.host;
      const isDuring = outage.startMs >= injected.fromMs && outage.startMs < end.atMs;
      return isDuring && through !== undefined && damage.runs(through)
        ? [{ fault, outage, through, node, end }]
        : [];
    });
  });
}

function hasServingPod({ events }: ScenarioRecord, host: string, atMs: number): boolean {
  return eventsOfType(events, 'pod').some(
    ({ pod, node, ready, ...event }) =>
      node === host && ready && event.atMs <= atMs && !pod.startsWith('kube-system/'),
  );
}

function deadNodeRemedy(record: ScenarioRecord, { fault, node }: DeadNodeOutage): string | undefined {
  const { topology } = record.run;
  const quorum = quorumLostBy(record, fault);
  if (quorum) {
    const { members, needed } = quorum;
    return `Run ${needed} etcd members (now ${members}) on hosts that fail independently: without a quorum, Kubernetes cannot take ${node} out of the Service, however long it is silent.`;
  }
  const now = clusterTimerOf(topology, 'nodeGrace');
  if (!now || now.value <= RECOMMENDED_NODE_GRACE_MS) return undefined;
  const beforeMs = endpointRemovalTime(topology).ms;
  const afterMs = beforeMs - now.value + RECOMMENDED_NODE_GRACE_MS;
  return `Set --node-monitor-grace-period=${RECOMMENDED_NODE_GRACE_MS / 1000}s (now ${now.value / 1000}s) for every kube-controller-manager: requests then fail for up to ${formatDuration(afterMs)} after a node has died, instead of ${formatDuration(beforeMs)}. Only if kubelets are never without the API for more than 10 s, also in a failover: otherwise healthy nodes become NotReady.`;
}

// Adds the model's prediction to each workload that lost pods. The prediction uses the pods that were recorded before the loss.
import {
  type ClusterPods,
  CORDON_TAINT,
  type PodNode,
  type WorkloadFacts,
} from '../../../domain/workloads/pods.ts';
import type { FaultEffect, PodStateEvent, ScenarioRecord } from '../../../record/events.ts';
import { impactOnWorkloads } from '../../../model/impact.ts';
import { mayDisruptPods } from '../../../model/pods/nodes.ts';
import { describeWorkloadOutage } from '../../../model/pods/loss-texts.ts';
import type { WorkloadLoss } from '../../../model/pods/workloads.ts';
import { eventsOfType, injectedFaults } from '../scenario-view.ts';
import { workloadName } from './harms.ts';
import type { PodShortage } from './losses.ts';
import type { MeasuredWorkloadLoss } from '../../result/bystanders.ts';
import { MAX_WATCH_SKEW_MS } from './desired-replicas.ts';

/** Predictions are capped, because each takes up to a second on a large cluster. */
const MAX_PREDICTED_TRIGGERS = 20;

interface ShortageTrigger {
  readonly atMs: number;
  readonly effects: readonly FaultEffect[];
  readonly isDrain: boolean;
}

export function withPredictedLosses(
  record: ScenarioRecord,
  shortages: readonly PodShortage[],
): readonly MeasuredWorkloadLoss[] {
  const known = new Map<string, readonly WorkloadLoss[]>();
  return shortages.map(({ node, ...measured }) => {
    const cause = findShortageTrigger(record, node, measured.startedAtMs);
    const key = JSON.stringify(cause);
    if (cause && !known.has(key) && known.size < MAX_PREDICTED_TRIGGERS)
      known.set(key, predictWorkloadLosses(record, cause));
    const loss = known.get(key)?.find(({ kind, name }) => `${kind} ${name}` === measured.workload);
    return loss && cause ? { ...measured, predicted: summarizePredictedLoss(loss, cause) } : measured;
  });
}

function summarizePredictedLoss(
  loss: WorkloadLoss,
  { isDrain }: ShortageTrigger,
): MeasuredWorkloadLoss['predicted'] {
  const { ready, left } = loss;
  const { returns, withinMs } = isDrain ? loss.drained : loss;
  const time = withinMs !== undefined && { withinMs };
  return { text: describeWorkloadOutage({ ready, left, returns, ...time }, 'the node is back'), ...time };
}

/** Returns the faults that were active when a shortage began. Without such faults, returns the drain or loss of the node. */
function findShortageTrigger(
  record: ScenarioRecord,
  node: string,
  startedMs: number,
): ShortageTrigger | undefined {
  const faults = injectedFaults(record).filter(
    ({ effect, beganMs, healed }) =>
      effect && mayDisruptPods(effect) && beganMs <= startedMs && startedMs <= (healed?.atMs ?? Infinity),
  );
  const [first] = faults;
  if (first)
    return { atMs: first.beganMs, effects: faults.flatMap(({ effect }) => effect ?? []), isDrain: false };
  const states = eventsOfType(record.events, 'node').filter(
    (one) => one.node === node && one.atMs <= startedMs + MAX_WATCH_SKEW_MS,
  );
  const change = states[states.findLastIndex(({ ready, cordoned }) => ready === 'True' && !cordoned) + 1];
  const isDrain = states.at(-1)?.ready === 'True';
  return change && { atMs: Math.min(change.atMs, startedMs), effects: [{ hostsDown: [node] }], isDrain };
}

function predictWorkloadLosses(
  record: ScenarioRecord,
  { atMs, effects }: ShortageTrigger,
): readonly WorkloadLoss[] {
  const read = eventsOfType(record.events, 'pods').findLast((one) => one.atMs <= atMs);
  if (!read) return [];
  const pods = applyEventsToPods(read.pods, record, atMs - MAX_WATCH_SKEW_MS, read.atMs);
  return impactOnWorkloads({ design: record.run.topology, pods }, effects) ?? [];
}

/**
 * Updates a snapshot of the pods with later events, because `holdfast watch` takes only one snapshot. A new pod is assumed to have the same
 * spec as the other pods of its workload.
 */
function applyEventsToPods(
  pods: ClusterPods,
  { events }: ScenarioRecord,
  toMs: number,
  fromMs: number,
): ClusterPods {
  const isBetween = ({ atMs }: { readonly atMs: number }): boolean => fromMs < atMs && atMs < toMs;
  const nodes = new Map(
    eventsOfType(events, 'node')
      .filter(isBetween)
      .map((one) => [one.node, one]),
  );
  const latest = new Map(
    eventsOfType(events, 'pod')
      .filter(isBetween)
      .map((one) => [one.pod, one]),
  );
  const byWorkload = Map.groupBy([...latest.values()], workloadName);
  return {
    ...pods,
    nodes: pods.nodes.map((node) => {
      const state = nodes.get(node.name);
      return state ? withNodeState(node, state.ready === 'True', state.cordoned === true) : node;
    }),
    workloads: pods.workloads
      .filter((one) => one.pods.length > 0)
      .map((one) => withPodStates(one, byWorkload.get(`${one.kind} ${one.name}`) ?? [])),
  };
}

function withNodeState(node: PodNode, isReady: boolean, isCordoned: boolean): PodNode {
  const own = node.taints.filter(({ key }) => !key.startsWith('node.kubernetes.io/'));
  return { ...node, isReady, isCordoned, taints: isCordoned ? [...own, CORDON_TAINT] : own };
}

function withPodStates(workload: WorkloadFacts, states: readonly PodStateEvent[]): WorkloadFacts {
  const pods = new Map(workload.pods.map((pod) => [pod.name, pod]));
  for (const { pod, node, ready: isReady, deleted } of states) {
    const name = pod.slice(pod.indexOf('/') + 1);
    const { spec, volumes } = pods.get(name) ?? workload.pods[0] ?? { spec: 0 };
    if (deleted) pods.delete(name);
    else pods.set(name, { name, node, isReady, spec, ...(volumes && { volumes }) });
  }
  return { ...workload, pods: [...pods.values()] };
}

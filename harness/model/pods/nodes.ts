// Predicts which nodes the workloads lose in a failure, and how soon the control plane reacts.
import { hostsWithRole } from '../../domain/description.ts';
import { downHosts } from '../../domain/down-hosts.ts';
import { nodeGraceMs, releaseFactsOf } from '../../domain/facts.ts';
import { type SnapshotWithDesign, valueIfRead } from '../../domain/snapshot.ts';
import type { FaultEffect } from '../../record/events.ts';
import { parseDurationMs } from '../../util/duration.ts';
import type { ControlPlaneState } from '../control-plane.ts';
import { NODE_MONITOR_PERIOD_MS } from '../timers.ts';
import { canSchedule, leaderChangeMs, mayBecomeNotReady } from '../workload.ts';
import type { NodeLoss } from './exposure.ts';
import type { PodRecoveryConditions } from './recovery.ts';

/** The time until a new controller-manager leads with the default lease of 15 s. It applies if the API does not show the real lease. */
const DEFAULT_LEADER_TAKEOVER_MS = 25_000;

/** These kinds of fault remove all pods from a node that keeps running. */
const NODE_DRAINING_FAULT_KINDS = ['drain', 'replace-node'];

/** Returns the fault's effect as far as pods are concerned, or undefined if the fault affects no pods. */
export function effectOnPods({
  kind,
  targets,
  effect,
}: {
  readonly kind: string;
  readonly targets: readonly string[];
  readonly effect: FaultEffect;
}): FaultEffect | undefined {
  if (NODE_DRAINING_FAULT_KINDS.includes(kind)) return { hostsDown: targets };
  return mayDisruptPods(effect) ? effect : undefined;
}

export function mayDisruptPods({
  hostsDown = [],
  hostsFrozen = [],
  cuts = [],
  processesDown = [],
}: FaultEffect): boolean {
  return (
    hostsDown.length + hostsFrozen.length > 0 ||
    cuts.some(({ traffic }) => traffic === 'all') ||
    processesDown.some(({ process, comesBack }) => ['kubelet', 'containerd'].includes(process) && !comesBack)
  );
}

/**
 * A node that only stops sending heartbeats is lost only if a controller-manager works. Its pods keep running until they are removed from
 * their Services.
 */
export function lostNodesUnder(snapshot: SnapshotWithDesign, plane: ControlPlaneState): NodeLoss {
  const nodes = valueIfRead(snapshot.pods)?.nodes ?? [];
  const notReady = nodes.flatMap(({ name, isReady }) => (isReady ? [] : name));
  const down = new Set([...notReady, ...downHosts(snapshot), ...(snapshot.assumedDown ?? [])]);
  const isNoticed = canReplacePods(plane) !== false;
  const fails = (name: string): boolean =>
    !plane.damage.runs(name) || (isNoticed && mayBecomeNotReady(name, plane));
  return {
    down,
    failing: new Set(nodes.flatMap(({ name }) => (!down.has(name) && fails(name) ? name : []))),
  };
}

/**
 * Whether the control plane can replace pods. A control plane without known hosts is managed or hidden from the API, so no host failure
 * affects it.
 */
function canReplacePods(plane: ControlPlaneState): boolean | undefined {
  return hostsWithRole(plane.topology, 'master').length === 0 || canSchedule(plane);
}

/**
 * The time includes three periods of the node monitor: it may see the last heartbeat one period late, the end of the grace period another
 * period late, and it taints the node in a third.
 */
export function podRecoveryUnder(
  { design, programs }: SnapshotWithDesign,
  plane: ControlPlaneState,
): PodRecoveryConditions {
  const flag = valueIfRead(programs)?.find(({ flags }) => 'node-monitor-grace-period' in flags)?.flags[
    'node-monitor-grace-period'
  ];
  const graceMs = (flag === undefined ? undefined : parseDurationMs(flag)) ?? nodeGraceMs(design);
  const changeMs = leaderChangeMs(plane);
  return {
    noticeMs:
      graceMs +
      3 * NODE_MONITOR_PERIOD_MS +
      (changeMs === Infinity ? DEFAULT_LEADER_TAKEOVER_MS : changeMs) +
      releaseFactsOf(design).podsStayMs,
    canSchedule: canReplacePods(plane),
  };
}

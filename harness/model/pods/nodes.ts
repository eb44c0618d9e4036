// Predicts which nodes the workloads lose in a failure, and how soon the control plane reacts.
import { hostsWithRole } from '../../domain/description.ts';
import { downHosts } from '../../domain/down-hosts.ts';
import { nodeGraceMs, releaseOf } from '../../domain/facts.ts';
import { type DescribedSnapshot, ifRead } from '../../domain/snapshot.ts';
import type { FaultEffect } from '../../record/events.ts';
import { durationOf } from '../../util/duration.ts';
import type { ControlPlane } from '../control-plane.ts';
import { NODE_MONITOR_MS } from '../timers.ts';
import { canSchedule, leaderChangeMs, mayBecomeNotReady } from '../workload.ts';
import type { NodeLoss, Recovery } from './workloads.ts';

/** The time until a new controller-manager leads with the default lease of 15 s. It applies if the API does not show the real lease. */
const USUAL_TAKEOVER_MS = 25_000;

/** These kinds of fault remove all pods from a node that keeps running. */
const EMPTYING = ['drain', 'replace-node'];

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
  if (EMPTYING.includes(kind)) return { hostsDown: targets };
  return mayCostPods(effect) ? effect : undefined;
}

export function mayCostPods({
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
export function nodeLossIn(snapshot: DescribedSnapshot, plane: ControlPlane): NodeLoss {
  const nodes = ifRead(snapshot.pods)?.nodes ?? [];
  const notReady = nodes.flatMap(({ name, isReady }) => (isReady ? [] : name));
  const down = new Set([...notReady, ...downHosts(snapshot), ...(snapshot.assumedDown ?? [])]);
  const isNoticed = worksIn(plane) !== false;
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
function worksIn(plane: ControlPlane): boolean | undefined {
  return hostsWithRole(plane.topology, 'master').length === 0 || canSchedule(plane);
}

/**
 * The time includes three periods of the node monitor: it may see the last heartbeat one period late, the end of the grace period another
 * period late, and it taints the node in a third.
 */
export function recoveryIn({ design, programs }: DescribedSnapshot, plane: ControlPlane): Recovery {
  const flag = ifRead(programs)?.find(({ flags }) => 'node-monitor-grace-period' in flags)?.flags[
    'node-monitor-grace-period'
  ];
  const graceMs = (flag === undefined ? undefined : durationOf(flag)) ?? nodeGraceMs(design);
  const changeMs = leaderChangeMs(plane);
  return {
    noticeMs:
      graceMs +
      3 * NODE_MONITOR_MS +
      (changeMs === Infinity ? USUAL_TAKEOVER_MS : changeMs) +
      releaseOf(design).podsStayMs,
    canSchedule: worksIn(plane),
  };
}

// The Kubernetes timers that scenarios use to calculate how long they must wait.
import { leaderTakeoverMs as takeoverOf } from './model/timers.ts';
import { nodeGraceMs as graceOf } from './domain/facts.ts';
import { describePartialTopology, type PartialTopology } from './domain/topology/public-topology.ts';

/**
 * Returns the time after which an unresponsive node becomes NotReady. If the cluster's setting is unknown, the default of its Kubernetes
 * release is used.
 */
export function nodeGraceMs(topology: PartialTopology): number {
  return graceOf(describePartialTopology(topology));
}

/** Returns the longest time that a new controller-manager or scheduler needs to take over after the leader has died. */
export function leaderTakeoverMs(topology: PartialTopology): number {
  return takeoverOf(describePartialTopology(topology));
}

// The times for which scenarios wait.
import { leaderTakeoverMs as takeoverOf } from './model/timers.ts';
import { nodeGraceMs as graceOf } from './domain/facts.ts';
import { describePartial, type PartialTopology } from './domain/topology/public-topology.ts';

/** Time after which a silent node is NotReady. If it is unknown, the default of the release. */
export function nodeGraceMs(topology: PartialTopology): number {
  return graceOf(describePartial(topology));
}

/** Within this time after a leader of controller-manager or scheduler has died, another one leads. */
export function leaderTakeoverMs(topology: PartialTopology): number {
  return takeoverOf(describePartial(topology));
}

// This fault drops all packets of a host, in one direction or both. The interface stays up, so the host does not notice that it is cut off.
import { type FaultPlan, onEachTarget } from '../fault.ts';
import { onHosts } from '../undo/on-host.ts';
import {
  type Cut,
  cutsBetween,
  cutsInEffect,
  DIRECTION_PARAMETER,
  pingsAlong,
  waysOf,
} from './network-cuts.ts';
import { checkDropCounters, refusalOf } from './network-evidence.ts';
import { machinesOf, ownTargets } from './network-hosts.ts';
import { findInterface, isolation, isolationRehearsal } from './network-isolation.ts';
import { tryClearing } from './network-rules.ts';

export const isolateHost = onHosts({
  name: 'isolate-host',
  summary: 'Cuts a running host off from all other hosts and from the observer.',
  parameters: { direction: DIRECTION_PARAMETER },
  effect: (plan) => cutsInEffect(cutsOf(plan)),
  replacesQueue: (plan) => waysOf(plan).includes('out'),
  unavailable: (call) => refusalOf(call, call.targets, isolationRehearsal(call, waysOf(call))),
  scripts: (plan) => {
    const { lay, clear } = isolation(plan.id, waysOf(plan));
    return plan.targets.map((host) => ({
      host,
      inject: `${findInterface(plan, host)}\n${lay}`,
      undo: clear,
      trial: tryClearing(plan.id),
    }));
  },
  evidence: async (call) => {
    const pings = await pingsAlong(call, cutsOf(call));
    const rules = await Promise.all(call.targets.map((host) => checkDropCounters(call, host, waysOf(call))));
    return [...rules, ...pings];
  },

  remains: onEachTarget((call, host) => checkDropCounters(call, host, waysOf(call))),
});

function cutsOf(plan: FaultPlan): readonly Cut[] {
  return cutsBetween(ownTargets(plan), machinesOf(plan.topology), plan.params['direction']);
}

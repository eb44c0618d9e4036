// This fault drops all packets of a host, in one direction or both. The interface stays up, so the host does not notice that it is cut off.
import { type FaultPlan, checkEachTarget } from '../fault.ts';
import { defineHostFault } from '../undo/on-host.ts';
import {
  type LinkCut,
  cutsBetween,
  effectOfCuts,
  DIRECTION_PARAMETER,
  checkPingsAcrossCuts,
  directionsOf,
} from './network-cuts.ts';
import { checkDropCounters, whyNetworkFaultUnsupported } from './network-evidence.ts';
import { hostAndObserverNames, networkFaultTargets } from './network-hosts.ts';
import { findInterfaceScript, isolationScripts, isolationSupportTest } from './network-isolation.ts';
import { testChainRemovalScript } from './network-rules.ts';

export const isolateHost = defineHostFault({
  name: 'isolate-host',
  summary: 'Cuts a running host off from all other hosts and from the observer.',
  parameters: { direction: DIRECTION_PARAMETER },
  effect: (plan) => effectOfCuts(isolationCutsOf(plan)),
  replacesQueue: (plan) => directionsOf(plan).includes('out'),
  unavailable: (call) =>
    whyNetworkFaultUnsupported(call, call.targets, isolationSupportTest(call, directionsOf(call))),
  scripts: (plan) => {
    const { lay, clear } = isolationScripts(plan.id, directionsOf(plan));
    return plan.targets.map((host) => ({
      host,
      inject: `${findInterfaceScript(plan, host)}\n${lay}`,
      undo: clear,
      trial: testChainRemovalScript(plan.id),
    }));
  },
  evidence: async (call) => {
    const pings = await checkPingsAcrossCuts(call, isolationCutsOf(call));
    const rules = await Promise.all(
      call.targets.map((host) => checkDropCounters(call, host, directionsOf(call))),
    );
    return [...rules, ...pings];
  },

  remains: checkEachTarget((call, host) => checkDropCounters(call, host, directionsOf(call))),
});

function isolationCutsOf(plan: FaultPlan): readonly LinkCut[] {
  return cutsBetween(
    networkFaultTargets(plan),
    hostAndObserverNames(plan.topology),
    plan.params['direction'],
  );
}

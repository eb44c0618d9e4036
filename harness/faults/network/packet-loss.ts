// This fault drops random packets, as a bad cable would: before any process on the host receives them, or after a process has sent them.
import { type FaultPlan, impairedEffect, checkEachTarget } from '../fault.ts';
import { defineHostFault } from '../undo/on-host.ts';
import { DIRECTION_PARAMETER, directionsOf } from './network-cuts.ts';
import { checkDropCounters, checkSomePingsLost, whyNetworkFaultUnsupported } from './network-evidence.ts';
import { networkFaultTargets } from './network-hosts.ts';
import { interfaceDropRules, findInterfaceScript } from './network-isolation.ts';
import { removeDropRulesScript, addDropRulesScript, testChainRemovalScript } from './network-rules.ts';

const PARALLEL_PINGS = 20;

export const packetLoss = defineHostFault({
  name: 'packet-loss',
  summary: 'Drops a random share of the packets of a host.',
  parameters: {
    percent: { summary: 'percentage of packets dropped in each direction', default: 20, min: 1, max: 99 },
    direction: { ...DIRECTION_PARAMETER, summary: 'packets to drop: outgoing (out), incoming (in) or both' },
  },
  effect: (plan) =>
    impairedEffect(networkFaultTargets(plan), `${lossPercentOf(plan)} % of its packets are lost`),
  unavailable: (call) =>
    whyNetworkFaultUnsupported(call, call.targets, {
      look: '',
      attempt: `iptables -t mangle -A OUTPUT ${randomPacketMatch(lossPercentOf(call))} -j DROP`,
    }),
  scripts: (plan) => {
    const drops = interfaceDropRules(directionsOf(plan), ` ${randomPacketMatch(lossPercentOf(plan))}`);
    return plan.targets.map((host) => ({
      host,
      inject: `${findInterfaceScript(plan, host)}\n${addDropRulesScript(plan.id, drops)}`,
      undo: removeDropRulesScript(plan.id),
      trial: testChainRemovalScript(plan.id),
    }));
  },
  evidence: async (call) => {
    const { observer } = call.testbed;
    // With this many pings, the chance that none is lost is about e⁻¹⁰.
    const count = Math.ceil(1000 / lossPercentOf(call) / PARALLEL_PINGS);
    // The pings go in both directions, because the target might otherwise send only SSH traffic, which is never dropped.
    const pings = await Promise.all(
      call.targets
        .map((name) => call.testbed.host(name))
        .flatMap((host) => [
          checkSomePingsLost(observer, host, count, PARALLEL_PINGS),
          checkSomePingsLost(host, observer, count, PARALLEL_PINGS),
        ]),
    );
    return [
      ...(await Promise.all(call.targets.map((host) => checkDropCounters(call, host, directionsOf(call))))),
      ...pings,
    ];
  },

  remains: checkEachTarget((call, host) => checkDropCounters(call, host, directionsOf(call))),
});

function lossPercentOf({ params }: FaultPlan): number {
  return Number(params['percent']);
}

/** Returns the iptables match for a random share of all packets (iptables-extensions(8), "statistic"). */
function randomPacketMatch(percent: number): string {
  return `-m statistic --mode random --probability ${(percent / 100).toFixed(4)}`;
}

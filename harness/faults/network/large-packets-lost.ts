// This fault drops large packets, like a network that silently has a smaller MTU than its hosts assume. Connections open, but responses
// that need a full-size packet never arrive.
import type { Evidence } from '../../record/events.ts';
import { type FaultCall, type FaultPlan, impairedEffect, checkEachTarget } from '../fault.ts';
import { defineHostFault } from '../undo/on-host.ts';
import { DIRECTION_PARAMETER, directionsOf } from './network-cuts.ts';
import { checkDropCounters, measurePingTimes, whyNetworkFaultUnsupported } from './network-evidence.ts';
import { networkFaultTargets } from './network-hosts.ts';
import { interfaceDropRules, findInterfaceScript } from './network-isolation.ts';
import { removeDropRulesScript, addDropRulesScript, testChainRemovalScript } from './network-rules.ts';

/** The maximum length of an IPv4 packet. With segmentation offload, packets can be this large when they pass iptables. */
const MAX_IPV4_PACKET_BYTES = 65_535;
const PING_COUNT = 2;

export const largePacketsLost = defineHostFault({
  name: 'large-packets-lost',
  summary: 'Drops the large packets of a host, like a network with a smaller MTU. Small packets pass.',
  parameters: {
    mtu: { summary: 'size in bytes of the largest packet that passes', default: 1400, min: 576, max: 8999 },
    direction: { ...DIRECTION_PARAMETER, summary: 'packets to drop: outgoing (out), incoming (in) or both' },
  },
  effect: (plan) =>
    impairedEffect(networkFaultTargets(plan), `its packets of more than ${mtuOf(plan)} bytes are lost`),
  unavailable: (call) =>
    whyNetworkFaultUnsupported(call, call.targets, {
      look: '',
      attempt: `iptables -t mangle -A OUTPUT ${oversizedPacketMatch(call)} -j DROP`,
    }),
  scripts: (plan) =>
    plan.targets.map((host) => ({
      host,
      inject: `${findInterfaceScript(plan, host)}\n${addDropRulesScript(plan.id, interfaceDropRules(directionsOf(plan), ` ${oversizedPacketMatch(plan)}`))}`,
      undo: removeDropRulesScript(plan.id),
      trial: testChainRemovalScript(plan.id),
    })),
  evidence: async (call) => [
    // The pings are sent before the drop counters are read, so that the counters include the large pings.
    ...(await checkEachTarget(checkOnlyLargePingsLost)(call)),
    ...(await checkEachTarget((_, host) => checkDropCounters(call, host, directionsOf(call)))(call)),
  ],

  remains: checkEachTarget((call, host) => checkDropCounters(call, host, directionsOf(call))),
});

function mtuOf({ params }: FaultPlan): number {
  return Number(params['mtu']);
}

/** Returns the iptables match for packets that are larger than the MTU (iptables-extensions(8), "length"). */
function oversizedPacketMatch(plan: FaultPlan): string {
  return `-m length --length ${mtuOf(plan) + 1}:${MAX_IPV4_PACKET_BYTES}`;
}

/** Pings in both directions, because the target might otherwise send no large packet that its rules could drop. */
async function checkOnlyLargePingsLost(call: FaultCall, target: string): Promise<Evidence> {
  const { testbed } = call;
  const [host, { observer }] = [testbed.host(target), testbed];
  const ends = [
    { from: observer, to: host },
    { from: host, to: observer },
  ];
  const isAnswered = async (bytes: number): Promise<boolean> => {
    const options = ['-W', '1', '-s', String(bytes)];
    const answers = await Promise.all(
      ends.map(({ from, to }) => measurePingTimes(from, to.address, PING_COUNT, ...options)),
    );
    return answers.some(({ leastMs }) => !Number.isNaN(leastMs));
  };
  const [small, large] = await Promise.all([isAnswered(56), isAnswered(mtuOf(call))]);
  const describePing = (one: boolean): string => (one ? 'answered' : 'lost');
  return {
    witness: `pings between ${observer.name} and ${target}`,
    holds: small && !large,
    detail: `small ones are ${describePing(small)}, large ones are ${describePing(large)}`,
  };
}

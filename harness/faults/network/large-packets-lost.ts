// This fault drops large packets, like a network that silently has a smaller MTU than its hosts assume. Connections open, but responses
// that need a full-size packet never arrive.
import type { Evidence } from '../../record/events.ts';
import { type FaultCall, type FaultPlan, impaired, onEachTarget } from '../fault.ts';
import { onHosts } from '../undo/on-host.ts';
import { DIRECTION_PARAMETER, waysOf } from './network-cuts.ts';
import { checkDropCounters, ping, refusalOf } from './network-evidence.ts';
import { ownTargets } from './network-hosts.ts';
import { dropsOnInterface, findInterface } from './network-isolation.ts';
import { clearDrops, layDrops, tryClearing } from './network-rules.ts';

/** The maximum length of an IPv4 packet. With segmentation offload, packets can be this large when they pass iptables. */
const LARGEST = 65_535;
const PINGS = 2;

export const largePacketsLost = onHosts({
  name: 'large-packets-lost',
  summary: 'Drops the large packets of a host, like a network with a smaller MTU. Small packets pass.',
  parameters: {
    mtu: { summary: 'size in bytes of the largest packet that passes', default: 1400, min: 576, max: 8999 },
    direction: { ...DIRECTION_PARAMETER, summary: 'packets to drop: outgoing (out), incoming (in) or both' },
  },
  effect: (plan) => impaired(ownTargets(plan), `its packets of more than ${mtuOf(plan)} bytes are lost`),
  unavailable: (call) =>
    refusalOf(call, call.targets, {
      look: '',
      attempt: `iptables -t mangle -A OUTPUT ${tooLarge(call)} -j DROP`,
    }),
  scripts: (plan) =>
    plan.targets.map((host) => ({
      host,
      inject: `${findInterface(plan, host)}\n${layDrops(plan.id, dropsOnInterface(waysOf(plan), ` ${tooLarge(plan)}`))}`,
      undo: clearDrops(plan.id),
      trial: tryClearing(plan.id),
    })),
  evidence: async (call) => [
    // The pings are sent before the drop counters are read, so that the counters include the large pings.
    ...(await onEachTarget(checkPings)(call)),
    ...(await onEachTarget((_, host) => checkDropCounters(call, host, waysOf(call)))(call)),
  ],

  remains: onEachTarget((call, host) => checkDropCounters(call, host, waysOf(call))),
});

function mtuOf({ params }: FaultPlan): number {
  return Number(params['mtu']);
}

/** Returns the iptables match for packets that are larger than the MTU (iptables-extensions(8), "length"). */
function tooLarge(plan: FaultPlan): string {
  return `-m length --length ${mtuOf(plan) + 1}:${LARGEST}`;
}

/** Pings in both directions, because the target might otherwise send no large packet that its rules could drop. */
async function checkPings(call: FaultCall, target: string): Promise<Evidence> {
  const { testbed } = call;
  const [host, { observer }] = [testbed.host(target), testbed];
  const ends = [
    { from: observer, to: host },
    { from: host, to: observer },
  ];
  const isAnswered = async (bytes: number): Promise<boolean> => {
    const options = ['-W', '1', '-s', String(bytes)];
    const answers = await Promise.all(ends.map(({ from, to }) => ping(from, to.address, PINGS, ...options)));
    return answers.some(({ leastMs }) => !Number.isNaN(leastMs));
  };
  const [small, large] = await Promise.all([isAnswered(56), isAnswered(mtuOf(call))]);
  const inWords = (one: boolean): string => (one ? 'answered' : 'lost');
  return {
    witness: `pings between ${observer.name} and ${target}`,
    holds: small && !large,
    detail: `small ones are ${inWords(small)}, large ones are ${inWords(large)}`,
  };
}

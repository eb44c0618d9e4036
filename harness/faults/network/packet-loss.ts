// This fault drops random packets, as a bad cable would: before any process on the host receives them, or after a process has sent them.
import { type FaultPlan, impaired, onEachTarget } from '../fault.ts';
import { onHosts } from '../undo/on-host.ts';
import { DIRECTION_PARAMETER, waysOf } from './network-cuts.ts';
import { checkDropCounters, checkPingsMissed, refusalOf } from './network-evidence.ts';
import { ownTargets } from './network-hosts.ts';
import { dropsOnInterface, findInterface } from './network-isolation.ts';
import { clearDrops, layDrops, tryClearing } from './network-rules.ts';

const PINGS_AT_ONCE = 20;

export const packetLoss = onHosts({
  name: 'packet-loss',
  summary: 'Drops a random share of the packets of a host.',
  parameters: {
    percent: { summary: 'percentage of packets dropped in each direction', default: 20, min: 1, max: 99 },
    direction: { ...DIRECTION_PARAMETER, summary: 'packets to drop: outgoing (out), incoming (in) or both' },
  },
  effect: (plan) => impaired(ownTargets(plan), `${percentOf(plan)} % of its packets are lost`),
  unavailable: (call) =>
    refusalOf(call, call.targets, {
      look: '',
      attempt: `iptables -t mangle -A OUTPUT ${byChance(percentOf(call))} -j DROP`,
    }),
  scripts: (plan) => {
    const drops = dropsOnInterface(waysOf(plan), ` ${byChance(percentOf(plan))}`);
    return plan.targets.map((host) => ({
      host,
      inject: `${findInterface(plan, host)}\n${layDrops(plan.id, drops)}`,
      undo: clearDrops(plan.id),
      trial: tryClearing(plan.id),
    }));
  },
  evidence: async (call) => {
    const { observer } = call.testbed;
    // With this many pings, the chance that none is lost is about e⁻¹⁰.
    const count = Math.ceil(1000 / percentOf(call) / PINGS_AT_ONCE);
    // The pings go in both directions, because the target might otherwise send only SSH traffic, which is never dropped.
    const pings = await Promise.all(
      call.targets
        .map((name) => call.testbed.host(name))
        .flatMap((host) => [
          checkPingsMissed(observer, host, count, PINGS_AT_ONCE),
          checkPingsMissed(host, observer, count, PINGS_AT_ONCE),
        ]),
    );
    return [
      ...(await Promise.all(call.targets.map((host) => checkDropCounters(call, host, waysOf(call))))),
      ...pings,
    ];
  },

  remains: onEachTarget((call, host) => checkDropCounters(call, host, waysOf(call))),
});

function percentOf({ params }: FaultPlan): number {
  return Number(params['percent']);
}

/** Returns the iptables match for a random share of all packets (iptables-extensions(8), "statistic"). */
function byChance(percent: number): string {
  return `-m statistic --mode random --probability ${(percent / 100).toFixed(4)}`;
}

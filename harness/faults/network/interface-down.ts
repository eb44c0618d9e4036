// This fault takes a host's interface down. Unlike with dropped packets, the host notices, and its kernel removes the routes through the
// interface.
import { hostsWithRole } from '../../domain/description.ts';
import { hasVrrp } from '../../domain/facts.ts';
import type { Evidence } from '../../record/events.ts';
import { type FaultCall, onEachTarget } from '../fault.ts';
import { onHosts } from '../undo/on-host.ts';
import { keepNetwork, REFUSE_NEXTHOP_OBJECTS, restoreNetwork } from './interface-network.ts';
import { cutsBetween, cutsInEffect } from './network-cuts.ts';
import { checkNoAnswers, refusalOfDown, runningHosts } from './network-evidence.ts';
import { addressOf, machinesOf, ownTargets } from './network-hosts.ts';
import { findDevice } from './network-rules.ts';

export const interfaceDown = onHosts({
  name: 'interface-down',
  summary: "Takes a host's network interface down, which the host itself notices.",
  effect: (plan) => {
    const hosts = ownTargets(plan);
    // Without its interface, keepalived enters the FAULT state and releases the VIP, as if it had been stopped.
    const masters = hasVrrp(plan.topology)
      ? hostsWithRole(plan.topology, 'master').filter(({ name }) => hosts.includes(name))
      : [];
    return {
      ...cutsInEffect(cutsBetween(hosts, machinesOf(plan.topology))),
      processesDown: masters.map(({ name }) => ({ host: name, process: 'keepalived', how: 'stopped' })),
    };
  },
  unavailable: (call) => refusalOfDown(call, call.targets, REFUSE_NEXTHOP_OBJECTS),
  scripts: (plan) =>
    plan.targets.map((host) => ({
      host,
      inject: `${findDevice(addressOf(plan.topology, host))}
${keepNetwork(plan.id)}
ip link set dev "$device" down`,
      undo: restoreNetwork(plan.id),
    })),
  evidence: async (call) => {
    const others = await runningHosts(
      call,
      machinesOf(call.topology).filter((name) => !call.targets.includes(name)),
    );
    const pings = others.map((other) => checkNoAnswers(call, other, call.targets));
    const links = call.targets.map((host) => checkLink(call, host));
    return Promise.all([...links, ...pings]);
  },

  remains: onEachTarget(checkLink),
});

async function checkLink({ testbed, topology }: FaultCall, host: string): Promise<Evidence> {
  const script = `${findDevice(addressOf(topology, host))}\nip -o link show dev "$device"`;
  const { stdout } = await testbed.host(host).run(['sh', '-c', script], { timeoutMs: 10_000 });
  const isUp = /[<,]UP[,>]/.test(stdout);
  return {
    witness: `kernel of ${host}`,
    holds: !isUp,
    detail: `its interface is ${isUp ? 'up' : 'down'}`,
  };
}

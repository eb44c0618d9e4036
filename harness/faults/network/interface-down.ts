// This fault takes a host's interface down. Unlike with dropped packets, the host notices, and its kernel removes the routes through the
// interface.
import { vipCandidateHosts } from '../../domain/description.ts';
import { hasVrrp } from '../../domain/facts.ts';
import type { Evidence } from '../../record/events.ts';
import { type FaultCall, checkEachTarget } from '../fault.ts';
import { defineHostFault } from '../undo/on-host.ts';
import {
  saveNetworkConfigScript,
  REFUSE_NEXTHOP_OBJECTS,
  restoreNetworkConfigScript,
} from './interface-network.ts';
import { cutsBetween, effectOfCuts } from './network-cuts.ts';
import { checkNoPingReplies, whyInterfaceMustStayUp, runningHosts } from './network-evidence.ts';
import { hostAddress, hostAndObserverNames, networkFaultTargets } from './network-hosts.ts';
import { requireDeviceScript } from './network-rules.ts';

export const interfaceDown = defineHostFault({
  name: 'interface-down',
  summary: "Takes a host's network interface down, which the host itself notices.",
  effect: (plan) => {
    const hosts = networkFaultTargets(plan);
    // Without its interface, keepalived enters the FAULT state and releases the VIP, as if it had been stopped.
    const candidates = hasVrrp(plan.topology)
      ? vipCandidateHosts(plan.topology).filter(({ name }) => hosts.includes(name))
      : [];
    return {
      ...effectOfCuts(cutsBetween(hosts, hostAndObserverNames(plan.topology))),
      processesDown: candidates.map(({ name }) => ({ host: name, process: 'keepalived', how: 'stopped' })),
    };
  },
  unavailable: (call) => whyInterfaceMustStayUp(call, call.targets, REFUSE_NEXTHOP_OBJECTS),
  scripts: (plan) =>
    plan.targets.map((host) => ({
      host,
      inject: `${requireDeviceScript(hostAddress(plan.topology, host))}
${saveNetworkConfigScript(plan.id)}
ip link set dev "$device" down`,
      undo: restoreNetworkConfigScript(plan.id),
    })),
  evidence: async (call) => {
    const others = await runningHosts(
      call,
      hostAndObserverNames(call.topology).filter((name) => !call.targets.includes(name)),
    );
    const pings = others.map((other) => checkNoPingReplies(call, other, call.targets));
    const links = call.targets.map((host) => checkInterfaceIsDown(call, host));
    return Promise.all([...links, ...pings]);
  },

  remains: checkEachTarget(checkInterfaceIsDown),
});

async function checkInterfaceIsDown({ testbed, topology }: FaultCall, host: string): Promise<Evidence> {
  const script = `${requireDeviceScript(hostAddress(topology, host))}\nip -o link show dev "$device"`;
  const { stdout } = await testbed.host(host).run(['sh', '-c', script], { timeoutMs: 10_000 });
  const isUp = /[<,]UP[,>]/.test(stdout);
  return {
    witness: `kernel of ${host}`,
    holds: !isUp,
    detail: `its interface is ${isUp ? 'up' : 'down'}`,
  };
}

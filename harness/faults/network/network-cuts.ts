// Helpers for faults that cut links between hosts, one direction at a time. The receiver drops the packets, for two reasons. It recognises
// the sender by its MAC address, whatever IP address the sender uses. It can also drop the sender's gratuitous ARP, which no rule on the
// sender would stop.
import { hasVipHolder } from '../../domain/facts.ts';
import type { Evidence, FaultEffect } from '../../record/events.ts';
import type { Fault, FaultCall, FaultPlan, HostFaultScripts, FaultParameter } from '../fault.ts';
import { defineHostFault } from '../undo/on-host.ts';
import { independentSteps } from '../undo/undo-script.ts';
import {
  checkDropCounters,
  checkNoPingReplies,
  pingHostsScript,
  whyNetworkFaultUnsupported,
  runningHosts,
} from './network-evidence.ts';
import { hostAddress, networkFaultTargets } from './network-hosts.ts';
import {
  removeArpDropRulesScript,
  removeDropRulesScript,
  type DropRule,
  addArpDropRulesScript,
  addDropRulesScript,
  MAC_MATCH_SHELL_FUNCTIONS,
  REQUIRE_ARP_TABLES,
  testChainRemovalScript,
  type PacketDirection,
} from './network-rules.ts';
import { FIND_SSH_CONNECTION } from './ssh-connection.ts';

/** A one-way cut: packets from the host `from` do not reach the host `to`. */
export interface LinkCut {
  readonly from: string;
  readonly to: string;
}

export const DIRECTION_PARAMETER: FaultParameter = {
  summary: 'traffic to drop, as seen from the target: outgoing (out), incoming (in) or both',
  default: 'both',
  values: ['both', 'out', 'in'],
};

export function directionsOf({ params }: FaultPlan): readonly PacketDirection[] {
  const direction = params['direction'];
  return direction === 'in' || direction === 'out' ? [direction] : ['in', 'out'];
}

/**
 * Returns the cuts between each of the first hosts and each of the others, without duplicates.
 * @param direction a value of DIRECTION_PARAMETER, as seen from the first hosts
 */
export function cutsBetween(
  some: readonly string[],
  others: readonly string[],
  direction: unknown = 'both',
): readonly LinkCut[] {
  const out = some.flatMap((from) => others.filter((to) => to !== from).map((to) => ({ from, to })));
  const back = out.map(({ from, to }) => ({ from: to, to: from }));
  const cuts = [...(direction === 'in' ? [] : out), ...(direction === 'out' ? [] : back)];
  return [...new Map(cuts.map((cut) => [`${cut.from} ${cut.to}`, cut])).values()];
}

export function effectOfCuts(cuts: readonly LinkCut[]): FaultEffect {
  return { cuts: cuts.map((cut) => ({ ...cut, traffic: 'all' })) };
}

type CutFaultDefinition<Name extends string, ParameterName extends string> = Pick<
  Fault<Name, ParameterName>,
  'name' | 'summary' | 'parameters'
> & {
  /**
   * Returns the links that the fault cuts. Has no side effects.
   * @throws UsageError for invalid parameters
   */
  readonly cuts: (plan: FaultPlan) => readonly LinkCut[];
  /** Returns iptables matches that restrict which packets are dropped. By default, all packets are dropped. */
  readonly only?: (plan: FaultPlan) => string | undefined;
  /** By default, the effect is derived from the cuts. */
  readonly effect?: (plan: FaultPlan) => FaultEffect;
  /** Collects evidence in addition to the drop counters. By default, the hosts ping each other across the cuts. */
  readonly witnesses?: (call: FaultCall) => Promise<readonly Evidence[]> | undefined;
};

export function defineCutFault<Name extends string, ParameterName extends string>({
  cuts,
  only,
  ...fault
}: CutFaultDefinition<Name, ParameterName>): Fault<Name, ParameterName> {
  return defineHostFault({
    ...fault,
    effect: (plan) => {
      networkFaultTargets(plan);
      return fault.effect?.(plan) ?? effectOfCuts(cuts(plan));
    },
    unavailable: (call) => {
      const hosts = cutRulesByHost(call, cuts(call)).map(({ host }) => host);
      const arp = only?.(call) === undefined && hasVipHolder(call.topology) ? REQUIRE_ARP_TABLES : '';
      return whyNetworkFaultUnsupported(call, hosts, {
        look: '',
        attempt: `${TEST_IPTABLES_MATCHES}\n${arp}`,
      });
    },
    scripts: (plan) =>
      cutRulesByHost(plan, cuts(plan)).map((rules) => cutScriptsForHost(plan, rules, only?.(plan))),
    evidence: async (call) => {
      const seen = await (fault.witnesses?.(call) ?? checkPingsAcrossCuts(call, cuts(call)));
      return [...(await checkCutDropCounters(call, cuts(call))), ...seen];
    },

    remains: (call) => checkCutDropCounters(call, cuts(call)),
  });
}

function checkCutDropCounters(call: FaultCall, cuts: readonly LinkCut[]): Promise<readonly Evidence[]> {
  return Promise.all(
    cutRulesByHost(call, cuts).map(({ host, senders, dropsToObserver: losesObserver }) =>
      checkDropCounters(call, host, [
        ...(losesObserver ? (['out'] as const) : []),
        ...(senders.length > 0 ? (['in'] as const) : []),
      ]),
    ),
  );
}

const TEST_IPTABLES_MATCHES =
  'iptables -t mangle -A INPUT -m mac --mac-source 02:00:00:00:00:01 -p tcp -m multiport --ports 1 -j DROP';

interface HostCutRules {
  readonly host: string;
  /** The hosts whose packets this host drops. */
  readonly senders: readonly string[];
  /** Whether this host drops its own packets to the observer. */
  readonly dropsToObserver: boolean;
}

/**
 * The observer gets no rules, so packets to the observer are dropped at the sender. That does not stop gratuitous ARP: a new VIP holder
 * that is cut off from the observer can still attract the observer's traffic. isolate-host does not have this gap.
 */
function cutRulesByHost({ topology }: FaultPlan, cuts: readonly LinkCut[]): readonly HostCutRules[] {
  const observer = topology.observer.name;
  const hosts = new Set(cuts.map(({ from, to }) => (to === observer ? from : to)));
  return [...hosts].map((host) => ({
    host,
    senders: cuts.filter(({ to }) => to === host).map(({ from }) => from),
    dropsToObserver: cuts.some(({ from, to }) => from === host && to === observer),
  }));
}

function cutScriptsForHost(
  { id, topology }: FaultPlan & { readonly id: string },
  { host, senders, dropsToObserver: losesObserver }: HostCutRules,
  only: string | undefined,
): HostFaultScripts {
  const addresses = senders.map((sender) => hostAddress(topology, sender));
  const suffix = only === undefined ? '' : ` ${only}`;
  const { observer } = topology;
  const drops: readonly DropRule[] = [
    ...(losesObserver ? [{ way: 'out', match: `-d ${observer.address}${suffix}` } as const] : []),
    ...addresses.flatMap((address) => [
      { way: 'in', match: `$(from_link ${address})${suffix}` } as const,
      { way: 'in', match: `-s ${address}${suffix}` } as const,
    ]),
  ];
  const arpDrops = addresses.map((address): DropRule => ({
    way: 'in',
    match: `$(arp_from_link ${address})`,
  }));
  const arp = only === undefined && arpDrops.length > 0 ? [addArpDropRulesScript(id, arpDrops)] : [];
  const peers = senders.map((name, index) => ({ name, address: addresses[index] ?? '' }));
  return {
    host,
    // The pings fill the ARP cache: the rules need the MAC addresses of the senders, which cannot be resolved after the cut.
    ready: pingHostsScript(peers),
    inject: [FIND_SSH_CONNECTION, MAC_MATCH_SHELL_FUNCTIONS, ...arp, addDropRulesScript(id, drops)].join(
      '\n',
    ),
    undo: independentSteps(removeDropRulesScript(id), removeArpDropRulesScript(id)),
    trial: testChainRemovalScript(id),
  };
}

/** Pings from the sending end of every cut, and expects no replies. A ping fails no matter which direction is cut. */
export async function checkPingsAcrossCuts(
  call: FaultCall,
  cuts: readonly LinkCut[],
): Promise<readonly Evidence[]> {
  const senders = await runningHosts(call, [...new Set(cuts.map(({ from }) => from))]);
  return Promise.all(
    senders.map((host) =>
      checkNoPingReplies(
        call,
        host,
        cuts.filter(({ from }) => from === host).map(({ to }) => to),
      ),
    ),
  );
}

// Helpers for faults that cut links between hosts, one direction at a time. The receiver drops the packets, for two reasons. It recognises
// the sender by its MAC address, whatever IP address the sender uses. It can also drop the sender's gratuitous ARP, which no rule on the
// sender would stop.
import { hasVipHolder } from '../../domain/facts.ts';
import type { Evidence, FaultEffect } from '../../record/events.ts';
import type { Fault, FaultCall, FaultPlan, HostAction, Parameter } from '../fault.ts';
import { onHosts } from '../undo/on-host.ts';
import { independently } from '../undo/own-undo.ts';
import { checkDropCounters, checkNoAnswers, pingEach, refusalOf, runningHosts } from './network-evidence.ts';
import { addressOf, ownTargets } from './network-hosts.ts';
import {
  clearArpDrops,
  clearDrops,
  type Drop,
  layArpDrops,
  layDrops,
  RULE_FUNCTIONS,
  REQUIRE_ARP_TABLES,
  tryClearing,
  type Way,
} from './network-rules.ts';
import { FIND_OWN_CONNECTION } from './own-connection.ts';

/** A one-way cut: packets from the host `from` do not reach the host `to`. */
export interface Cut {
  readonly from: string;
  readonly to: string;
}

export const DIRECTION_PARAMETER: Parameter = {
  summary: 'traffic to drop, as seen from the target: outgoing (out), incoming (in) or both',
  default: 'both',
  values: ['both', 'out', 'in'],
};

export function waysOf({ params }: FaultPlan): readonly Way[] {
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
): readonly Cut[] {
  const out = some.flatMap((from) => others.filter((to) => to !== from).map((to) => ({ from, to })));
  const back = out.map(({ from, to }) => ({ from: to, to: from }));
  const cuts = [...(direction === 'in' ? [] : out), ...(direction === 'out' ? [] : back)];
  return [...new Map(cuts.map((cut) => [`${cut.from} ${cut.to}`, cut])).values()];
}

export function cutsInEffect(cuts: readonly Cut[]): FaultEffect {
  return { cuts: cuts.map((cut) => ({ ...cut, traffic: 'all' })) };
}

type CutFault<Name extends string, ParameterName extends string> = Pick<
  Fault<Name, ParameterName>,
  'name' | 'summary' | 'parameters'
> & {
  /**
   * Returns the links that the fault cuts. Has no side effects.
   * @throws UsageError for invalid parameters
   */
  readonly cuts: (plan: FaultPlan) => readonly Cut[];
  /** Returns iptables matches that restrict which packets are dropped. By default, all packets are dropped. */
  readonly only?: (plan: FaultPlan) => string | undefined;
  /** By default, the effect is derived from the cuts. */
  readonly effect?: (plan: FaultPlan) => FaultEffect;
  /** Collects evidence in addition to the drop counters. By default, the hosts ping each other across the cuts. */
  readonly witnesses?: (call: FaultCall) => Promise<readonly Evidence[]> | undefined;
};

export function cutFault<Name extends string, ParameterName extends string>({
  cuts,
  only,
  ...fault
}: CutFault<Name, ParameterName>): Fault<Name, ParameterName> {
  return onHosts({
    ...fault,
    effect: (plan) => {
      ownTargets(plan);
      return fault.effect?.(plan) ?? cutsInEffect(cuts(plan));
    },
    unavailable: (call) => {
      const hosts = rulesFor(call, cuts(call)).map(({ host }) => host);
      const arp = only?.(call) === undefined && hasVipHolder(call.topology) ? REQUIRE_ARP_TABLES : '';
      return refusalOf(call, hosts, { look: '', attempt: `${REHEARSAL}\n${arp}` });
    },
    scripts: (plan) => rulesFor(plan, cuts(plan)).map((rules) => scriptsFor(plan, rules, only?.(plan))),
    evidence: async (call) => {
      const seen = await (fault.witnesses?.(call) ?? pingsAlong(call, cuts(call)));
      return [...(await checkCounters(call, cuts(call))), ...seen];
    },

    remains: (call) => checkCounters(call, cuts(call)),
  });
}

function checkCounters(call: FaultCall, cuts: readonly Cut[]): Promise<readonly Evidence[]> {
  return Promise.all(
    rulesFor(call, cuts).map(({ host, senders, losesObserver }) =>
      checkDropCounters(call, host, [
        ...(losesObserver ? (['out'] as const) : []),
        ...(senders.length > 0 ? (['in'] as const) : []),
      ]),
    ),
  );
}

const REHEARSAL =
  'iptables -t mangle -A INPUT -m mac --mac-source 02:00:00:00:00:01 -p tcp -m multiport --ports 1 -j DROP';

interface HostRules {
  readonly host: string;
  /** The hosts whose packets this host drops. */
  readonly senders: readonly string[];
  /** Whether this host drops its own packets to the observer. */
  readonly losesObserver: boolean;
}

/**
 * The observer gets no rules, so packets to the observer are dropped at the sender. That does not stop gratuitous ARP: a new VIP holder
 * that is cut off from the observer can still attract the observer's traffic. isolate-host does not have this gap.
 */
function rulesFor({ topology }: FaultPlan, cuts: readonly Cut[]): readonly HostRules[] {
  const observer = topology.observer.name;
  const hosts = new Set(cuts.map(({ from, to }) => (to === observer ? from : to)));
  return [...hosts].map((host) => ({
    host,
    senders: cuts.filter(({ to }) => to === host).map(({ from }) => from),
    losesObserver: cuts.some(({ from, to }) => from === host && to === observer),
  }));
}

function scriptsFor(
  { id, topology }: FaultPlan & { readonly id: string },
  { host, senders, losesObserver }: HostRules,
  only: string | undefined,
): HostAction {
  const addresses = senders.map((sender) => addressOf(topology, sender));
  const suffix = only === undefined ? '' : ` ${only}`;
  const { observer } = topology;
  const drops: readonly Drop[] = [
    ...(losesObserver ? [{ way: 'out', match: `-d ${observer.address}${suffix}` } as const] : []),
    ...addresses.flatMap((address) => [
      { way: 'in', match: `$(from_link ${address})${suffix}` } as const,
      { way: 'in', match: `-s ${address}${suffix}` } as const,
    ]),
  ];
  const arpDrops = addresses.map((address): Drop => ({ way: 'in', match: `$(arp_from_link ${address})` }));
  const arp = only === undefined && arpDrops.length > 0 ? [layArpDrops(id, arpDrops)] : [];
  const peers = senders.map((name, index) => ({ name, address: addresses[index] ?? '' }));
  return {
    host,
    // The pings fill the ARP cache: the rules need the MAC addresses of the senders, which cannot be resolved after the cut.
    ready: pingEach(peers),
    inject: [FIND_OWN_CONNECTION, RULE_FUNCTIONS, ...arp, layDrops(id, drops)].join('\n'),
    undo: independently(clearDrops(id), clearArpDrops(id)),
    trial: tryClearing(id),
  };
}

/** Pings from the sending end of every cut, and expects no replies. A ping fails no matter which direction is cut. */
export async function pingsAlong(call: FaultCall, cuts: readonly Cut[]): Promise<readonly Evidence[]> {
  const senders = await runningHosts(call, [...new Set(cuts.map(({ from }) => from))]);
  return Promise.all(
    senders.map((host) =>
      checkNoAnswers(
        call,
        host,
        cuts.filter(({ from }) => from === host).map(({ to }) => to),
      ),
    ),
  );
}

// Limits for outcomes that the model cannot predict: what may fail, may not fail for any length of time.
import { hostsWithRole } from '../domain/description.ts';
import { hasVipHolder } from '../domain/facts.ts';
import { advertMs, TAKEOVER_ALLOWANCE_MS, type VrrpInstance } from '../domain/vrrp.ts';
import type { FaultEffect } from '../record/events.ts';
import { slowest, sumOf, term, type Terms } from './budget.ts';
import { answersOfHolders, type ControlPlane, electionWithin, type Outcome } from './control-plane.ts';

export interface WorstCase {
  /**
   * lost host: that outage, at any time of the fault. two holders: that outage whenever clients change between them. unknown: clients must
   * be served again within this time.
   */
  readonly kind: 'lost host' | 'two holders' | 'unknown';
  readonly ms: number;
  readonly terms: Terms;
  readonly because: string;
}

export function worstCase(kind: WorstCase['kind'], terms: Terms, because: string): WorstCase {
  return { kind, ms: sumOf(terms), terms, because };
}

interface Bounded extends Outcome {
  readonly atWorst?: WorstCase | undefined;
}

/**
 * For an endpoint whose timers are unknown. Slow load balancers give up a server after three checks of 30 s. It ends before the default of
 * --abort-when, so that the scenario fails instead of being aborted.
 */
export const GENEROUS = term('default for an unknown time', 100_000);

/** The longest outage that is allowed; undefined without a limit. */
export function limitOf({ works, transitionMs, atWorst }: Bounded): number | undefined {
  return works === true ? transitionMs : atWorst?.ms;
}

export function limitTermsOf({ works, terms, atWorst }: Bounded): Terms | undefined {
  return works === true ? terms : atWorst?.terms;
}

/** While the VIP passes between two hosts that both serve, both have it until one hears the other (RFC 5798, section 6.4.3); at least a second. */
export function handoverTerms(instances: readonly VrrpInstance[]): Terms {
  return [
    ...term('advert interval', Math.max(1_000, ...instances.map(advertMs))),
    ...term('takeover allowance', TAKEOVER_ALLOWANCE_MS),
  ];
}

/** @returns undefined if one of them has no limit */
export function worstOfLosses(losses: readonly Bounded[]): WorstCase | undefined {
  const limits = losses.map(limitTermsOf).filter((terms) => terms !== undefined);
  if (limits.length === 0 || limits.length < losses.length) return undefined;
  return worstCase('lost host', slowest(...limits), 'the host is at worst lost');
}

/** As long as an apiserver works, the endpoint has to lead clients there. */
export function worstCaseOfApi(
  { works, terms }: Outcome,
  planes: readonly ControlPlane[],
  effects: readonly FaultEffect[],
): { readonly atWorst?: WorstCase; readonly isAvoidable?: true } {
  const [plane] = planes;
  if (works === true || !plane || !planes.every(hasWorkingApiserver)) return {};
  if (works === false) {
    return plane.topology.hosts.some(({ name }) => concernsOnly(name, effects)) ? { isAvoidable: true } : {};
  }
  const reached = planes.flatMap((one) =>
    hasVipHolder(one.topology)
      ? one.vip.map(({ holders }) => answersOfHolders(one, holders, one.serves))
      : [],
  );
  if (!reached.some((answers) => answers.length > 1)) {
    const because = 'it is unknown when the endpoint notices the fault';
    return { atWorst: worstCase('unknown', GENEROUS, because) };
  }
  // Nothing keeps clients from a holder that cannot serve them.
  if (reached.flat().some((answer) => answer !== true)) return {};
  const change = slowest(handoverTerms(plane.instances), electionWithin(plane) > 0 ? terms : []);
  return { atWorst: worstCase('two holders', change, 'both holders serve clients') };
}

function hasWorkingApiserver({ topology, damage, quorum, serves }: ControlPlane): boolean {
  const works = (host: string): boolean =>
    serves(host) === true && damage.linked(topology.observer.name, host);
  return (
    quorum.state === 'kept' &&
    !damage.refusesWrites &&
    hostsWithRole(topology, 'master').some(({ name }) => works(name))
  );
}

function concernsOnly(host: string, effects: readonly FaultEffect[]): boolean {
  return effects.every(
    ({ hostsDown = [], hostsFrozen = [], processesDown = [], cuts = [] }) =>
      [...hostsDown, ...hostsFrozen, ...processesDown.map((one) => one.host)].every((one) => one === host) &&
      cuts.every(({ from, to }) => from === host || to === host),
  );
}

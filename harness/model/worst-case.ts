// Limits for outcomes that the model cannot predict. A capability that may fail must still not fail for an unlimited time.
import { hostsWithRole } from '../domain/description.ts';
import { hasVipHolder } from '../domain/facts.ts';
import { advertIntervalMs, TAKEOVER_ALLOWANCE_MS, type VrrpInstance } from '../domain/vrrp.ts';
import type { FaultEffect } from '../record/events.ts';
import { slowestTerms, sumOfTermsMs, limitTerm, type TimeLimitTerms } from './time-limit.ts';
import {
  answersOfReachableHolders,
  type ControlPlaneState,
  maxDatastoreElectionMs,
  type CapabilityOutcome,
} from './control-plane.ts';

export interface WorstCaseLimit {
  /**
   * What the limit applies to:
   * - lost host: the outage that the loss of a host would cause, at any time during the fault
   * - two holders: the outage each time that clients switch between two VIP holders
   * - unknown: the time within which clients must be served again
   */
  readonly kind: 'lost host' | 'two holders' | 'unknown';
  readonly ms: number;
  readonly terms: TimeLimitTerms;
  readonly because: string;
}

export function createWorstCaseLimit(
  kind: WorstCaseLimit['kind'],
  terms: TimeLimitTerms,
  because: string,
): WorstCaseLimit {
  return { kind, ms: sumOfTermsMs(terms), terms, because };
}

interface OutcomeWithWorstCase extends CapabilityOutcome {
  readonly atWorst?: WorstCaseLimit | undefined;
}

/**
 * The limit for an endpoint whose timers are unknown. Slow load balancers drop a server after three checks of 30 s. The limit is below the
 * default of --abort-when, so that the scenario fails instead of being aborted.
 */
export const FALLBACK_LIMIT_TERMS = limitTerm('default for an unknown time', 100_000);

/** Returns the longest allowed outage, or undefined if there is no limit. */
export function allowedOutageMs({ works, transitionMs, atWorst }: OutcomeWithWorstCase): number | undefined {
  return works === true ? transitionMs : atWorst?.ms;
}

export function allowedOutageTerms({
  works,
  terms,
  atWorst,
}: OutcomeWithWorstCase): TimeLimitTerms | undefined {
  return works === true ? terms : atWorst?.terms;
}

/**
 * While the VIP passes between two hosts that both serve, both hold it until one receives the other's advert (RFC 5798, section 6.4.3). The
 * model allows at least one second for that.
 */
export function vipHandoverTerms(instances: readonly VrrpInstance[]): TimeLimitTerms {
  return [
    ...limitTerm('advert interval', Math.max(1_000, ...instances.map(advertIntervalMs))),
    ...limitTerm('takeover allowance', TAKEOVER_ALLOWANCE_MS),
  ];
}

/** Returns the longest limit among these outcomes, or undefined if any of them has no limit. */
export function worstLimitOfHostLosses(losses: readonly OutcomeWithWorstCase[]): WorstCaseLimit | undefined {
  const limits = losses.map(allowedOutageTerms).filter((terms) => terms !== undefined);
  if (limits.length === 0 || limits.length < losses.length) return undefined;
  return createWorstCaseLimit('lost host', slowestTerms(...limits), 'the host is at worst lost');
}

/** Finds a limit for an API outcome that is uncertain. As long as one apiserver works, the endpoint has to lead clients to it. */
export function apiWorstCaseLimit(
  { works, terms }: CapabilityOutcome,
  planes: readonly ControlPlaneState[],
  effects: readonly FaultEffect[],
): { readonly atWorst?: WorstCaseLimit; readonly isAvoidable?: true } {
  const [plane] = planes;
  if (works === true || !plane || !planes.every(hasWorkingApiserver)) return {};
  if (works === false) {
    return plane.topology.hosts.some(({ name }) => affectsOnlyHost(name, effects))
      ? { isAvoidable: true }
      : {};
  }
  const reached = planes.flatMap((one) =>
    hasVipHolder(one.topology)
      ? one.vip.map(({ holders }) => answersOfReachableHolders(one, holders, one.serves))
      : [],
  );
  if (!reached.some((answers) => answers.length > 1)) {
    const because = 'it is unknown when the endpoint notices the fault';
    return { atWorst: createWorstCaseLimit('unknown', FALLBACK_LIMIT_TERMS, because) };
  }
  // There is no limit if one of the holders cannot serve, because nothing keeps clients away from that holder.
  if (reached.flat().some((answer) => answer !== true)) return {};
  const change = slowestTerms(
    vipHandoverTerms(plane.instances),
    maxDatastoreElectionMs(plane) > 0 ? terms : [],
  );
  return { atWorst: createWorstCaseLimit('two holders', change, 'both holders serve clients') };
}

function hasWorkingApiserver({ topology, damage, quorum, serves }: ControlPlaneState): boolean {
  const works = (host: string): boolean =>
    serves(host) === true && damage.linked(topology.observer.name, host);
  return (
    quorum.state === 'kept' &&
    !damage.refusesWrites &&
    hostsWithRole(topology, 'master').some(({ name }) => works(name))
  );
}

function affectsOnlyHost(host: string, effects: readonly FaultEffect[]): boolean {
  return effects.every(
    ({ hostsDown = [], hostsFrozen = [], processesDown = [], cuts = [] }) =>
      [...hostsDown, ...hostsFrozen, ...processesDown.map((one) => one.host)].every((one) => one === host) &&
      cuts.every(({ from, to }) => from === host || to === host),
  );
}

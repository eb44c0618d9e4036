// Finds outage limits for faults whose effect the model cannot predict. A host that is slow, frozen or partly disconnected must not cost
// clients more than the loss of that host would.
import { type Description, hostsWithRole } from '../domain/description.ts';
import type { SnapshotWithDesign } from '../domain/snapshot.ts';
import type { FaultEffect } from '../record/events.ts';
import { slowestTerms, type TimeLimitTerms } from './time-limit.ts';
import { membersCutFromLeader } from './cut-from-etcd.ts';
import type { CapabilityPrediction } from './prediction.ts';
import { allowedOutageMs, createWorstCaseLimit, worstLimitOfHostLosses } from './worst-case.ts';

type FaultEffectList = readonly FaultEffect[];

/** Matches the capabilities that clients use: the API, Services and DNS. */
const CLIENT_CAPABILITY_PATTERN = /^(api|service|dns)\b/;

/**
 * Returns the predictions for the effects, and adds a worst-case limit to each prediction that is uncertain.
 * @param predict must return the same capabilities in the same order for any effects
 */
export function predictWithWorstCaseLimits(
  effects: FaultEffectList,
  snapshot: SnapshotWithDesign,
  predict: (some: FaultEffectList) => readonly CapabilityPrediction[],
): readonly CapabilityPrediction[] {
  const { design, holder } = snapshot;
  const impairedPredictions = variantsWithImpairedHostsLost(effects, snapshot).map(predict);
  let unreliablePredictions: readonly (readonly CapabilityPrediction[])[] | undefined;
  return predict(effects).map((one, index) => {
    if (one.works !== undefined) return one;
    const own = (all: readonly (readonly CapabilityPrediction[])[]): CapabilityPrediction[] =>
      all.flatMap((each) => each[index] ?? []);
    // Try the tighter limit first, which treats impaired hosts as lost and leaves all other effects unchanged.
    const tight =
      impairedPredictions.length === 0 ? one : withLimitFromHostLosses(own(impairedPredictions), one);
    if (tight.atWorst || !CLIENT_CAPABILITY_PATTERN.test(one.capability)) return tight;
    unreliablePredictions ??= variantsWithUnreliableHostsLost(effects, design, holder).map(predict);
    return { ...tight, ...widestWorstCaseLimit(own(unreliablePredictions), one.terms) };
  });
}

/**
 * Returns variants of the effects in which the impaired hosts are switched off, or their apiservers hang. Further variants pause each etcd
 * member that a cut of the peer port separates from the leader (test/fixtures/runs/cases/holder-cut-from-etcd-leader.jsonl.gz). The list is
 * empty if no host is impaired.
 */
function variantsWithImpairedHostsLost(
  effects: FaultEffectList,
  snapshot: SnapshotWithDesign,
): readonly FaultEffectList[] {
  const hosts = effects.flatMap(({ impaired = [] }) => impaired.map(({ host }) => host));
  if (hosts.length === 0) return [];
  const others = effects.map((effect) => ({ ...effect, impaired: [] }));
  const members = effects.some(({ portCuts }) => portCuts) ? membersCutFromLeader(snapshot, effects) : [];
  const leaderless = members.map((host): FaultEffect => ({
    processesDown: [{ host, process: 'etcd', how: 'paused' }],
  }));
  return [{ hostsDown: hosts }, hungApiserversEffect(hosts), ...leaderless].map((loss) => [...others, loss]);
}

function withLimitFromHostLosses(
  losses: readonly CapabilityPrediction[],
  one: CapabilityPrediction,
): CapabilityPrediction {
  const lost = losses.filter(({ isAvoidable }) => !isAvoidable);
  const fatal = lost.find((loss) => allowedOutageMs(loss) === undefined);
  const because = fatal ? `the host may be as bad as a lost one, and then ${fatal.because}` : one.because;
  return { ...one, because, atWorst: worstLimitOfHostLosses(lost) };
}

/**
 * Returns three predictable variants of the effects. The first is the worst case: every unreliable host is off, and nothing restarts. In
 * the second, the apiservers of those hosts hang. In the third, the VIP holder's apiserver hangs, because an unreliable host can take the
 * VIP from it.
 */
function variantsWithUnreliableHostsLost(
  effects: FaultEffectList,
  design: Description,
  holder: string | undefined,
): readonly FaultEffectList[] {
  const certain = effects.map(({ hostsDown = [], processesDown = [], etcdRefusesWrites }): FaultEffect => ({
    hostsDown,
    processesDown: processesDown.map(({ host, process, how = 'killed' }) => ({ host, process, how })),
    ...(etcdRefusesWrites && { etcdRefusesWrites }),
  }));
  const hosts = unreliableHosts(effects, design);
  return [
    { hostsDown: hosts },
    hungApiserversEffect(hosts),
    hungApiserversEffect(holder === undefined ? [] : [holder]),
  ].map((loss) => [...certain, loss]);
}

/**
 * @param transition the transition of the actual faults, which the limit must cover too. For example, the check on a holder that receives
 * no packets fails only after its apiserver has noticed the loss of etcd (test/fixtures/runs/cases/deaf-holder.jsonl.gz).
 */
function widestWorstCaseLimit(
  losses: readonly CapabilityPrediction[],
  transition: TimeLimitTerms,
): Pick<CapabilityPrediction, 'atWorst' | 'mayBeLost'> {
  const [worst] = losses;
  if (worst?.works === false && !worst.isAvoidable) return { mayBeLost: worst.because };
  if (!worst || allowedOutageMs(worst) === undefined) return {};
  const atWorst = worstLimitOfHostLosses(losses.filter((loss) => allowedOutageMs(loss) !== undefined));
  return {
    atWorst:
      atWorst && createWorstCaseLimit(atWorst.kind, slowestTerms(atWorst.terms, transition), atWorst.because),
  };
}

function hungApiserversEffect(hosts: readonly string[]): FaultEffect {
  return { processesDown: hosts.map((host) => ({ host, process: 'kube-apiserver', how: 'paused' })) };
}

/** Returns the hosts that are frozen, are impaired or restart their pods, plus a small set of hosts that covers one end of every cut. */
function unreliableHosts(effects: readonly FaultEffect[], design: Description): readonly string[] {
  const hosts = effects.flatMap(({ hostsFrozen = [], impaired = [], podsRestart = [] }) => [
    ...hostsFrozen,
    ...podsRestart,
    ...impaired.map(({ host }) => host),
  ]);
  const down = effects.flatMap(({ hostsDown = [] }) => hostsDown);
  const members = hostsWithRole(design, 'etcd').map(({ name }) => name);
  let cuts = effects.flatMap((effect) => effect.cuts ?? []).map(({ from, to }) => [from, to]);
  for (;;) {
    cuts = cuts.filter((ends) => !ends.some((end) => hosts.includes(end) || down.includes(end)));
    // If either end of a cut will do, prefer the host without an etcd member, so that the variant does not cost the quorum needlessly.
    const weight = (host: string): number =>
      cuts.filter((ends) => ends.includes(host)).length - (members.includes(host) ? 0.5 : 0);
    const [next] = design.hosts.map(({ name }) => name).toSorted((one, other) => weight(other) - weight(one));
    if (next === undefined || weight(next) <= 0) return hosts;
    hosts.push(next);
  }
}

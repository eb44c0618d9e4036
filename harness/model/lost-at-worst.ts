// Finds outage limits for faults whose effect the model cannot predict. A host that is slow, frozen or partly disconnected must not cost
// clients more than the loss of that host would.
import { type Description, hostsWithRole } from '../domain/description.ts';
import type { DescribedSnapshot } from '../domain/snapshot.ts';
import type { FaultEffect } from '../record/events.ts';
import { slowest, type Terms } from './budget.ts';
import { membersCutFromLeader } from './cut-from-etcd.ts';
import type { Prediction } from './prediction.ts';
import { limitOf, worstCase, worstOfLosses } from './worst-case.ts';

type Faults = readonly FaultEffect[];

/** Matches the capabilities that clients use: the API, Services and DNS. */
const OF_CLIENTS = /^(api|service|dns)\b/;

/**
 * Returns the predictions for the effects, and adds a worst-case limit to each prediction that is uncertain.
 * @param predict must return the same capabilities in the same order for any effects
 */
export function withLimitsAtWorst(
  effects: Faults,
  snapshot: DescribedSnapshot,
  predict: (some: Faults) => readonly Prediction[],
): readonly Prediction[] {
  const { design, holder } = snapshot;
  const ofImpaired = impairedAsLost(effects, snapshot).map(predict);
  let ofDoubtful: readonly (readonly Prediction[])[] | undefined;
  return predict(effects).map((one, index) => {
    if (one.works !== undefined) return one;
    const own = (all: readonly (readonly Prediction[])[]): Prediction[] =>
      all.flatMap((each) => each[index] ?? []);
    // Try the tighter limit first, which treats impaired hosts as lost and leaves all other effects unchanged.
    const tight = ofImpaired.length === 0 ? one : limitedBy(own(ofImpaired), one);
    if (tight.atWorst || !OF_CLIENTS.test(one.capability)) return tight;
    ofDoubtful ??= doubtfulAsLost(effects, design, holder).map(predict);
    return { ...tight, ...widestLimit(own(ofDoubtful), one.terms) };
  });
}

/**
 * Returns variants of the effects in which the impaired hosts are switched off, or their apiservers hang. Further variants pause each etcd
 * member that a cut of the peer port separates from the leader (test/fixtures/runs/cases/holder-cut-from-etcd-leader.jsonl.gz). The list is
 * empty if no host is impaired.
 */
function impairedAsLost(effects: Faults, snapshot: DescribedSnapshot): readonly Faults[] {
  const hosts = effects.flatMap(({ impaired = [] }) => impaired.map(({ host }) => host));
  if (hosts.length === 0) return [];
  const others = effects.map((effect) => ({ ...effect, impaired: [] }));
  const members = effects.some(({ portCuts }) => portCuts) ? membersCutFromLeader(snapshot, effects) : [];
  const leaderless = members.map((host): FaultEffect => ({
    processesDown: [{ host, process: 'etcd', how: 'paused' }],
  }));
  return [{ hostsDown: hosts }, hung(hosts), ...leaderless].map((loss) => [...others, loss]);
}

function limitedBy(losses: readonly Prediction[], one: Prediction): Prediction {
  const lost = losses.filter(({ isAvoidable }) => !isAvoidable);
  const fatal = lost.find((loss) => limitOf(loss) === undefined);
  const because = fatal ? `the host may be as bad as a lost one, and then ${fatal.because}` : one.because;
  return { ...one, because, atWorst: worstOfLosses(lost) };
}

/**
 * Returns three predictable variants of the effects. The first is the worst case: every unreliable host is off, and nothing restarts. In
 * the second, the apiservers of those hosts hang. In the third, the VIP holder's apiserver hangs, because an unreliable host can take the
 * VIP from it.
 */
function doubtfulAsLost(effects: Faults, design: Description, holder: string | undefined): readonly Faults[] {
  const certain = effects.map(({ hostsDown = [], processesDown = [], etcdRefusesWrites }): FaultEffect => ({
    hostsDown,
    processesDown: processesDown.map(({ host, process, how = 'killed' }) => ({ host, process, how })),
    ...(etcdRefusesWrites && { etcdRefusesWrites }),
  }));
  const hosts = doubtfulHosts(effects, design);
  return [{ hostsDown: hosts }, hung(hosts), hung(holder === undefined ? [] : [holder])].map((loss) => [
    ...certain,
    loss,
  ]);
}

/**
 * @param transition the transition of the actual faults, which the limit must cover too. For example, the check on a holder that receives
 * no packets fails only after its apiserver has noticed the loss of etcd (test/fixtures/runs/cases/deaf-holder.jsonl.gz).
 */
function widestLimit(
  losses: readonly Prediction[],
  transition: Terms,
): Pick<Prediction, 'atWorst' | 'mayBeLost'> {
  const [worst] = losses;
  if (worst?.works === false && !worst.isAvoidable) return { mayBeLost: worst.because };
  if (!worst || limitOf(worst) === undefined) return {};
  const atWorst = worstOfLosses(losses.filter((loss) => limitOf(loss) !== undefined));
  return { atWorst: atWorst && worstCase(atWorst.kind, slowest(atWorst.terms, transition), atWorst.because) };
}

function hung(hosts: readonly string[]): FaultEffect {
  return { processesDown: hosts.map((host) => ({ host, process: 'kube-apiserver', how: 'paused' })) };
}

/** Returns the hosts that are frozen, are impaired or restart their pods, plus a small set of hosts that covers one end of every cut. */
function doubtfulHosts(effects: readonly FaultEffect[], design: Description): readonly string[] {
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

// The limit for clients under faults that the model cannot predict: a host that is slow, frozen, deaf, mute or half connected is at
// worst lost.
import { type Description, hostsWithRole } from '../domain/description.ts';
import type { DescribedSnapshot } from '../domain/snapshot.ts';
import type { FaultEffect } from '../record/events.ts';
import { slowest, type Terms } from './budget.ts';
import { membersCutFromLeader } from './cut-from-etcd.ts';
import type { Prediction } from './prediction.ts';
import { limitOf, worstCase, worstOfLosses } from './worst-case.ts';

type Faults = readonly FaultEffect[];

/** Capabilities that clients use: the API, and Services. */
const OF_CLIENTS = /^(api|service|dns)\b/;

/**
 * The predictions for some faults, with a limit for those whose outcome is open.
 * @param predict gives the same capabilities in the same order, whatever the faults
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
    // The tighter limit comes first: an impaired host is a lost one, and all else stays as it is.
    const tight = ofImpaired.length === 0 ? one : limitedBy(own(ofImpaired), one);
    if (tight.atWorst || !OF_CLIENTS.test(one.capability)) return tight;
    ofDoubtful ??= doubtfulAsLost(effects, design, holder).map(predict);
    return { ...tight, ...widestLimit(own(ofDoubtful), one.terms) };
  });
}

/**
 * With each impaired host switched off, and with its apiserver hung. A cut of etcd's peer port can also take the member at the other end of
 * the link (test/fixtures/runs/cases/holder-cut-from-etcd-leader.jsonl.gz). Empty if no host is impaired.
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
 * Certain faults to compare with. The first is the worst that the effects can mean: every doubtful host is off, and nothing comes back. The
 * others add what a host costs that hangs, and the holder of the VIP, which a doubtful host can take.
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
 * @param transition of the faults themselves: a deaf holder's check fails only once its apiserver has noticed the loss of etcd
 * (test/fixtures/runs/cases/deaf-holder.jsonl.gz)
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

/** Those that are frozen, impaired or lose their pods, and few hosts that every cut has as one of its ends. */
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
    // If either end of a cut will do, the quorum is not blamed.
    const weight = (host: string): number =>
      cuts.filter((ends) => ends.includes(host)).length - (members.includes(host) ? 0.5 : 0);
    const [next] = design.hosts.map(({ name }) => name).toSorted((one, other) => weight(other) - weight(one));
    if (next === undefined || weight(next) <= 0) return hosts;
    hosts.push(next);
  }
}

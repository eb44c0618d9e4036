// The limit for clients under faults that the model cannot predict: a host that is frozen, deaf, mute or half connected is at worst lost.
import { type Description, hostsWithRole } from '../../model/description.ts';
import type { FaultEffect } from '../../record/events.ts';
import type { Prediction } from './prediction.ts';
import { limitOf, worstOfLosses } from './worst-case.ts';

/**
 * Certain faults to compare with. The first is the worst that the effects can mean: every doubtful host is off, and nothing comes back. The
 * others add what a host costs that hangs, and the holder of the VIP, which a doubtful host can take.
 */
export function lossesAtWorst(
  effects: readonly FaultEffect[],
  design: Description,
  holder: string | undefined,
): readonly (readonly FaultEffect[])[] {
  const certain = effects.map(({ hostsDown = [], processesDown = [], etcdRefusesWrites }): FaultEffect => ({
    hostsDown,
    processesDown: processesDown.map(({ host, process, how = 'killed' }) => ({ host, process, how })),
    ...(etcdRefusesWrites && { etcdRefusesWrites }),
  }));
  const hosts = doubtfulHosts(effects, design);
  const hung = (some: readonly string[]): FaultEffect => ({
    processesDown: some.map((host) => ({ host, process: 'kube-apiserver', how: 'paused' })),
  });
  return [{ hostsDown: hosts }, hung(hosts), hung(holder === undefined ? [] : [holder])].map((loss) => [
    ...certain,
    loss,
  ]);
}

/**
 * @param losses of one capability, under the faults from `lossesAtWorst`
 * @param transitionMs of the faults themselves: a deaf holder's check fails only once its apiserver has noticed the loss of etcd
 * (fixtures/runs/cases/deaf-holder.jsonl.gz)
 */
export function limitAtWorst(
  losses: readonly Prediction[],
  transitionMs: number,
): Pick<Prediction, 'atWorst' | 'mayBeLost'> {
  const [worst] = losses;
  if (worst?.works === false && !worst.isAvoidable) return { mayBeLost: worst.because };
  if (!worst || limitOf(worst) === undefined) return {};
  const atWorst = worstOfLosses(losses.filter((loss) => limitOf(loss) !== undefined));
  return { atWorst: atWorst && { ...atWorst, ms: Math.max(atWorst.ms, transitionMs) } };
}

/** Those that are frozen or impaired, and few hosts that every cut has as one of its ends. */
function doubtfulHosts(effects: readonly FaultEffect[], design: Description): readonly string[] {
  const hosts = effects.flatMap(({ hostsFrozen = [], impaired = [] }) => [
    ...hostsFrozen,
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

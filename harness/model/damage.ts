// The combined effect of faults: which hosts and processes run, and which hosts can reach each other.
import type { ProcessName } from '../domain/description.ts';
import type { FaultEffect } from '../record/events.ts';

type ProcessDown = NonNullable<FaultEffect['processesDown']>[number];

export interface Damage {
  /** The same, with this effect as well. */
  with(effect: FaultEffect): Damage;
  /** The same, with these processes stopped as well. */
  stopped(process: ProcessName, hosts: readonly string[]): Damage;
  /** The host has power and is not frozen. */
  runs(host: string): boolean;
  isFrozen(host: string): boolean;
  /** The host and the process both run. */
  runsProcess(host: string, process: ProcessName): boolean;
  /** How a fault took the process down, if one did. */
  lostProcess(host: string, process: ProcessName): ProcessDown | undefined;
  /** Whether packets arrive, regardless of what runs there. A host always hears itself. */
  hears(to: string, from: string, traffic: 'all' | 'vrrp'): boolean;
  /** Packets arrive in both directions. */
  linked(one: string, other: string): boolean;
  /** Why the host is unreliable, if it is. */
  impairment(host: string): string | undefined;
  /** Its pods may start again at any time. */
  restartsPods(host: string): boolean;
  /** etcd answers reads only. */
  readonly refusesWrites: boolean;
  /** The API rejects every new pod. */
  readonly refusesPods: boolean;
}

/**
 * Combines all effects.
 * @param unheard hosts that neither send nor receive adverts successfully, for any reason
 */
export function damageOf(effects: readonly FaultEffect[], unheard: readonly string[] = []): Damage {
  const down = new Set(effects.flatMap(({ hostsDown = [] }) => hostsDown));
  const frozen = new Set(effects.flatMap(({ hostsFrozen = [] }) => hostsFrozen));
  const processes = effects.flatMap(({ processesDown = [] }) => processesDown);
  const cuts = effects.flatMap((effect) => effect.cuts ?? []);
  const impaired = new Map(
    effects.flatMap((effect) => (effect.impaired ?? []).map(({ host, by }) => [host, by] as const)),
  );
  const runs = (host: string): boolean => !down.has(host) && !frozen.has(host);
  const lostProcess: Damage['lostProcess'] = (host, process) =>
    processes.find((lost) => lost.host === host && lost.process === process);
  const isCut: Damage['hears'] = (to, from, traffic) =>
    cuts.some(
      (cut) => cut.from === from && cut.to === to && (cut.traffic === 'all' || cut.traffic === traffic),
    );
  const hears: Damage['hears'] = (to, from, traffic) =>
    to === from ||
    (!isCut(to, from, traffic) && !(traffic === 'vrrp' && (unheard.includes(to) || unheard.includes(from))));
  return {
    with: (effect) => damageOf([...effects, effect], unheard),
    stopped: (process, hosts) => {
      const processesDown = hosts.map((host) => ({ host, process, how: 'stopped' as const }));
      return damageOf([...effects, { processesDown }], unheard);
    },
    runs,
    isFrozen: (host) => frozen.has(host) && !down.has(host),
    refusesWrites: effects.some(({ etcdRefusesWrites }) => etcdRefusesWrites),
    refusesPods: effects.some(({ podsRefused }) => podsRefused),
    runsProcess: (host, process) => runs(host) && lostProcess(host, process) === undefined,
    lostProcess,
    hears,
    linked: (one, other) => hears(one, other, 'all') && hears(other, one, 'all'),
    impairment: (host) => impaired.get(host),
    restartsPods: (host) => effects.some(({ podsRestart }) => podsRestart?.includes(host)),
  };
}

/** The hosts on which nothing runs: they are off or frozen. */
export function hostsAway({ hostsDown = [], hostsFrozen = [] }: FaultEffect = {}): readonly string[] {
  return [...hostsDown, ...hostsFrozen];
}

/** One without an effect does no damage. */
export function damageBy(...faults: readonly { readonly effect?: FaultEffect | undefined }[]): Damage {
  return damageOf(faults.flatMap(({ effect }) => effect ?? []));
}

/** Limits the number of combinations: above this, only "all back" and "all down" are considered. */
const MOST_UNDECIDED = 6;

/**
 * All states in which these effects may leave the cluster. Processes and hosts that restart by themselves are down in some
 * and back in others; the adverts of an impaired host arrive in some and not in others.
 */
export function possibleDamages(effects: readonly FaultEffect[]): Damage[] {
  const undecided = effects.flatMap((effect) => [
    ...(effect.processesDown ?? []).filter(({ comesBack }) => comesBack),
    ...(effect.hostsComeBack ?? []),
    ...(effect.impaired ?? []),
  ]);
  const impaired = effects.flatMap((effect) => effect.impaired ?? []);
  const all = undecided.length > MOST_UNDECIDED ? [[], undecided] : subsetsOf(undecided);
  return all.map((back) =>
    damageOf(
      effects.map(({ processesDown = [], hostsDown = [], hostsComeBack = [], ...effect }) => ({
        ...effect,
        processesDown: processesDown.filter((process) => !back.includes(process)),
        hostsDown: hostsDown.filter((host) => !(hostsComeBack.includes(host) && back.includes(host))),
      })),
      impaired.filter((one) => !back.includes(one)).map(({ host }) => host),
    ),
  );
}

/** Every subset, the empty one first. */
export function subsetsOf<T>(items: readonly T[]): T[][] {
  return items.reduce<T[][]>(
    (subsets, item) => [...subsets, ...subsets.map((subset) => [...subset, item])],
    [[]],
  );
}

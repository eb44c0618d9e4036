// The combined effect of faults: which hosts and processes run, and which hosts can reach each other.
import type { ProcessName } from '../domain/description.ts';
import type { FaultEffect } from '../record/events.ts';

type ProcessDown = NonNullable<FaultEffect['processesDown']>[number];

export interface ClusterDamage {
  /** Returns a copy of this damage with the effect added. */
  with(effect: FaultEffect): ClusterDamage;
  /** Returns a copy of this damage in which the process is also stopped on these hosts. */
  stopped(process: ProcessName, hosts: readonly string[]): ClusterDamage;
  /** Whether the host has power and is not frozen. */
  runs(host: string): boolean;
  isFrozen(host: string): boolean;
  /** Whether both the host and the process are running. */
  runsProcess(host: string, process: ProcessName): boolean;
  /** Returns how a fault took the process down, or undefined if no fault did. */
  lostProcess(host: string, process: ProcessName): ProcessDown | undefined;
  /** Whether packets from one host arrive at another, regardless of what runs there. A host's packets to itself always arrive. */
  hears(to: string, from: string, traffic: 'all' | 'vrrp'): boolean;
  /** Whether packets arrive in both directions between the two hosts. */
  linked(one: string, other: string): boolean;
  /** Returns the reason why the host is unreliable, or undefined if it is not impaired. */
  impairment(host: string): string | undefined;
  /** Whether the host's pods may restart at any time. */
  restartsPods(host: string): boolean;
  /** Whether etcd rejects all writes and serves only reads. */
  readonly refusesWrites: boolean;
  /** Whether the API rejects every new pod. */
  readonly refusesPods: boolean;
}

/**
 * Combines the effects of several faults.
 * @param hostsWithoutAdverts hosts whose VRRP adverts are lost in both directions, for whatever reason
 */
export function damageFromEffects(
  effects: readonly FaultEffect[],
  hostsWithoutAdverts: readonly string[] = [],
): ClusterDamage {
  const down = new Set(effects.flatMap(({ hostsDown = [] }) => hostsDown));
  const frozen = new Set(effects.flatMap(({ hostsFrozen = [] }) => hostsFrozen));
  const processes = effects.flatMap(({ processesDown = [] }) => processesDown);
  const cuts = effects.flatMap((effect) => effect.cuts ?? []);
  const impaired = new Map(
    effects.flatMap((effect) => (effect.impaired ?? []).map(({ host, by }) => [host, by] as const)),
  );
  const runs = (host: string): boolean => !down.has(host) && !frozen.has(host);
  const lostProcess: ClusterDamage['lostProcess'] = (host, process) =>
    processes.find((lost) => lost.host === host && lost.process === process);
  const isCut: ClusterDamage['hears'] = (to, from, traffic) =>
    cuts.some(
      (cut) => cut.from === from && cut.to === to && (cut.traffic === 'all' || cut.traffic === traffic),
    );
  const hears: ClusterDamage['hears'] = (to, from, traffic) =>
    to === from ||
    (!isCut(to, from, traffic) &&
      !(traffic === 'vrrp' && (hostsWithoutAdverts.includes(to) || hostsWithoutAdverts.includes(from))));
  return {
    with: (effect) => damageFromEffects([...effects, effect], hostsWithoutAdverts),
    stopped: (process, hosts) => {
      const processesDown = hosts.map((host) => ({ host, process, how: 'stopped' as const }));
      return damageFromEffects([...effects, { processesDown }], hostsWithoutAdverts);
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

/** Returns the hosts on which nothing runs, because they are off or frozen. */
export function hostsDownOrFrozen({ hostsDown = [], hostsFrozen = [] }: FaultEffect = {}): readonly string[] {
  return [...hostsDown, ...hostsFrozen];
}

/** Combines the effects of these faults. A fault without an effect does no damage. */
export function damageFromFaults(
  ...faults: readonly { readonly effect?: FaultEffect | undefined }[]
): ClusterDamage {
  return damageFromEffects(faults.flatMap(({ effect }) => effect ?? []));
}

/** This limits the number of combinations. With more uncertain parts, only "all are back" and "all are down" are considered. */
const MAX_UNCERTAIN_PARTS = 6;

/**
 * Returns all states in which these effects may leave the cluster. A process or host that restarts by itself is down in some states and
 * back in others. Likewise, the adverts of an impaired host arrive in only some states.
 */
export function possibleDamages(effects: readonly FaultEffect[]): ClusterDamage[] {
  const undecided = effects.flatMap((effect) => [
    ...(effect.processesDown ?? []).filter(({ comesBack }) => comesBack),
    ...(effect.hostsComeBack ?? []),
    ...(effect.impaired ?? []),
  ]);
  const impaired = effects.flatMap((effect) => effect.impaired ?? []);
  const all = undecided.length > MAX_UNCERTAIN_PARTS ? [[], undecided] : subsetsOf(undecided);
  return all.map((back) =>
    damageFromEffects(
      effects.map(({ processesDown = [], hostsDown = [], hostsComeBack = [], ...effect }) => ({
        ...effect,
        processesDown: processesDown.filter((process) => !back.includes(process)),
        hostsDown: hostsDown.filter((host) => !(hostsComeBack.includes(host) && back.includes(host))),
      })),
      impaired.filter((one) => !back.includes(one)).map(({ host }) => host),
    ),
  );
}

/** Returns every subset of the items, starting with the empty subset. */
export function subsetsOf<T>(items: readonly T[]): T[][] {
  return items.reduce<T[][]>(
    (subsets, item) => [...subsets, ...subsets.map((subset) => [...subset, item])],
    [[]],
  );
}

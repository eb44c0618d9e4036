// Simulates the faults of a scenario on the model, each in the state that the earlier faults leave. Where an election, the timing or a
// random target allows several outcomes, the simulation branches and follows all of them.
import { hostsDownOrFrozen } from '../../model/damage.ts';
import { hasVipHolder } from '../../domain/facts.ts';
import type { SnapshotWithDesign } from '../../domain/snapshot.ts';
import { unknownNameError } from '../../util/suggest.ts';
import { hostsForPods } from '../assumed-roles.ts';
import type { DeclaredFault } from '../declared-faults.ts';
import type { OrderedFaults, FaultOrderStep } from '../order.ts';
import { nodesOfPods } from '../pod-targets.ts';
import type { PlannedFault } from '../safety/refusals.ts';
import type { RandomSource, RoleLookup, Target } from '../targets.ts';
import { computeForAllChoices, type ChooseOption } from './alternatives.ts';
import { resolveFaultTargets, type FaultWithTargets, type UnresolvedFault } from './locate.ts';
import {
  type StateAfterFaults,
  type LeaderElectedProgram,
  possibleVipHolders,
  possibleLeaders,
} from './roles.ts';

const MAX_SIMULATION_BRANCHES = 1_000;

export interface SimulationStart {
  readonly snapshot: SnapshotWithDesign;
  /** Looks up which hosts have which roles before the first fault. */
  readonly who: RoleLookup;
  /** Whether `who` reads the running cluster. If not, the simulation assumes that any eligible host may be a leader. */
  readonly isLive: boolean;
  readonly random: RandomSource;
  /** The value of `--for`, which caps the waits in the order. */
  readonly durationMs?: number | undefined;
}

export interface SimulatedActiveFault {
  readonly name: string;
  readonly fault: PlannedFault;
  /** The VIP holder just before the injection. */
  readonly holder: string | undefined;
  readonly ageMs: number;
}

interface SimulationBranch {
  /** Whether this is the branch that the run most likely takes with this seed. */
  readonly isExpected: boolean;
  readonly standing: readonly SimulatedActiveFault[];
  /** Faults that were healed since the last steady state. */
  readonly recovering: readonly PlannedFault[];
  /** The hosts that hold the VIP. Undefined until the first fault is injected. */
  readonly holders?: readonly string[];
  /** The leaders that this branch has assumed so far, because a target referred to them. */
  readonly leaders: Readonly<Partial<Record<LeaderElectedProgram, string | undefined>>>;
  /** Set once a fault was healed, after which the leaders may differ from those at the start. */
  readonly hasHealed?: true;
}

/** One injection in one branch of the simulation, with the cluster's state just before the injection. */
export interface SimulatedInjection extends SimulationBranch {
  readonly located: FaultWithTargets | UnresolvedFault;
}

export interface SimulationResult {
  readonly moments: readonly SimulatedInjection[];
  /** This is false if there were too many branches to follow them all. */
  readonly isComplete: boolean;
}

/** @throws UsageError for an unknown fault, parameter or target */
export async function simulateFaultOrder(
  { faults, sameHost }: OrderedFaults,
  order: readonly FaultOrderStep[],
  start: SimulationStart,
): Promise<SimulationResult> {
  const moments: SimulatedInjection[] = [];
  let branches: readonly SimulationBranch[] = [
    { isExpected: true, standing: [], recovering: [], leaders: {} },
  ];
  let isComplete = true;
  for (const step of order) {
    if (step === 'steadyAgain') branches = branches.map((branch) => ({ ...branch, recovering: [] }));
    else if ('waitMs' in step)
      branches = branches.map((branch) =>
        branchAfterWait(branch, Math.min(step.waitMs, start.durationMs ?? Infinity)),
      );
    else {
      const name = 'heal' in step ? step.heal : step.inject;
      const declared = faults[name];
      if (!declared) throw unknownNameError('fault of this scenario', name, Object.keys(faults));
      if ('heal' in step) branches = branches.flatMap((branch) => branchesAfterHealing(branch, name, start));
      else {
        const found = await simulateInjectionInBranches(
          branches,
          { name, declared, on: step.on, draws: [] },
          start,
        );
        const possible = sameHost ? found.map(restrictToSameHost) : found;
        const next = possible.flatMap(branchesAfterInjection);
        moments.push(...possible);
        isComplete &&= found.length < MAX_SIMULATION_BRANCHES && next.length < MAX_SIMULATION_BRANCHES;
        branches = next.slice(0, MAX_SIMULATION_BRANCHES);
      }
    }
    branches = uniqueBranches(branches);
  }
  return { moments, isComplete };
}

interface InjectionToSimulate {
  readonly name: string;
  readonly declared: DeclaredFault;
  readonly on: Target | undefined;
  /** The random numbers that the run would draw for this injection. All branches share them. */
  readonly draws: number[];
}

async function simulateInjectionInBranches(
  branches: readonly SimulationBranch[],
  injection: InjectionToSimulate,
  start: SimulationStart,
): Promise<SimulatedInjection[]> {
  const moments: SimulatedInjection[] = [];
  for (const branch of branches) {
    if (moments.length >= MAX_SIMULATION_BRANCHES) break;
    const holders = branch.holders
      ? possibleVipHoldersInBranch(branch, start)
      : [await initialVipHolders(start)];
    const found = await computeForAllChoices(
      (choose) => simulateInjection({ ...branch, holders: choose(holders) ?? [] }, injection, start, choose),
      MAX_SIMULATION_BRANCHES,
    );
    moments.push(...found.map((one, index) => ({ ...one, isExpected: one.isExpected && index === 0 })));
  }
  return moments;
}

async function initialVipHolders({ who }: SimulationStart): Promise<readonly string[]> {
  return hasVipHolder(who.topology) ? who.vipHolders() : [];
}

/** Returns the possible sets of VIP holders. While a healed host recovers, the VIP may or may not have returned to that host. */
function possibleVipHoldersInBranch(
  branch: SimulationBranch,
  start: SimulationStart,
): readonly (readonly string[])[] {
  const now = stateAfterFaultsOf(branch, start);
  const effects = [...now.effects, ...branch.recovering.map(({ effect }) => effect)];
  const all = [
    ...possibleVipHolders(now),
    ...(branch.recovering.length > 0 ? possibleVipHolders({ ...now, effects }) : []),
  ];
  return [...new Map(all.map((hosts) => [hosts.join(), hosts])).values()];
}

async function simulateInjection(
  branch: SimulationBranch,
  { name, declared, on, draws }: InjectionToSimulate,
  start: SimulationStart,
  choose: ChooseOption,
): Promise<SimulatedInjection> {
  const { who, isLive } = start;
  const { topology } = who;
  const now = stateAfterFaultsOf(branch, start);
  const chosen: Partial<Record<LeaderElectedProgram, string | undefined>> = {};
  const leaderOf = async (program: LeaderElectedProgram): Promise<string | undefined> => {
    if (program in chosen) return chosen[program];
    const known = branch.leaders[program];
    const former = known ?? (await (program === 'etcd' ? who.etcdLeader() : who.leaseHolder(program)));
    const likely = branch.standing.length === 0 ? [former] : possibleLeaders(program, former, now);
    const isCertain = known !== undefined || (isLive && !branch.hasHealed);
    const others = isCertain ? [] : possibleLeaders(program, undefined, now);
    return (chosen[program] = choose([...new Set([...likely, ...others])]));
  };
  const away = now.effects.flatMap(hostsDownOrFrozen);
  const taken = [...away];
  const cluster: RoleLookup = {
    topology,
    vipHolders: () => Promise.resolve(branch.holders ?? []),
    etcdLeader: () => leaderOf('etcd'),
    leaseHolder: (lease) => leaderOf(lease as LeaderElectedProgram),
    nodesOfPods: async (namespace, labels) => {
      const present = await nodesOfPods(who, namespace, labels);
      if (present.length === 0 || (isLive && !branch.hasHealed && branch.standing.length === 0))
        return present;
      // The model does not know where an application moves its labels. It assumes that the two ends of a link differ.
      const choices = [present, ...hostsForPods(topology).map((host) => [host])];
      const hosts = choose(choices.filter((some) => some.some((host) => !taken.includes(host)))) ?? [];
      taken.push(...hosts);
      return hosts;
    },
  };
  let drawn = 0;
  const random: RandomSource = () => {
    const seeded = (draws[drawn++] ??= start.random());
    return (
      choose([seeded, ...topology.hosts.map((_, index, { length }) => (index + 0.5) / length)]) ?? seeded
    );
  };
  const located = await resolveFaultTargets(name, declared, { cluster, random, away }, on);
  return { ...branch, leaders: { ...branch.leaders, ...chosen }, located };
}

function stateAfterFaultsOf(
  { standing, holders }: SimulationBranch,
  { snapshot }: SimulationStart,
): StateAfterFaults {
  return {
    snapshot: { ...snapshot, holder: holders?.[0] },
    effects: standing.map(({ fault }) => fault.effect),
    elapsedMs: standing.at(-1)?.ageMs ?? Infinity,
  };
}

function restrictToSameHost(moment: SimulatedInjection): SimulatedInjection {
  const { located, standing } = moment;
  if ('unresolved' in located) return moment;
  const choices = located.choices.filter(({ targets }) =>
    standing.every(({ fault }) => fault.targets.join() === targets.join()),
  );
  return choices.length === 0 ? moment : { ...moment, located: { ...located, choices } };
}

/** A refused fault counts as injected too, so that a single preview shows all flags that the scenario needs. */
function branchesAfterInjection({ located, ...branch }: SimulatedInjection): readonly SimulationBranch[] {
  if ('unresolved' in located) return [branch];
  return located.choices.map((fault) => ({
    ...branch,
    standing: [...branch.standing, { name: located.name, fault, holder: branch.holders?.[0], ageMs: 0 }],
  }));
}

function branchAfterWait(branch: SimulationBranch, waitMs: number): SimulationBranch {
  return { ...branch, standing: branch.standing.map((one) => ({ ...one, ageMs: one.ageMs + waitMs })) };
}

/** A run heals a fault only after the failover has finished, and without preemption the VIP then stays on the new host. */
function branchesAfterHealing(
  branch: SimulationBranch,
  name: string,
  start: SimulationStart,
): readonly SimulationBranch[] {
  const ended = branch.standing.flatMap((one) => (one.name === name ? one.fault : []));
  return possibleVipHolders({ ...stateAfterFaultsOf(branch, start), elapsedMs: Infinity }).map(
    (holders, index) => ({
      isExpected: branch.isExpected && index === 0,
      standing: branch.standing.filter((one) => one.name !== name),
      recovering: [...branch.recovering, ...ended],
      holders,
      leaders: {},
      hasHealed: true,
    }),
  );
}

/** Expected branches are sorted first, so that of two equal branches the expected one is kept. */
function uniqueBranches(branches: readonly SimulationBranch[]): readonly SimulationBranch[] {
  const found = new Map<string, SimulationBranch>();
  for (const branch of branches.toSorted((one, other) => Number(other.isExpected) - Number(one.isExpected))) {
    const key = JSON.stringify(branch, (name, value: unknown) =>
      name === 'isExpected' || name === 'actions' ? undefined : value,
    );
    if (!found.has(key)) found.set(key, branch);
  }
  return [...found.values()];
}

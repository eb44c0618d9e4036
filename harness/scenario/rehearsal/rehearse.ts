// Simulates the faults of a scenario on the model, each in the state that the earlier faults leave. Where an election, the timing or a
// random target allows several outcomes, the simulation branches and follows all of them.
import { hostsAway } from '../../model/damage.ts';
import { hasVipHolder } from '../../domain/facts.ts';
import type { DescribedSnapshot } from '../../domain/snapshot.ts';
import { unknownName } from '../../util/suggest.ts';
import type { DeclaredFault } from '../declared-faults.ts';
import type { OrderedFaults, OrderStep } from '../order.ts';
import type { PlannedFault } from '../safety/refusals.ts';
import type { Random, RoleLookup, Target } from '../targets.ts';
import { alternativesOf, type Choose } from './alternatives.ts';
import { locate, type LocatedFault, type UnresolvedFault } from './locate.ts';
import { type Aftermath, type Elected, possibleHolders, possibleLeaders } from './roles.ts';

const MAX_COURSES = 1_000;

export interface Start {
  readonly snapshot: DescribedSnapshot;
  /** Looks up which hosts have which roles before the first fault. */
  readonly who: RoleLookup;
  /** Whether `who` reads the running cluster. If not, the simulation assumes that any eligible host may be a leader. */
  readonly isLive: boolean;
  readonly random: Random;
  /** The value of `--for`, which caps the waits in the order. */
  readonly durationMs?: number | undefined;
}

export interface Standing {
  readonly name: string;
  readonly fault: PlannedFault;
  /** The VIP holder just before the injection. */
  readonly holder: string | undefined;
  readonly ageMs: number;
}

interface Course {
  /** Whether this is the branch that the run most likely takes with this seed. */
  readonly isExpected: boolean;
  readonly standing: readonly Standing[];
  /** Faults that were healed since the last steady state. */
  readonly recovering: readonly PlannedFault[];
  /** The hosts that hold the VIP. Undefined until the first fault is injected. */
  readonly holders?: readonly string[];
  /** The leaders that this branch has assumed so far, because a target referred to them. */
  readonly leaders: Readonly<Partial<Record<Elected, string | undefined>>>;
  /** Set once a fault was healed, after which the leaders may differ from those at the start. */
  readonly hasHealed?: true;
}

/** One injection in one branch of the simulation, with the cluster's state just before the injection. */
export interface Moment extends Course {
  readonly located: LocatedFault | UnresolvedFault;
}

export interface Rehearsal {
  readonly moments: readonly Moment[];
  /** This is false if there were too many branches to follow them all. */
  readonly isComplete: boolean;
}

/** @throws UsageError for an unknown fault, parameter or target */
export async function rehearse(
  { faults, sameHost }: OrderedFaults,
  order: readonly OrderStep[],
  start: Start,
): Promise<Rehearsal> {
  const moments: Moment[] = [];
  let courses: readonly Course[] = [{ isExpected: true, standing: [], recovering: [], leaders: {} }];
  let isComplete = true;
  for (const step of order) {
    if (step === 'steadyAgain') courses = courses.map((course) => ({ ...course, recovering: [] }));
    else if ('waitMs' in step)
      courses = courses.map((course) => aged(course, Math.min(step.waitMs, start.durationMs ?? Infinity)));
    else {
      const name = 'heal' in step ? step.heal : step.inject;
      const declared = faults[name];
      if (!declared) throw unknownName('fault of this scenario', name, Object.keys(faults));
      if ('heal' in step) courses = courses.flatMap((course) => healed(course, name, start));
      else {
        const found = await momentsOf(courses, { name, declared, on: step.on, draws: [] }, start);
        const possible = sameHost ? found.map(onSameHost) : found;
        const next = possible.flatMap(injected);
        moments.push(...possible);
        isComplete &&= found.length < MAX_COURSES && next.length < MAX_COURSES;
        courses = next.slice(0, MAX_COURSES);
      }
    }
    courses = distinct(courses);
  }
  return { moments, isComplete };
}

interface Injection {
  readonly name: string;
  readonly declared: DeclaredFault;
  readonly on: Target | undefined;
  /** The random numbers that the run would draw for this injection. All branches share them. */
  readonly draws: number[];
}

async function momentsOf(courses: readonly Course[], injection: Injection, start: Start): Promise<Moment[]> {
  const moments: Moment[] = [];
  for (const course of courses) {
    if (moments.length >= MAX_COURSES) break;
    const holders = course.holders ? holdersAfter(course, start) : [await firstHolders(start)];
    const found = await alternativesOf(
      (choose) => momentOf({ ...course, holders: choose(holders) ?? [] }, injection, start, choose),
      MAX_COURSES,
    );
    moments.push(...found.map((one, index) => ({ ...one, isExpected: one.isExpected && index === 0 })));
  }
  return moments;
}

async function firstHolders({ who }: Start): Promise<readonly string[]> {
  return hasVipHolder(who.topology) ? who.vipHolders() : [];
}

/** Returns the possible sets of VIP holders. While a healed host recovers, the VIP may or may not have returned to that host. */
function holdersAfter(course: Course, start: Start): readonly (readonly string[])[] {
  const now = aftermathOf(course, start);
  const effects = [...now.effects, ...course.recovering.map(({ effect }) => effect)];
  const all = [
    ...possibleHolders(now),
    ...(course.recovering.length > 0 ? possibleHolders({ ...now, effects }) : []),
  ];
  return [...new Map(all.map((hosts) => [hosts.join(), hosts])).values()];
}

async function momentOf(
  course: Course,
  { name, declared, on, draws }: Injection,
  start: Start,
  choose: Choose,
): Promise<Moment> {
  const { who, isLive } = start;
  const { topology } = who;
  const now = aftermathOf(course, start);
  const chosen: Partial<Record<Elected, string | undefined>> = {};
  const leaderOf = async (program: Elected): Promise<string | undefined> => {
    if (program in chosen) return chosen[program];
    const known = course.leaders[program];
    const former = known ?? (await (program === 'etcd' ? who.etcdLeader() : who.leaseHolder(program)));
    const likely = course.standing.length === 0 ? [former] : possibleLeaders(program, former, now);
    const isCertain = known !== undefined || (isLive && !course.hasHealed);
    const others = isCertain ? [] : possibleLeaders(program, undefined, now);
    return (chosen[program] = choose([...new Set([...likely, ...others])]));
  };
  const cluster: RoleLookup = {
    topology,
    vipHolders: () => Promise.resolve(course.holders ?? []),
    etcdLeader: () => leaderOf('etcd'),
    leaseHolder: (lease) => leaderOf(lease as Elected),
  };
  let drawn = 0;
  const random: Random = () => {
    const seeded = (draws[drawn++] ??= start.random());
    return (
      choose([seeded, ...topology.hosts.map((_, index, { length }) => (index + 0.5) / length)]) ?? seeded
    );
  };
  const located = await locate(name, declared, { cluster, random, away: now.effects.flatMap(hostsAway) }, on);
  return { ...course, leaders: { ...course.leaders, ...chosen }, located };
}

function aftermathOf({ standing, holders }: Course, { snapshot }: Start): Aftermath {
  return {
    snapshot: { ...snapshot, holder: holders?.[0] },
    effects: standing.map(({ fault }) => fault.effect),
    elapsedMs: standing.at(-1)?.ageMs ?? Infinity,
  };
}

function onSameHost(moment: Moment): Moment {
  const { located, standing } = moment;
  if ('unresolved' in located) return moment;
  const choices = located.choices.filter(({ targets }) =>
    standing.every(({ fault }) => fault.targets.join() === targets.join()),
  );
  return choices.length === 0 ? moment : { ...moment, located: { ...located, choices } };
}

/** A refused fault counts as injected too, so that a single preview shows all flags that the scenario needs. */
function injected({ located, ...course }: Moment): readonly Course[] {
  if ('unresolved' in located) return [course];
  return located.choices.map((fault) => ({
    ...course,
    standing: [...course.standing, { name: located.name, fault, holder: course.holders?.[0], ageMs: 0 }],
  }));
}

function aged(course: Course, waitMs: number): Course {
  return { ...course, standing: course.standing.map((one) => ({ ...one, ageMs: one.ageMs + waitMs })) };
}

/** A run heals a fault only after the failover has finished, and without preemption the VIP then stays on the new host. */
function healed(course: Course, name: string, start: Start): readonly Course[] {
  const ended = course.standing.flatMap((one) => (one.name === name ? one.fault : []));
  return possibleHolders({ ...aftermathOf(course, start), elapsedMs: Infinity }).map((holders, index) => ({
    isExpected: course.isExpected && index === 0,
    standing: course.standing.filter((one) => one.name !== name),
    recovering: [...course.recovering, ...ended],
    holders,
    leaders: {},
    hasHealed: true,
  }));
}

/** Expected branches are sorted first, so that of two equal branches the expected one is kept. */
function distinct(courses: readonly Course[]): readonly Course[] {
  const found = new Map<string, Course>();
  for (const course of courses.toSorted((one, other) => Number(other.isExpected) - Number(one.isExpected))) {
    const key = JSON.stringify(course, (name, value: unknown) =>
      name === 'isExpected' || name === 'actions' ? undefined : value,
    );
    if (!found.has(key)) found.set(key, course);
  }
  return [...found.values()];
}

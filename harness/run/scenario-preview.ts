// Previews the faults that scenarios declare, for --dry-run and to refuse forbidden faults before a run starts.
import type { PublicCluster } from '../cluster/cluster.ts';
import { faultNamed } from '../faults/index.ts';
import type { Testbed } from '../hosts/provider.ts';
import { checksOf } from '../judge/checks/index.ts';
import { missingRequirement } from '../domain/facts.ts';
import type { ClusterPods } from '../domain/pods.ts';
import { type ClusterState, ifRead, type Section } from '../domain/snapshot.ts';
import type { VrrpInstance } from '../domain/vrrp.ts';
import { describeTarget } from '../scenario/declared-faults.ts';
import type { ScenarioDefinition } from '../scenario/definition.ts';
import { loadScenario, scenarioName } from '../scenario/files.ts';
import { mayRepair, POSSIBLE_REPAIR } from '../scenario/flaw-repair.ts';
import { orderOf } from '../scenario/order.ts';
import type { UnresolvedFault } from '../scenario/rehearsal/locate.ts';
import { type Moment, type Rehearsal, rehearse, type Start } from '../scenario/rehearsal/rehearse.ts';
import { inPairs, withoutHealing } from '../scenario/rehearsal/unordered.ts';
import { obstaclesOf, poweredOff, powerError } from '../scenario/safeguard.ts';
import { conflictOf } from '../scenario/safety/conflicts.ts';
import type { ClusterRecord, SafetyPolicy } from '../scenario/safety/policy.ts';
import { faultHeadline, type FaultPreview, previewOf } from '../scenario/safety/preview.ts';
import {
  lastingRefusal,
  type PlannedFault,
  plannedStep,
  type Refusal,
  refusalsOf,
} from '../scenario/safety/refusals.ts';
import { resolveTargets, type RoleLookup, type TargetContext } from '../scenario/targets.ts';
import { faultLimitMs } from '../scenario/time-limits.ts';
import { asError, UsageError } from '../util/errors.ts';
import { groupedBy } from '../util/grouped.ts';
import { seededRandom, seedFor } from '../util/random.ts';
import { stoppedBy } from './stopped-workloads.ts';

export interface PreviewRequest {
  readonly clusterRecord: ClusterRecord;
  readonly policy: SafetyPolicy;
  readonly who: RoleLookup;
  /** keepalived's configuration, which decides where the VIP moves after a fault. */
  readonly instances?: readonly VrrpInstance[] | undefined;
  /** If set, the preview also checks on the hosts whether they support the faults. */
  readonly testbed?: Testbed;
  readonly seed: number;
  readonly durationMs?: number | undefined;
  /** The current state of the cluster. Without it, the preview assumes a healthy cluster that matches the topology. */
  readonly now?: Present | undefined;
  readonly isUnjudged?: boolean;
}

/** The state that a preview has read from the running cluster. */
export interface Present {
  readonly snapshot: ClusterState;
  readonly pods?: Section<ClusterPods>;
  /** Refusals that apply to every scenario, because the cluster is not healthy or another run is using it. */
  readonly refusals: readonly Refusal[];
  /** Undefined if the cluster's API does not answer. */
  readonly cluster?: PublicCluster;
}

interface DeclaredFaultPreview {
  /** The name under which the scenario declares the fault. */
  readonly name: string;
  /** The target as the scenario declares it, such as "vip-holder" or "one of masters". */
  readonly target: string;
  /** The hosts that the scenario can choose from. `preview` describes the fault on the first of these hosts. */
  readonly choices?: readonly string[];
  readonly preview: FaultPreview;
  /** The other faults that are active when this fault is injected, such as "power-off on cp-1". */
  readonly during?: readonly string[];
  /** Refusals that depend on an election, the timing, the seed, or an order that is not declared. */
  readonly mayBeRefused?: readonly Refusal[];
}

export interface ScenarioPreview {
  readonly scenario: string;
  readonly hypothesis: string;
  readonly faults: readonly (DeclaredFaultPreview | UnresolvedFault)[];
  /** Changes to the cluster other than faults. */
  readonly otherChanges: readonly string[];
  /** Changes that cannot be undone. */
  readonly lastingChanges?: readonly string[];
  readonly losesApi?: true;
  /** The workloads that may be left without a ready pod. Undefined without a running cluster, or if the scenario affects no pods. */
  readonly stops?: Section<readonly string[]>;
  /** The reasons why the scenario as a whole is refused with the given flags. */
  readonly refused?: readonly Refusal[];
  /** The scenario's own outage and availability limits, which apply in addition to the limits of the run. */
  readonly limits?: readonly string[];
  /** Set if --for was given, but the scenario has no fault whose duration --for could set. */
  readonly ignoresDuration?: true;
  /** The reason why the scenario's faults are not known before it runs. */
  readonly undecided?: string;
  /** The reason why the preview could not simulate the faults in their real order. */
  readonly unplayed?: string;
  /** Why the scenario cannot run on this cluster. */
  readonly unavailable?: string;
}

/** The explanation that the preview gives for a scenario in the format of holdfast 0.1. */
const UNDECLARED =
  'the scenario names its faults only when it injects them; each is checked before it is injected';

const UNORDERED = 'the body decides which faults overlap or repeat; declare "order" to preview that';
const TOO_MANY_COURSES = 'the targets allow too many combinations of hosts to play them all';

/** @throws UsageError for an unknown check, fault, parameter or target */
export async function previewScenario(name: string, request: PreviewRequest): Promise<ScenarioPreview> {
  try {
    return await previewDefinition(scenarioName(name), await loadScenario(name), request);
  } catch (thrown) {
    if (!(thrown instanceof UsageError)) throw thrown;
    throw new UsageError(`the scenario ${name} is invalid`, { cause: thrown });
  }
}

export async function previewDefinition(
  name: string,
  definition: ScenarioDefinition,
  request: PreviewRequest,
): Promise<ScenarioPreview> {
  checksOf(definition.checks ?? []);
  const { hypothesis, limits, lastingChanges } = definition;
  const { topology } = request.clusterRecord;
  const isRepaired = !topology.cluster.isLab && mayRepair(topology, definition, 'after');
  const otherChanges = [...(definition.otherChanges ?? []), ...(isRepaired ? [POSSIBLE_REPAIR] : [])];
  const declaresNoFault = Object.keys(definition.faults).length === 0;
  const isUndeclared = definition.faultless === false && !lastingChanges && declaresNoFault;
  const hasLength = !declaresNoFault || isUndeclared || definition.plannedMs !== undefined;
  const preview = {
    ...{ scenario: name, hypothesis, otherChanges, ...(limits && { limits }) },
    ...(lastingChanges && { lastingChanges }),
    ...(definition.losesApi && { losesApi: definition.losesApi }),
    ...(isUndeclared && { undecided: UNDECLARED }),
    ...(request.durationMs !== undefined && !hasLength && { ignoresDuration: true as const }),
  };
  const unavailable = missingRequirement(topology, definition.needs);
  if (unavailable !== undefined) return { ...preview, faults: [], unavailable };
  const refusal = lastingChanges && lastingRefusal(request.clusterRecord, request.policy);
  const random = seededRandom(seedFor(request.seed, `${name} 1`));
  const { who, now, instances: vrrp = [], durationMs } = request;
  const snapshot = { ...now?.snapshot, design: topology, vrrp };
  const start = { snapshot, who, isLive: now?.cluster !== undefined, random, durationMs };
  const { moments, isComplete, isOrdered } = await play(definition, start);
  const ofSteps = await previewSteps(definition, { cluster: request.who, random }, request);
  const refused = uniqueRefusals([
    ...(request.now?.refusals ?? []),
    ...ofSteps.refusals,
    ...(refusal ? [refusal] : []),
  ]);
  const faults = [...groupedBy(moments, ({ located }) => located.name).values()].map((own) =>
    previewFault(own, isOrdered, definition, request),
  );
  const cases = moments.flatMap((moment) =>
    choicesOf(moment).map((choice) => [...standingOf(moment), choice]),
  );
  const stops = stoppedBy([...cases, ...ofSteps.planned.map((step) => [step])], topology, now?.pods);
  return {
    ...preview,
    ...stops,
    ...(refused.length > 0 && { refused }),
    ...(!isComplete && { unplayed: isOrdered ? TOO_MANY_COURSES : UNORDERED }),
    faults: await Promise.all(faults),
  };
}

async function play(
  definition: ScenarioDefinition,
  start: Start,
): Promise<Rehearsal & { readonly isOrdered: boolean }> {
  const order = orderOf(definition, start.snapshot.design);
  if (order) return { ...(await rehearse(definition, order, start)), isOrdered: true };
  const moments = [...(await inPairs(definition, start)), ...(await withoutHealing(definition, start))];
  return { moments, isComplete: false, isOrdered: false };
}

function choicesOf({ located }: Moment): readonly PlannedFault[] {
  return 'unresolved' in located ? [] : located.choices;
}

function standingOf({ standing }: Moment): readonly PlannedFault[] {
  return standing.map(({ fault }) => fault);
}

async function previewSteps(
  { steps, losesQuorum: isMeant, lastingChanges }: ScenarioDefinition,
  context: TargetContext,
  { clusterRecord, policy, now }: PreviewRequest,
): Promise<{ readonly planned: readonly PlannedFault[]; readonly refusals: readonly Refusal[] }> {
  const [planned, refusals] = [new Array<PlannedFault>(), new Array<Refusal>()];
  if (!steps || !now?.cluster) return { planned, refusals };
  const { cluster, snapshot } = now;
  const [losesQuorum, hasLastingChanges] = [isMeant === true, lastingChanges !== undefined];
  const circumstances = { clusterRecord, policy, snapshot, losesQuorum, hasLastingChanges, standing: [] };
  try {
    for (const step of await steps({ cluster, hosts: (target) => resolveTargets(context, target) })) {
      planned.push(plannedStep(step));
      refusals.push(...refusalsOf(plannedStep(step), circumstances), ...(await obstaclesOf(step)));
    }
  } catch (thrown) {
    refusals.push({ reason: `its steps are unknown: ${asError(thrown).message}` });
  }
  return { planned, refusals };
}

/** @param moments all simulated injections of one declared fault, starting with the first expected injection */
async function previewFault(
  moments: readonly Moment[],
  isOrdered: boolean,
  definition: ScenarioDefinition,
  request: PreviewRequest,
): Promise<DeclaredFaultPreview | UnresolvedFault> {
  const { clusterRecord, testbed, durationMs } = request;
  const [first] = moments as readonly [Moment];
  if ('unresolved' in first.located) return first.located;
  const { name, declared, params } = first.located;
  const expected = moments.filter(({ isExpected }) => isExpected);
  const choices = expected.flatMap(choicesOf);
  const fault = faultNamed(declared.fault);
  const limitMs = faultLimitMs({ definition, durationMs });
  const { topology } = clusterRecord;
  const targets = [...new Set(choices.flatMap((choice) => choice.targets))];
  const call = { topology, targets, params, id: `${fault.name}-00000000`, limitMs };
  const unavailable = testbed && (await fault.unavailable?.({ ...call, testbed }));
  const bySafety = (moment: Moment): readonly Refusal[] => refusalsAt(moment, definition, request);
  const refusals = [...expected.flatMap(bySafety), ...(isOrdered ? expected.flatMap(conflictsAt) : [])];
  const mayBeRefused = uniqueRefusals(
    moments.filter(({ isExpected }) => !isExpected).flatMap((one) => [...bySafety(one), ...conflictsAt(one)]),
  ).filter((one) => refusals.every((other) => (other.flag ?? other.reason) !== (one.flag ?? one.reason)));
  const during = standingOf(first).map((one) => faultHeadline(one.kind, one.targets, {}));
  const refused: readonly Refusal[] = [
    ...uniqueRefusals(refusals),
    ...(unavailable === undefined ? [] : [{ reason: unavailable }]),
    ...(testbed ? await powerMistakes(testbed, choices.flatMap(poweredOff)) : []).map((reason) => ({
      reason,
    })),
  ];
  const plan = { topology, targets: choices[0]?.targets ?? [], params };
  return {
    name,
    target: describeTarget(declared),
    ...((declared.oneOf !== undefined || targets.length > plan.targets.length) && { choices: targets }),
    preview: previewOf(fault, { plan, limitMs, refused }),
    ...(during.length > 0 && { during }),
    // Possible refusals are left out if the fault is already refused for a reason that no flag can override.
    ...(mayBeRefused.length > 0 && refused.every(({ flag }) => flag) && { mayBeRefused }),
  };
}

/**
 * Applies the safety rules to one simulated injection. The simulated VIP holders replace the current ones, because the run reads the
 * cluster again before each fault.
 */
function refusalsAt(
  moment: Moment,
  { losesQuorum }: ScenarioDefinition,
  { clusterRecord, policy, now, isUnjudged }: PreviewRequest,
): readonly Refusal[] {
  const standing = standingOf(moment);
  const moved = standing.length > 0 || moment.hasHealed ? moment.holders : undefined;
  const holders =
    moved && ifRead(now?.snapshot.holders)?.map((one) => ({ ...one, holds: moved.includes(one.host) }));
  const snapshot = now && { ...now.snapshot, ...(holders && { holders }) };
  const circumstances = {
    clusterRecord,
    policy,
    losesQuorum: losesQuorum === true,
    standing,
    snapshot,
    isUnjudged,
  };
  return choicesOf(moment).flatMap((choice) => refusalsOf(choice, circumstances));
}

function conflictsAt(moment: Moment): readonly Refusal[] {
  if ('unresolved' in moment.located) return [{ reason: moment.located.unresolved }];
  return choicesOf(moment)
    .flatMap((choice) => conflictOf(choice, standingOf(moment)) ?? [])
    .map((reason) => ({ reason }));
}

async function powerMistakes(testbed: Testbed, hosts: readonly string[]): Promise<readonly string[]> {
  const found = [...new Set(hosts)].map(async (host) => (await testbed.power(host).mistakes?.()) ?? []);
  return (await Promise.all(found)).flat();
}

/**
 * Checks the power commands before the first scenario, because some scenarios drain a node before they switch it off.
 * @throws UsageError if a command cannot work
 */
export async function requirePowerCommands(
  names: readonly string[],
  request: PreviewRequest,
  testbed: Testbed,
): Promise<void> {
  const previews = await Promise.all(names.map((name) => previewScenario(name, request)));
  const hosts = previews
    .flatMap(({ faults }) => faults.flatMap((fault) => ('preview' in fault ? fault : [])))
    .filter(({ preview }) => !preview.onHosts && preview.effect.hostsDown)
    .flatMap(({ choices, preview }) => choices ?? preview.targets);
  const mistakes = await powerMistakes(testbed, hosts);
  if (mistakes.length > 0) throw powerError('the run is refused', mistakes);
}

/**
 * Keeps one refusal per flag, with the highest value that the flag needs, because such refusals differ only in their hosts. Also keeps one
 * refusal for each host that would not come back.
 */
export function uniqueRefusals(refusals: readonly Refusal[]): readonly Refusal[] {
  const groups = groupedBy(refusals, ({ host, flag, reason }) => host ?? flag?.split(' ')[0] ?? reason);
  const valueOf = ({ flag }: Refusal): number => Number(flag?.split(' ')[1] ?? 0);
  return [...groups.values()].flatMap((group) =>
    group.toSorted((one, other) => valueOf(one) - valueOf(other)).slice(-1),
  );
}

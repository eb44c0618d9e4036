// Previews the faults that scenarios declare, for --dry-run and to refuse forbidden faults before a run starts.
import type { PublicCluster } from '../cluster/cluster.ts';
import type { FaultParams } from '../faults/fault.ts';
import { faultNamed } from '../faults/index.ts';
import { completeParams } from '../faults/parameters.ts';
import type { Testbed } from '../hosts/provider.ts';
import { checksOf } from '../judge/checks/index.ts';
import { missingRequirement } from '../model/facts.ts';
import type { ClusterPods } from '../model/pods.ts';
import type { ClusterState, Section } from '../model/snapshot.ts';
import { type DeclaredFault, describeFault, describeTarget, withHosts } from '../scenario/declared-faults.ts';
import type { ScenarioDefinition } from '../scenario/definition.ts';
import { loadScenario, scenarioName } from '../scenario/files.ts';
import { mayRepair, POSSIBLE_REPAIR } from '../scenario/flaw-repair.ts';
import { obstaclesOf, poweredOff, powerError } from '../scenario/safeguard.ts';
import type { ClusterRecord, SafetyPolicy } from '../scenario/safety/policy.ts';
import { type FaultPreview, previewOf } from '../scenario/safety/preview.ts';
import {
  lastingRefusal,
  type PlannedFault,
  plannedFault,
  plannedStep,
  type Refusal,
  refusalsOf,
} from '../scenario/safety/refusals.ts';
import {
  MissingHostError,
  resolveTargets,
  type RoleLookup,
  type TargetContext,
} from '../scenario/targets.ts';
import { faultLimitMs } from '../scenario/time-limits.ts';
import { asError, UsageError } from '../util/errors.ts';
import { seededRandom, seedFor } from '../util/random.ts';
import { stoppedBy, together } from './stopped-workloads.ts';

export interface PreviewRequest {
  readonly clusterRecord: ClusterRecord;
  readonly policy: SafetyPolicy;
  readonly who: RoleLookup;
  /** Used to check which faults the hosts support. */
  readonly testbed?: Testbed;
  readonly seed: number;
  readonly durationMs?: number | undefined;
  /** Absent: the answers are for the topology. */
  readonly now?: Present | undefined;
  readonly isUnjudged?: boolean;
}

/** What a preview has found on the running cluster. */
export interface Present {
  readonly snapshot: ClusterState;
  readonly pods?: Section<ClusterPods>;
  /** Against every scenario: the cluster is not healthy, or another run uses it. */
  readonly refusals: readonly Refusal[];
  /** Absent if it does not answer. */
  readonly cluster?: PublicCluster;
}

interface DeclaredFaultPreview {
  /** The name under which the scenario declares the fault. */
  readonly name: string;
  /** As declared, such as "vip-holder" or "one of masters". */
  readonly target: string;
  /** The hosts that the scenario can choose from. `preview` describes the fault on the first one. */
  readonly choices?: readonly string[];
  readonly preview: FaultPreview;
}

interface UnresolvedFault {
  readonly name: string;
  /** The fault, and why its target currently has no host. */
  readonly unresolved: string;
  /** It will not have one later either. */
  readonly isMissing?: true;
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
  /** The workloads that may be left without a ready pod. Absent without a running cluster, or if it leaves all pods alone. */
  readonly stops?: Section<readonly string[]>;
  /** Why these are refused with the flags given. */
  readonly refused?: readonly Refusal[];
  /** What clients may see in this scenario, beside the limits of the run. */
  readonly limits?: readonly string[];
  /** --for was given, but the scenario has no fault whose length it could set. */
  readonly ignoresDuration?: true;
  /** Why its faults are not known yet. */
  readonly undecided?: string;
  /** Why the scenario cannot run on this cluster. */
  readonly unavailable?: string;
}

/** Of scenarios in the form of holdfast 0.1. */
const UNDECLARED =
  'the scenario names its faults only when it injects them; each is checked before it is injected';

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
  const located = await locateFaults(definition, { cluster: request.who, random });
  const faults = located.map(async (one) => {
    if ('unresolved' in one) return one;
    const others = located.flatMap((other) => (other === one || 'unresolved' in other ? [] : other.choices));
    return previewFault(one, others, definition, request);
  });
  const ofSteps = await previewSteps(definition, { cluster: request.who, random }, request);
  const refused = uniqueRefusals([
    ...(request.now?.refusals ?? []),
    ...ofSteps.refusals,
    ...(refusal ? [refusal] : []),
  ]);
  const choices = located.map((one) => ('unresolved' in one ? [] : one.choices));
  const cases = [...together(choices, definition.sameHost), ...ofSteps.planned.map((step) => [step])];
  const stops = stoppedBy(cases, topology, request.now?.pods);
  return { ...preview, ...stops, ...(refused.length > 0 && { refused }), faults: await Promise.all(faults) };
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

/** Resolves the targets of all declared faults. */
export async function locateFaults(
  { faults }: Pick<ScenarioDefinition, 'faults'>,
  context: TargetContext,
): Promise<readonly (LocatedFault | UnresolvedFault)[]> {
  const located: (LocatedFault | UnresolvedFault)[] = [];
  for (const [name, declared] of Object.entries(faults)) located.push(await locate(name, declared, context));
  return located;
}

interface LocatedFault {
  readonly name: string;
  readonly declared: DeclaredFault;
  readonly params: FaultParams;
  /** One for each host that the scenario can choose. */
  readonly choices: readonly PlannedFault[];
}

async function locate(
  name: string,
  declared: DeclaredFault,
  context: TargetContext,
): Promise<LocatedFault | UnresolvedFault> {
  const { target, oneOf } = declared;
  const fault = faultNamed(declared.fault);
  const place = declared.at === undefined ? '' : `${declared.at}: `;
  try {
    const params = await withHosts(completeParams(fault, declared.params ?? {}), (to) =>
      resolveTargets(context, to),
    );
    const hosts = await resolveTargets(context, oneOf ?? target);
    const { topology } = context.cluster;
    const choices = oneOf === undefined ? [hosts] : hosts.map((host) => [host]);
    const planned = choices.map((targets) => plannedFault(fault, { topology, targets, params }));
    return { name, declared, params, choices: planned };
  } catch (thrown) {
    if (thrown instanceof UsageError)
      throw new UsageError(`${place}${thrown.message}`, { ...(thrown.hint && { hint: thrown.hint }) });
    const unresolved = `${place}${describeFault(declared)}: ${asError(thrown).message}`;
    return { name, unresolved, ...(thrown instanceof MissingHostError && { isMissing: true }) };
  }
}

async function previewFault(
  { name, declared, params, choices }: LocatedFault,
  others: readonly PlannedFault[],
  definition: ScenarioDefinition,
  { clusterRecord, policy, testbed, durationMs, now, isUnjudged }: PreviewRequest,
): Promise<DeclaredFaultPreview> {
  const fault = faultNamed(declared.fault);
  const limitMs = faultLimitMs({ definition, durationMs });
  const { topology } = clusterRecord;
  const targets = choices.flatMap((choice) => choice.targets);
  const call = { topology, targets, params, id: `${fault.name}-00000000`, limitMs };
  const unavailable = testbed && (await fault.unavailable?.({ ...call, testbed }));
  const { losesQuorum = false, sameHost = false } = definition;
  const refusals = choices.flatMap((choice) => {
    // A scenario can inject a fault while another one is in force, so every pair is checked.
    const possible = others.filter(({ targets }) => !sameHost || targets.join() === choice.targets.join());
    const inForce = [[], ...possible.map((other) => [other])];
    return inForce.flatMap((standing) =>
      refusalsOf(choice, {
        clusterRecord,
        policy,
        losesQuorum,
        standing,
        snapshot: now?.snapshot,
        isUnjudged,
      }),
    );
  });
  const refused = [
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
    ...(declared.oneOf !== undefined && { choices: targets }),
    preview: previewOf(fault, { plan, limitMs, refused }),
  };
}

async function powerMistakes(testbed: Testbed, hosts: readonly string[]): Promise<readonly string[]> {
  const found = [...new Set(hosts)].map(async (host) => (await testbed.power(host).mistakes?.()) ?? []);
  return (await Promise.all(found)).flat();
}

/**
 * Before the first scenario, because some drain a node before they switch it off.
 * @throws UsageError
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

/** One refusal for each flag, because the reasons differ only in the hosts; and one for each host that would be lost. */
export function uniqueRefusals(refusals: readonly Refusal[]): readonly Refusal[] {
  return [
    ...new Map(refusals.map((refusal) => [refusal.host ?? refusal.flag ?? refusal.reason, refusal])).values(),
  ];
}

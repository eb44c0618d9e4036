// Previews the faults that scenarios declare, for --dry-run and to refuse forbidden faults before a run starts.
import { awaitsLayout, awaitsProvision } from '../domain/topology/provision.ts';
import type { PublicCluster } from '../cluster/cluster.ts';
import { faultByName } from '../faults/index.ts';
import type { Testbed } from '../hosts/provider.ts';
import { resolveChecks } from '../judge/verdict/checks/index.ts';
import { type ClusterRequirement, hasOwnDesign, missingRequirement } from '../domain/facts.ts';
import type { ClusterPods } from '../domain/workloads/pods.ts';
import { type ClusterState, valueIfRead, type SnapshotSection } from '../domain/snapshot.ts';
import type { VrrpInstance } from '../domain/vrrp.ts';
import { describeTarget } from '../scenario/declared-faults.ts';
import type { ScenarioDefinition } from '../scenario/definition.ts';
import { describeRunbook, hostsLeftOut, resolveRunbook } from '../scenario/drill/plan.ts';
import { loadScenario, scenarioName } from '../scenario/files.ts';
import { mayRepairStaleVipState, STALE_VIP_REPAIR_NOTE } from '../scenario/stale-vip-repair.ts';
import { faultOrderOf } from '../scenario/order.ts';
import type { UnresolvedFault } from '../scenario/rehearsal/locate.ts';
import {
  type SimulatedInjection,
  type SimulationResult,
  simulateFaultOrder,
  type SimulationStart,
} from '../scenario/rehearsal/rehearse.ts';
import { simulateFaultPairs, simulateWithoutHealing } from '../scenario/rehearsal/unordered.ts';
import {
  findPowerCommandErrors,
  maintenanceRefusalsOf,
  hostsNeedingPowerOn,
  requireRunbookFor,
} from '../scenario/safeguard.ts';
import { conflictWithActiveFaults } from '../scenario/safety/conflicts.ts';
import type { ClusterRecord, SafetyPolicy } from '../scenario/safety/policy.ts';
import { faultHeadline, type FaultPreview, buildFaultPreview } from '../scenario/safety/preview.ts';
import {
  irreversibleChangeRefusal,
  type PlannedFault,
  planMaintenanceStep,
  type SafetyRefusal,
  applySafetyRules,
  uniqueRefusals,
} from '../scenario/safety/refusals.ts';
import { resolveTargets, type RoleLookup, type TargetContext } from '../scenario/targets.ts';
import { faultLimitMs } from '../scenario/time-limits.ts';
import { asError, UsageError } from '../util/errors.ts';
import { seededRandom, deriveSeed } from '../util/random.ts';
import { workloadsStoppedBy } from './stopped-workloads.ts';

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
  readonly now?: LiveClusterState | undefined;
  readonly isUnjudged?: boolean;
}

/** The state that a preview has read from the running cluster. */
export interface LiveClusterState {
  readonly snapshot: ClusterState;
  readonly pods?: SnapshotSection<ClusterPods>;
  /** Refusals that apply to every scenario, because the cluster is not healthy or another run is using it. */
  readonly refusals: readonly SafetyRefusal[];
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
  readonly mayBeRefused?: readonly SafetyRefusal[];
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
  /** Set for a drill, in which the design promises nothing. */
  readonly isDrill?: true;
  /** The workloads that may be left without a ready pod. Undefined without a running cluster, or if the scenario affects no pods. */
  readonly stops?: SnapshotSection<readonly string[]>;
  /** The reasons why the scenario as a whole is refused with the given flags. */
  readonly refused?: readonly SafetyRefusal[];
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

const UNKNOWN_LAYOUT_NOTE = 'its targets depend on what your commands build';

/** The requirements that the user's commands can meet, although the topology does not. */
const INSTALLED_PROGRAMS: readonly ClusterRequirement[] = ['balancer', 'kube-vip'];

const UNKNOWN_ORDER_NOTE = 'the body decides which faults overlap or repeat; declare "order" to preview that';
const TOO_MANY_BRANCHES_NOTE = 'the targets allow too many combinations of hosts to play them all';

/** @throws UsageError for an unknown check, fault, parameter or target */
export async function previewScenario(name: string, request: PreviewRequest): Promise<ScenarioPreview> {
  try {
    return await previewScenarioDefinition(scenarioName(name), await loadScenario(name), request);
  } catch (thrown) {
    if (!(thrown instanceof UsageError)) throw thrown;
    throw new UsageError(`the scenario ${name} is invalid`, { cause: thrown });
  }
}

export async function previewScenarioDefinition(
  name: string,
  definition: ScenarioDefinition,
  request: PreviewRequest,
): Promise<ScenarioPreview> {
  resolveChecks(definition.checks ?? []);
  const { hypothesis, limits, lastingChanges } = definition;
  const { topology } = request.clusterRecord;
  const declaresNoFault = Object.keys(definition.faults).length === 0;
  const hasLength = !declaresNoFault || definition.plannedMs !== undefined;
  const preview = {
    ...{ scenario: name, hypothesis, ...(limits && { limits }) },
    ...changesOf(definition, request.clusterRecord),
    ...(definition.losesApi && { losesApi: definition.losesApi }),
    ...(definition.drill && { isDrill: true as const }),
    ...(request.durationMs !== undefined && !hasLength && { ignoresDuration: true as const }),
  };
  if (awaitsLayout(topology)) return { ...preview, faults: [], undecided: UNKNOWN_LAYOUT_NOTE };
  const { needs = [] } = definition;
  const open = awaitsProvision(topology) ? needs.filter((need) => INSTALLED_PROGRAMS.includes(need)) : [];
  const unavailable = missingRequirement(
    topology,
    needs.filter((need) => !open.includes(need)),
  );
  if (unavailable !== undefined) return { ...preview, faults: [], unavailable };
  if (missingRequirement(topology, open) !== undefined)
    return {
      ...preview,
      faults: [],
      undecided: `it runs if your commands install a ${open.join(' and a ')}`,
    };
  const refusal = lastingChanges && irreversibleChangeRefusal(request.clusterRecord, request.policy);
  const random = seededRandom(deriveSeed(request.seed, `${name} 1`));
  const { who, now, instances: vrrp = [], durationMs } = request;
  const snapshot = { ...now?.snapshot, design: topology, vrrp };
  const start = { snapshot, who, isLive: now?.cluster !== undefined, random, durationMs };
  const { moments, isComplete, isOrdered } = await simulateScenario(definition, start);
  const ofSteps = await previewMaintenanceSteps(definition, { cluster: request.who, random }, request);
  const refused = uniqueRefusals([
    ...(request.now?.refusals ?? []),
    ...ofSteps.refusals,
    ...(refusal ? [refusal] : []),
  ]);
  const faults = [...Map.groupBy(moments, ({ located }) => located.name).values()].map((own) =>
    previewFault(own, isOrdered, definition, request),
  );
  const cases = moments.flatMap((moment) =>
    candidateFaultsOf(moment).map((choice) => [...activeFaultsOf(moment), choice]),
  );
  const stops = workloadsStoppedBy([...cases, ...ofSteps.planned.map((step) => [step])], topology, now?.pods);
  return {
    ...preview,
    ...stops,
    ...(refused.length > 0 && { refused }),
    ...(!isComplete && { unplayed: isOrdered ? TOO_MANY_BRANCHES_NOTE : UNKNOWN_ORDER_NOTE }),
    faults: await Promise.all(faults),
  };
}

function changesOf(
  definition: ScenarioDefinition,
  cluster: ClusterRecord,
): Pick<ScenarioPreview, 'otherChanges' | 'lastingChanges'> {
  const { topology } = cluster;
  const { drill = {} } = definition;
  const without = hostsLeftOut(drill, cluster);
  const runbook = resolveRunbook(drill, cluster);
  const isRepaired =
    !runbook && !hasOwnDesign(topology) && mayRepairStaleVipState(topology, definition, 'after');
  const otherChanges = [
    ...(definition.otherChanges ?? []),
    ...(definition.commandChecks ?? []).map(
      (one) => `runs your check "${one.name}" on this machine, as the cluster's administrator`,
    ),
    ...(runbook ? describeRunbook(runbook, without) : []),
    ...(isRepaired ? [STALE_VIP_REPAIR_NOTE] : []),
  ];
  const usedUp = drill.runbook?.isCommit
    ? 'the other scenarios run on the changed lab'
    : 'the drill uses up its lab';
  const lastingChanges = runbook ? [usedUp] : definition.lastingChanges;
  return { otherChanges, ...(lastingChanges && { lastingChanges }) };
}

async function simulateScenario(
  definition: ScenarioDefinition,
  start: SimulationStart,
): Promise<SimulationResult & { readonly isOrdered: boolean }> {
  const order = faultOrderOf(definition, start.snapshot.design);
  if (order) return { ...(await simulateFaultOrder(definition, order, start)), isOrdered: true };
  const moments = [
    ...(await simulateFaultPairs(definition, start)),
    ...(await simulateWithoutHealing(definition, start)),
  ];
  return { moments, isComplete: false, isOrdered: false };
}

function candidateFaultsOf({ located }: SimulatedInjection): readonly PlannedFault[] {
  return 'unresolved' in located ? [] : located.choices;
}

function activeFaultsOf({ standing }: SimulatedInjection): readonly PlannedFault[] {
  return standing.map(({ fault }) => fault);
}

async function previewMaintenanceSteps(
  { steps, losesQuorum: isMeant, lastingChanges }: ScenarioDefinition,
  context: TargetContext,
  { clusterRecord, policy, now }: PreviewRequest,
): Promise<{ readonly planned: readonly PlannedFault[]; readonly refusals: readonly SafetyRefusal[] }> {
  const [planned, refusals] = [new Array<PlannedFault>(), new Array<SafetyRefusal>()];
  if (!steps || !now?.cluster) return { planned, refusals };
  const { cluster, snapshot } = now;
  const [losesQuorum, hasLastingChanges] = [isMeant === true, lastingChanges !== undefined];
  const circumstances = { clusterRecord, policy, snapshot, losesQuorum, hasLastingChanges, standing: [] };
  try {
    for (const step of await steps({ cluster, hosts: (target) => resolveTargets(context, target) })) {
      planned.push(planMaintenanceStep(step));
      refusals.push(
        ...applySafetyRules(planMaintenanceStep(step), circumstances),
        ...(await maintenanceRefusalsOf(step)),
      );
    }
  } catch (thrown) {
    refusals.push({ reason: `its steps are unknown: ${asError(thrown).message}` });
  }
  return { planned, refusals };
}

/** @param moments all simulated injections of one declared fault, starting with the first expected injection */
async function previewFault(
  moments: readonly SimulatedInjection[],
  isOrdered: boolean,
  definition: ScenarioDefinition,
  request: PreviewRequest,
): Promise<DeclaredFaultPreview | UnresolvedFault> {
  const { clusterRecord, testbed, durationMs } = request;
  const [first] = moments as readonly [SimulatedInjection];
  if ('unresolved' in first.located) return first.located;
  const { name, declared, params } = first.located;
  const expected = moments.filter(({ isExpected }) => isExpected);
  const choices = expected.flatMap(candidateFaultsOf);
  for (const choice of choices) requireRunbookFor(choice, definition.drill?.runbook !== undefined);
  const fault = faultByName(declared.fault);
  const limitMs = faultLimitMs({ definition, durationMs });
  const { topology } = clusterRecord;
  const targets = [...new Set(choices.flatMap((choice) => choice.targets))];
  const call = { topology, targets, params, id: `${fault.name}-00000000`, limitMs };
  const unavailable = testbed && (await fault.unavailable?.({ ...call, testbed }));
  const bySafety = (moment: SimulatedInjection): readonly SafetyRefusal[] =>
    safetyRefusalsFor(moment, definition, request);
  const refusals = [
    ...expected.flatMap(bySafety),
    ...(isOrdered ? expected.flatMap(conflictRefusalsFor) : []),
  ];
  const mayBeRefused = uniqueRefusals(
    moments
      .filter(({ isExpected }) => !isExpected)
      .flatMap((one) => [...bySafety(one), ...conflictRefusalsFor(one)]),
  ).filter((one) => refusals.every((other) => (other.flag ?? other.reason) !== (one.flag ?? one.reason)));
  const during = activeFaultsOf(first).map((one) => faultHeadline(one.kind, one.targets, {}));
  const refused: readonly SafetyRefusal[] = [
    ...uniqueRefusals(refusals),
    ...(unavailable === undefined ? [] : [{ reason: unavailable }]),
    ...(testbed ? await findPowerCommandErrors(testbed, choices.flatMap(hostsNeedingPowerOn)) : []).map(
      (reason) => ({
        reason,
      }),
    ),
  ];
  const plan = { topology, targets: choices[0]?.targets ?? [], params };
  return {
    name,
    target: describeTarget(declared),
    ...((declared.oneOf !== undefined || targets.length > plan.targets.length) && { choices: targets }),
    preview: buildFaultPreview(fault, { plan, limitMs, refused }),
    ...(during.length > 0 && { during }),
    // Possible refusals are left out if the fault is already refused for a reason that no flag can override.
    ...(mayBeRefused.length > 0 && refused.every(({ flag }) => flag) && { mayBeRefused }),
  };
}

/**
 * Applies the safety rules to one simulated injection. The simulated VIP holders replace the current ones, because the run reads the
 * cluster again before each fault.
 */
function safetyRefusalsFor(
  moment: SimulatedInjection,
  { losesQuorum }: ScenarioDefinition,
  { clusterRecord, policy, now, isUnjudged }: PreviewRequest,
): readonly SafetyRefusal[] {
  const standing = activeFaultsOf(moment);
  const moved = standing.length > 0 || moment.hasHealed ? moment.holders : undefined;
  const holders =
    moved && valueIfRead(now?.snapshot.holders)?.map((one) => ({ ...one, holds: moved.includes(one.host) }));
  const snapshot = now && { ...now.snapshot, ...(holders && { holders }) };
  const circumstances = {
    clusterRecord,
    policy,
    losesQuorum: losesQuorum === true,
    standing,
    snapshot,
    isUnjudged,
  };
  return candidateFaultsOf(moment).flatMap((choice) => applySafetyRules(choice, circumstances));
}

function conflictRefusalsFor(moment: SimulatedInjection): readonly SafetyRefusal[] {
  if ('unresolved' in moment.located) return [{ reason: moment.located.unresolved }];
  return candidateFaultsOf(moment)
    .flatMap((choice) => conflictWithActiveFaults(choice, activeFaultsOf(moment)) ?? [])
    .map((reason) => ({ reason }));
}

// Predicts the longest outages that a design allows in each scenario, without injecting any fault.
import { EVERY_SCENARIO } from '../../scenarios/suites.ts';
import { readControlPlaneState } from '../cluster/snapshot/state.ts';
import { parseKeepalivedConf } from '../config/keepalived/keepalived-conf.ts';
import { userVrrpInstances } from '../config/lab-files/plan.ts';
import { COMPARED_CAPABILITIES } from '../judge/assembly/design-change.ts';
import { plannedKeepalivedConfs } from '../lab/build/keepalived.ts';
import { DEFAULT_PROFILE } from '../lab/images/profiles/index.ts';
import type { Description } from '../domain/description.ts';
import { missingRequirement, clusterTimerOf } from '../domain/facts.ts';
import { hostAliases } from '../domain/topology/host-names.ts';
import {
  type SettingChange,
  type Design,
  presentSettingValues,
  changesThatLowerTo,
  applySettingChanges,
} from '../domain/topology/settings.ts';
import type { DescribedTopology } from '../domain/topology/topology.ts';
import { hostsByZoneTarget } from '../domain/zones.ts';
import { recommendedLeaseTimes } from '../model/kube-vip-settings.ts';
import { OPEN_CONNECTIONS_CAPABILITY } from '../model/silence.ts';
import type { DesignChange } from '../record/design-change.ts';
import { findTestbeds, pickCluster, withCluster, withTestbed } from '../run/testbeds/find.ts';
import type { DeclaredFaults } from '../scenario/declared-faults.ts';
import type { ScenarioDefinition } from '../scenario/definition.ts';
import { loadScenario, scenarioName } from '../scenario/files.ts';
import { formatDuration } from '../util/text.ts';
import { createOutagePredictor, type RehearsedOutage, rehearseOnDesign } from './played-outages.ts';

export interface ScenarioPrediction {
  readonly scenario: string;
  /** The predicted outage of each capability, as a text such as "none", "3.88 s", "may fail" or "until healed". */
  readonly outages: Readonly<Record<string, string>>;
}

export interface ClusterPrediction {
  /** The name of the cluster, or the text of the design change if the prediction is for a changed design. */
  readonly cluster: string;
  readonly scenarios: readonly ScenarioPrediction[];
}

const PREDICTED_CAPABILITIES = ['api', 'vip', 'scheduling', 'service', OPEN_CONNECTIONS_CAPABILITY];

interface ScenarioPredictionOptions {
  /** The scenarios to predict. The default is all built-in scenarios and the loss of each zone. */
  readonly scenarios?: readonly string[];
  readonly capabilities?: readonly string[];
}

/** Returns the design of a topology, with the VRRP instances of the user's keepalived.conf files, or of those that holdfast would write. */
export function designOf(topology: DescribedTopology): Design {
  const own = userVrrpInstances(topology);
  if (own.length > 0) return { topology, instances: own };
  const instances = plannedKeepalivedConfs(topology, DEFAULT_PROFILE).flatMap(({ text, ...source }) =>
    parseKeepalivedConf(text, source),
  );
  return { topology, instances };
}

/** Reads the design of a lab or an attached cluster, including its current keepalived.conf files and the parts that are broken now. */
export async function readClusterDesign(name: string, note: (text: string) => void): Promise<Design> {
  return withTestbed(pickCluster(await findTestbeds(note), name), (testbed) =>
    withCluster(testbed, async (cluster) => {
      const [instances, state] = await Promise.all([cluster.vrrpInstances(), readControlPlaneState(cluster)]);
      return { topology: cluster.topology, instances, state };
    }),
  );
}

/** Predicts the outages before and after a design change, for the scenarios that both designs support. */
export async function predictBeforeAndAfter(
  now: Design,
  then: Design,
  scenarios: readonly string[],
): Promise<DesignChange['predicted']> {
  const options = { scenarios, capabilities: COMPARED_CAPABILITIES };
  const [before, after] = await Promise.all([
    predictScenarios(now, options),
    predictScenarios(then, options),
  ]);
  return before.flatMap(({ scenario, outages }) => {
    const changed = after.find((one) => one.scenario === scenario)?.outages ?? {};
    return COMPARED_CAPABILITIES.flatMap((capability) => {
      const [was, is] = [outages[capability], changed[capability]];
      return was === undefined || is === undefined ? [] : [{ scenario, capability, before: was, after: is }];
    });
  });
}

/**
 * Predicts the outages of the current design, and of each change that may improve it. Parts that are broken now are ignored, because they
 * are not part of the design.
 */
export function predictChanges({ topology, instances }: Design): Promise<readonly ClusterPrediction[]> {
  const design = { topology, instances };
  const changed = suggestedChanges(design).map((changes) =>
    predict(applySettingChanges(design, changes), changes.map(({ text }) => text).join(',')),
  );
  return Promise.all([predict(design), ...changed]);
}

function suggestedChanges(design: Design): readonly (readonly SettingChange[])[] {
  const [members = 0] = presentSettingValues(design, 'etcd.members');
  // Suggests the next odd number of members, and at least three: an even number tolerates no more failures than one member fewer, and a
  // single member tolerates none.
  const value = Math.max(3, members % 2 === 0 ? members + 1 : members);
  const more = { name: 'etcd.members', value, text: `etcd.members=${value}` } as const;
  return [
    members > 0 && value > members ? [more] : [],
    suggestedLeaseChanges(design),
    changesThatLowerTo({ 'keepalived.advertInterval': 0.3 }, design),
    changesThatLowerTo({ 'keepalived.check.interval': 1, 'keepalived.check.fall': 2 }, design),
  ].filter((changes) => changes.length > 0);
}

/** Suggests better lease times for kube-vip. The three times change together, because each depends on the others. */
function suggestedLeaseChanges(design: Design): readonly SettingChange[] {
  const { durationS, renewDeadlineS, retryPeriodS } = recommendedLeaseTimes(
    clusterTimerOf(design.topology, 'etcdElection')?.value,
  );
  const better = [
    ['vip.leaseDuration', durationS],
    ['vip.renewDeadline', renewDeadlineS],
    ['vip.retryPeriod', retryPeriodS],
  ] as const;
  return better.flatMap(([name, value]) => {
    const [present = value] = presentSettingValues(design, name);
    return present === value ? [] : [{ name, value, text: `${name}=${value}s` }];
  });
}

export async function predict(design: Design, cluster = design.topology.name): Promise<ClusterPrediction> {
  return { cluster, scenarios: await predictScenarios(design) };
}

/**
 * Predicts the worst outage of each capability in each scenario. Scenarios without faults, and scenarios that the cluster does not support,
 * are left out.
 */
export async function predictScenarios(
  design: Design,
  { scenarios, capabilities = PREDICTED_CAPABILITIES }: ScenarioPredictionOptions = {},
): Promise<readonly ScenarioPrediction[]> {
  return (await rehearseScenarios(design, scenarios, capabilities)).map(({ scenario, predictions }) => {
    const outages = capabilities.flatMap((name) => {
      const worst = worstOutageOfCapability(predictions, name);
      return worst ? [[name, describePredictedOutage(worst)]] : [];
    });
    return { scenario, outages: Object.fromEntries(outages) as ScenarioPrediction['outages'] };
  });
}

export interface WorstOutage {
  readonly scenario: string;
  /** The outage as a text such as "none", "3.88 s", "may fail" or "until healed". */
  readonly outage: string;
  /** The longest possible outage. Absent if the design sets no limit. */
  readonly limitMs?: number;
  /** Whether the outage is certain to last until the fault is healed. */
  readonly isLost: boolean;
}

/** Returns the longest API outage that the design allows in any of the scenarios, or undefined if no scenario has predictable faults. */
export async function predictWorstApiOutage(
  design: Design,
  scenarios: readonly string[],
): Promise<WorstOutage | undefined> {
  const rows = (await rehearseScenarios(design, scenarios, ['api', 'api-write'])).flatMap(
    ({ scenario, predictions, isComplete }) =>
      predictions.map((one) => ({ scenario, worst: isComplete ? one : { ...one, limitMs: Infinity } })),
  );
  const [first] = rows.sort((one, other) => byWorstOutage(one.worst, other.worst));
  if (!first) return undefined;
  const { limitMs, isLost } = first.worst;
  return {
    scenario: first.scenario,
    outage: describePredictedOutage(first.worst),
    ...(limitMs < Infinity && { limitMs }),
    isLost,
  };
}

export interface OpenConnectionsWait extends Pick<RehearsedOutage, 'limitMs' | 'because'> {
  readonly scenario: string;
}

/** Returns the longest wait of clients with an open connection, among the scenarios in which they wait longer than new clients. */
export async function predictOpenConnectionsWait(
  design: Design,
  scenarios: readonly string[],
): Promise<OpenConnectionsWait | undefined> {
  const rows = await rehearseScenarios(design, scenarios, ['api', OPEN_CONNECTIONS_CAPABILITY]);
  const waits = rows.flatMap(({ scenario, predictions }) => {
    const [api, open] = ['api', OPEN_CONNECTIONS_CAPABILITY].map((name) =>
      worstOutageOfCapability(predictions, name),
    );
    const isLonger = api && open && open.limitMs > api.limitMs && open.limitMs < Infinity;
    return isLonger ? { scenario, limitMs: open.limitMs, because: open.because } : [];
  });
  return waits.toSorted((one, other) => other.limitMs - one.limitMs)[0];
}

interface RehearsedScenario {
  readonly scenario: string;
  readonly predictions: readonly RehearsedOutage[];
  /** False if the faults may overlap in ways that were not rehearsed. */
  readonly isComplete: boolean;
}

async function rehearseScenarios(
  { topology: whole, instances, state }: Design,
  scenarios: readonly string[] | undefined,
  capabilities: readonly string[],
): Promise<readonly RehearsedScenario[]> {
  const rows: RehearsedScenario[] = [];
  const named = (scenarios ?? EVERY_SCENARIO).map(async (name) => [name, await loadScenario(name)] as const);
  const loaded = [...(await Promise.all(named)), ...(scenarios ? [] : zoneLossScenarios(whole))];
  const topology = withoutSurplusWorkers(
    whole,
    loaded.map(([, { faults }]) => faults),
  );
  const snapshot = { ...state, design: topology, vrrp: instances };
  const predicted = createOutagePredictor(snapshot, capabilities);
  for (const [scenario, definition] of loaded) {
    // A reboot causes the same outage whoever performs it, so the prediction does not require that holdfast can reboot the hosts.
    const needs = definition.needs?.filter((need) => !need.endsWith('reboots'));
    if (missingRequirement(topology, needs) !== undefined) continue;
    const { moments, isComplete } = await rehearseOnDesign(definition, snapshot);
    const predictions = moments.flatMap(predicted);
    if (predictions.length > 0) rows.push({ scenario: scenarioName(scenario), predictions, isComplete });
  }
  return rows;
}

type PredictableScenario = Pick<ScenarioDefinition, 'faults' | 'needs'>;

/** Returns a power-off scenario for each zone, named like the arguments of `holdfast inject`. */
function zoneLossScenarios(topology: Description): readonly (readonly [name: string, PredictableScenario])[] {
  return [...hostsByZoneTarget(topology).keys()].map((target) => [
    `power-off ${target}`,
    { faults: { powerCut: { fault: 'power-off', target } } },
  ]);
}

/** A prediction needs at least two workers: one that fails, and one that remains. */
const MIN_MODELLED_WORKERS = 2;

/**
 * Removes surplus workers from the description. Plain workers without a zone are interchangeable, so the first few represent them all.
 * Every worker that a fault names is kept, with the workers before it.
 */
function withoutSurplusWorkers(topology: Description, faults: readonly DeclaredFaults[]): Description {
  const aliases = hostAliases(topology);
  const named = new Set(
    JSON.stringify(faults)
      .split(/[^\w.-]+/)
      .map((word) => aliases.get(word)),
  );
  const workers = topology.hosts.filter(({ roles, zone }) => roles.join() === 'node' && zone === undefined);
  const spare = new Set(
    workers.slice(Math.max(MIN_MODELLED_WORKERS, workers.findLastIndex(({ name }) => named.has(name)) + 1)),
  );
  return { ...topology, hosts: topology.hosts.filter((host) => !spare.has(host)) };
}

function worstOutageOfCapability(
  predictions: readonly RehearsedOutage[],
  name: string,
): RehearsedOutage | undefined {
  return predictions.filter(({ capability }) => capability === name).sort(byWorstOutage)[0];
}

/** Sorts outages from the worst to the mildest. */
function byWorstOutage(one: RehearsedOutage, other: RehearsedOutage): number {
  const costOf = ({ limitMs, isLost }: RehearsedOutage): number =>
    Math.min(limitMs, Number.MAX_SAFE_INTEGER / (isLost ? 1 : 2));
  return costOf(other) - costOf(one);
}

function describePredictedOutage({ limitMs, isLost }: RehearsedOutage): string {
  if (limitMs < Infinity) return limitMs === 0 ? 'none' : formatDuration(limitMs);
  return isLost ? 'until healed' : 'may fail';
}

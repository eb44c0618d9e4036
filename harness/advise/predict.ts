// Predicts the longest outages that a design allows in each scenario, without injecting any fault.
import { EVERY_SCENARIO } from '../../scenarios/suites.ts';
import { readState } from '../cluster/snapshot/state.ts';
import { parseKeepalivedConf } from '../config/keepalived/keepalived-conf.ts';
import { COMPARED } from '../judge/results/design-change.ts';
import { plannedConfs } from '../lab/build/keepalived.ts';
import { DEFAULT_PROFILE } from '../lab/images/profiles/index.ts';
import type { Description } from '../domain/description.ts';
import { missingRequirement, timerOf } from '../domain/facts.ts';
import { hostAliases } from '../domain/topology/host-names.ts';
import {
  type Change,
  type Design,
  presentValues,
  reducedTo,
  withChanges,
} from '../domain/topology/settings.ts';
import type { Plan } from '../domain/topology/topology.ts';
import { zoneTargets } from '../domain/zones.ts';
import { betterTimes } from '../model/kube-vip-settings.ts';
import type { DesignChange } from '../record/design-change.ts';
import { findTestbeds, pickCluster, withCluster, withTestbed } from '../run/testbeds/find.ts';
import type { DeclaredFaults } from '../scenario/declared-faults.ts';
import type { ScenarioDefinition } from '../scenario/definition.ts';
import { loadScenario, scenarioName } from '../scenario/files.ts';
import { formatDuration } from '../util/text.ts';
import { outagePredictor, type PlayedOutage, rehearseOnDesign } from './played-outages.ts';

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

interface PredictOptions {
  /** The scenarios to predict. The default is all built-in scenarios and the loss of each zone. */
  readonly scenarios?: readonly string[];
  readonly capabilities?: readonly string[];
}

/** Returns the design of a topology, with the VRRP instances of the keepalived.conf files that holdfast would write. */
export function designOf(topology: Plan): Design {
  const instances = plannedConfs(topology, DEFAULT_PROFILE).flatMap(({ text, ...source }) =>
    parseKeepalivedConf(text, source),
  );
  return { topology, instances };
}

/** Reads the design of a lab or an attached cluster, including its current keepalived.conf files and the parts that are broken now. */
export async function designOfCluster(name: string, note: (text: string) => void): Promise<Design> {
  return withTestbed(pickCluster(await findTestbeds(note), name), (testbed) =>
    withCluster(testbed, async (cluster) => {
      const [instances, state] = await Promise.all([cluster.vrrpInstances(), readState(cluster)]);
      return { topology: cluster.topology, instances, state };
    }),
  );
}

/** Predicts the outages before and after a design change, for the scenarios that both designs support. */
export async function predictGain(
  now: Design,
  then: Design,
  scenarios: readonly string[],
): Promise<DesignChange['predicted']> {
  const options = { scenarios, capabilities: COMPARED };
  const [before, after] = await Promise.all([
    predictScenarios(now, options),
    predictScenarios(then, options),
  ]);
  return before.flatMap(({ scenario, outages }) => {
    const changed = after.find((one) => one.scenario === scenario)?.outages ?? {};
    return COMPARED.flatMap((capability) => {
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
  const changed = usefulChanges(design).map((changes) =>
    predict(withChanges(design, changes), changes.map(({ text }) => text).join(',')),
  );
  return Promise.all([predict(design), ...changed]);
}

function usefulChanges(design: Design): readonly (readonly Change[])[] {
  const [members = 0] = presentValues(design, 'etcd.members');
  // Suggests the next odd number of members, and at least three: an even number tolerates no more failures than one member fewer, and a
  // single member tolerates none.
  const value = Math.max(3, members % 2 === 0 ? members + 1 : members);
  const more = { name: 'etcd.members', value, text: `etcd.members=${value}` } as const;
  return [
    members > 0 && value > members ? [more] : [],
    betterLease(design),
    reducedTo({ 'keepalived.advertInterval': 0.3 }, design),
    reducedTo({ 'keepalived.check.interval': 1, 'keepalived.check.fall': 2 }, design),
  ].filter((changes) => changes.length > 0);
}

/** Suggests better lease times for kube-vip. The three times change together, because each depends on the others. */
function betterLease(design: Design): readonly Change[] {
  const { durationS, renewDeadlineS, retryPeriodS } = betterTimes(
    timerOf(design.topology, 'etcdElection')?.value,
  );
  const better = [
    ['vip.leaseDuration', durationS],
    ['vip.renewDeadline', renewDeadlineS],
    ['vip.retryPeriod', retryPeriodS],
  ] as const;
  return better.flatMap(([name, value]) => {
    const [present = value] = presentValues(design, name);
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
  { scenarios, capabilities = ['api', 'vip', 'scheduling', 'service'] }: PredictOptions = {},
): Promise<readonly ScenarioPrediction[]> {
  return (await predictionsOf(design, scenarios, capabilities)).map(({ scenario, predictions }) => {
    const outages = capabilities.flatMap((name) => {
      const worst = worstOf(predictions, name);
      return worst ? [[name, outageOf(worst)]] : [];
    });
    return { scenario, outages: Object.fromEntries(outages) as ScenarioPrediction['outages'] };
  });
}

export interface WorstOutage {
  readonly scenario: string;
  /** The outage as a text such as "none", "3.88 s", "may fail" or "until healed". */
  readonly outage: string;
}

/** Returns the longest API outage that the design allows in any of the scenarios, or undefined if no scenario has predictable faults. */
export async function worstOutage(
  design: Design,
  scenarios: readonly string[],
): Promise<WorstOutage | undefined> {
  const rows = (await predictionsOf(design, scenarios, ['api', 'api-write'])).flatMap(
    ({ scenario, predictions, isComplete }) =>
      predictions.map((one) => ({ scenario, worst: isComplete ? one : { ...one, limitMs: Infinity } })),
  );
  const [first] = rows.sort((one, other) => byOutage(one.worst, other.worst));
  return first && { scenario: first.scenario, outage: outageOf(first.worst) };
}

interface Row {
  readonly scenario: string;
  readonly predictions: readonly PlayedOutage[];
  /** False if the faults may overlap in ways that were not rehearsed. */
  readonly isComplete: boolean;
}

async function predictionsOf(
  { topology: whole, instances, state }: Design,
  scenarios: readonly string[] | undefined,
  capabilities: readonly string[],
): Promise<readonly Row[]> {
  const rows: Row[] = [];
  const named = (scenarios ?? EVERY_SCENARIO).map(async (name) => [name, await loadScenario(name)] as const);
  const loaded = [...(await Promise.all(named)), ...(scenarios ? [] : zoneLosses(whole))];
  const topology = withFewWorkers(
    whole,
    loaded.map(([, { faults }]) => faults),
  );
  const snapshot = { ...state, design: topology, vrrp: instances };
  const predicted = outagePredictor(snapshot, capabilities);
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

type Predictable = Pick<ScenarioDefinition, 'faults' | 'needs'>;

/** Returns a power-off scenario for each zone, named like the arguments of `holdfast inject`. */
function zoneLosses(topology: Description): readonly (readonly [name: string, Predictable])[] {
  return [...zoneTargets(topology).keys()].map((target) => [
    `power-off ${target}`,
    { faults: { powerCut: { fault: 'power-off', target } } },
  ]);
}

/** A prediction needs at least two workers: one that fails, and one that remains. */
const WORKERS = 2;

/**
 * Removes surplus workers from the description. Plain workers without a zone are interchangeable, so the first few represent them all.
 * Every worker that a fault names is kept, with the workers before it.
 */
function withFewWorkers(topology: Description, faults: readonly DeclaredFaults[]): Description {
  const aliases = hostAliases(topology);
  const named = new Set(
    JSON.stringify(faults)
      .split(/[^\w.-]+/)
      .map((word) => aliases.get(word)),
  );
  const workers = topology.hosts.filter(({ roles, zone }) => roles.join() === 'node' && zone === undefined);
  const spare = new Set(
    workers.slice(Math.max(WORKERS, workers.findLastIndex(({ name }) => named.has(name)) + 1)),
  );
  return { ...topology, hosts: topology.hosts.filter((host) => !spare.has(host)) };
}

function worstOf(predictions: readonly PlayedOutage[], name: string): PlayedOutage | undefined {
  return predictions.filter(({ capability }) => capability === name).sort(byOutage)[0];
}

/** Sorts outages from the worst to the mildest. */
function byOutage(one: PlayedOutage, other: PlayedOutage): number {
  const costOf = ({ limitMs, isLost }: PlayedOutage): number =>
    Math.min(limitMs, Number.MAX_SAFE_INTEGER / (isLost ? 1 : 2));
  return costOf(other) - costOf(one);
}

function outageOf({ limitMs, isLost }: PlayedOutage): string {
  if (limitMs < Infinity) return limitMs === 0 ? 'none' : formatDuration(limitMs);
  return isLost ? 'until healed' : 'may fail';
}

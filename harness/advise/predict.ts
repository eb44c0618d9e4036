// The longest outages that a design allows in each scenario, without breaking anything.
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
  /** By capability: "none", "3.88 s", "may fail" or "until healed". */
  readonly outages: Readonly<Record<string, string>>;
}

export interface ClusterPrediction {
  /** Or the change of its design. */
  readonly cluster: string;
  readonly scenarios: readonly ScenarioPrediction[];
}

interface PredictOptions {
  /** Default: all scenarios of holdfast, and the loss of each zone. */
  readonly scenarios?: readonly string[];
  readonly capabilities?: readonly string[];
}

/** With the keepalived.conf files that holdfast would write. */
export function designOf(topology: Plan): Design {
  const instances = plannedConfs(topology, DEFAULT_PROFILE).flatMap(({ text, ...source }) =>
    parseKeepalivedConf(text, source),
  );
  return { topology, instances };
}

/** Of a lab or an attached cluster, with its current keepalived.conf files and with what is broken now. */
export async function designOfCluster(name: string, note: (text: string) => void): Promise<Design> {
  return withTestbed(pickCluster(await findTestbeds(note), name), (testbed) =>
    withCluster(testbed, async (cluster) => {
      const [instances, state] = await Promise.all([cluster.vrrpInstances(), readState(cluster)]);
      return { topology: cluster.topology, instances, state };
    }),
  );
}

/** The outages that a run with a change is compared by, for scenarios that both designs support. */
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

/** The design as it is, and with each change that may improve it. What is broken now is no part of a design. */
export function predictChanges({ topology, instances }: Design): Promise<readonly ClusterPrediction[]> {
  const design = { topology, instances };
  const changed = usefulChanges(design).map((changes) =>
    predict(withChanges(design, changes), changes.map(({ text }) => text).join(',')),
  );
  return Promise.all([predict(design), ...changed]);
}

function usefulChanges(design: Design): readonly (readonly Change[])[] {
  const [members = 0] = presentValues(design, 'etcd.members');
  // An odd number tolerates no more failures with one more, and a single member none at all.
  const value = Math.max(3, members % 2 === 0 ? members + 1 : members);
  const more = { name: 'etcd.members', value, text: `etcd.members=${value}` } as const;
  return [
    members > 0 && value > members ? [more] : [],
    betterLease(design),
    reducedTo({ 'keepalived.advertInterval': 0.3 }, design),
    reducedTo({ 'keepalived.check.interval': 1, 'keepalived.check.fall': 2 }, design),
  ].filter((changes) => changes.length > 0);
}

/** Of kube-vip. All three times together, because each depends on the others. */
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

/** Without scenarios that the cluster does not support, and those without faults. */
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
  /** "none", "3.88 s", "may fail" or "until healed" */
  readonly outage: string;
}

/** The longest outage of the API that the design allows in any of the scenarios; undefined if none has predictable faults. */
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
  /** false if the faults may overlap in ways that were not played. */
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
    // A reboot costs the same if someone else has to do it.
    const needs = definition.needs?.filter((need) => !need.endsWith('reboots'));
    if (missingRequirement(topology, needs) !== undefined) continue;
    const { moments, isComplete } = await rehearseOnDesign(definition, snapshot);
    const predictions = moments.flatMap(predicted);
    if (predictions.length > 0) rows.push({ scenario: scenarioName(scenario), predictions, isComplete });
  }
  return rows;
}

type Predictable = Pick<ScenarioDefinition, 'faults' | 'needs'>;

/** Each is named like the arguments of holdfast inject. */
function zoneLosses(topology: Description): readonly (readonly [name: string, Predictable])[] {
  return [...zoneTargets(topology).keys()].map((target) => [
    `power-off ${target}`,
    { faults: { powerCut: { fault: 'power-off', target } } },
  ]);
}

/** One that fails, and one that remains. */
const WORKERS = 2;

/** Hosts that are only workers, and have no zone, are alike, so the first few stand for all. It keeps those up to the last one that a fault names. */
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

/** The worst first. */
function byOutage(one: PlayedOutage, other: PlayedOutage): number {
  const costOf = ({ limitMs, isLost }: PlayedOutage): number =>
    Math.min(limitMs, Number.MAX_SAFE_INTEGER / (isLost ? 1 : 2));
  return costOf(other) - costOf(one);
}

function outageOf({ limitMs, isLost }: PlayedOutage): string {
  if (limitMs < Infinity) return limitMs === 0 ? 'none' : formatDuration(limitMs);
  return isLost ? 'until healed' : 'may fail';
}

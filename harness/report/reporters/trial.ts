// Splits a scenario into trials. A trial is a set of faults that were active at the same time (usually one), with what clients saw
// meanwhile. Its outcome follows from the verdicts on the promises, so it cannot contradict the verdict of the scenario.
import { withoutSeriesFromHosts } from '../../judge/application.ts';
import { damageFromFaults } from '../../model/damage.ts';
import { worstPredictions } from '../../judge/expectations/fault-spans.ts';
import { recordedQuorum } from '../../judge/expectations/recorded-cluster.ts';
import type { FailureResult } from '../../judge/failure-schema.ts';
import { judgedPromises } from '../../judge/promises/judged.ts';
import type { ScenarioResult } from '../../judge/result.ts';
import { type InjectedFault, injectedFaults, recordEndMs, probeSeriesOf } from '../../judge/scenario-view.ts';
import { spansOverlap, type Span } from '../../judge/timelines/span.ts';
import { vipHoldersAt } from '../../judge/timelines/vip-view.ts';
import type { Violation } from '../../judge/violations/schema.ts';
import { violationTimeSpan } from '../../judge/violations/violations.ts';
import { hostsWithRole } from '../../domain/description.ts';
import { type ProbedCapability, CAPABILITIES_THROUGH_VIP } from '../../record/capabilities.ts';
import type { FaultEffect, ProbeDefinition, ScenarioRecord } from '../../record/events.ts';
import { isNodePortClientSeries } from '../../record/live-state.ts';
import { clientNameIn, partOf } from './clients.ts';
import { SIGNIFICANT_OUTAGE_DIFF_MS, API_PROBE_GROUPS, shortenExplanation } from './digest.ts';
import { type FaultOnHosts, classifyFault, mergeSimilarFaults, failoverOf } from './failure-label.ts';
import {
  type TrialData,
  MIN_NOTICEABLE_OUTAGE_MS,
  type ClientImpact,
  measureClientImpact,
} from './client-impact.ts';

export interface FaultTrial extends ClientImpact {
  readonly losses: readonly FaultOnHosts[];
  readonly time: Span;
  readonly failover?: FailureResult['failover'];
  /**
   * What API clients saw, absent if not measured. Unlike the outcome of the trial, `api` and `applications` do not depend on the verdict.
   */
  readonly api?: ClientImpact | undefined;
  readonly applications?: readonly ClientImpact[];
  /** What the clients without a column in the summary table saw, such as DNS clients. */
  readonly others?: readonly ClientImpact[];
  /** The violations during these faults that decided the verdict, or else the limits that may have been broken. */
  readonly deciding?: readonly Violation[];
  /** The time at which the first repair began. Absent if no fault needed a repair. */
  readonly healedMs?: number;
}

type NamedProbeFilter = readonly [name: string, isIncluded: (series: ProbeDefinition) => boolean];

const NEW_POD_PROBES: NamedProbeFilter = ['new pods', ({ task }) => task === 'new-pod'];
const SERVICE_PROBES: NamedProbeFilter = ['service', isNodePortClientSeries];

const OTHER_CLIENT_CAPABILITIES: ReadonlySet<ProbedCapability | undefined> = new Set([
  ...CAPABILITIES_THROUGH_VIP,
  'dns',
  'scheduling',
  'node-api',
  'pod-api',
]);

export function splitIntoFaultTrials(record: ScenarioRecord, result: ScenarioResult): FaultTrial[] {
  const groups = groupConcurrentFaults(record);
  return groups.flatMap(({ fromMs, faults }, index) => {
    const time = { fromMs, toMs: groups[index + 1]?.fromMs ?? recordEndMs(record) };
    const trialData = { record, result, time, healedMs: Math.min(...faults.map(repairStartMs)) };
    const api = API_PROBE_GROUPS.flatMap((client) => impactOnClient(client, trialData) ?? []);
    // New pods and the service affect the outcome only if they were lost until the repair.
    const [pods = [], service = []] = [NEW_POD_PROBES, SERVICE_PROBES].map((one) =>
      [impactOnClient(one, trialData) ?? []].flat(),
    );
    const wait = representativeImpact(api, [...pods, ...service]);
    const deciding = (result.violations ?? result.undecided ?? []).filter((one) =>
      isViolationDuring(one, time),
    );
    const judged = wait && alignOutcomeWithVerdict(wait, result, time, deciding);
    if (!judged) return [];
    const because =
      judged.because ??
      (judged.outcome === 'lost' ? explainExpectedLoss(faults, judged, trialData) : undefined);
    const losses = mergeSimilarFaults(
      faults.map(({ prepared, beganMs }) => {
        // Also consider the holders when this fault began, because a later fault can hit the host that took over the VIP.
        const holders = [Math.min(beganMs, fromMs), beganMs].flatMap((atMs) => vipHoldersAt(record, atMs));
        return classifyFault(prepared, record.run.topology, holders);
      }),
    );
    return {
      ...judged,
      because,
      losses,
      time,
      failover: failoverOf(
        faults.map(({ prepared }) => prepared),
        losses,
      ),
      api: representativeImpact(api, pods),
      applications: impactOnApplications(trialData, losses),
      others: impactOnOtherClients(trialData, losses),
      deciding,
      healedMs: trialData.healedMs,
    };
  });
}

interface ConcurrentFaults {
  readonly fromMs: number;
  readonly faults: InjectedFault[];
}

/**
 * Groups the faults that were active at the same time, in order of time. The first fault after a repair begins a new group, which also
 * contains the faults that are still active.
 */
function groupConcurrentFaults(record: ScenarioRecord): ConcurrentFaults[] {
  const groups: ConcurrentFaults[] = [];
  const sorted = injectedFaults(record).toSorted((one, other) => one.injected.fromMs - other.injected.fromMs);
  for (const fault of sorted) {
    const last = groups.at(-1)?.faults;
    const active = last?.filter(({ healingMs = Infinity }) => healingMs > fault.injected.fromMs) ?? [];
    if (last?.length === active.length) last.push(fault);
    else groups.push({ fromMs: fault.beganMs, faults: [...active, fault] });
  }
  return groups;
}

function repairStartMs({ healingMs = Infinity, effect }: InjectedFault): number {
  return effect && endsWithoutRepair(effect) ? Infinity : healingMs;
}

/** Whether a fault ends without a repair, as when a host reboots or a process is restarted. */
function endsWithoutRepair(effect: FaultEffect): boolean {
  const { hostsDown = [], hostsComeBack = [], processesDown = [], hostsFrozen, cuts, impaired } = effect;
  return (
    hostsDown.every((host) => hostsComeBack.includes(host)) &&
    processesDown.every(({ comesBack }) => comesBack) &&
    [hostsFrozen, cuts, impaired].every((list = []) => list.length === 0) &&
    !effect.etcdRefusesWrites &&
    !effect.podsRefused
  );
}

/**
 * Returns what one kind of client saw, or undefined if nothing was measured. A client with several probes, such as a service on all nodes,
 * counts as lost only if every probe was lost.
 */
function impactOnClient(client: NamedProbeFilter, trialData: TrialData): ClientImpact | undefined {
  const waits = impactPerProbe(client, trialData).map(({ wait }) => wait);
  return waits.find(({ outcome }) => outcome !== 'lost') ?? waits[0];
}

/** Returns what the user's own probes saw on the remaining nodes. The test service counts too, unless the lab has an application. */
function impactOnApplications(trialData: TrialData, losses: readonly FaultOnHosts[]): ClientImpact[] {
  const nodes = trialData.result.applicationWorkloads ? [] : impactPerProbe(SERVICE_PROBES, trialData);
  const left = nodes.filter(({ isGone }) => !isGone);
  const probes = probeSeriesOf(trialData.record).filter(({ definition }) => definition.capability === 'own');
  const own = withoutSeriesFromHosts(
    probes,
    losses.flatMap(({ hosts }) => hosts),
  ).flatMap(({ definition: { name, partOf = name } }) =>
    impactPerProbe([partOf, (one) => one.name === name], trialData),
  );
  return [...(left.length > 0 ? left : nodes), ...own].map(({ wait }) => wait);
}

/** Returns what the remaining clients saw. Clients on a host that a fault hit are ignored, because they say nothing about the cluster. */
function impactOnOtherClients(trialData: TrialData, losses: readonly FaultOnHosts[]): ClientImpact[] {
  const hit = losses.flatMap(({ hosts }) => hosts);
  const hasApplication = trialData.result.applicationWorkloads !== undefined;
  return probeSeriesOf(trialData.record)
    .map(({ definition }) => definition)
    .filter(
      ({ capability, from = '', host = '' }) =>
        (OTHER_CLIENT_CAPABILITIES.has(capability) || (hasApplication && capability === 'service')) &&
        !hit.includes(from) &&
        !hit.includes(host),
    )
    .flatMap((definition) =>
      impactPerProbe(
        [clientNameIn(trialData.result, definition), (one) => one === definition],
        trialData,
      ).map(({ wait }) => wait),
    );
}

/**
 * Whether a violation falls within a period. Its start is moved slightly later, because a request that was sent just before a fault can
 * fail too.
 */
function isViolationDuring(violation: Violation, time: Span): boolean {
  const { fromMs, toMs } = violationTimeSpan(violation);
  return spansOverlap(time, { fromMs: Math.min(fromMs + MIN_NOTICEABLE_OUTAGE_MS, toMs), toMs });
}

/** Returns one result for each probe of the client. `isGone` is true if the faults remove the target that the probe measures. */
function impactPerProbe(
  [client, isIncluded]: NamedProbeFilter,
  trialData: TrialData,
): { wait: ClientImpact; isGone: boolean }[] {
  const { fromMs, toMs } = trialData.time;
  return probeSeriesOf(trialData.record)
    .filter(({ definition }) => isIncluded(definition))
    .flatMap((series) => {
      const promises = judgedPromises(trialData.record).filter(
        ({ part: { definition, phase } }) =>
          definition === series.definition && phase.fromMs >= fromMs && phase.fromMs < toMs,
      );
      if (!promises.some(({ part }) => part.phase.kind === 'fault' && part.samples.length > 0)) return [];
      return {
        wait: {
          client,
          capability: series.definition.capability,
          part: partOf(client, series.definition),
          ...measureClientImpact(series, promises, trialData),
        },
        isGone: promises.some(({ promised }) => promised.kind === 'loss'),
      };
    });
}

/**
 * Chooses the one result that represents a trial. New connections represent the API, unless only reads or writes failed, or they failed for
 * much longer.
 */
function representativeImpact(
  ofApi: readonly ClientImpact[],
  ofWorkload: readonly ClientImpact[],
): ClientImpact | undefined {
  const lostOf = (waits: readonly ClientImpact[]): ClientImpact[] =>
    waits.filter(({ outcome }) => outcome === 'lost');
  const longestMs = Math.max(...lostOf(ofApi).map(({ lowerMs }) => lowerMs));
  const [first, second] = lostOf(ofApi).filter(({ lowerMs }) => lowerMs >= longestMs / 2);
  const [firstOther, ...others] = lostOf(ofWorkload);
  if (first) {
    const both = second && first.capability !== 'api' && { client: 'API reads and writes', part: undefined };
    return { ...first, ...both, also: lostOf(ofWorkload).map((one) => one.client) };
  }
  if (firstOther) return { ...firstOther, also: others.map((one) => one.client) };
  const [api] = ofApi;
  const chosen =
    ofApi.find(({ outcome }) => outcome === 'impaired') ??
    ofApi.find(({ lowerMs }) => lowerMs > (api?.upperMs ?? Infinity) + SIGNIFICANT_OUTAGE_DIFF_MS) ??
    (api && api.lowerMs > 0 ? api : undefined) ??
    ofApi.find(({ outcome, lowerMs }) => outcome === 'unclear' && lowerMs > 0) ??
    ofApi.find(({ lowerMs }) => lowerMs > 0) ??
    // At a slow pace, a single failed request can stand for seconds.
    ofApi.find(({ upperMs = 0 }) => upperMs >= MIN_NOTICEABLE_OUTAGE_MS) ??
    api;
  const repairs = ofApi.flatMap(({ client, part, repair: cost }) => (cost ? { ...cost, client, part } : []));
  const repair = repairs.find(({ lowerMs }) =>
    repairs.every((one) => one.lowerMs <= lowerMs + SIGNIFICANT_OUTAGE_DIFF_MS),
  );
  return chosen && { ...chosen, repair };
}

/**
 * Adjusts the outcome of a trial to the verdict, because no trial counts as survived in a scenario that did not pass.
 * @returns undefined if another trial is the reason why the scenario did not pass
 */
function alignOutcomeWithVerdict(
  wait: ClientImpact,
  { verdict, checks }: ScenarioResult,
  time: Span,
  [gravest]: readonly Violation[],
): ClientImpact | undefined {
  if (gravest && (verdict === 'fail' || verdict === 'pass'))
    return {
      ...wait,
      outcome: wait.outcome === 'lost' ? 'lost' : 'failed',
      because: shortenExplanation(gravest),
    };
  if (verdict === 'fail') return undefined;
  if (verdict === 'pass') return { ...wait, isExpected: true };
  const check = checks.find(
    ({ verdict: own, moment }) =>
      own === verdict &&
      (!moment || spansOverlap(time, { fromMs: moment.fromMs, toMs: moment.toMs ?? Infinity })),
  );
  const reason = check ?? gravest;
  return reason && { ...wait, outcome: 'unclear', because: shortenExplanation(reason) };
}

/** Explains why the design does not survive these faults. */
function explainExpectedLoss(
  faults: readonly InjectedFault[],
  { capability }: ClientImpact,
  { record }: TrialData,
): string | undefined {
  const { topology } = record.run;
  const damage = damageFromFaults(...faults);
  if (!CAPABILITIES_THROUGH_VIP.has(capability))
    return damage.refusesPods ? 'the API rejects every new pod' : undefined;
  const isServing = hostsWithRole(topology, 'master').some(({ name }) =>
    damage.runsProcess(name, 'kube-apiserver'),
  );
  if (!isServing) return 'no apiserver is left';
  const { members, needed, alive } = recordedQuorum(record, faults);
  if (alive.length < needed || members.some((member) => damage.impairment(member) !== undefined))
    return `etcd needs ${needed} of its ${members.length} members`;
  return worstPredictions(record)?.find((one) => one.capability === 'api-write')?.because;
}

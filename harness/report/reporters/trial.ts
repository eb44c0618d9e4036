// Splits a scenario into trials. A trial is a set of faults that were active at the same time (usually one), with what clients saw
// meanwhile. Its outcome follows from the verdicts on the promises, so it cannot contradict the verdict of the scenario.
import { damageBy } from '../../model/damage.ts';
import { worstPredictions } from '../../judge/expectations/fault-spans.ts';
import { recordedQuorum } from '../../judge/expectations/recorded-cluster.ts';
import type { Failure } from '../../judge/failure-schema.ts';
import { judgedPromises } from '../../judge/promises/judged.ts';
import type { ScenarioResult } from '../../judge/result.ts';
import { type InjectedFault, injectedFaults, recordEndMs, seriesOf } from '../../judge/scenario-view.ts';
import { overlap, type Span } from '../../judge/timelines/span.ts';
import { holdersAt } from '../../judge/timelines/vip-view.ts';
import type { Violation } from '../../judge/violations/schema.ts';
import { timeOfViolation } from '../../judge/violations/violations.ts';
import { hostsWithRole } from '../../domain/description.ts';
import { type Capability, THROUGH_VIP } from '../../record/capabilities.ts';
import type { FaultEffect, ProbeDefinition, ScenarioRecord } from '../../record/events.ts';
import { isServiceOfNode } from '../../record/live-state.ts';
import { clientName, partOf } from './clients.ts';
import { MUCH_LONGER_MS, OF_API, reasonIn } from './digest.ts';
import { type Loss, lossOf, combined, failoverOf } from './loss.ts';
import { type Seen, SHORT_MS, type Wait, waitIn } from './wait.ts';

export interface Trial extends Wait {
  readonly losses: readonly Loss[];
  readonly failover?: Failure['failover'];
  /**
   * What API clients saw, absent if not measured. Unlike the outcome of the trial, `api` and `applications` do not depend on the verdict.
   */
  readonly api?: Wait | undefined;
  readonly applications?: readonly Wait[];
  /** What the clients without a column in the summary table saw, such as DNS clients. */
  readonly others?: readonly Wait[];
  /** The violations during these faults that decided the verdict, or else the limits that may have been broken. */
  readonly deciding?: readonly Violation[];
  /** The time at which the first repair began. Absent if no fault needed a repair. */
  readonly healedMs?: number;
}

type Client = readonly [name: string, isIncluded: (series: ProbeDefinition) => boolean];

const NEW_PODS: Client = ['new pods', ({ task }) => task === 'new-pod'];
const SERVICE: Client = ['service', isServiceOfNode];

const OTHER_CLIENTS: ReadonlySet<Capability | undefined> = new Set([
  ...THROUGH_VIP,
  'dns',
  'scheduling',
  'node-api',
  'pod-api',
]);

export function trialsOf(record: ScenarioRecord, result: ScenarioResult): Trial[] {
  const groups = activeTogether(record);
  return groups.flatMap(({ fromMs, faults }, index) => {
    const time = { fromMs, toMs: groups[index + 1]?.fromMs ?? recordEndMs(record) };
    const seen = { record, result, time, healedMs: Math.min(...faults.map(healedFromMs)) };
    const api = OF_API.flatMap((client) => waitOf(client, seen) ?? []);
    // New pods and the service affect the outcome only if they were lost until the repair.
    const [pods = [], service = []] = [NEW_PODS, SERVICE].map((one) => [waitOf(one, seen) ?? []].flat());
    const wait = together(api, [...pods, ...service]);
    const deciding = (result.violations ?? result.undecided ?? []).filter((one) => isDuring(one, time));
    const judged = wait && withVerdict(wait, result, time, deciding);
    if (!judged) return [];
    const because =
      judged.because ?? (judged.outcome === 'lost' ? reasonOf(faults, judged, seen) : undefined);
    const losses = combined(
      faults.map(({ prepared, beganMs }) => {
        // Also consider the holders when this fault began, because a later fault can hit the host that took over the VIP.
        const holders = [Math.min(beganMs, fromMs), beganMs].flatMap((atMs) => holdersAt(record, atMs));
        return lossOf(prepared, record.run.topology, holders);
      }),
    );
    return {
      ...judged,
      because,
      losses,
      failover: failoverOf(
        faults.map(({ prepared }) => prepared),
        losses,
      ),
      api: together(api, pods),
      applications: applicationsIn(seen),
      others: othersIn(seen, losses),
      deciding,
      healedMs: seen.healedMs,
    };
  });
}

interface Group {
  readonly fromMs: number;
  readonly faults: InjectedFault[];
}

/**
 * Groups the faults that were active at the same time, in order of time. The first fault after a repair begins a new group, which also
 * contains the faults that are still active.
 */
function activeTogether(record: ScenarioRecord): Group[] {
  const groups: Group[] = [];
  const sorted = injectedFaults(record).toSorted((one, other) => one.injected.fromMs - other.injected.fromMs);
  for (const fault of sorted) {
    const last = groups.at(-1)?.faults;
    const active = last?.filter(({ healingMs = Infinity }) => healingMs > fault.injected.fromMs) ?? [];
    if (last?.length === active.length) last.push(fault);
    else groups.push({ fromMs: fault.beganMs, faults: [...active, fault] });
  }
  return groups;
}

function healedFromMs({ healingMs = Infinity, effect }: InjectedFault): number {
  return effect && endsByItself(effect) ? Infinity : healingMs;
}

/** Whether a fault ends without a repair, as when a host reboots or a process is restarted. */
function endsByItself(effect: FaultEffect): boolean {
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
function waitOf(client: Client, seen: Seen): Wait | undefined {
  const waits = waitsOf(client, seen).map(({ wait }) => wait);
  return waits.find(({ outcome }) => outcome !== 'lost') ?? waits[0];
}

/** Returns what applications saw: the test service on the remaining nodes, and the user's own probes. */
function applicationsIn(seen: Seen): Wait[] {
  const nodes = waitsOf(SERVICE, seen);
  const left = nodes.filter(({ isGone }) => !isGone);
  const own = seriesOf(seen.record)
    .filter(({ definition }) => definition.capability === 'own')
    .flatMap(({ definition: { name, partOf = name } }) =>
      waitsOf([partOf, (one) => one.name === name], seen),
    );
  return [...(left.length > 0 ? left : nodes), ...own].map(({ wait }) => wait);
}

/** Returns what the remaining clients saw. Clients on a host that a fault hit are ignored, because they say nothing about the cluster. */
function othersIn(seen: Seen, losses: readonly Loss[]): Wait[] {
  const hit = losses.flatMap(({ hosts }) => hosts);
  return seriesOf(seen.record)
    .map(({ definition }) => definition)
    .filter(
      ({ capability, from = '', host = '' }) =>
        OTHER_CLIENTS.has(capability) && !hit.includes(from) && !hit.includes(host),
    )
    .flatMap((definition) =>
      waitsOf([clientName(definition), (one) => one === definition], seen).map(({ wait }) => wait),
    );
}

/**
 * Whether a violation falls within a period. Its start is moved slightly later, because a request that was sent just before a fault can
 * fail too.
 */
function isDuring(violation: Violation, time: Span): boolean {
  const { fromMs, toMs } = timeOfViolation(violation);
  return overlap(time, { fromMs: Math.min(fromMs + SHORT_MS, toMs), toMs });
}

/** Returns one result for each probe of the client. `isGone` is true if the faults remove the target that the probe measures. */
function waitsOf([client, isIncluded]: Client, seen: Seen): { wait: Wait; isGone: boolean }[] {
  const { fromMs, toMs } = seen.time;
  return seriesOf(seen.record)
    .filter(({ definition }) => isIncluded(definition))
    .flatMap((series) => {
      const promises = judgedPromises(seen.record).filter(
        ({ part: { definition, phase } }) =>
          definition === series.definition && phase.fromMs >= fromMs && phase.fromMs < toMs,
      );
      if (!promises.some(({ part }) => part.phase.kind === 'fault' && part.samples.length > 0)) return [];
      return {
        wait: {
          client,
          capability: series.definition.capability,
          part: partOf(client, series.definition),
          ...waitIn(series, promises, seen),
        },
        isGone: promises.some(({ promised }) => promised.kind === 'loss'),
      };
    });
}

/**
 * Chooses the one result that represents a trial. New connections represent the API, unless only reads or writes failed, or they failed for
 * much longer.
 */
function together(ofApi: readonly Wait[], ofWorkload: readonly Wait[]): Wait | undefined {
  const lostOf = (waits: readonly Wait[]): Wait[] => waits.filter(({ outcome }) => outcome === 'lost');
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
    ofApi.find(({ lowerMs }) => lowerMs > (api?.upperMs ?? Infinity) + MUCH_LONGER_MS) ??
    (api && api.lowerMs > 0 ? api : undefined) ??
    ofApi.find(({ outcome, lowerMs }) => outcome === 'unclear' && lowerMs > 0) ??
    ofApi.find(({ lowerMs }) => lowerMs > 0) ??
    api;
  const repairs = ofApi.flatMap(({ part, repair: cost }) => (cost ? { ...cost, of: { part } } : []));
  const repair = repairs.find(({ lowerMs }) =>
    repairs.every((one) => one.lowerMs <= lowerMs + MUCH_LONGER_MS),
  );
  return chosen && { ...chosen, repair };
}

/**
 * Adjusts the outcome of a trial to the verdict, because no trial counts as survived in a scenario that did not pass.
 * @returns undefined if another trial is the reason why the scenario did not pass
 */
function withVerdict(
  wait: Wait,
  { verdict, checks }: ScenarioResult,
  time: Span,
  [gravest]: readonly Violation[],
): Wait | undefined {
  if (gravest && (verdict === 'fail' || verdict === 'pass'))
    return {
      ...wait,
      outcome: wait.outcome === 'lost' ? 'lost' : 'failed',
      because: reasonIn(gravest),
    };
  if (verdict === 'fail') return undefined;
  if (verdict === 'pass') return { ...wait, isExpected: true };
  const check = checks.find(
    ({ verdict: own, moment }) =>
      own === verdict && (!moment || overlap(time, { fromMs: moment.fromMs, toMs: moment.toMs ?? Infinity })),
  );
  const reason = check ?? gravest;
  return reason && { ...wait, outcome: 'unclear', because: reasonIn(reason) };
}

/** Explains why the design does not survive these faults. */
function reasonOf(
  faults: readonly InjectedFault[],
  { capability }: Wait,
  { record }: Seen,
): string | undefined {
  const { topology } = record.run;
  const damage = damageBy(...faults);
  if (!THROUGH_VIP.has(capability)) return damage.refusesPods ? 'the API rejects every new pod' : undefined;
  const isServing = hostsWithRole(topology, 'master').some(({ name }) =>
    damage.runsProcess(name, 'kube-apiserver'),
  );
  if (!isServing) return 'no apiserver is left';
  const { members, needed, alive } = recordedQuorum(record, faults);
  if (alive.length < needed || members.some((member) => damage.impairment(member) !== undefined))
    return `etcd needs ${needed} of its ${members.length} members`;
  return worstPredictions(record)?.find((one) => one.capability === 'api-write')?.because;
}

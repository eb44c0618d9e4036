// What clients saw while something was lost: faults that were active at the same time, usually one. The outcome follows from the
// verdicts on the promises, so that it cannot contradict the verdict of the scenario.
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
  /** The outcomes of these two do not depend on the verdict. Absent if not measured. */
  readonly api?: Wait | undefined;
  readonly applications?: readonly Wait[];
  /** The clients that have no column in the table, such as those of DNS. */
  readonly others?: readonly Wait[];
  /** What decided the verdict under these faults: violations, or else limits that may have been broken. */
  readonly deciding?: readonly Violation[];
  /** Start of the first repair; absent if nothing needed one. */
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
    // These two count only if they are lost.
    const [pods = [], service = []] = [NEW_PODS, SERVICE].map((one) => [waitOf(one, seen) ?? []].flat());
    const wait = together(api, [...pods, ...service]);
    const deciding = (result.violations ?? result.undecided ?? []).filter((one) => isDuring(one, time));
    const judged = wait && withVerdict(wait, result, time, deciding);
    if (!judged) return [];
    const because =
      judged.because ?? (judged.outcome === 'lost' ? reasonOf(faults, judged, seen) : undefined);
    const losses = combined(
      faults.map(({ prepared, beganMs }) => {
        // A later fault can hit the host that has taken over.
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

/** In order of time. The first fault after a repair begins a group, together with those that are still active. */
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

/** Hosts that reboot and processes that are restarted are back without a repair. */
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

/** undefined: nothing was measured. Of several series, such as those of a service on all nodes, each must be lost. */
function waitOf(client: Client, seen: Seen): Wait | undefined {
  const waits = waitsOf(client, seen).map(({ wait }) => wait);
  return waits.find(({ outcome }) => outcome !== 'lost') ?? waits[0];
}

/** The test service on the nodes that were left, and the user's own probes. */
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

/** A client on a host that the faults hit says nothing about the cluster. */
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

/** A request can fail that was sent shortly before a fault. */
function isDuring(violation: Violation, time: Span): boolean {
  const { fromMs, toMs } = timeOfViolation(violation);
  return overlap(time, { fromMs: Math.min(fromMs + SHORT_MS, toMs), toMs });
}

/** One for each series. `isGone`: the faults take away what it measures. */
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

/** New connections stand for the API. Reads and writes count if they alone failed, or for much longer. */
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

/** Nothing is survived in a scenario that did not pass. @returns undefined if that is because of another trial */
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

/** Why the design does not survive these faults. */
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

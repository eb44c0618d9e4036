// What clients saw while something was lost: faults that were active at the same time, usually one. The outcome follows from the
// verdicts on the promises, so that it cannot contradict the verdict of the scenario.
import { damageBy } from '../../judge/expectations/damage.ts';
import { recordedQuorum } from '../../judge/expectations/recorded-cluster.ts';
import { schedulingReturnsMs } from '../../judge/expectations/timers.ts';
import { type Allowed, allowedBy, type JudgedPromise, judgedPromises } from '../../judge/promises/judged.ts';
import { dueMs } from '../../judge/promises/promise.ts';
import type { OutageResult, ScenarioResult, StretchResult } from '../../judge/result.ts';
import { stretchResult } from '../../judge/results/outage-results.ts';
import {
  eventsOfType,
  type InjectedFault,
  injectedFaults,
  recordEndMs,
  seriesOf,
} from '../../judge/scenario-view.ts';
import { longestOf, type Outage, stretchesOf } from '../../judge/timelines/series.ts';
import { overlap, type Span } from '../../judge/timelines/span.ts';
import { holdersAt } from '../../judge/timelines/vip-view.ts';
import { hostsWithRole } from '../../model/description.ts';
import type { FaultEffect, ProbeDefinition, ScenarioRecord } from '../../record/events.ts';
import { isServiceOfNode } from '../../record/live-state.ts';
import { groupedBy } from '../../util/grouped.ts';
import { withReadableTimes } from '../../util/text.ts';
import { MUCH_LONGER_MS, OF_API, reasonIn } from './digest.ts';
import { type Loss, lossOf, combined } from './loss.ts';

/**
 * lost: only the repair ended the outage. failed: it ended earlier, but the scenario failed. impaired: a part of the requests failed until
 * the repair. unclear: the fault was healed too early, or the scenario is inconclusive. survived: none of these.
 */
export type Outcome = 'lost' | 'failed' | 'impaired' | 'unclear' | 'survived';

export interface Wait {
  readonly outcome: Outcome;
  /** What was unavailable: "API", "API reads and writes", "new pods". */
  readonly client: string;
  /** The longest outage, or the time until the fault was healed. 0 without an outage. */
  readonly lowerMs: number;
  readonly upperMs: number | undefined;
  /** The longest outage that the design or the user allows; undefined without a limit. */
  readonly allowed?: Allowed | undefined;
  /** Why it was lost, failed or is unclear, if known. */
  readonly because?: string | undefined;
  /** What else only the repair brought back. */
  readonly also?: readonly string[];
  /** In which a part of the requests failed. */
  readonly stretch?: StretchResult | undefined;
  /** The longest time without it after the repair had begun, if clients noticed one. */
  readonly repair?: Pick<Wait, 'client' | 'lowerMs' | 'upperMs' | 'allowed'> | undefined;
  /** Not even the repair ended the outage. */
  readonly isEndless?: true;
  /** The design promises no better, and the scenario passed. */
  readonly isExpected?: boolean;
}

export interface Trial extends Wait {
  readonly losses: readonly Loss[];
  /** The outcomes of these two do not depend on the verdict. Absent if not measured. */
  readonly api?: Wait | undefined;
  readonly applications?: readonly Wait[];
}

type Client = readonly [name: string, isIncluded: (series: ProbeDefinition) => boolean];

const NEW_PODS: Client = ['new pods', ({ task }) => task === 'new-pod'];
const SERVICE: Client = ['service', isServiceOfNode];

/** Clients that retry do not notice a shorter outage. */
const SHORT_MS = 1000;
/** A shorter bad stretch is the ragged end of an outage. */
const STRETCH_MS = 3000;

export function trialsOf(record: ScenarioRecord, result: ScenarioResult): Trial[] {
  const groups = activeTogether(record);
  return groups.flatMap(({ fromMs, faults }, index) => {
    const time = { fromMs, toMs: groups[index + 1]?.fromMs ?? recordEndMs(record) };
    const seen = { record, result, time, healedMs: Math.min(...faults.map(healedFromMs)) };
    const api = OF_API.flatMap((client) => waitOf(client, seen) ?? []);
    // These two count only if they are lost.
    const [pods = [], service = []] = [NEW_PODS, SERVICE].map((one) => [waitOf(one, seen) ?? []].flat());
    const wait = together(api, [...pods, ...service]);
    const judged = wait && withVerdict(wait, result, time);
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
    return { ...judged, because, losses, api: together(api, pods), applications: applicationsIn(seen) };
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

interface Seen {
  readonly record: ScenarioRecord;
  readonly result: ScenarioResult;
  /** From the first injection until the next faults, or the end of the record. */
  readonly time: Span;
  /** Start of the first repair; Infinity: nothing needs one. */
  readonly healedMs: number;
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

/** One for each series. `isGone`: the faults take away what it measures. */
function waitsOf([client, isIncluded]: Client, seen: Seen): { wait: Wait; isGone: boolean }[] {
  const { fromMs, toMs } = seen.time;
  const own = judgedPromises(seen.record).filter(
    ({ part: { definition, phase } }) =>
      isIncluded(definition) && phase.fromMs >= fromMs && phase.fromMs < toMs,
  );
  return [...groupedBy(own, ({ part }) => part.definition.name).values()]
    .filter((promises) => promises.some(({ part }) => part.phase.kind === 'fault' && part.samples.length > 0))
    .map((promises) => ({
      wait: { client, allowed: allowedBy(promises, seen.record), ...waitIn(promises, seen) },
      isGone: promises.some(({ promised }) => promised.kind === 'loss'),
    }));
}

/** The limit that judged the longest outage after a repair. */
function allowedAfterRepair(promises: readonly JudgedPromise[]): Allowed | undefined {
  const figures = promises.flatMap(({ part, figure }) =>
    part.phase.kind === 'return' && figure && !figure.isSum ? figure : [],
  );
  const ms = longestOf(figures)?.limitMs;
  return ms === undefined ? undefined : { ms, by: 'design' };
}

/** @param promises of one series */
function waitIn(promises: readonly JudgedPromise[], seen: Seen): Omit<Wait, 'client'> {
  const { record, result, time, healedMs } = seen;
  const name = promises[0]?.part.definition.name;
  const outages = result.outages.filter(
    ({ probe, startMs, endMs = Infinity }) => probe === name && startMs < time.toMs && endMs > time.fromMs,
  );
  const mended = outages.find(({ startMs, endMs = Infinity }) =>
    eventsOfType(record.events, 'vip.misled').some(({ atMs }) => startMs < atMs && endMs > atMs - SHORT_MS),
  );
  const endless = outages.find(({ endMs, lowerMs }) => endMs === undefined && lowerMs >= SHORT_MS);
  const last = promises.findLast(({ part: { phase } }) => phase.fromMs < healedMs);
  const open = last?.part.phase.untilMs === healedMs ? last.part.open : undefined;
  const whole = open && outages.findLast(({ startMs }) => startMs <= open.startMs);
  const downMs = whole ? Math.min(healedMs - whole.startMs, whole.upperMs ?? Infinity) : 0;
  const allowed = allowedAfterRepair(promises);
  if (mended) {
    const because = 'the cluster did not recover by itself';
    return { outcome: 'lost', lowerMs: mended.lowerMs, upperMs: undefined, because, isEndless: true };
  }
  // If a part of the requests failed all along, the last few failures in a row are not what happened.
  const isBroken = last?.verdict !== 'pass' && !raggedTime(name, downMs, seen);
  if (last && downMs >= SHORT_MS && (isBroken || last.promised.kind === 'loss')) {
    const isLost = neededRepair(last, downMs, record);
    const lowerMs = (whole?.lowerMs ?? 0) - downMs;
    const upperMs = whole?.upperMs === undefined ? undefined : whole.upperMs - downMs;
    const repair = lowerMs < SHORT_MS ? undefined : { client: '', lowerMs, upperMs, allowed };
    const end = repair && upperMs === undefined ? ({ isEndless: true } as const) : {};
    return { outcome: isLost ? 'lost' : 'unclear', lowerMs: downMs, upperMs: undefined, repair, ...end };
  }
  if (endless && result.verdict === 'fail')
    return { outcome: 'lost', lowerMs: endless.lowerMs, upperMs: undefined, isEndless: true };
  const beginsEarly = ({ startMs }: Pick<Outage, 'startMs'>): boolean => startMs < healedMs;
  const longest = longestOf(outages.filter(beginsEarly).map((one) => since(time.fromMs, one)));
  const repair = longestOf(outages.filter((one) => !beginsEarly(one) && one.lowerMs >= SHORT_MS));
  const stretch = raggedTime(name, longest?.lowerMs ?? 0, seen);
  const isImpaired = stretch !== undefined && (stretch.endMs ?? Infinity) > healedMs - SHORT_MS;
  // A takeover may have been due only after the repair.
  const deadline = last?.promised.kind === 'limits' ? last.promised.deadline : undefined;
  const isTooShort = !longest && deadline?.after === 'fault' && dueMs(deadline) > healedMs;
  const unjudged = promises.find(
    ({ part, promised }) => promised.kind === 'not judged' && part.phase.kind === 'fault',
  );
  const isOpen = unjudged !== undefined && longest !== undefined && !isImpaired;
  return {
    ...(isOpen && { because: unjudged.promised.because }),
    outcome: isImpaired ? 'impaired' : isTooShort || isOpen ? 'unclear' : 'survived',
    lowerMs: longest?.lowerMs ?? 0,
    upperMs: longest ? longest.upperMs : 0,
    stretch,
    repair: repair && { client: '', lowerMs: repair.lowerMs, upperMs: repair.upperMs, allowed },
  };
}

/** Without the part that earlier faults caused. A request can fail that was sent shortly before. */
function since(fromMs: number, outage: OutageResult): OutageResult {
  const { startMs, lowerMs, upperMs } = outage;
  const earlierMs = fromMs - startMs;
  if (earlierMs <= SHORT_MS || upperMs === undefined) return outage;
  return { ...outage, lowerMs: Math.max(0, lowerMs - earlierMs), upperMs: Math.max(0, upperMs - earlierMs) };
}

/** Whether an outage that the repair ended had lasted too long to end by itself. */
function neededRepair(
  { promised, verdict, part }: JudgedPromise,
  downMs: number,
  { run }: ScenarioRecord,
): boolean {
  if (promised.kind === 'limits')
    return verdict === 'fail' && downMs >= (promised.deadline?.withinMs ?? 0) - SHORT_MS;
  if (promised.kind === 'loss' || part.definition.task !== 'new-pod') return true;
  return damageBy(...part.phase.inForce).refusesPods || downMs >= schedulingReturnsMs(run.topology);
}

/** From the first to the last bad stretch that is much longer than any outage, as behind a balancer that still uses a lost server. */
function raggedTime(name: string | undefined, longestMs: number, seen: Seen): StretchResult | undefined {
  const { record, result, time, healedMs } = seen;
  const [first, ...later] = (result.stretches ?? []).filter(
    ({ probe, startMs, endMs = Infinity, lengthMs }) =>
      probe === name &&
      startMs < Math.min(healedMs - STRETCH_MS, time.toMs) &&
      endMs > time.fromMs &&
      lengthMs > STRETCH_MS + longestMs,
  );
  const last = later.at(-1);
  const series = seriesOf(record).find(({ definition }) => definition.name === name);
  if (!first || !last || !series) return first;
  const samples = series.samples.filter(
    ({ atMs }) => atMs >= first.startMs && atMs <= (last.endMs ?? Infinity),
  );
  return stretchesOf(samples, Infinity).map((whole) => stretchResult(series, whole))[0];
}

/** New connections stand for the API. Reads and writes count if they alone failed, or for much longer. */
function together(ofApi: readonly Wait[], ofWorkload: readonly Wait[]): Wait | undefined {
  const lostOf = (waits: readonly Wait[]): Wait[] => waits.filter(({ outcome }) => outcome === 'lost');
  const longestMs = Math.max(...lostOf(ofApi).map(({ lowerMs }) => lowerMs));
  const [first, second] = lostOf(ofApi).filter(({ lowerMs }) => lowerMs >= longestMs / 2);
  const [firstOther, ...others] = lostOf(ofWorkload);
  if (first) {
    const client = second && first.client !== 'API' ? 'API reads and writes' : first.client;
    return { ...first, client, also: lostOf(ofWorkload).map((one) => one.client) };
  }
  if (firstOther) return { ...firstOther, also: others.map((one) => one.client) };
  const [api] = ofApi;
  const chosen =
    ofApi.find(({ outcome }) => outcome === 'impaired') ??
    ofApi.find(({ lowerMs }) => !api?.stretch && lowerMs > (api?.upperMs ?? Infinity) + MUCH_LONGER_MS) ??
    (api && (api.lowerMs > 0 || api.stretch) ? api : undefined) ??
    ofApi.find(({ outcome, lowerMs }) => outcome === 'unclear' && lowerMs > 0) ??
    ofApi.find(({ lowerMs }) => lowerMs > 0) ??
    api;
  const [repair] = ofApi.flatMap(({ client, repair: cost }) => (cost ? { ...cost, client } : []));
  return chosen && { ...chosen, repair };
}

/** Nothing is survived in a scenario that did not pass. @returns undefined if that is because of another trial */
function withVerdict(wait: Wait, { verdict, checks }: ScenarioResult, time: Span): Wait | undefined {
  if (verdict === 'pass') return { ...wait, isExpected: true };
  const check = checks.find(
    ({ verdict: own, moment }) =>
      own === verdict && (!moment || overlap(time, { fromMs: moment.fromMs, toMs: moment.toMs ?? Infinity })),
  );
  if (!check) return undefined;
  const because = reasonIn(check.explanation);
  if (verdict !== 'fail') return { ...wait, outcome: 'unclear', because };
  return { ...wait, outcome: wait.outcome === 'lost' ? 'lost' : 'failed', because };
}

/** Why the design does not survive these faults. */
function reasonOf(
  faults: readonly InjectedFault[],
  { client }: Wait,
  { record, result }: Seen,
): string | undefined {
  const { topology } = record.run;
  const damage = damageBy(...faults);
  if (!client.startsWith('API')) return damage.refusesPods ? 'the API rejects every new pod' : undefined;
  const isServing = hostsWithRole(topology, 'master').some(({ name }) =>
    damage.runsProcess(name, 'kube-apiserver'),
  );
  if (!isServing) return 'no apiserver is left';
  const { members, needed, alive } = recordedQuorum(record, faults);
  if (alive.length < needed || members.some((member) => damage.impairment(member) !== undefined))
    return `etcd needs ${needed} of its ${members.length} members`;
  const reason = result.expectations?.find(({ capability }) => capability === 'api-write')?.reason;
  return reason && withReadableTimes(reason.replace(/^Until healed: /, '').replace(/\.$/, ''));
}

// What API clients measured while something was lost: faults that were active at the same time, usually one.
import { hostsWithRole } from '../../design/topology.ts';
import { damageBy } from '../../judge/expectations/damage.ts';
import { etcdQuorum } from '../../judge/expectations/quorum.ts';
import type { ScenarioResult } from '../../judge/result.ts';
import {
  eventsOfType,
  type InjectedFault,
  injectedFaults,
  noticeMs,
  recordEndMs,
  seriesOf,
} from '../../judge/scenario-view.ts';
import { MERGE_GAP_MS, type Outage, outagesOf } from '../../judge/timelines/series.ts';
import { holdersAt } from '../../judge/timelines/vip-view.ts';
import { isUndecided } from '../../judge/verdict.ts';
import type { FaultEffect, ScenarioRecord } from '../../record/events.ts';
import { API_CLIENTS } from '../../record/live-state.ts';
import { readableTime, withReadableTimes } from '../../util/text.ts';
import { type Loss, lossOf, onSameHosts } from './loss.ts';

/**
 * survived: the API was back before the fault was healed. lost: it was not. unclear: the fault was healed before the API could be
 * expected back.
 */
export type Outcome = 'lost' | 'unclear' | 'survived';

export interface Wait {
  readonly outcome: Outcome;
  /** What was unavailable: "API", "API reads and writes". */
  readonly client: string;
  /** The longest outage, or the time until the fault was healed. 0 without an outage. */
  readonly lowerMs: number;
  readonly upperMs: number | undefined;
  /** Why the API was unavailable until the repair, if known. */
  readonly because?: string | undefined;
}

export interface Trial extends Wait {
  readonly losses: readonly Loss[];
}

interface Client {
  readonly name: string;
  readonly capability: keyof typeof API_CLIENTS;
}

/** Reads and writes can fail although the API says that it is ready. */
const CLIENTS: readonly Client[] = [
  { name: 'API', capability: 'api' },
  { name: 'API reads', capability: 'api-read' },
  { name: 'API writes', capability: 'api-write' },
];

/** Clients that retry do not notice a shorter outage. */
const SHORT_MS = 1000;

export function trialsOf(record: ScenarioRecord, result: ScenarioResult): Trial[] {
  const groups = activeTogether(record);
  return groups.flatMap((faults, index) => {
    const [first] = faults;
    if (!first) return [];
    const { fromMs } = first.injected;
    const span: TrialSpan = {
      fromMs,
      toMs: Math.max(...faults.map(({ injected }) => injected.toMs)),
      healedMs: Math.min(...faults.map(healedFromMs)),
      untilMs: groups[index + 1]?.[0]?.injected.fromMs ?? recordEndMs(record),
    };
    const waits = CLIENTS.flatMap((client) => waitOf(client, span, record, result) ?? []);
    const wait = together(waits);
    const holders = holdersAt(record, fromMs);
    return wait
      ? {
          ...wait,
          losses: onSameHosts(faults.map(({ prepared }) => lossOf(prepared, record.run.topology, holders))),
          because: wait.outcome === 'lost' ? (wait.because ?? reasonOf(faults, record, result)) : undefined,
        }
      : [];
  });
}

/** In order of time. A fault belongs to the group before if one of that is not healed yet. */
function activeTogether(record: ScenarioRecord): InjectedFault[][] {
  const groups: InjectedFault[][] = [];
  const sorted = injectedFaults(record).toSorted((one, other) => one.injected.fromMs - other.injected.fromMs);
  for (const fault of sorted) {
    const last = groups.at(-1);
    const isActive = last?.some(({ healed }) => (healed?.atMs ?? Infinity) > fault.injected.fromMs);
    if (last && isActive) last.push(fault);
    else groups.push([fault]);
  }
  return groups;
}

interface TrialSpan {
  /** Injection of the first fault. */
  readonly fromMs: number;
  /** Injection of the last fault. */
  readonly toMs: number;
  /** Start of the first repair; Infinity: nothing needs one. */
  readonly healedMs: number;
  /** The next faults, or the end of the record. */
  readonly untilMs: number;
}

function healedFromMs({ healingMs = Infinity, effect }: InjectedFault): number {
  return effect && endsByItself(effect) ? Infinity : healingMs;
}

/** Hosts that reboot and processes that are restarted are back without a repair. */
function endsByItself({
  hostsDown = [],
  hostsComeBack = [],
  processesDown = [],
  ...effect
}: FaultEffect): boolean {
  return (
    hostsDown.every((host) => hostsComeBack.includes(host)) &&
    processesDown.every(({ comesBack }) => comesBack) &&
    [effect.hostsFrozen, effect.cuts, effect.impaired].every((list = []) => list.length === 0)
  );
}

/** undefined: nothing was measured. */
function waitOf(
  client: Client,
  span: TrialSpan,
  record: ScenarioRecord,
  result: ScenarioResult,
): Wait | undefined {
  const { fromMs, toMs, healedMs, untilMs } = span;
  const series = seriesOf(record).filter(({ definition }) => API_CLIENTS[client.capability](definition));
  const endMs = Math.min(healedMs, untilMs);
  if (!series.some(({ samples }) => samples.some(({ atMs }) => atMs >= toMs && atMs < endMs)))
    return undefined;
  const outages = series
    .flatMap(({ samples }) => outagesOf(samples, { mergeGapMs: MERGE_GAP_MS, dividedAtMs: healedMs }))
    .filter((outage) => outage.startMs < untilMs && (outage.endMs ?? Infinity) > fromMs)
    .toSorted((one, other) => other.lowerMs - one.lowerMs);
  const limitMs = limitOf(client, result) + Math.max(...series.map(({ definition }) => noticeMs(definition)));
  const repairs = eventsOfType(record.events, 'vip.misled').map(({ atMs }) => atMs);
  const [open] = outages
    .map((outage) => ({ ...outage, ...untilRepair(outage, healedMs, repairs) }))
    .filter(({ downMs }) => downMs >= SHORT_MS)
    .toSorted((one, other) => other.downMs - one.downMs);
  if (open) {
    // Something else may have caused an outage that is not judged.
    const isTooLong = open.downMs >= limitMs && !isUndecided(result.verdict);
    const outcome = open.because !== undefined || isTooLong ? 'lost' : 'unclear';
    return { outcome, client: client.name, lowerMs: open.downMs, upperMs: undefined, because: open.because };
  }
  const [longest] = outages;
  // A takeover may have been due only after the repair.
  const isTooShort = !longest && healedMs - toMs < limitOf(client, result);
  return {
    outcome: isTooShort ? 'unclear' : 'survived',
    client: client.name,
    lowerMs: longest?.lowerMs ?? 0,
    upperMs: longest ? longest.upperMs : 0,
  };
}

/** How long the API may take to come back by itself. */
function limitOf({ capability }: Client, { expectations = [], budget }: ScenarioResult): number {
  const expectation = expectations.find((one) => one.capability === capability);
  return expectation?.withinMs ?? (expectation?.expected === 'may-fail' ? (budget?.totalMs ?? 0) : 0);
}

/**
 * How long the outage lasted until something was repaired; 0 if it ended without.
 * @param repairs by holdfast, because the cluster did not recover after the fault was healed
 */
function untilRepair(
  { startMs, endMs = Infinity, lowerMs }: Outage,
  healedMs: number,
  repairs: readonly number[],
): { readonly downMs: number; readonly because?: string } {
  if (repairs.some((atMs) => startMs < atMs && endMs > atMs - SHORT_MS))
    return { downMs: lowerMs, because: 'the cluster did not recover by itself' };
  if (startMs < healedMs && endMs > healedMs && healedMs < Infinity) return { downMs: healedMs - startMs };
  return { downMs: endMs === Infinity ? lowerMs : 0 };
}

/** New connections stand for the API. Reads and writes count if they alone failed. */
function together(waits: readonly Wait[]): Wait | undefined {
  const lost = waits.filter(({ outcome }) => outcome === 'lost');
  const [first, second] = lost;
  if (first && second && first.client !== 'API') return { ...first, client: 'API reads and writes' };
  const [api] = waits;
  return (
    first ??
    (api && api.lowerMs > 0 ? api : undefined) ??
    waits.find(({ outcome }) => outcome === 'unclear') ??
    waits.find(({ lowerMs }) => lowerMs > 0) ??
    api
  );
}

function reasonOf(
  faults: readonly InjectedFault[],
  { run: { topology } }: ScenarioRecord,
  { expectations = [] }: ScenarioResult,
): string | undefined {
  const damage = damageBy(...faults);
  const isServing = hostsWithRole(topology, 'master').some(({ name }) =>
    damage.runsProcess(name, 'kube-apiserver'),
  );
  if (!isServing) return 'no apiserver was left';
  const members = hostsWithRole(topology, 'etcd').map(({ name }) => name);
  const { needed, alive } = etcdQuorum(members, damage);
  if (alive.length < needed) {
    return `etcd needs ${needed} of its ${members.length} members, and ${alive.length || 'none'} ${alive.length === 1 ? 'was' : 'were'} left`;
  }
  // The expectation lists everything that an impaired host may cause, not what it did.
  if (topology.hosts.some(({ name }) => damage.impairment(name) !== undefined)) return undefined;
  const expectation = expectations.find(({ capability }) => capability === 'api-write');
  if (!expectation) return undefined;
  const { expected, withinMs, reason } = expectation;
  if (expected === 'must-not-fail') return 'which the design should survive without an outage';
  if (withinMs !== undefined) return `which the design should survive within ${readableTime(withinMs)}`;
  return withReadableTimes(reason.replace(/^Until healed: /, '').replace(/\.$/, ''));
}

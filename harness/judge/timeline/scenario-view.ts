// Accessors for a scenario's record: events by type, faults, series and its end.
import { hostsWithRole, vipCandidateHosts } from '../../domain/description.ts';
import { hasVrrp } from '../../domain/facts.ts';
import type { VrrpInstance } from '../../domain/vrrp.ts';
import type {
  Evidence,
  FaultEffect,
  FaultHealed,
  FaultInjected,
  FaultPrepared,
  FaultEvidenceBeforeHealing,
  JournalEvent,
  ProbeDefinition,
  Sample,
  ScenarioRecord,
} from '../../record/events.ts';
import { isApiClientSeries } from '../../record/live-state.ts';
import { memoize } from '../../util/memoize.ts';
import { sumOfTermsMs, limitTerm, type TimeLimitTerms } from '../../model/time-limit.ts';
import { countDrainingAsSuccess, excuseBriefThrottling, widenByRequestDuration } from './as-clients.ts';
import { type Outage, outagesOf } from './outages.ts';
import { narrowInjectionTime } from './fault-time.ts';
import { sortedByTime, type Streak, streaksOf } from './streaks.ts';
import {
  findOfflinePeriods,
  wasTakenWhileOffline,
  loginRejectedPeriods,
  type UnmeasuredPeriod,
  wrongRejectionTimesMs,
} from './unmeasured.ts';

type EventOfType<Event, Type> = Event extends { readonly type: infer Own }
  ? Type extends Own
    ? Event
    : never
  : never;

/** Returns the events of one type, in the order of the journal. */
export function eventsOfType<Type extends JournalEvent['type']>(
  events: readonly JournalEvent[],
  type: Type,
): readonly EventOfType<JournalEvent, Type>[] {
  return (groupEventsByType(events).get(type) ?? []) as EventOfType<JournalEvent, Type>[];
}

const groupEventsByType = memoize(
  (events: readonly JournalEvent[]) => Map.groupBy(events, ({ type }) => type),
  (events) => events.length,
);

const eventCount = ({ events }: ScenarioRecord): number => events.length;

/** One fault from its preparation to its healing. Steps that did not happen are undefined. */
export interface FaultLifecycle {
  readonly prepared: FaultPrepared;
  readonly effect: FaultEffect | undefined;
  /** The injection. Its time span is narrowed if the measurements are more precise than the duration of the injecting command. */
  readonly injected: FaultInjected | undefined;
  /** When the injecting command started. */
  readonly beganMs: number | undefined;
  readonly evidence: readonly Evidence[];
  /** The evidence that was collected a second time, just before the healing. */
  readonly remained: FaultEvidenceBeforeHealing | undefined;
  /** How long the injecting command took. */
  readonly injectionMs: number | undefined;
  readonly healed: FaultHealed | undefined;
  /** When the first attempt to heal the fault began, even if that attempt failed. From then on, the fault may have no effect. */
  readonly healingMs: number | undefined;
  /** Set if the fault was healed after the scenario's process had died. Reports use this, but checks do not. */
  readonly healedAfterwards: FaultHealed | undefined;
}

export interface InjectedFault extends FaultLifecycle {
  readonly injected: FaultInjected;
  readonly beganMs: number;
}

export function injectedFaults(record: ScenarioRecord): InjectedFault[] {
  return faultLifecycles(record).filter((fault): fault is InjectedFault => fault.injected !== undefined);
}

export const faultLifecycles = memoize(
  computeFaultLifecycles,
  ({ events, healedAfterwards }) => events.length + healedAfterwards.length,
);

function computeFaultLifecycles(record: ScenarioRecord): readonly FaultLifecycle[] {
  const { events, healedAfterwards, run } = record;
  const seen = {
    observer: run.topology.observer.name,
    series: probeSeriesOf(record),
    addresses: eventsOfType(events, 'vip.address'),
  };
  return eventsOfType(events, 'fault.prepared').map((prepared) => {
    const isOfThis = ({ id }: { readonly id: string }): boolean => id === prepared.id;
    const healed = eventsOfType(events, 'fault.healed').find(isOfThis);
    const attempt = eventsOfType(events, 'healing.failed').find(isOfThis) ?? healed;
    const command = eventsOfType(events, 'fault.injected').find(isOfThis);
    return {
      prepared,
      effect: prepared.effect,
      injected: command && narrowInjectionTime(command, prepared, seen),
      beganMs: command?.fromMs,
      evidence: eventsOfType(events, 'fault.evidence')
        .filter(isOfThis)
        .flatMap(({ evidence }) => evidence),
      remained: eventsOfType(events, 'fault.remained').find(isOfThis),
      injectionMs: command && command.toMs - command.fromMs,
      healed,
      healingMs: attempt?.fromMs ?? attempt?.atMs,
      healedAfterwards: healedAfterwards.find(isOfThis),
    };
  });
}

/**
 * Returns when the baseline ends: at the first injection, or else at the first command to apply, or at the first demand of a scenario
 * without faults. Returns undefined if there is none of these.
 */
export function baselineEndMs(record: ScenarioRecord): number | undefined {
  const beganMs =
    faultLifecycles(record)[0]?.beganMs ??
    eventsOfType(record.events, 'drill.command').find(({ stage }) => stage === 'apply')?.atMs;
  if (beganMs !== undefined || record.started.faultless !== true) return beganMs;
  const demanded = eventsOfType(record.events, 'demand').map(({ fromMs }) => fromMs);
  return demanded.length === 0 ? undefined : Math.min(...demanded);
}

export interface ProbeSeries {
  readonly definition: ProbeDefinition;
  /** The samples, sorted by their start time. */
  readonly samples: readonly Sample[];
  /** The times in which every request failed. */
  readonly streaks: readonly Streak[];
  /** The streaks, grouped. */
  readonly outages: readonly Outage[];
}

/**
 * Returns how much longer than the real outage a probe may see the service as down. Sampling adds up to one interval at each end. A reused
 * connection to a lost server fails only after the request's timeout, and a watch needs one more timeout.
 */
export function probeDetectionTerms({
  intervalMs,
  timeoutMs,
  connection,
  task,
}: ProbeDefinition): TimeLimitTerms {
  return [
    ...limitTerm('two probe intervals', 2 * intervalMs),
    ...limitTerm('timeout of the open connection', connection === 'reused' ? timeoutMs : 0),
    ...limitTerm('timeout of the watch', task === 'watch' ? timeoutMs : 0),
  ];
}

export function probeDetectionMs(definition: ProbeDefinition): number {
  return sumOfTermsMs(probeDetectionTerms(definition));
}

const samplesByProbe = memoize(
  ({ events }: ScenarioRecord) => Map.groupBy(eventsOfType(events, 'sample'), ({ probe }) => probe),
  eventCount,
);

/** Returns all samples of the probe that opens new connections to the API, in order of time. */
function rawApiClientSamples(record: ScenarioRecord): readonly Sample[] {
  const definitions = eventsOfType(record.events, 'probes.started').flatMap(({ probes }) => probes);
  const name = definitions.find(isApiClientSeries)?.name ?? '';
  return sortedByTime(samplesByProbe(record).get(name) ?? []);
}

const machineOfflinePeriodsOf = memoize((record: ScenarioRecord): readonly UnmeasuredPeriod[] => {
  const away = eventsOfType(record.events, 'away');
  return away.length === 0 ? [] : findOfflinePeriods(away, rawApiClientSamples(record), recordEndMs(record));
}, eventCount);

/** Returns the periods in which the measuring machine was asleep or offline, or the user's login had expired. */
export const unmeasuredPeriodsOf = memoize((record: ScenarioRecord): readonly UnmeasuredPeriod[] => {
  const logins = eventsOfType(record.events, 'probes.started').flatMap(({ probes }) =>
    probes.filter((one) => one.loginExpires),
  );
  const rejected =
    logins.length > 0 ? loginRejectedPeriods(rawApiClientSamples(record), recordEndMs(record)) : [];
  // Journals without a measured baseline (`usualMs`) do not record login renewals either, so their rejections cannot be verified.
  const known = rejected.length > 0 ? logins.filter(({ usualMs }) => usualMs !== undefined) : [];
  const samples = sortedByTime(known.flatMap(({ name }) => samplesByProbe(record).get(name) ?? []));
  const wrongMs = wrongRejectionTimesMs(
    samples,
    eventsOfType(record.events, 'login.renewed').map(({ atMs }) => atMs),
  );
  return [
    ...machineOfflinePeriodsOf(record),
    ...rejected.filter(({ fromMs, toMs }) => !wrongMs.some((atMs) => fromMs <= atMs && atMs <= toMs)),
  ];
}, eventCount);

/** Returns all series that were started, including series without samples. */
export const probeSeriesOf = memoize((record: ScenarioRecord): readonly ProbeSeries[] => {
  const { events } = record;
  const away = machineOfflinePeriodsOf(record);
  const actionsMs = [
    ...eventsOfType(events, 'fault.injected').map(({ fromMs }) => fromMs),
    ...eventsOfType(events, 'fault.healed').map(({ fromMs, atMs }) => fromMs ?? atMs),
    // In a watch, each of the user's notes starts a new step, so it separates outages as a fault does.
    ...eventsOfType(events, 'note').flatMap(({ by, atMs }) => (by === undefined ? [] : atMs)),
  ];
  // A prober that restarts after its host was lost reports the same series again.
  const definitions = new Map<string, ProbeDefinition>();
  for (const { probes } of eventsOfType(events, 'probes.started')) {
    for (const definition of probes) definitions.set(definition.name, definition);
  }
  return [...definitions.values()].map((definition) => {
    const all = samplesByProbe(record).get(definition.name) ?? [];
    const isMeasured = (sample: Sample): boolean =>
      !isCausedByExpiredLogin(record, definition, sample) && !wasTakenWhileOffline(sample, away);
    const samples = countDrainingAsSuccess(
      definition,
      sortedByTime(away.length > 0 || definition.loginExpires ? all.filter(isMeasured) : all),
    );
    const served = definition.loginExpires ? excuseBriefThrottling(samples) : samples;
    const judged =
      definition.slowMs === undefined ? served : markSlowSamplesFailed(samples, definition.slowMs);
    return {
      definition,
      samples,
      streaks: widenByRequestDuration(definition, judged, streaksOf(judged)),
      outages: widenByRequestDuration(definition, judged, outagesOf(judged, definition, actionsMs)),
    };
  });
}, eventCount);

function isCausedByExpiredLogin(
  record: ScenarioRecord,
  { loginExpires, usualMs, intervalMs, timeoutMs }: ProbeDefinition,
  { status, atMs }: Sample,
): boolean {
  if (!loginExpires || status !== 401) return false;
  const isNear = (fromMs: number, toMs = fromMs): boolean =>
    fromMs - intervalMs - timeoutMs <= atMs && atMs <= toMs + timeoutMs;
  const isExpired = unmeasuredPeriodsOf(record).some(
    ({ why, fromMs, toMs }) => why === 'login' && isNear(fromMs, toMs),
  );
  // A login can be renewed so quickly that only this series is rejected, and the main API series never is.
  const isBrief = (): boolean =>
    eventsOfType(record.events, 'login.renewed').some((one) => isNear(one.atMs)) &&
    !rawApiClientSamples(record).some((one) => one.status === 401 && isNear(one.atMs));
  return usualMs === undefined || isExpired || isBrief();
}

/**
 * Counts late answers as failures, and leaves out real failures. The time to connect is ignored, because it belongs to the preceding
 * outage.
 */
function markSlowSamplesFailed(samples: readonly Sample[], slowMs: number): readonly Sample[] {
  return samples
    .filter(({ ok }) => ok)
    .map((sample) =>
      (sample.firstByteMs ?? sample.durationMs) > slowMs ? { ...sample, ok: false, failure: 'slow' } : sample,
    );
}

/**
 * Returns keepalived's VRRP instances as last read by that time. Undefined if they were not read, and empty if the cluster has no
 * keepalived.
 */
export function vrrpInstancesAt(
  { events, run }: ScenarioRecord,
  atMs: number,
): readonly VrrpInstance[] | undefined {
  if (!hasVrrp(run.topology)) return [];
  const configured = eventsOfType(events, 'vrrp.configured').findLast((one) => one.atMs <= atMs);
  return configured?.instances.length === 0 ? undefined : configured?.instances;
}

/** Returns keepalived's VRRP instances as last read, or an empty list if they were never read. */
export function latestVrrpInstances(events: readonly JournalEvent[]): readonly VrrpInstance[] {
  return eventsOfType(events, 'vrrp.configured').at(-1)?.instances ?? [];
}

export function controlPlaneNodesOf({ run }: ScenarioRecord): string[] {
  return hostsWithRole(run.topology, 'master').map(({ name }) => name);
}

/** Returns the names of the hosts that can hold the VIP. */
export function vipHostsOf({ run }: ScenarioRecord): string[] {
  return vipCandidateHosts(run.topology).map(({ name }) => name);
}

/** Returns the time of the scenario's last event. */
export const recordEndMs = memoize(
  ({ started, events, finished }: ScenarioRecord): number =>
    events.reduce((latest, { atMs }) => Math.max(latest, atMs), finished?.atMs ?? started.atMs),
  eventCount,
);

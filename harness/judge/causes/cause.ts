// A cause is a known mechanism that makes scenarios fail. A cause is reported only if events in the journal prove it.
import { THROUGH_VIP } from '../../record/capabilities.ts';
import type { Capability, LogLine, Sample, ScenarioRecord, VipAddress } from '../../record/events.ts';
import { isApiClient } from '../../record/live-state.ts';
import type { CheckName } from '../checks/index.ts';
import { damageBy } from '../../model/damage.ts';
import { judgedPromises } from '../promises/judged.ts';
import type { Phase } from '../promises/phases.ts';
import type { OutageResult, ScenarioResult } from '../result.ts';
import { disruptionsIn } from '../results/outage-results.ts';
import { eventsOfType, type InjectedFault, injectedFaults, mastersOf, seriesOf } from '../scenario-view.ts';
import { lengthMs, overlap, type Span } from '../timelines/span.ts';
import type { ViolationSubject } from '../violations/schema.ts';
import { timeOfViolation } from '../violations/violations.ts';
import type { ScenarioCause } from './schema.ts';

export interface Proof extends Pick<ScenarioCause, 'steps' | 'remedy' | 'effectMs'> {
  /** When the effect of the cause began. Defaults to the time of the first step. */
  readonly sinceMs?: number;
}

export type Step = Proof['steps'][number];

/** No cause explains lost or wrong data. */
export type Explainable = Exclude<ViolationSubject, 'data'>;

/** The subjects that an API outage can harm. Services and DNS keep working without the API. */
export const API_USERS: readonly Explainable[] = [
  'api',
  'node-api',
  'scheduling',
  'nodes',
  'own',
  'bystanders',
  'demand',
];

export const VIP_USERS: readonly Explainable[] = [...API_USERS, 'takeover'];

export const POD_USERS: readonly Explainable[] = ['service', 'dns', 'own', 'bystanders', 'demand'];

export const ANY_AVAILABILITY: readonly Explainable[] = [
  ...VIP_USERS,
  ...POD_USERS,
  'two holders',
  'survivor',
  'steady state',
];

export interface Cause extends Pick<ScenarioCause, 'name' | 'title' | 'explanation'> {
  /** The subjects that this mechanism can harm. The cause explains only violations of these subjects at the time of its proof. */
  readonly explains: readonly Explainable[];
  /** The names of causes that follow from this cause. They are not reported in addition to it. */
  readonly consequences?: readonly string[] | 'all';
  /** Set if the cause existed before the scenario, so that it is never the consequence of another cause. */
  readonly wasThereBefore?: true;
  /** @returns undefined if the record does not prove the cause */
  readonly prove: (record: ScenarioRecord, result: ScenarioResult) => Proof | undefined;
}

/** Returns a proof step with a text such as "power-off on cp-a: etcd loses its leader". */
export function injection({ prepared, injected }: InjectedFault, consequence?: string): Step {
  const fault = `${prepared.kind} on ${prepared.target.replaceAll(',', ', ')}`;
  return { atMs: injected.fromMs, text: consequence === undefined ? fault : `${fault}: ${consequence}` };
}

export function logged({ atMs, host, program, text }: LogLine): Step {
  return { atMs, text, log: { host, program } };
}

export function hits({ prepared }: InjectedFault, host: string): boolean {
  return prepared.target.split(',').includes(host);
}

/** Returns the time from the injection of a fault to its healing. */
export function timeOf({ beganMs, healed }: InjectedFault): Span {
  return { fromMs: beganMs, toMs: healed?.atMs ?? Infinity };
}

/** Returns the faults that are active at any moment of the given time. */
export function faultsDuring(record: ScenarioRecord, time: Span): readonly InjectedFault[] {
  return injectedFaults(record).filter((fault) => overlap(timeOf(fault), time));
}

export function damageDuring(record: ScenarioRecord, time: Span): ReturnType<typeof damageBy> {
  return damageBy(...faultsDuring(record, time));
}

/** Returns the time that a proof covers: from the start of the cause's effect until that effect and all steps are over. */
export function timeOfProof({ steps, effectMs, sinceMs }: Proof): Span {
  const timesMs = steps.map(({ atMs }) => atMs);
  const fromMs = sinceMs ?? Math.min(...timesMs);
  return { fromMs, toMs: Math.max(...timesMs, fromMs + effectMs) };
}

/** Returns when Kubernetes first marked the node as NotReady during the fault, or undefined if the node stayed Ready. */
export function notReadyMs(record: ScenarioRecord, fault: InjectedFault, host: string): number | undefined {
  const { fromMs, toMs } = timeOf(fault);
  return eventsOfType(record.events, 'node').find(
    ({ node, ready, atMs }) => node === host && ready !== 'True' && atMs >= fromMs && atMs <= toMs,
  )?.atMs;
}

export function hasFailed({ checks }: ScenarioResult, name: CheckName): boolean {
  return checks.some((check) => check.name === name && check.verdict === 'fail');
}

/** Whether a violation that a cause may explain overlaps the given time. */
export function hasFailedDuring(result: ScenarioResult, span: Span): boolean {
  return failureTimes(result).some((time) => overlap(span, time));
}

/** Returns the times of the violations that a cause may explain, which excludes lost or wrong data. */
export function failureTimes({ violations = [] }: ScenarioResult): readonly Span[] {
  return violations.filter(({ harm, moment }) => harm !== 'data' && moment).map(timeOfViolation);
}

/** Returns the events in which a host gave up the VIP. */
export function vipReleases({ events }: ScenarioRecord): readonly VipAddress[] {
  return eventsOfType(events, 'vip.address').filter(({ present, source }) => !present && source === 'event');
}

/** Returns the samples of the probe that represents API clients. */
export function clientSamples(record: ScenarioRecord): readonly Sample[] {
  return seriesOf(record).find(({ definition }) => isApiClient(definition))?.samples ?? [];
}

/** Returns the outages of the probe that represents API clients. */
export function clientOutages(result: ScenarioResult): readonly OutageResult[] {
  const client = result.probes.find(isApiClient);
  return disruptionsIn(result).filter(({ probe }) => probe === client?.name);
}

/** Returns the outages that break one of the user's limits, whether or not the design allows them. */
export function forbiddenOutages(
  result: ScenarioResult,
  capabilities: ReadonlySet<Capability | undefined> = THROUGH_VIP,
): readonly OutageResult[] {
  const broken = (result.violations ?? []).filter(
    ({ check, measured }) => check === 'limits-kept' && measured,
  );
  return disruptionsIn(result).filter(
    ({ probe, startMs }) =>
      capabilities.has(result.probes.find(({ name }) => name === probe)?.capability) &&
      broken.some((one) => one.probe === probe && one.moment?.fromMs === startMs),
  );
}

export function spanOf({ startMs, endMs = Infinity }: OutageResult): Span {
  return { fromMs: startMs, toMs: endMs };
}

/** Drops the events from before the scenario's first steady state, because the scenario did not cause them. */
export function sinceSteady<Event extends { readonly atMs: number }>(
  { events }: ScenarioRecord,
  some: readonly Event[],
): readonly Event[] {
  const before = eventsOfType(events, 'steady').find(({ when }) => when === 'before');
  return some.filter(({ atMs }) => atMs >= (before?.atMs ?? -Infinity));
}

/** A fault phase in which API clients waited for longer than the design or the user allows. */
export interface BrokenPhase {
  readonly phase: Phase;
  readonly fault: InjectedFault;
  /** The time from the first failed request to the last. */
  readonly time: Span;
  /** When the failed requests were sent. */
  readonly failuresMs: readonly number[];
}

/** Returns the fault phases in which an API probe broke its promise or a limit, the longest failure first. */
export function brokenPhases(record: ScenarioRecord, result: ScenarioResult): readonly BrokenPhase[] {
  const forbidden = forbiddenOutages(result);
  return judgedPromises(record)
    .flatMap(({ part: { definition, phase, samples }, promised, verdict }) => {
      const failuresMs = samples.flatMap(({ ok, atMs }) => (ok ? [] : atMs));
      const [fromMs, toMs] = [failuresMs[0], failuresMs.at(-1)];
      if (!THROUGH_VIP.has(definition.capability) || fromMs === undefined || toMs === undefined) return [];
      const time = { fromMs, toMs };
      const isForbidden = forbidden.some(
        (one) => one.probe === definition.name && overlap(spanOf(one), time),
      );
      const isBroken = (verdict === 'fail' && promised.kind === 'limits') || isForbidden;
      return isBroken && phase.kind === 'fault' && phase.fault
        ? { phase, fault: phase.fault, time, failuresMs }
        : [];
    })
    .toSorted((one, other) => lengthMs(other.time) - lengthMs(one.time));
}

/** Returns the share of samples of one host's apiserver or etcd member that failed in the given time, or undefined without samples. */
export function failedShare(
  record: ScenarioRecord,
  of: { readonly capability: 'apiserver' | 'etcd'; readonly host: string },
  { fromMs, toMs }: Span,
): number | undefined {
  const series = seriesOf(record).find(
    ({ definition }) => definition.capability === of.capability && definition.host === of.host,
  );
  const samples = series?.samples.filter(({ atMs }) => atMs >= fromMs && atMs <= toMs) ?? [];
  return samples.length === 0 ? undefined : samples.filter(({ ok }) => !ok).length / samples.length;
}

/** Returns a control-plane node whose apiserver answered more than 90 % of the samples in the given time. */
export function workingMaster(
  record: ScenarioRecord,
  time: Span,
  among = mastersOf(record),
): string | undefined {
  return among.find((host) => (failedShare(record, { capability: 'apiserver', host }, time) ?? 1) < 0.1);
}

// A cause is a known mechanism that makes scenarios fail. A cause is reported only if events in the journal prove it.
import type { FileSettingName } from '../../../domain/topology/file-settings.ts';
import { damageFromFaults } from '../../../model/damage.ts';
import { CAPABILITIES_THROUGH_VIP } from '../../../record/capabilities.ts';
import type {
  ProbedCapability,
  LogLine,
  Sample,
  ScenarioRecord,
  VipAddressEvent,
} from '../../../record/events.ts';
import { isApiClientSeries } from '../../../record/live-state.ts';
import type { CheckName } from '../checks/index.ts';
import type { ScenarioPhase } from '../../promise/expectations/predictions.ts';
import { judgedPromises } from '../../promise/judged.ts';
import { steadyAfterMs } from '../../promise/recovery-deadline.ts';
import type { OutageResult, ScenarioResult } from '../../result/result.ts';
import {
  eventsOfType,
  type InjectedFault,
  injectedFaults,
  controlPlaneNodesOf,
  probeSeriesOf,
} from '../../timeline/scenario-view.ts';
import { spanLengthMs, spansOverlap, type Span } from '../../timeline/span.ts';
import type { ViolationSubject } from '../../result/violations.ts';
import { mayHaveBrokenLimit, violationTimeSpan } from '../violations/violations.ts';
import type { ScenarioCause } from '../../result/causes.ts';

export interface CauseProof extends Pick<ScenarioCause, 'steps' | 'remedy' | 'effectMs'> {
  /** When the effect of the cause began. Defaults to the time of the first step. */
  readonly sinceMs?: number;
  /**
   * When the mechanism ended according to the cluster's state, for example with a move of the VIP or a healing. A proof that takes a step
   * or its effect from failed requests must set this, or more failures would make it cover more.
   */
  readonly untilMs?: number | undefined;
}

export type ProofStep = CauseProof['steps'][number];

/** No cause explains lost or wrong data. */
export type ExplainableSubject = Exclude<ViolationSubject, 'data'>;

/** The subjects that an API outage can harm. Services and DNS keep working without the API. */
export const API_DEPENDENT_SUBJECTS: readonly ExplainableSubject[] = [
  'api',
  'node-api',
  'scheduling',
  'nodes',
  'own',
  'bystanders',
  'demand',
];

export const VIP_DEPENDENT_SUBJECTS: readonly ExplainableSubject[] = [...API_DEPENDENT_SUBJECTS, 'takeover'];

export const POD_DEPENDENT_SUBJECTS: readonly ExplainableSubject[] = [
  'service',
  'dns',
  'own',
  'bystanders',
  'demand',
];

export const AVAILABILITY_SUBJECTS: readonly ExplainableSubject[] = [
  ...VIP_DEPENDENT_SUBJECTS,
  ...POD_DEPENDENT_SUBJECTS,
  'two holders',
  'survivor',
  'steady state',
];

export interface Cause extends Pick<ScenarioCause, 'name' | 'title' | 'explanation'> {
  /**
   * The setting that the remedy changes, so that reports can name the user's file. Undefined if no setting helps, and for a hidden defect,
   * which has the files of its finding.
   */
  readonly setting: FileSettingName | undefined;
  /** The subjects that this mechanism can harm. The cause explains only violations of these subjects at the time of its proof. */
  readonly explains: readonly ExplainableSubject[];
  /** The names of causes that follow from this cause. They are not reported in addition to it. */
  readonly consequences?: readonly string[] | 'all';
  /** Set if the cause existed before the scenario, so that it is never the consequence of another cause. */
  readonly wasThereBefore?: true;
  /** Set for a general cause, which explains only the violations that no other cause explains. */
  readonly isFallback?: true;
  /** Set if the promises allow for this mechanism although a setting avoids it. A scenario that passes then reports it too. */
  readonly isReportedWithinLimits?: true;
  /** @returns undefined if the record does not prove the cause */
  readonly prove: (record: ScenarioRecord, result: ScenarioResult) => CauseProof | undefined;
}

/** Returns a proof step with a text such as "power-off on cp-a: etcd loses its leader". */
export function injectionStep({ prepared, injected }: InjectedFault, consequence?: string): ProofStep {
  const fault = `${prepared.kind} on ${prepared.target.replaceAll(',', ', ')}`;
  return { atMs: injected.fromMs, text: consequence === undefined ? fault : `${fault}: ${consequence}` };
}

/** Returns the step in which an outage of the API ends. Empty if the outage did not end. */
export function apiRecoverySteps(endMs: number | undefined): ProofStep[] {
  return endMs === undefined ? [] : [{ atMs: endMs, text: 'clients reach the API again' }];
}

export function logLineStep({ atMs, host, program, text }: LogLine): ProofStep {
  return { atMs, text, log: { host, program } };
}

export function targetsHost({ prepared }: InjectedFault, host: string): boolean {
  return prepared.target.split(',').includes(host);
}

/** Returns the time from the injection of a fault to its healing. */
export function faultActiveSpan({ beganMs, healed }: InjectedFault): Span {
  return { fromMs: beganMs, toMs: healed?.atMs ?? Infinity };
}

/** Returns the faults that are active at any moment of the given time. */
export function faultsDuring(record: ScenarioRecord, time: Span): readonly InjectedFault[] {
  return injectedFaults(record).filter((fault) => spansOverlap(faultActiveSpan(fault), time));
}

export function damageDuring(record: ScenarioRecord, time: Span): ReturnType<typeof damageFromFaults> {
  return damageFromFaults(...faultsDuring(record, time));
}

/** Returns the time that a proof covers: from the start of the cause's effect until its mechanism has ended, or else its effect and steps. */
export function proofSpan({ steps, effectMs, sinceMs, untilMs }: CauseProof): Span {
  const timesMs = steps.map(({ atMs }) => atMs);
  const fromMs = sinceMs ?? Math.min(...timesMs);
  return { fromMs, toMs: untilMs ?? Math.max(...timesMs, fromMs + effectMs) };
}

/** Returns when the host next gave up the VIP, or else when the faults of that time were healed. Without any, the steady state ends it. */
export function servedUntilMs(record: ScenarioRecord, host: string, sinceMs: number): number {
  const time = { fromMs: sinceMs, toMs: sinceMs };
  const released = vipReleases(record).find((one) => one.host === host && one.atMs > sinceMs);
  const healedMs = faultsDuring(record, time).map((fault) => faultActiveSpan(fault).toMs);
  const endMs = healedMs.length > 0 ? Math.max(...healedMs) : steadyAfterMs(record, time);
  return Math.min(released?.atMs ?? Infinity, endMs);
}

/** Returns when Kubernetes first marked the node as NotReady during the fault, or undefined if the node stayed Ready. */
export function markedNotReadyAtMs(
  record: ScenarioRecord,
  fault: InjectedFault,
  host: string,
): number | undefined {
  const { fromMs, toMs } = faultActiveSpan(fault);
  return eventsOfType(record.events, 'node').find(
    ({ node, ready, atMs }) => node === host && ready !== 'True' && atMs >= fromMs && atMs <= toMs,
  )?.atMs;
}

export function hasCheckFailed({ checks }: ScenarioResult, name: CheckName): boolean {
  return checks.some((check) => check.name === name && check.verdict === 'fail');
}

/** Whether a violation that a cause may explain overlaps the given time. */
export function hasViolationDuring(result: ScenarioResult, span: Span): boolean {
  return violationSpans(result).some((time) => spansOverlap(span, time));
}

/** Returns the times of the violations that a cause may explain, which excludes lost or wrong data. */
export function violationSpans({ violations = [] }: ScenarioResult): readonly Span[] {
  return violations.filter(({ harm, moment }) => harm !== 'data' && moment).map(violationTimeSpan);
}

/** Returns the events in which a host gave up the VIP. */
export function vipReleases({ events }: ScenarioRecord): readonly VipAddressEvent[] {
  return eventsOfType(events, 'vip.address').filter(({ present, source }) => !present && source === 'event');
}

/** Returns the samples of the probe that represents API clients. */
export function apiClientSamples(record: ScenarioRecord): readonly Sample[] {
  return probeSeriesOf(record).find(({ definition }) => isApiClientSeries(definition))?.samples ?? [];
}

/** Returns the outages of the probe that represents API clients. */
export function apiClientOutages(result: ScenarioResult): readonly OutageResult[] {
  const client = result.probes.find(isApiClientSeries);
  return result.outages.filter(({ probe }) => probe === client?.name);
}

/** Returns the outages that break one of the user's limits, whether or not the design allows them. */
export function outagesOverUserLimit(
  result: ScenarioResult,
  capabilities: ReadonlySet<ProbedCapability | undefined> = CAPABILITIES_THROUGH_VIP,
): readonly OutageResult[] {
  const names = result.probes.flatMap(({ name, capability }) => (capabilities.has(capability) ? name : []));
  return result.outages.filter((one) => names.includes(one.probe) && mayHaveBrokenLimit(one, result));
}

export function outageSpan({ startMs, endMs = Infinity }: OutageResult): Span {
  return { fromMs: startMs, toMs: endMs };
}

/** Drops the events from before the scenario's first steady state, because the scenario did not cause them. */
export function eventsSinceSteadyState<Event extends { readonly atMs: number }>(
  { events }: ScenarioRecord,
  some: readonly Event[],
): readonly Event[] {
  const before = eventsOfType(events, 'steady').find(({ when }) => when === 'before');
  return some.filter(({ atMs }) => atMs >= (before?.atMs ?? -Infinity));
}

/** A fault phase in which API clients waited for longer than the design or the user allows. */
export interface PhaseOverLimit {
  readonly phase: ScenarioPhase;
  readonly fault: InjectedFault;
  /** The time from the first failed request to the last. */
  readonly time: Span;
  /** When the failed requests were sent. */
  readonly failuresMs: readonly number[];
}

/** Returns the fault phases in which an API probe broke its promise or a limit, the longest failure first. */
export function phasesOverLimit(record: ScenarioRecord, result: ScenarioResult): readonly PhaseOverLimit[] {
  const forbidden = outagesOverUserLimit(result);
  return judgedPromises(record)
    .flatMap(({ part: { definition, phase, samples }, promised, verdict }) => {
      const failuresMs = samples.flatMap(({ ok, atMs }) => (ok ? [] : atMs));
      const [fromMs, toMs] = [failuresMs[0], failuresMs.at(-1)];
      if (!CAPABILITIES_THROUGH_VIP.has(definition.capability) || fromMs === undefined || toMs === undefined)
        return [];
      const time = { fromMs, toMs };
      const isForbidden = forbidden.some(
        (one) => one.probe === definition.name && spansOverlap(outageSpan(one), time),
      );
      const isBroken = (verdict === 'fail' && promised.kind === 'limits') || isForbidden;
      return isBroken && phase.kind === 'fault' && phase.fault
        ? { phase, fault: phase.fault, time, failuresMs }
        : [];
    })
    .toSorted((one, other) => spanLengthMs(other.time) - spanLengthMs(one.time));
}

/** Returns the share of samples of one host's apiserver or etcd member that failed in the given time, or undefined without samples. */
export function failedSampleShare(
  record: ScenarioRecord,
  of: { readonly capability: 'apiserver' | 'etcd'; readonly host: string },
  { fromMs, toMs }: Span,
): number | undefined {
  const series = probeSeriesOf(record).find(
    ({ definition }) => definition.capability === of.capability && definition.host === of.host,
  );
  const samples = series?.samples.filter(({ atMs }) => atMs >= fromMs && atMs <= toMs) ?? [];
  return samples.length === 0 ? undefined : samples.filter(({ ok }) => !ok).length / samples.length;
}

/** Returns a control-plane node whose apiserver answered more than 90 % of the samples in the given time. */
export function findHealthyApiserverHost(
  record: ScenarioRecord,
  time: Span,
  among = controlPlaneNodesOf(record),
): string | undefined {
  return among.find(
    (host) => (failedSampleShare(record, { capability: 'apiserver', host }, time) ?? 1) < 0.1,
  );
}

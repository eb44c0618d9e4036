// Turns the failed requirements of checks into violations, and orders them by severity.
import type { ProbedCapability, ScenarioRecord } from '../../../record/events.ts';
import type { RequirementVerdict } from '../check.ts';
import type { OutageResult, ScenarioResult } from '../../result/result.ts';
import { type ProbeSeries, probeSeriesOf } from '../../timeline/scenario-view.ts';
import { type Outage, outageBetween, withoutEnd } from '../../timeline/outages.ts';
import { toClientOutage } from '../../promise/until-boot.ts';
import type { Span } from '../../timeline/span.ts';
import {
  HARMS_BY_SEVERITY,
  HARM_BY_SUBJECT,
  type Violation,
  type ViolationSubject,
} from '../../result/violations.ts';

export const SUBJECT_BY_CAPABILITY: Readonly<Record<ProbedCapability, ViolationSubject>> = {
  api: 'api',
  'api-read': 'api',
  'api-write': 'api',
  'api-watch': 'api',
  'api-latency': 'api',
  apiserver: 'api',
  etcd: 'api',
  'node-api': 'node-api',
  'pod-api': 'node-api',
  service: 'service',
  dns: 'dns',
  scheduling: 'scheduling',
  own: 'own',
  control: 'other',
};

export function toViolation(record: ScenarioRecord, check: string, breach: RequirementVerdict): Violation {
  const { subject, probe, summary, explanation, reason, moment, measured } = breach;
  const harm = HARM_BY_SUBJECT[subject];
  const found = { check, harm, subject, probe, summary, explanation, reason, moment, measured };
  const series = probeSeriesOf(record).find(({ definition }) => definition.name === probe);
  const lost = series && harm === 'outage' ? outageDuring(series, violationTimeSpan(found)) : undefined;
  if (!series || !lost) return found;
  const disruption = toClientOutage(record, series, lost);
  if (lost.endMs !== undefined || disruption.isCutOff) return { ...found, disruption };
  const what = subject === 'api' ? 'the API' : (probe ?? subject);
  return { ...found, disruption, harm: 'recovery', summary: `${what} did not recover` };
}

/**
 * Returns the outage at the time of a violation. Several outages are merged, because together they can break a limit for the total.
 */
function outageDuring(series: ProbeSeries, { fromMs, toMs }: Span): Outage | undefined {
  const [first, ...later] = series.outages.filter(
    ({ startMs, lastFailedMs }) => startMs <= toMs && lastFailedMs >= fromMs,
  );
  const last = later.at(-1);
  if (!first || !last) return first;
  const whole = outageBetween(series.samples, first.startMs, last.lastFailedMs);
  return whole && last.endMs === undefined ? withoutEnd(whole) : whole;
}

/** Returns the time span of a violation. An unknown start or end is unbounded. */
export function violationTimeSpan({ moment }: Pick<Violation, 'moment'>): Span {
  return { fromMs: moment?.fromMs ?? -Infinity, toMs: moment?.toMs ?? Infinity };
}

/** Such a violation needs no cause in the cluster: its check quotes the application's own evidence. */
export function isAboutApplication(violation: Violation | undefined): boolean {
  return violation?.subject === 'application' || violation?.subject === 'own check';
}

/** Returns the violations without a known cause, the most severe first. An application that is not ready explains its own probes. */
export function unexplainedViolations({
  violations = [],
}: Pick<ScenarioResult, 'violations'>): readonly Violation[] {
  const isDown = violations.some(({ subject }) => subject === 'application');
  return violations.filter(
    (one) => !one.causes && !isAboutApplication(one) && !(isDown && one.subject === 'own'),
  );
}

export function isAccepted({ acceptance }: Violation): boolean {
  return acceptance?.isAccepted === true;
}

/** A node that stops being Ready has been cut off for at least this long: the shortest usual grace period, less one heartbeat. */
const MIN_SILENCE_OF_LOST_NODE_MS = 30_000;

/**
 * Sorts violations in this order: lost or wrong data, failures to recover (the application's first), outages by their length, other
 * violations, and accepted violations.
 */
export function byViolationSeverity(one: Violation | undefined, other: Violation | undefined): number {
  const rank = (violation: Violation | undefined): number =>
    violation
      ? HARMS_BY_SEVERITY.indexOf(violation.harm) + (isAccepted(violation) ? HARMS_BY_SEVERITY.length : 0)
      : 2 * HARMS_BY_SEVERITY.length;
  const lengthMs = (violation: Violation | undefined): number =>
    violation?.subject === 'nodes'
      ? MIN_SILENCE_OF_LOST_NODE_MS
      : ((violation?.disruption ?? violation?.measured)?.lowerMs ?? 0);
  return (
    rank(one) - rank(other) ||
    Number(isAboutApplication(other)) - Number(isAboutApplication(one)) ||
    lengthMs(other) - lengthMs(one)
  );
}

/**
 * One outage counts as much longer than another if it exceeds it by this time, which is more than a persistent connection needs to time out
 * and reconnect.
 */
export const SIGNIFICANT_OUTAGE_DIFF_MS = 2000;

/**
 * Picks the violation to display. Among those that are about as severe as the worst, it prefers the first probe, and then the strictest
 * limit.
 * @param violations violations about one subject, the most severe first
 */
export function representativeViolation(
  violations: readonly Violation[],
  { probes }: ScenarioResult,
): Violation | undefined {
  const [gravest] = violations;
  if (!gravest?.disruption) return gravest;
  const leastMs = gravest.disruption.lowerMs - SIGNIFICANT_OUTAGE_DIFF_MS;
  const place = ({ probe }: Violation): number => probes.findIndex(({ name }) => name === probe);
  const excessMs = ({ measured }: Violation): number =>
    measured ? measured.lowerMs - measured.limitMs : -Number.MAX_VALUE;
  return violations
    .filter(
      (one) =>
        one.harm === gravest.harm &&
        isAccepted(one) === isAccepted(gravest) &&
        (one.disruption?.lowerMs ?? 0) >= leastMs,
    )
    .toSorted((one, other) => place(one) - place(other) || excessMs(other) - excessMs(one))[0];
}

/** Whether the outage broke one of the user's limits. In a scenario without violations, a limit that is undecided counts too. */
export function mayHaveBrokenLimit({ probe, startMs }: OutageResult, result: ScenarioResult): boolean {
  return (result.violations ?? result.undecided ?? []).some(
    (one) =>
      one.check === 'limits-kept' && one.measured && one.probe === probe && one.moment?.fromMs === startMs,
  );
}

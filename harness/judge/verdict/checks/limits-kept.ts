// Compares the measured outages and availability with the limits that the user has set.
import { FULL_PROBE_PACE } from '../../../domain/pace.ts';
import {
  API_ACCESS_SUBJECT,
  BYSTANDERS_LIMIT_SUBJECT,
  NODES_LIMIT_SUBJECT,
} from '../../../record/capabilities.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import {
  capitalize,
  formatVerdictTimeRange,
  decimalsToTellFromLimit,
  formatPercent,
  formatVerdictTime,
} from '../../../util/text.ts';
import { judgedPromises } from '../../promise/judged.ts';
import { withoutSeriesFromHosts } from '../../timeline/application.ts';
import { type RequirementVerdict, type Check, invalid, judgementOfWorst, withDetails } from '../check.ts';
import { recoveryOf } from '../drill/drill.ts';
import { drillPlanOf } from '../../timeline/drill-view.ts';
import { limitsInForce } from '../../promise/limits-in-force.ts';
import { limitAppliesTo, type UserLimit } from '../../promise/limits.ts';
import { SLOW_ANSWERS_REMARK, withoutSlowAnswers } from '../../timeline/measurement/slow-answers.ts';
import { describeFailureBeforeFault } from '../../promise/own-probes.ts';
import {
  injectedFaults,
  type ProbeSeries,
  probeSeriesOf,
  unmeasuredPeriodsOf,
} from '../../timeline/scenario-view.ts';
import { type Outage, outagesWithin, partialFailureShare } from '../../timeline/outages.ts';
import { toClientOutage } from '../../promise/until-boot.ts';
import { failedRequestTimeMs, availabilityBounds } from '../../timeline/streaks.ts';
import { type Span, totalSpanMs } from '../../timeline/span.ts';
import { isInWindow } from '../../timeline/window.ts';
import { byWorstVerdict, judgeAgainstLimit, type Verdict } from '../../result/verdict.ts';
import { SUBJECT_BY_CAPABILITY } from '../violations/violations.ts';
import { judgeHeartbeats, judgeBystanders } from './watched-limits.ts';

export const limitsKept = {
  name: 'limits-kept',
  question: 'Were the limits kept that you set with --limit or in the scenario?',
  limit: 'the limits that you set',
  judgesSamples: true,
  judge(record) {
    // The check of the writes applies a limit on the loss of data, and only a drill has a time to recover.
    const limits = limitsInForce(record).filter(
      ({ kind }) =>
        kind !== 'loss' && (kind !== 'recovery' || (drillPlanOf(record) && !record.started.applies)),
    );
    if (limits.length === 0 && record.started.limits?.length) return undefined;
    const judged = limits
      .flatMap((limit) => judgementOfWorst(judgeLimit(limit, record)) ?? [])
      .toSorted(byWorstVerdict);
    const [worst, ...others] = judged;
    if (!worst) return invalid('No limits were set.');
    const limit = limits.map(({ text }) => text).join('; ');
    const breaches = judged.flatMap((one) => one.breaches ?? []);
    return {
      ...worst,
      limit,
      breaches,
      ...withDetails(worst, ...others.map(({ explanation }) => explanation)),
    };
  },
} as const satisfies Check;

type LimitVerdict = Omit<RequirementVerdict, 'subject'>;

function judgeLimit(limit: UserLimit, record: ScenarioRecord): readonly RequirementVerdict[] {
  const { subject, kind, value } = limit;
  if (kind === 'recovery') return [{ ...judgeRecovery(value, record), subject: 'api' }];
  if (subject === BYSTANDERS_LIMIT_SUBJECT) return [{ ...judgeBystanders(value, record), subject }];
  if (subject === NODES_LIMIT_SUBJECT) return judgeHeartbeats(value, record);
  const all = probeSeriesOf(record).filter(
    ({ definition, samples }) => limitAppliesTo(subject, definition) && samples.length > 0,
  );
  const hit = injectedFaults(record).flatMap(({ prepared }) => prepared.target.split(','));
  const measured = withoutSeriesFromHosts(all, hit);
  if (measured.length === 0)
    return [
      { verdict: 'invalid', subject: 'other', explanation: `${limit.text}: no probe measured ${subject}.` },
    ];
  const lacksWrites =
    subject === API_ACCESS_SUBJECT && !all.some(({ definition }) => definition.capability === 'api-write');
  const explanation = `${limit.text}: not checked, because no write was tried.`;
  const unchecked: RequirementVerdict[] = lacksWrites
    ? [{ verdict: 'inconclusive', subject: 'api', explanation }]
    : [];
  return measured
    .flatMap((series): RequirementVerdict | RequirementVerdict[] => {
      const { name: probe, capability } = series.definition;
      const broken = describeFailureBeforeFault(record, series);
      if (broken !== undefined)
        return { verdict: 'invalid', subject: 'own', probe, explanation: `${capitalize(broken)}.` };
      const judged =
        kind === 'outage' ? judgeOutages(series, value, record) : [judgeAvailability(series, value, record)];
      return judged.map((one) => ({ ...one, probe, subject: SUBJECT_BY_CAPABILITY[capability] }));
    })
    .concat(unchecked);
}

function judgeRecovery(limitMs: number, record: ScenarioRecord): LimitVerdict {
  const recovery = recoveryOf(record);
  if (!recovery) return { verdict: 'invalid', explanation: 'The time to recover was not measured.' };
  const { lowerMs, upperMs } = recovery;
  const decimals = decimalsToTellFromLimit(limitMs, lowerMs, upperMs);
  const [took, limit] = [
    formatVerdictTimeRange(lowerMs, upperMs, decimals),
    formatVerdictTime(limitMs, decimals),
  ];
  return {
    verdict: judgeAgainstLimit(recovery, limitMs),
    measured: { of: 'fault', lowerMs, upperMs, limitMs },
    summary: `the time to recover was ${took}, limit ${limit}`,
    explanation: `The time to recover was ${took}; the limit is ${limit}.`,
  };
}

function judgeOutages(series: ProbeSeries, limitMs: number, record: ScenarioRecord): readonly LimitVerdict[] {
  const doubt = whyOutageMayBeMissed(series, limitMs);
  return [
    ...series.outages.map((one) => judgeOutage(series, one, limitMs, record)),
    doubt === undefined
      ? { verdict: 'pass', explanation: `${series.definition.name} had no outage.` }
      : { verdict: 'inconclusive', explanation: doubt },
  ];
}

/**
 * Explains why a series could have missed an outage above the limit: its samples are too far apart, or a successful request waited too
 * long. Returns undefined otherwise.
 */
function whyOutageMayBeMissed({ definition, samples }: ProbeSeries, limitMs: number): string | undefined {
  const { name, intervalMs, usualMs } = definition;
  if (usualMs === undefined) return undefined;
  // Waits below the request timeout do not count as outages even at the fastest sampling rate, so they are ignored here too.
  const seenMs = Math.max(limitMs, FULL_PROBE_PACE.timeoutMs);
  const waitedMs = samples.reduce(
    (most, { ok, durationMs }) => Math.max(most, ok ? durationMs - usualMs : 0),
    0,
  );
  if (intervalMs > Math.max(limitMs, 5 * FULL_PROBE_PACE.intervalMs))
    return `${name} has a sample every ${formatVerdictTime(intervalMs)}, too few for a limit of ${formatVerdictTime(limitMs)}; lower --interval.`;
  const decimals = decimalsToTellFromLimit(limitMs, waitedMs);
  if (waitedMs > seenMs)
    return `A request of ${name} took ${formatVerdictTime(waitedMs, decimals)} longer than usual; the limit is ${formatVerdictTime(limitMs, decimals)}.`;
  return undefined;
}

function judgeOutage(
  series: ProbeSeries,
  outage: Outage,
  limitMs: number,
  record: ScenarioRecord,
): LimitVerdict {
  const { definition, outages } = series;
  const { startMs, endMs, lastFailedMs, lowerMs, upperMs, failures, samples } = outage;
  const span = { fromMs: startMs, toMs: endMs ?? lastFailedMs };
  // A single failed request has no length, but proves that there was an outage.
  const byLength = limitMs === 0 ? 'fail' : judgeAgainstLimit({ lowerMs, upperMs }, limitMs);
  const isOnlySlow = byLength === 'fail' && isBrokenOnlyBySlowAnswers(record, series, span, limitMs);
  const verdict = isOnlySlow ? 'inconclusive' : byLength;
  const { end, repairMs = Infinity } = toClientOutage(record, series, outage);
  if (end === 'with the boot') {
    const explanation = `${definition.name} was down until a host had booted, which took ${formatVerdictTime(lowerMs)} in the lab and takes minutes on a real host; the limit is ${formatVerdictTime(limitMs)}.`;
    return { verdict: 'fail', measured: { of: 'length', lowerMs, limitMs }, explanation, moment: span };
  }
  const isOpen = verdict === 'pass' && end === 'with the repair';
  if (isOpen && isLostByDesign(record, series, repairMs)) {
    const explanation = `${definition.name} was down until the repair, as the design predicts; the limit is ${formatVerdictTime(limitMs)}.`;
    return { verdict: 'fail', measured: { of: 'length', lowerMs, limitMs }, explanation, moment: span };
  }
  const which = outages.some((one) => one.lowerMs > lowerMs) ? 'An' : 'The longest';
  const share =
    partialFailureShare(outage) === undefined ? '' : `, in which ${failures} of ${samples} requests failed`;
  const decimals = decimalsToTellFromLimit(limitMs, lowerMs, upperMs);
  const explanation = `${which} outage of ${definition.name} was ${formatVerdictTimeRange(lowerMs, upperMs, decimals)}${share}; the limit is ${formatVerdictTime(limitMs, decimals)}.`;
  const doubt = isOpen
    ? 'The fault was healed while the outage lasted, before the limit ran out.'
    : isOnlySlow
      ? SLOW_ANSWERS_REMARK
      : whyLengthIsUndecided(outage, verdict);
  return {
    verdict: isOpen ? 'inconclusive' : verdict,
    measured: { of: 'length', lowerMs, upperMs, limitMs },
    // Tables leave out details, and the figures alone would read like a pass or a failure.
    explanation: `${explanation} ${doubt}`.trim(),
    moment: { fromMs: startMs, toMs: endMs },
  };
}

function isBrokenOnlyBySlowAnswers(
  record: ScenarioRecord,
  series: ProbeSeries,
  time: Span,
  limitMs: number,
): boolean {
  const samples = withoutSlowAnswers(record, series);
  const hasSlowAnswers = samples.some(
    (sample, index) => sample !== series.samples[index] && isInWindow(sample.atMs, time),
  );
  const rest = outagesWithin(samples, series.definition, time);
  return hasSlowAnswers && rest.every(({ lowerMs }) => limitMs > 0 && lowerMs <= limitMs);
}

/** An outage that only a repair can end would outlast any limit, however soon holdfast repaired the fault. */
function isLostByDesign(record: ScenarioRecord, { definition }: ProbeSeries, repairMs: number): boolean {
  const atRepair = judgedPromises(record).findLast(
    ({ part }) => part.definition === definition && part.phase.fromMs < repairMs,
  );
  return atRepair?.promised.kind === 'loss';
}

/** Returns a sentence, which is empty unless the verdict is inconclusive. */
function whyLengthIsUndecided({ upperMs }: Outage, verdict: Verdict): string {
  if (verdict !== 'inconclusive') return '';
  return upperMs === undefined
    ? 'The record lacks the start or the end of that outage.'
    : 'The samples are too far apart to tell whether the limit was kept.';
}

function judgeAvailability(
  { definition: { name, intervalMs }, samples, outages }: ProbeSeries,
  minAvailability: number,
  record: ScenarioRecord,
): LimitVerdict {
  const unmeasuredMs = totalSpanMs(unmeasuredPeriodsOf(record));
  const available = availabilityBounds(samples, unmeasuredMs);
  if (!available) return { verdict: 'invalid', explanation: `${name} has too few samples.` };
  const { lower } = available;
  // The upper bound assumes that isolated failures lasted no time at all. That is too optimistic for many failures close together, so
  // outages lower the bound.
  const watchedMs = (samples.at(-1)?.atMs ?? 0) - (samples[0]?.atMs ?? 0) - unmeasuredMs;
  const downMs = outages.reduce((sum, one) => sum + failedRequestTimeMs(one, intervalMs), 0);
  const upper = Math.max(lower, Math.min(available.upper, 1 - downMs / watchedMs));
  const decided = lower >= minAvailability ? 'pass' : 'inconclusive';
  // The limit keeps all its digits, because 99.999 % would otherwise look the same as a figure that breaks it.
  const limit = `${Number((100 * minAvailability).toFixed(8))} %`;
  return {
    verdict: upper < minAvailability ? 'fail' : decided,
    summary: `${name}: at most ${formatPercent(upper)} available, limit ${limit}`,
    explanation: `${name} was available for ${formatPercent(lower)} to ${formatPercent(upper)} of the time; the limit is ${formatPercent(minAvailability)}.`,
    moment: outages[0] && { fromMs: outages[0].startMs, toMs: outages.at(-1)?.endMs },
  };
}

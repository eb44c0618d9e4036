// Judges whether the samples of one series keep the promise of one phase.
import { CAPABILITIES_THROUGH_VIP } from '../../record/capabilities.ts';
import type { FailureKind } from '../../record/events.ts';
import { ALWAYS_MERGED_PAUSE_MS } from '../../record/failure-groups.ts';
import { formatVerdictTimeRange, decimalsToTellFromLimit, formatVerdictTime } from '../../util/text.ts';
import { describeTerms } from '../../model/time-limit.ts';
import { type ExpectationResult, unexpected } from './expectations/comparison-of-states.ts';
import { longestOutageOf, type Streak } from '../timeline/streaks.ts';
import { type DurationBounds, judgeAgainstLimit, VERDICTS } from '../result/verdict.ts';
import { judgeExpectedLoss } from './expected-loss.ts';
import { describeTimeInPhase, type SeriesInPhase } from './series-in-phase.ts';
import { judgeTotalOutage } from './total-outage.ts';
import {
  type RecoveryDeadline,
  deadlineEndMs,
  type LimitsPromise,
  type DesignPromise,
  type PromiseVerdict,
} from './promise.ts';
import type { JudgedOutage } from '../result/promises.ts';

export function judgePromise(part: SeriesInPhase, promised: DesignPromise): PromiseVerdict {
  const longest = longestOutageOf(part.streaks);
  const figure = longest && toJudgedOutage(part, longest);
  switch (promised.kind) {
    case 'not judged':
      return { verdict: undefined, text: promised.because, figure };
    case 'loss':
      return { ...judgeExpectedLoss(part, promised), figure };
    case 'limits':
      return judgeOutageLimits(part, promised);
  }
}

function toJudgedOutage(
  { open }: SeriesInPhase,
  outage: Streak,
  limitMs?: number,
  most?: DurationBounds,
): JudgedOutage {
  return {
    lowerMs: Math.min(outage.lowerMs, most?.lowerMs ?? Infinity),
    upperMs: outage === open ? undefined : Math.min(outage.upperMs ?? Infinity, most?.upperMs ?? Infinity),
    limitMs,
  };
}

function judgeOutageLimits(part: SeriesInPhase, limits: LimitsPromise): PromiseVerdict {
  const { definition, phase, samples, streaks } = part;
  const { name } = definition;
  if (phase.kind === 'fault' && hasNoSamplesInPhase(part)) {
    // A fault can be healed before the next sample is due.
    const isShort = phase.untilMs - phase.since.toMs < definition.intervalMs + definition.timeoutMs;
    const isDoubtful =
      !isShort ||
      (CAPABILITIES_THROUGH_VIP.has(definition.capability) &&
        phase.endsWith === 'record' &&
        phase.fault !== undefined);
    return {
      verdict: isDoubtful ? 'inconclusive' : undefined,
      text: `${name} has no samples during the fault`,
    };
  }
  if (streaks.length === 0) return { verdict: 'pass', text: `${name} never failed` };
  const { deadline } = limits;
  const lastMs = phase.endsWith === 'record' ? (samples.at(-1)?.atMs ?? Infinity) : Infinity;
  const recoveries = new Map<Streak, PromiseVerdict>();
  for (const outage of streaks) {
    if (!deadline || outage.startMs - (outage.uncertaintyMs ?? 0) > deadlineEndMs(deadline)) continue;
    const recovery = judgeRecovery(part, outage, deadline);
    // A short outage that only happens to cross the deadline or the end of the record is judged by its length, like any later outage.
    const earliestDueMs = deadline.since.fromMs + deadline.withinMs;
    const crosses =
      (outage.endMs ?? Infinity) >
        Math.min(earliestDueMs, outlastsRecord(part, outage) ? Infinity : lastMs) &&
      (outage.upperMs ?? Infinity) <= limits.longestMs;
    if (recovery.verdict === 'pass' || !crosses) recoveries.set(outage, recovery);
  }
  const singly = streaks.map((outage) => recoveries.get(outage) ?? judgeOutageLength(part, outage, limits));
  // An outage that is too long by itself is not reported again as a sum.
  const others = streaks.filter((_, index) => singly[index]?.verdict !== 'fail');
  const judged = [...singly, ...judgeTotalOutage(part, others, limits)];
  const rank = ({ verdict }: PromiseVerdict): number =>
    verdict === undefined ? 0.5 : VERDICTS.indexOf(verdict);
  const sorted = judged.toSorted(
    (one, other) =>
      rank(other) - rank(one) ||
      (rank(one) > 0 ? 0 : (other.figure?.lowerMs ?? 0) - (one.figure?.lowerMs ?? 0)),
  );
  const described = sorted.map((one) => ({
    ...one,
    ...(rank(one) < 1
      ? { text: `${name} ${one.text}` }
      : unexpected(`${name} ${one.text}`, limits.because, describeLimitTerms(one))),
  }));
  const [worst = { verdict: 'pass', text: '' }] = described;
  return { ...worst, broken: described.filter((one) => rank(one) >= 1) };
}

function describeLimitTerms({ measured }: PromiseVerdict): string[] {
  return measured?.terms ? [`The promise consists of ${describeTerms(measured.terms)}`] : [];
}

/** Judges an outage that begins before the deadline. Such an outage is measured from the fault or from its healing. */
function judgeRecovery(part: SeriesInPhase, outage: Streak, deadline: RecoveryDeadline): PromiseVerdict {
  const { since, withinMs, after, terms } = deadline;
  const { lastFailedMs, endMs = Infinity, failureKinds, uncertaintyMs = 0 } = outage;
  const isOpen = outage === part.open;
  // The injection is timestamped by holdfast's clock, the samples by the sampler's.
  const lowerMs = Math.max(0, lastFailedMs - since.toMs - uncertaintyMs);
  const measured = {
    of: after,
    limitMs: withinMs,
    terms,
    lowerMs,
    upperMs: isOpen ? undefined : Math.max(0, endMs - since.fromMs + uncertaintyMs),
  };
  const seen = {
    figure: toJudgedOutage(part, outage, withinMs, measured),
    measured,
    moment: outageMoment(part, outage),
  };
  if (
    lowerMs <= withinMs &&
    lastsToEndOfPhase(part, outage) &&
    part.phase.untilMs < deadlineEndMs(deadline)
  ) {
    if (failedAgainAtHostBoot(part, outage))
      return { ...seen, verdict: 'pass', text: 'had recovered, and failed again when the host came back' };
    return { ...seen, ...judgeTruncatedOutage(part, after, part.phase.untilMs - since.toMs, withinMs) };
  }
  const decimals = decimalsToTellFromLimit(withinMs, lowerMs, measured.upperMs);
  const recovery = isOpen
    ? `had not recovered ${formatVerdictTime(lowerMs, decimals)}`
    : `recovered ${formatVerdictTimeRange(lowerMs, measured.upperMs, decimals)}`;
  return {
    ...seen,
    verdict: judgeAgainstLimit(measured, withinMs),
    text: `${recovery} after the ${after} (${describeFailureKinds(failureKinds)}); the design allows ${formatVerdictTime(withinMs, decimals)}`,
  };
}

/**
 * Whether an outage lasts until the end of the phase. Repeated failures count too, as behind a load balancer that still uses a lost server.
 */
function lastsToEndOfPhase({ open, streaks, phase, samples }: SeriesInPhase, outage: Streak): boolean {
  if (phase.endsWith === 'record' || outage !== streaks.at(-1)) return outage === open;
  const recent = samples.filter(({ ok, atMs }) => !ok && atMs > phase.untilMs - 2 * ALWAYS_MERGED_PAUSE_MS);
  return (
    outage === open || (recent.length > 2 && outage.lastFailedMs > phase.untilMs - ALWAYS_MERGED_PAUSE_MS)
  );
}

/**
 * Whether clients had recovered, and failed again only because a rebooting host came back. Such a host is on the network before holdfast
 * can log in, and a load balancer may use it before its apiserver is ready. The next phase limits that outage
 * (test/fixtures/runs/cases/fails-again-at-boot.jsonl.gz).
 */
function failedAgainAtHostBoot({ streaks, phase }: SeriesInPhase, outage: Streak): boolean {
  const { endMs: recoveredMs = phase.fromMs } = streaks[streaks.indexOf(outage) - 1] ?? {};
  const reboots = phase.kind === 'fault' && Boolean(phase.fault?.effect?.hostsComeBack?.length);
  const isLate = outage.startMs > (phase.fromMs + phase.untilMs) / 2;
  return (
    reboots &&
    isLate &&
    phase.endsWith === 'return' &&
    outage.startMs - recoveredMs > 2 * ALWAYS_MERGED_PAUSE_MS
  );
}

/**
 * Judges an outage whose phase ended before its limit was reached, so that it is unknown whether the service would have recovered in time.
 */
function judgeTruncatedOutage(
  { definition, phase }: SeriesInPhase,
  after: string,
  sinceMs: number,
  limitMs: number,
): ExpectationResult {
  const decimals = decimalsToTellFromLimit(limitMs, sinceMs);
  const wasDown = `was still down ${formatVerdictTime(sinceMs, decimals)} after the ${after}, when`;
  const limit = `the design allows ${formatVerdictTime(limitMs, decimals)}`;
  const isOfApi = CAPABILITIES_THROUGH_VIP.has(definition.capability);
  if (phase.endsWith === 'record') {
    return { verdict: isOfApi ? 'inconclusive' : undefined, text: `${wasDown} the record ended; ${limit}` };
  }
  // The next phase inherits the limit.
  if (phase.endsWith !== 'return' || after === 'healing')
    return { verdict: 'pass', text: `${wasDown} the next phase began` };
  return {
    // Only probes through the VIP make the scenario inconclusive, because without their result nothing is known about the fault.
    verdict: isOfApi && phase.kind === 'fault' ? 'inconclusive' : undefined,
    text: `${wasDown} it was healed; ${limit}`,
  };
}

/** Judges an outage that no deadline covers by its own length. */
function judgeOutageLength(
  part: SeriesInPhase,
  outage: Streak,
  { longestMs, terms, mayBeLost }: LimitsPromise,
): PromiseVerdict {
  const { phase, definition } = part;
  const { startMs, lowerMs, upperMs, failureKinds } = outage;
  const figure = toJudgedOutage(part, outage, longestMs);
  const measured = {
    of: 'length',
    lowerMs,
    upperMs: figure.upperMs,
    limitMs: longestMs,
    terms: terms.longestMs,
  } as const;
  const seen = { figure, measured, moment: outageMoment(part, outage) };
  if (
    mayBeLost !== undefined &&
    outage === part.open &&
    outage.failures > 1 &&
    phase.endsWith !== 'record' &&
    lowerMs <= longestMs
  ) {
    // If the phase does not end with a healing, the next phase continues to judge this outage.
    return {
      ...seen,
      verdict: phase.endsWith === 'return' ? undefined : 'pass',
      text: `was down for the last ${formatVerdictTime(lowerMs)} of a fault that the design may not survive: ${mayBeLost}`,
    };
  }
  const isMost = lowerMs > Math.max(definition.timeoutMs, (phase.untilMs - phase.fromMs) / 2);
  if (outage === part.open && phase.kind === 'fault' && isMost && lowerMs <= longestMs) {
    return { ...seen, ...judgeTruncatedOutage(part, 'fault', phase.untilMs - phase.since.toMs, longestMs) };
  }
  // A limit of one request timeout includes no allowance for probe intervals, so it is compared with the lower bound. Otherwise a slower
  // sampling rate would tolerate less (test/fixtures/runs/cases/two-writes-time-out.jsonl.gz).
  const mostMs = longestMs === definition.timeoutMs ? lowerMs : upperMs;
  const decimals = decimalsToTellFromLimit(longestMs, lowerMs, figure.upperMs);
  return {
    ...seen,
    verdict: judgeAgainstLimit(
      outlastsRecord(part, outage) ? { lowerMs } : { lowerMs, upperMs: mostMs },
      longestMs,
    ),
    text: `was down for ${formatVerdictTimeRange(lowerMs, figure.upperMs, decimals)}, starting ${describeTimeInPhase(phase, startMs)} (${describeFailureKinds(failureKinds)}); the design allows ${formatVerdictTime(longestMs, decimals)}`,
  };
}

/**
 * Whether the record ends during the outage, so that its length is unknown. An outage of a single failed request is assumed to end there.
 */
function outlastsRecord({ open, phase }: SeriesInPhase, outage: Streak): boolean {
  return outage === open && phase.endsWith === 'record' && outage.failures > 1;
}

function outageMoment({ open, backMs }: SeriesInPhase, outage: Streak): ExpectationResult['moment'] {
  return { fromMs: outage.startMs, toMs: outage === open ? backMs : outage.endMs };
}

function describeFailureKinds(kinds: ReadonlyMap<FailureKind, number>): string {
  return [...kinds].map(([kind, failures]) => `${failures} × ${kind}`).join(', ');
}

/** Whether a series has no samples from after the phase took effect. */
export function hasNoSamplesInPhase({ samples, phase }: SeriesInPhase): boolean {
  return !samples.some(({ atMs }) => atMs >= phase.since.toMs);
}

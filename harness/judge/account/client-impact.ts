// Finds what one kind of client lost during a set of faults, the limit that applied, and the outcome.
import { damageFromFaults } from '../../model/damage.ts';
import { schedulingRecoveryMs } from '../../model/timers.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { MAX_PAUSE_MS } from '../../record/failure-groups.ts';
import { pluralize } from '../../util/text.ts';
import { shortenExplanation } from '../verdict/check.ts';
import { limitsInForce } from '../promise/limits-in-force.ts';
import { outageLimitMs } from '../promise/limits.ts';
import { type JudgedPromise, judgedPromises } from '../promise/judged.ts';
import { deadlineEndMs } from '../promise/promise.ts';
import type { ScenarioResult } from '../result/result.ts';
import { eventsOfType, type ProbeSeries } from '../timeline/scenario-view.ts';
import {
  outageBetween,
  partialFailureShare,
  withoutEnd,
  MIN_NOTICEABLE_OUTAGE_MS,
} from '../timeline/outages.ts';
import { toClientOutage } from '../promise/until-boot.ts';
import { longestOutageOf } from '../timeline/streaks.ts';
import type { Span } from '../timeline/span.ts';
import type { ClientOutage, Violation } from '../result/violations.ts';
import { isAccepted, representativeViolation } from '../verdict/violations/violations.ts';
import { clientName } from '../timeline/clients.ts';
import type { ClientImpact } from '../result/impact.ts';

export interface JudgedFaults {
  readonly record: ScenarioRecord;
  readonly result: ScenarioResult;
  /** From the first injection until the next faults begin or the record ends. */
  readonly time: Span;
  /** When the first repair began, or Infinity if no fault needs a repair. */
  readonly repairMs: number;
  /** The violations of that time, or else the limits that may have been broken. */
  readonly deciding: readonly Violation[];
}

type Limit = Pick<ClientImpact, 'limitMs' | 'judged'>;

/** Returns undefined if the series has no samples from the time of the faults. */
export function impactOnSeries(series: ProbeSeries, set: JudgedFaults): ClientImpact | undefined {
  const { record, result, time, deciding } = set;
  const { definition } = series;
  const promises = judgedPromises(record).filter(
    ({ part }) =>
      part.definition === definition && part.phase.fromMs >= time.fromMs && part.phase.fromMs < time.toMs,
  );
  if (!series.samples.some(({ atMs }) => atMs >= time.fromMs && atMs < time.toMs)) return undefined;
  const { name: probe, capability } = definition;
  const userLimitMs = outageLimitMs(limitsInForce(record), definition);
  const client = { client: clientName(definition, result), capability, probe, userLimitMs };
  const own = deciding.filter((one) => one.probe === probe && one.disruption);
  const violation = representativeViolation(own, result);
  if (violation) {
    const isSure = result.violations?.includes(violation) === true;
    const outcome = isSure ? (isAccepted(violation) ? 'accepted' : 'fails') : 'undecided';
    return { ...client, outcome, reason: shortenExplanation(violation), ...outageOfViolation(violation) };
  }
  const outage = worstOutage(series, set);
  const discarded = eventsOfType(record.events, 'sample.discarded').filter(
    (one) => one.probe === probe && one.atMs >= time.fromMs && one.atMs < time.toMs,
  );
  if (!outage && discarded.length > 0) {
    const reason = `${pluralize(discarded.length, 'call')} failed while the test's process was blocked`;
    return { ...client, outcome: 'unclear', reason, discarded: discarded.length };
  }
  const atRepair = promises.findLast(({ part }) => part.phase.fromMs < (outage?.repairMs ?? set.repairMs));
  const judged = outcomeOf(outage, atRepair, set);
  const limit = outage
    ? limitOfOutage(outage, judged.outcome, promises, record)
    : { limitMs: atRepair && strictestLimitMs(atRepair, record) };
  // A stall of the lab can excuse an outage beyond its limit. The limit then did not decide the verdict.
  const isExcused =
    judged.outcome === 'survives' && ((limit.judged ?? outage)?.lowerMs ?? 0) > (limit.limitMs ?? Infinity);
  return { ...client, ...judged, outage, ...(!isExcused && limit) };
}

/** Returns the outage of a violation, with its limit. The judged time is left out if the outage alone shows why the limit was broken. */
export function outageOfViolation({
  disruption: outage,
  measured,
}: Violation): Limit & Pick<ClientImpact, 'outage'> {
  if (!outage || !measured) return { outage, limitMs: measured?.limitMs };
  const { of, lowerMs, limitMs } = measured;
  const isAlike =
    of !== 'sum' &&
    Math.abs(outage.lowerMs - lowerMs) <= MIN_NOTICEABLE_OUTAGE_MS &&
    (of === 'length' || outage.lowerMs > limitMs);
  const isClear = of !== 'sum' && outage.end !== 'by itself' && outage.lowerMs > limitMs;
  return { outage, limitMs, judged: isAlike || isClear ? undefined : { of, lowerMs } };
}

/** An outage that did not end by itself is the worst. An outage after the repair counts only if it is clearly longer than those before. */
function worstOutage(
  series: ProbeSeries,
  { record, time, repairMs }: JudgedFaults,
): ClientOutage | undefined {
  const outages = series.outages
    .filter(({ startMs, endMs = Infinity }) => startMs < time.toMs && endMs > time.fromMs)
    // Cut off the part that earlier faults caused, but allow a margin: a request that was sent just before this fault can fail too.
    .flatMap((one) => {
      if (one.startMs >= time.fromMs - MIN_NOTICEABLE_OUTAGE_MS) return one;
      const rest = outageBetween(series.samples, time.fromMs, one.lastFailedMs);
      return rest && one.endMs === undefined ? withoutEnd(rest) : (rest ?? []);
    });
  const all = outages.map((one) => toClientOutage(record, series, one));
  const endless = all.find(({ end, lowerMs }) => end === 'not ended' && lowerMs > 0);
  const last = all.findLast(({ end }) => end === 'with the repair');
  const repaired = last && withEarlierBursts(last, all, series);
  const longest = longestOutageOf([repaired ?? [], all.filter(({ startMs }) => startMs < repairMs)].flat());
  const late = longestOutageOf(all.filter(({ startMs }) => startMs >= repairMs));
  const isLonger = late && late.lowerMs >= (longest?.upperMs ?? 0) + MIN_NOTICEABLE_OUTAGE_MS;
  return endless ?? (isLonger && longest?.end !== 'with the repair' ? late : longest);
}

/** Failures that keep coming back until the repair, as under a link that flaps, are one outage. */
function withEarlierBursts(
  last: ClientOutage,
  all: readonly ClientOutage[],
  { samples }: ProbeSeries,
): ClientOutage {
  const first = all.reduceRight(
    (later, one) =>
      one.startMs < later.startMs &&
      one.lowerMs > 0 &&
      later.startMs - one.startMs - one.lowerMs <= MAX_PAUSE_MS
        ? one
        : later,
    last,
  );
  const whole = outageBetween(samples, first.startMs, last.startMs + last.lowerMs);
  if (!whole || first === last || last.failedShare === undefined) return last;
  const { startMs, lowerMs, upperMs } = whole;
  return { ...last, startMs, lowerMs, upperMs, failedShare: partialFailureShare(whole) };
}

/** @param atRepair the promise that applied when the repair began */
function outcomeOf(
  outage: ClientOutage | undefined,
  atRepair: JudgedPromise | undefined,
  { record, repairMs }: JudgedFaults,
): Pick<ClientImpact, 'outcome' | 'reason'> {
  const { promised } = atRepair ?? {};
  if (outage?.end === 'not ended')
    return { outcome: 'undecided', reason: 'the record ends during the outage' };
  if (outage?.end === 'with the repair' && atRepair) {
    const reason = promised?.because;
    if (outage.failedShare !== undefined && promised?.kind !== 'loss') return { outcome: 'impaired', reason };
    if (didNeedRepair(outage, atRepair, record)) return { outcome: 'lost', reason };
    if (atRepair.verdict !== 'pass') return { outcome: 'unclear' };
  }
  if (promised?.kind === 'not judged' && outage && outage.startMs < repairMs)
    return { outcome: 'unclear', reason: promised.because };
  // Nothing is proven if the fault was healed before the takeover was due.
  const deadline = promised?.kind === 'limits' ? promised.deadline : undefined;
  const isUnhurt = atRepair?.part.streaks.length === 0 && (outage?.startMs ?? Infinity) >= repairMs;
  const isTooShort = isUnhurt && deadline?.after === 'fault' && deadlineEndMs(deadline) > repairMs;
  return { outcome: isTooShort ? 'unclear' : 'survives' };
}

/** Whether an outage that the repair ended could not have ended by itself. */
function didNeedRepair(
  { startMs, repairMs = startMs }: ClientOutage,
  { promised, part, verdict }: JudgedPromise,
  { run }: ScenarioRecord,
): boolean {
  if (promised.kind === 'limits') return promised.mayBeLost !== undefined || verdict === 'fail';
  if (promised.kind === 'loss' || part.definition.task !== 'new-pod') return true;
  const { refusesPods } = damageFromFaults(...part.phase.inForce);
  return refusesPods || repairMs - startMs >= schedulingRecoveryMs(run.topology);
}

/** Returns the stricter of the design's limit and the user's limit, for the time to recover or the longest outage. */
function strictestLimitMs(
  { promised, part }: JudgedPromise,
  record: ScenarioRecord,
  startMs = -Infinity,
): number | undefined {
  const { deadline, longestMs = Infinity } = promised.kind === 'limits' ? promised : {};
  const withinMs = deadline && startMs <= deadlineEndMs(deadline) ? deadline.withinMs : 0;
  const setMs = outageLimitMs(limitsInForce(record), part.definition) ?? Infinity;
  return [Math.min(setMs, Math.max(longestMs, withinMs))].find(Number.isFinite);
}

/** If a partial outage lasted longer than any single outage may, the sum of its failures was compared with the limit instead. */
function limitOfOutage(
  { startMs, lowerMs, repairMs = Infinity }: ClientOutage,
  outcome: ClientImpact['outcome'],
  promises: readonly JudgedPromise[],
  record: ScenarioRecord,
): Limit {
  // What the design loses has a limit only for its return.
  if (outcome === 'lost')
    return { limitMs: promises.find(({ part }) => part.phase.fromMs >= repairMs)?.figure?.limitMs };
  const failuresIn = ({ part }: JudgedPromise, fromMs: number, toMs = Infinity): number =>
    part.samples.filter(({ ok, atMs }) => !ok && atMs >= fromMs && atMs <= toMs).length;
  const [main] = promises.toSorted(
    (one, other) =>
      failuresIn(other, startMs, startMs + lowerMs) - failuresIn(one, startMs, startMs + lowerMs),
  );
  const limitMs = main && strictestLimitMs(main, record, startMs);
  if (main?.promised.kind !== 'limits' || lowerMs <= (limitMs ?? Infinity)) return { limitMs };
  const { deadline, totalMs } = main.promised;
  const lateMs = failuresIn(main, deadline ? deadlineEndMs(deadline) : 0) * main.part.definition.intervalMs;
  if (lateMs > 0) return { limitMs: totalMs, judged: { of: 'sum', lowerMs: lateMs } };
  // The outage began in an earlier phase or ended in a later one, so only a part of it was judged here.
  const { measured } = main;
  return { limitMs: measured?.limitMs, judged: measured && { of: measured.of, lowerMs: measured.lowerMs } };
}

// Calculates what the clients of one probe lost during a set of faults, and finds the limit that judged it.
import { damageFromFaults } from '../../model/damage.ts';
import { schedulingRecoveryMs } from '../../model/timers.ts';
import type { FailureCost } from '../../judge/failure-schema.ts';
import { outageLimitMs } from '../../judge/limits.ts';
import type { JudgedPromise } from '../../judge/promises/judged.ts';
import { deadlineEndMs } from '../../judge/promises/promise.ts';
import type { ScenarioResult, OutageClusterResult } from '../../judge/result.ts';
import { toOutageClusterResult } from '../../judge/results/outage-results.ts';
import { eventsOfType, type ProbeSeries } from '../../judge/scenario-view.ts';
import {
  type Disruption,
  disruptionBetween,
  partialFailureShare,
  withoutEnd,
} from '../../judge/timelines/disruptions.ts';
import { longestOutageOf } from '../../judge/timelines/series.ts';
import type { Span } from '../../judge/timelines/span.ts';
import type { ProbedCapability, ScenarioRecord } from '../../record/events.ts';

/**
 * How clients fared.
 * `lost`: only the repair ended the outage.
 * `failed`: the outage ended before the repair, but the scenario failed.
 * `impaired`: some of the requests failed until the repair.
 * `unclear`: the fault was healed too early to tell, or the scenario is inconclusive.
 * `survived`: none of the above.
 */
type ClientImpactOutcome = 'lost' | 'failed' | 'impaired' | 'unclear' | 'survived';

interface AppliedOutageLimit {
  readonly ms: number;
  readonly by: 'design' | 'user';
}

export interface OutageWithLimit {
  /** The length of the longest disruption, or the time until the fault was healed. It is 0 if there was no disruption. */
  readonly lowerMs: number;
  readonly upperMs: number | undefined;
  /** The limit that judged this outage, or undefined if no limit applied. */
  readonly allowed?: AppliedOutageLimit | undefined;
  readonly judged?: FailureCost['judged'];
  /** The period in which only some of the requests failed. It is set only for such a partial outage. */
  readonly stretch?: OutageClusterResult | undefined;
}

export interface ClientImpact extends OutageWithLimit {
  readonly outcome: ClientImpactOutcome;
  /** What was unavailable, such as "API", "API reads and writes" or "new pods". */
  readonly client: string;
  readonly capability: ProbedCapability;
  /** The unavailable part, such as "reads", if the rest of its column in the table worked. */
  readonly part?: string | undefined;
  /** The reason for the outcome `lost`, `failed` or `unclear`, if it is known. */
  readonly because?: string | undefined;
  /** The other clients that recovered only with the repair. */
  readonly also?: readonly string[];
  /** The longest noticeable outage after the repair had begun. Its `client` is empty if that is the client of this impact. */
  readonly repair?: (OutageWithLimit & Pick<ClientImpact, 'client' | 'part'>) | undefined;
  /** Set if not even the repair ended the outage. */
  readonly isEndless?: true;
  /** Whether the design promises nothing better, and the scenario passed. */
  readonly isExpected?: boolean;
}

/** Clients that retry do not notice an outage that is shorter than this. */
export const MIN_NOTICEABLE_OUTAGE_MS = 1000;

export interface TrialData {
  readonly record: ScenarioRecord;
  readonly result: ScenarioResult;
  /** The period from the first injection until the next faults begin or the record ends. */
  readonly time: Span;
  /** The time at which the first repair began, or Infinity if no fault needs a repair. */
  readonly healedMs: number;
}

/**
 * Calculates what the clients of one probe series saw during a trial.
 * @param promises the judged promises of that series
 */
export function measureClientImpact(
  series: ProbeSeries,
  promises: readonly JudgedPromise[],
  trialData: TrialData,
): Omit<ClientImpact, 'client' | 'capability'> {
  const { record, result, time, healedMs } = trialData;
  const { samples } = series;
  const disruptions = series.disruptions
    .filter(({ startMs, endMs = Infinity }) => startMs < time.toMs && endMs > time.fromMs)
    // Cut off the part that earlier faults caused, but allow a margin: a request that was sent just before this fault can fail too.
    .flatMap((one) => {
      if (one.startMs >= time.fromMs - MIN_NOTICEABLE_OUTAGE_MS) return one;
      const rest = disruptionBetween(samples, time.fromMs, one.lastFailedMs);
      if (!rest) return [];
      return one.endMs === undefined ? withoutEnd(rest) : rest;
    });
  const mended = disruptions.find(({ startMs, endMs = Infinity }) =>
    eventsOfType(record.events, 'vip.misled').some(
      ({ atMs }) => startMs < atMs && endMs > atMs - MIN_NOTICEABLE_OUTAGE_MS,
    ),
  );
  if (mended) {
    const because = 'the cluster did not recover by itself';
    return { outcome: 'lost', lowerMs: mended.lowerMs, upperMs: undefined, because, isEndless: true };
  }
  const last = promises.findLast(({ part: { phase } }) => phase.fromMs < healedMs);
  const early = disruptions.filter(({ startMs }) => startMs < healedMs);
  const lost = last && impactIfDownAtRepair(last, early, promises, trialData);
  if (lost) return lost;
  const endless = disruptions.find(
    ({ endMs, lowerMs }) => endMs === undefined && lowerMs >= MIN_NOTICEABLE_OUTAGE_MS,
  );
  if (endless && result.verdict === 'fail')
    return { outcome: 'lost', lowerMs: endless.lowerMs, upperMs: undefined, isEndless: true };
  const longest = longestOutageOf(early);
  const repair = longestOutageOf(
    disruptions.filter((one) => !early.includes(one) && one.lowerMs >= MIN_NOTICEABLE_OUTAGE_MS),
  );
  const isImpaired =
    longest !== undefined &&
    partialFailureShare(longest) !== undefined &&
    lastsUntilRepair(longest, healedMs);
  // The trial proves nothing if the fault was healed before the takeover was due.
  const deadline = last?.promised.kind === 'limits' ? last.promised.deadline : undefined;
  const isTooShort = !longest && deadline?.after === 'fault' && deadlineEndMs(deadline) > healedMs;
  const unjudged = promises.find(
    ({ part, promised }) => promised.kind === 'not judged' && part.phase.kind === 'fault',
  );
  const isOpen = unjudged !== undefined && longest !== undefined && !isImpaired;
  return {
    ...(isOpen && { because: unjudged.promised.because }),
    outcome: isImpaired ? 'impaired' : isTooShort || isOpen ? 'unclear' : 'survived',
    ...(longest
      ? pairDisruptionWithLimit(series, longest, promises, record)
      : { lowerMs: 0, upperMs: 0, allowed: last && strictestOutageLimit(last, record) }),
    repair: repair && { client: '', ...pairDisruptionWithLimit(series, repair, promises, record) },
  };
}

/**
 * Whether a disruption lasted until the repair. Failures that began just before the repair do not count, because they show nothing about
 * the fault.
 */
export function lastsUntilRepair(
  { startMs, endMs = Infinity }: Pick<Disruption, 'startMs' | 'endMs'>,
  healedMs: number,
): boolean {
  return startMs < healedMs - 3 * MIN_NOTICEABLE_OUTAGE_MS && endMs > healedMs - MIN_NOTICEABLE_OUTAGE_MS;
}

/**
 * Returns the impact if clients were still down when the repair began, and otherwise undefined.
 * @param last the promise that applied when the repair began
 */
function impactIfDownAtRepair(
  last: JudgedPromise,
  early: readonly Disruption[],
  promises: readonly JudgedPromise[],
  { record, healedMs }: TrialData,
): Omit<ClientImpact, 'client' | 'capability'> | undefined {
  const { phase, open } = last.part;
  const whole =
    open && phase.untilMs === healedMs && early.findLast(({ startMs }) => startMs <= open.lastFailedMs);
  if (!whole) return undefined;
  const downMs = Math.min(healedMs - whole.startMs, whole.upperMs ?? Infinity);
  // If some of the requests failed all along, a few consecutive failures at the end do not make it a full outage.
  const isRagged =
    partialFailureShare(whole) !== undefined && whole.startMs < open.startMs - 3 * MIN_NOTICEABLE_OUTAGE_MS;
  const isBroken = last.verdict !== 'pass' && !isRagged && whole === longestOutageOf(early);
  if (downMs < MIN_NOTICEABLE_OUTAGE_MS || !(isBroken || last.promised.kind === 'loss')) return undefined;
  const lowerMs = whole.lowerMs - downMs;
  const upperMs = whole.upperMs === undefined ? undefined : whole.upperMs - downMs;
  const figures = promises.flatMap(({ part, figure }) =>
    part.phase.kind === 'return' && figure && !figure.isSum ? figure : [],
  );
  const repair =
    lowerMs < MIN_NOTICEABLE_OUTAGE_MS
      ? undefined
      : { client: '', lowerMs, upperMs, allowed: limitSetByDesign(longestOutageOf(figures)?.limitMs) };
  if (!didOutageNeedRepair(last, downMs, record)) {
    // The repair came too early to tell whether it was needed, but clients were down for at least this long.
    return {
      outcome: 'unclear',
      lowerMs: whole.lowerMs,
      upperMs: undefined,
      allowed: strictestOutageLimit(last, record),
    };
  }
  return {
    outcome: 'lost',
    lowerMs: downMs,
    upperMs: undefined,
    repair,
    ...(repair && upperMs === undefined && { isEndless: true }),
  };
}

/** Returns the stricter of the design's limit and the user's limit, for the time to recover or the longest outage. */
function strictestOutageLimit(
  { promised, part }: JudgedPromise,
  { started }: ScenarioRecord,
  startMs = -Infinity,
): AppliedOutageLimit | undefined {
  const setMs = outageLimitMs(started.limits ?? [], part.definition);
  const { deadline, longestMs = Infinity } = promised.kind === 'limits' ? promised : {};
  const designedMs = Math.max(
    longestMs,
    deadline && startMs <= deadlineEndMs(deadline) ? deadline.withinMs : 0,
  );
  return setMs !== undefined && setMs < designedMs ? { ms: setMs, by: 'user' } : limitSetByDesign(designedMs);
}

function limitSetByDesign(ms = Infinity): AppliedOutageLimit | undefined {
  return ms === Infinity ? undefined : { ms, by: 'design' };
}

/**
 * Pairs a disruption with the limit that judged it. If a partial outage lasted longer than any single outage may, the judge has compared
 * the sum of its failures instead.
 */
function pairDisruptionWithLimit(
  series: ProbeSeries,
  disruption: Disruption,
  promises: readonly JudgedPromise[],
  record: ScenarioRecord,
): OutageWithLimit {
  const { startMs, lastFailedMs, lowerMs, upperMs } = disruption;
  const length = {
    lowerMs,
    upperMs,
    stretch:
      partialFailureShare(disruption) === undefined ? undefined : toOutageClusterResult(series, disruption),
  };
  const failuresIn = ({ part }: JudgedPromise, fromMs: number, toMs: number): number =>
    part.samples.filter(({ ok, atMs }) => !ok && atMs >= fromMs && atMs <= toMs).length;
  const [main] = promises.toSorted(
    (one, other) => failuresIn(other, startMs, lastFailedMs) - failuresIn(one, startMs, lastFailedMs),
  );
  const allowed = main && strictestOutageLimit(main, record, startMs);
  if (main?.promised.kind !== 'limits' || lowerMs <= (allowed?.ms ?? Infinity)) return { ...length, allowed };
  const { deadline, totalMs } = main.promised;
  const lateMs =
    failuresIn(main, deadline ? deadlineEndMs(deadline) : -Infinity, Infinity) *
    main.part.definition.intervalMs;
  if (lateMs > 0)
    return { ...length, judged: { of: 'sum', lowerMs: lateMs }, allowed: limitSetByDesign(totalMs) };
  // The disruption began in an earlier phase or ended in a later one, so only a part of it was judged here.
  const { measured } = main;
  return {
    ...length,
    judged: measured && { of: measured.of, lowerMs: measured.lowerMs },
    allowed: limitSetByDesign(measured?.limitMs),
  };
}

/** Whether an outage that the repair ended had lasted too long to end by itself. */
function didOutageNeedRepair(
  { promised, verdict, part }: JudgedPromise,
  downMs: number,
  { run }: ScenarioRecord,
): boolean {
  if (promised.kind === 'limits')
    return (
      promised.mayBeLost !== undefined ||
      (verdict === 'fail' && downMs >= (promised.deadline?.withinMs ?? 0) - MIN_NOTICEABLE_OUTAGE_MS)
    );
  if (promised.kind === 'loss' || part.definition.task !== 'new-pod') return true;
  return damageFromFaults(...part.phase.inForce).refusesPods || downMs >= schedulingRecoveryMs(run.topology);
}

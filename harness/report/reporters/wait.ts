// Calculates what the clients of one probe lost during a set of faults, and finds the limit that judged it.
import { damageBy } from '../../model/damage.ts';
import { schedulingReturnsMs } from '../../model/timers.ts';
import type { Cost } from '../../judge/failure-schema.ts';
import { outageLimitMs } from '../../judge/limits.ts';
import type { JudgedPromise } from '../../judge/promises/judged.ts';
import { dueMs } from '../../judge/promises/promise.ts';
import type { ScenarioResult, StretchResult } from '../../judge/result.ts';
import { stretchResult } from '../../judge/results/outage-results.ts';
import { eventsOfType, type Series } from '../../judge/scenario-view.ts';
import { type Disruption, disruptionBetween, partialShare } from '../../judge/timelines/disruptions.ts';
import { longestOf } from '../../judge/timelines/series.ts';
import type { Span } from '../../judge/timelines/span.ts';
import type { Capability, ScenarioRecord } from '../../record/events.ts';

/**
 * How clients fared.
 * `lost`: only the repair ended the outage.
 * `failed`: the outage ended before the repair, but the scenario failed.
 * `impaired`: some of the requests failed until the repair.
 * `unclear`: the fault was healed too early to tell, or the scenario is inconclusive.
 * `survived`: none of the above.
 */
type Outcome = 'lost' | 'failed' | 'impaired' | 'unclear' | 'survived';

interface Allowed {
  readonly ms: number;
  readonly by: 'design' | 'user';
}

export interface Figure {
  /** The length of the longest disruption, or the time until the fault was healed. It is 0 if there was no disruption. */
  readonly lowerMs: number;
  readonly upperMs: number | undefined;
  /** The limit that judged this outage, or undefined if no limit applied. */
  readonly allowed?: Allowed | undefined;
  readonly judged?: Cost['judged'];
  /** The period in which only some of the requests failed. It is set only for such a partial outage. */
  readonly stretch?: StretchResult | undefined;
}

export interface Wait extends Figure {
  readonly outcome: Outcome;
  /** What was unavailable, such as "API", "API reads and writes" or "new pods". */
  readonly client: string;
  readonly capability: Capability;
  /** What was unavailable, if not all that its column stands for: "reads". */
  readonly part?: string | undefined;
  /** The reason for the outcome `lost`, `failed` or `unclear`, if it is known. */
  readonly because?: string | undefined;
  /** The other clients that recovered only with the repair. */
  readonly also?: readonly string[];
  /** The longest time without it after the repair had begun, if clients noticed one. `of`: who noticed it; default: this client. */
  readonly repair?: (Figure & { readonly of?: Pick<Wait, 'part'> }) | undefined;
  /** Set if not even the repair ended the outage. */
  readonly isEndless?: true;
  /** Whether the design promises nothing better, and the scenario passed. */
  readonly isExpected?: boolean;
}

/** Clients that retry do not notice an outage that is shorter than this. */
export const SHORT_MS = 1000;

export interface Seen {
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
export function waitIn(
  series: Series,
  promises: readonly JudgedPromise[],
  seen: Seen,
): Omit<Wait, 'client' | 'capability'> {
  const { record, result, time, healedMs } = seen;
  const { samples } = series;
  const disruptions = series.disruptions
    .filter(({ startMs, endMs = Infinity }) => startMs < time.toMs && endMs > time.fromMs)
    // Cut off the part that earlier faults caused, but allow a margin: a request that was sent just before this fault can fail too.
    .flatMap((one) =>
      one.startMs < time.fromMs - SHORT_MS
        ? (disruptionBetween(samples, time.fromMs, one.lastFailedMs) ?? [])
        : one,
    );
  const mended = disruptions.find(({ startMs, endMs = Infinity }) =>
    eventsOfType(record.events, 'vip.misled').some(({ atMs }) => startMs < atMs && endMs > atMs - SHORT_MS),
  );
  if (mended) {
    const because = 'the cluster did not recover by itself';
    return { outcome: 'lost', lowerMs: mended.lowerMs, upperMs: undefined, because, isEndless: true };
  }
  const last = promises.findLast(({ part: { phase } }) => phase.fromMs < healedMs);
  const early = disruptions.filter(({ startMs }) => startMs < healedMs);
  const lost = last && untilRepair(last, early, promises, seen);
  if (lost) return lost;
  const endless = disruptions.find(({ endMs, lowerMs }) => endMs === undefined && lowerMs >= SHORT_MS);
  if (endless && result.verdict === 'fail')
    return { outcome: 'lost', lowerMs: endless.lowerMs, upperMs: undefined, isEndless: true };
  const longest = longestOf(early);
  const repair = longestOf(disruptions.filter((one) => !early.includes(one) && one.lowerMs >= SHORT_MS));
  const isImpaired =
    longest !== undefined && partialShare(longest) !== undefined && lastsUntilRepair(longest, healedMs);
  // The trial proves nothing if the fault was healed before the takeover was due.
  const deadline = last?.promised.kind === 'limits' ? last.promised.deadline : undefined;
  const isTooShort = !longest && deadline?.after === 'fault' && dueMs(deadline) > healedMs;
  const unjudged = promises.find(
    ({ part, promised }) => promised.kind === 'not judged' && part.phase.kind === 'fault',
  );
  const isOpen = unjudged !== undefined && longest !== undefined && !isImpaired;
  return {
    ...(isOpen && { because: unjudged.promised.because }),
    outcome: isImpaired ? 'impaired' : isTooShort || isOpen ? 'unclear' : 'survived',
    ...(longest
      ? figureOf(series, longest, promises, record)
      : { lowerMs: 0, upperMs: 0, allowed: last && limitOf(last, record) }),
    repair: repair && figureOf(series, repair, promises, record),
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
  return startMs < healedMs - 3 * SHORT_MS && endMs > healedMs - SHORT_MS;
}

/**
 * Returns the impact if clients were still down when the repair began, and otherwise undefined.
 * @param last the promise that applied when the repair began
 */
function untilRepair(
  last: JudgedPromise,
  early: readonly Disruption[],
  promises: readonly JudgedPromise[],
  { record, healedMs }: Seen,
): Omit<Wait, 'client' | 'capability'> | undefined {
  const { phase, open } = last.part;
  const whole =
    open && phase.untilMs === healedMs && early.findLast(({ startMs }) => startMs <= open.lastFailedMs);
  if (!whole) return undefined;
  const downMs = Math.min(healedMs - whole.startMs, whole.upperMs ?? Infinity);
  // If some of the requests failed all along, a few consecutive failures at the end do not make it a full outage.
  const isRagged = partialShare(whole) !== undefined && whole.startMs < open.startMs - 3 * SHORT_MS;
  const isBroken = last.verdict !== 'pass' && !isRagged && whole === longestOf(early);
  if (downMs < SHORT_MS || !(isBroken || last.promised.kind === 'loss')) return undefined;
  const lowerMs = whole.lowerMs - downMs;
  const upperMs = whole.upperMs === undefined ? undefined : whole.upperMs - downMs;
  const figures = promises.flatMap(({ part, figure }) =>
    part.phase.kind === 'return' && figure && !figure.isSum ? figure : [],
  );
  const repair =
    lowerMs < SHORT_MS ? undefined : { lowerMs, upperMs, allowed: byDesign(longestOf(figures)?.limitMs) };
  if (!neededRepair(last, downMs, record)) {
    // The repair came too early to tell whether it was needed, but clients were down for at least this long.
    return { outcome: 'unclear', lowerMs: whole.lowerMs, upperMs: undefined, allowed: limitOf(last, record) };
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
function limitOf(
  { promised, part }: JudgedPromise,
  { started }: ScenarioRecord,
  startMs = -Infinity,
): Allowed | undefined {
  const setMs = outageLimitMs(started.limits ?? [], part.definition);
  const { deadline, longestMs = Infinity } = promised.kind === 'limits' ? promised : {};
  const designedMs = Math.max(longestMs, deadline && startMs <= dueMs(deadline) ? deadline.withinMs : 0);
  return setMs !== undefined && setMs < designedMs ? { ms: setMs, by: 'user' } : byDesign(designedMs);
}

function byDesign(ms = Infinity): Allowed | undefined {
  return ms === Infinity ? undefined : { ms, by: 'design' };
}

/**
 * Pairs a disruption with the limit that judged it. If a partial outage lasted longer than any single outage may, the judge has compared
 * the sum of its failures instead.
 */
function figureOf(
  series: Series,
  disruption: Disruption,
  promises: readonly JudgedPromise[],
  record: ScenarioRecord,
): Figure {
  const { startMs, lastFailedMs, lowerMs, upperMs } = disruption;
  const length = {
    lowerMs,
    upperMs,
    stretch: partialShare(disruption) === undefined ? undefined : stretchResult(series, disruption),
  };
  const failuresIn = ({ part }: JudgedPromise, fromMs: number, toMs: number): number =>
    part.samples.filter(({ ok, atMs }) => !ok && atMs >= fromMs && atMs <= toMs).length;
  const [main] = promises.toSorted(
    (one, other) => failuresIn(other, startMs, lastFailedMs) - failuresIn(one, startMs, lastFailedMs),
  );
  const allowed = main && limitOf(main, record, startMs);
  if (main?.promised.kind !== 'limits' || lowerMs <= (allowed?.ms ?? Infinity)) return { ...length, allowed };
  const { deadline, totalMs } = main.promised;
  const lateMs =
    failuresIn(main, deadline ? dueMs(deadline) : -Infinity, Infinity) * main.part.definition.intervalMs;
  if (lateMs > 0) return { ...length, judged: { of: 'sum', lowerMs: lateMs }, allowed: byDesign(totalMs) };
  // The disruption began in an earlier phase or ended in a later one, so only a part of it was judged here.
  const { measured } = main;
  return {
    ...length,
    judged: measured && { of: measured.of, lowerMs: measured.lowerMs },
    allowed: byDesign(measured?.limitMs),
  };
}

/** Whether an outage that the repair ended had lasted too long to end by itself. */
function neededRepair(
  { promised, verdict, part }: JudgedPromise,
  downMs: number,
  { run }: ScenarioRecord,
): boolean {
  if (promised.kind === 'limits')
    return (
      promised.mayBeLost !== undefined ||
      (verdict === 'fail' && downMs >= (promised.deadline?.withinMs ?? 0) - SHORT_MS)
    );
  if (promised.kind === 'loss' || part.definition.task !== 'new-pod') return true;
  return damageBy(...part.phase.inForce).refusesPods || downMs >= schedulingReturnsMs(run.topology);
}

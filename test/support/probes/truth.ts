// Compares the outages in the samples of a series with the real ones. All times are in milliseconds of run time.
//
// The server records when it stopped answering, and a sample when its request started. In between is the transit time of the
// request: one that starts just before an outage fails when it arrives, and one that starts just before the end succeeds.
// On a busy machine the transit time can exceed a short outage, so a request that starts during the outage may still succeed,
// even before others that fail.
import {
  sortedByTime,
  type Streak,
  consecutiveFailureRuns,
  mergeStreaks,
} from '../../../harness/judge/timeline/streaks.ts';
import type { ProberNoise, Sample } from '../../../harness/record/events.ts';
import type { OutageKind } from './reference-server-lines.ts';

/** Bounds of the time of an event. */
export interface Moment {
  readonly fromMs: number;
  readonly toMs: number;
}

export interface TrueOutage {
  readonly series: string;
  readonly kind: OutageKind;
  readonly plannedMs: number;
  /** Requests that arrived after this time were affected; not later than `begin`. */
  readonly affectedFromMs: number;
  readonly begin: Moment;
  readonly end: Moment;
}

export type WatchedSample = Pick<
  Sample,
  'atMs' | 'ok' | 'durationMs' | 'failure' | 'lateMs' | 'connectMs' | 'tlsMs'
>;

export interface TruthOptions {
  readonly intervalMs: number;
  readonly mergeGapMs: number;
  /**
   * Waiting samples fail together with the connection that they share (prober/transport/connections.ts), so the series is down until the
   * last request of the outage has timed out.
   */
  readonly kept: boolean;
  /**
   * Stalls reported by the prober. The transit time of a request that timed out is unknown, and may include such a stall.
   */
  readonly noise?: readonly Stalls[];
}

/** A window of the prober's noise measurement; `atMs` is its end. */
export type Stalls = Pick<ProberNoise, 'atMs' | 'windowMs' | 'eventLoopStallMsMax'>;

/** A real outage that was reported. */
export interface SeenOutage {
  readonly truth: TrueOutage;
  readonly reported: Streak;
  /** Whether the real length is within the reported bounds. */
  readonly isInsideStrictly: boolean;
  /** Whether real start, end and length are within the reported bounds, widened by the transit times. */
  readonly isInside: boolean;
  /** Whether that is only true because of a reported stall. */
  readonly neededStall: boolean;
  /** The tolerance at the start and at the end. */
  readonly transitMs: number;
  /** Upper minus lower bound; undefined without an upper bound. */
  readonly widthMs: number | undefined;
  /** Delay of the samples at both edges, including lost samples before them. */
  readonly latenessMs: number;
  /** Distance between the middle of the bounds and the real length; undefined without an upper bound. */
  readonly errorMs: number | undefined;
}

export interface TruthJudgement {
  readonly seen: readonly SeenOutage[];
  readonly missed: readonly TrueOutage[];
  /** Reported without a real outage, or more than once for the same one. */
  readonly invented: readonly Streak[];
}

/** Must be less than half of the shortest pause between two outages. */
export const MATCH_SLACK_MS = 400;
/** Recorded times are rounded to microseconds. */
const ROUNDING_MS = 0.01;

/** @param truths the real outages, in order, with pauses longer than the merge gap */
export function judgeOutages(
  samples: readonly WatchedSample[],
  truths: readonly TrueOutage[],
  options: TruthOptions,
): TruthJudgement {
  const ordered = sortedByTime(samples);
  const unclaimed = new Set(mergedFailures(ordered, options.mergeGapMs));
  const seen: SeenOutage[] = [];
  const missed: TrueOutage[] = [];
  for (const truth of truths) {
    const latestEndMs = options.kept ? lastGivenUpMs(ordered, truth) : truth.end.toMs;
    const reported = [...unclaimed].find((one) => isAbout(one, truth, latestEndMs));
    if (reported) {
      unclaimed.delete(reported);
      for (const rest of [...unclaimed]) {
        const { startMs, lastFailedMs, lastGoodMs } = rest;
        const isWithin = startMs <= latestEndMs && lastFailedMs >= truth.begin.fromMs;
        if (isWithin && hasOutlasted(sampleAt(ordered, lastGoodMs), truth)) unclaimed.delete(rest);
      }
      seen.push(compare({ truth, latestEndMs, reported, ordered, options }));
    } else missed.push(truth);
  }
  return { seen, missed, invented: [...unclaimed] };
}

/** The time at which the last failed request of the outage timed out, but not before the end of the outage. */
function lastGivenUpMs(samples: readonly WatchedSample[], { affectedFromMs, end }: TrueOutage): number {
  const within = samples.filter(
    ({ ok, atMs, durationMs }) => !ok && atMs <= end.toMs && atMs + durationMs >= affectedFromMs,
  );
  return Math.max(end.toMs, ...within.map(({ atMs, durationMs }) => atMs + durationMs));
}

/** Whether the request succeeded and may have arrived after the outage. */
function hasOutlasted(sample: WatchedSample | undefined, { end }: TrueOutage): boolean {
  return sample?.ok === true && sample.atMs <= end.toMs && sample.atMs + sample.durationMs >= end.fromMs;
}

function sampleAt(ordered: readonly WatchedSample[], atMs: number | undefined): WatchedSample | undefined {
  return ordered.find((one) => one.atMs === atMs);
}

function isAbout({ startMs, lastFailedMs }: Streak, { begin }: TrueOutage, latestEndMs: number): boolean {
  return lastFailedMs >= begin.fromMs - MATCH_SLACK_MS && startMs <= latestEndMs + MATCH_SLACK_MS;
}

interface Comparison {
  readonly truth: TrueOutage;
  readonly latestEndMs: number;
  readonly reported: Streak;
  readonly ordered: readonly WatchedSample[];
  readonly options: TruthOptions;
}

function compare({ truth, latestEndMs, reported, ordered, options }: Comparison): SeenOutage {
  const { lastGoodMs, startMs, lastFailedMs, endMs, lowerMs, upperMs } = reported;
  const { intervalMs, noise = [] } = options;
  const { begin, end, affectedFromMs } = truth;
  const [lastGood, firstFailed, firstGood] = [lastGoodMs, startMs, endMs].map((at) => sampleAt(ordered, at));
  const endTransitMs = firstGood?.durationMs ?? 0;
  const measuredMs = Math.max(ownTransitMs(firstFailed), lastGood?.durationMs ?? 0, endTransitMs);
  const stallMs = firstFailed?.failure === 'timeout' ? stallAround(startMs, noise) : 0;
  const longestMs = latestEndMs - affectedFromMs;
  const shortestMs = end.fromMs - begin.toMs;
  const fits = (allowedMs: number): boolean =>
    upperMs !== undefined &&
    lowerMs - allowedMs <= longestMs + ROUNDING_MS &&
    upperMs + allowedMs >= shortestMs - ROUNDING_MS;
  const isBeginInside = (beginTransitMs: number): boolean =>
    lastGoodMs !== undefined &&
    (lastGoodMs <= begin.toMs + ROUNDING_MS || hasOutlasted(lastGood, truth)) &&
    affectedFromMs <= startMs + beginTransitMs + ROUNDING_MS;
  const isEndInside =
    endMs !== undefined &&
    lastFailedMs <= latestEndMs + ROUNDING_MS &&
    end.fromMs <= endMs + endTransitMs + ROUNDING_MS;
  const isInsideWith = (transitMs: number): boolean =>
    isBeginInside(transitMs) && isEndInside && fits(Math.max(transitMs, endTransitMs));
  const isInsideUnstalled = isInsideWith(measuredMs);
  const isInside = isInsideUnstalled || isInsideWith(measuredMs + stallMs);
  return {
    truth,
    reported,
    isInsideStrictly: fits(0),
    isInside,
    neededStall: isInside && !isInsideUnstalled,
    transitMs: measuredMs + endTransitMs,
    widthMs: upperMs === undefined ? undefined : upperMs - lowerMs,
    latenessMs: latenessMs(ordered, firstFailed, intervalMs) + latenessMs(ordered, firstGood, intervalMs),
    errorMs: upperMs === undefined ? undefined : distance((lowerMs + upperMs) / 2, shortestMs, longestMs),
  };
}

/** Distance of a value from a range; positive above the range. */
function distance(value: number, least: number, most: number): number {
  return value - Math.min(Math.max(value, least), most);
}

/** The known transit time of the first failed request. */
function ownTransitMs(sample: WatchedSample | undefined): number {
  if (!sample) return 0;
  // A timeout happens during the outage, so only the time before that counts.
  if (sample.failure === 'timeout') return (sample.connectMs ?? 0) + (sample.tlsMs ?? 0);
  return sample.durationMs;
}

/** The longest stall reported for the window of a sample or the next one. */
function stallAround(atMs: number, noise: readonly Stalls[]): number {
  const touching = noise.filter((one) => one.atMs >= atMs && one.atMs - 2 * one.windowMs <= atMs);
  return Math.max(0, ...touching.map(({ eventLoopStallMsMax }) => eventLoopStallMsMax));
}

/** Delay of a sample, relative to one interval after the due time of the previous one. */
function latenessMs(
  ordered: readonly WatchedSample[],
  sample: WatchedSample | undefined,
  intervalMs: number,
): number {
  const before = sample && ordered[ordered.indexOf(sample) - 1];
  if (!before) return 0;
  const dueAfterMs = sample.atMs - sample.lateMs - (before.atMs - before.lateMs);
  const lost = Math.max(0, Math.round(dueAfterMs / intervalMs) - 1);
  return lost * intervalMs + sample.lateMs;
}

/** Joins the runs of failures that are less than `gapMs` apart. */
function mergedFailures(samples: readonly WatchedSample[], gapMs: number): Streak[] {
  return consecutiveFailureRuns(samples).reduce<Streak[]>((all, next) => {
    const last = all.at(-1);
    const isNear = last?.endMs !== undefined && next.startMs - last.endMs < gapMs;
    return isNear ? all.with(-1, mergeStreaks(last, next)) : [...all, next];
  }, []);
}

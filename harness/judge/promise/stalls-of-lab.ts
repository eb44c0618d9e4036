// Excuses slow answers that the lab itself causes (stalls). Lab hosts share the cores of one machine, so a program that starts on one host
// delays the apiserver on another, which does not happen on real hosts (test/fixtures/runs/cases/lab-without-free-cores.jsonl.gz).
import { CAPABILITIES_THROUGH_VIP } from '../../record/capabilities.ts';
import type { ProbeDefinition, Sample, ScenarioRecord } from '../../record/events.ts';
import { capabilityMeasuredBy } from '../../model/prediction.ts';
import { allowedOutageMs } from '../../model/worst-case.ts';
import { cpuSaturatedPeriods, type BusyCpuPeriod } from '../timeline/measurement/machine.ts';
import { starvedPeriods } from '../timeline/measurement/starved-lab.ts';
import { eventsOfType, probeSeriesOf } from '../timeline/scenario-view.ts';
import { didEtcdElectLeader } from '../timeline/elections.ts';
import { type Streak, streaksOf } from '../timeline/streaks.ts';
import { clipSpans, spanLengthMs, spansOverlap, type Span } from '../timeline/span.ts';
import { judgePromise, type PromiseVerdict } from './promise-verdict.ts';
import type { SeriesInPhase } from './series-in-phase.ts';
import type { DesignPromise } from './promise.ts';

/** This is below etcd's request timeout of 7 s, so that waiting for a lost member is not mistaken for waiting for a CPU. */
const MAX_STALL_MS = 5_000;
/** If stalls remove more than this share of a phase's samples, too few samples are left to judge. */
const MAX_STALLED_SAMPLE_SHARE = 0.25;
/** An election, a move of the VIP or a lack of CPU time can cause failures within this time. */
const CAUSE_TO_FAILURE_MS = 3_000;

export interface PromiseVerdictWithStalls extends PromiseVerdict {
  /** The outages that were excused as stalls of the lab. */
  readonly stalls?: readonly Streak[];
}

/** Judges a promise. If it does not pass, judges it again without the stalls and the slowness that the lab caused. */
export function judgeIgnoringLabStalls(
  record: ScenarioRecord,
  part: SeriesInPhase,
  promised: DesignPromise,
  overloaded: readonly BusyCpuPeriod[],
): PromiseVerdictWithStalls {
  const withStalls = judgePromise(part, promised, overloaded);
  if ((withStalls.verdict ?? 'pass') === 'pass') return withStalls;
  const canExcuse = canExcuseStalls(part);
  const stalls = canExcuse ? findLabStalls(record, part.definition, part.streaks) : [];
  if (stalls.length > 0) {
    const samples = withoutFailuresIn(stalls, part.samples);
    const streaks = part.streaks.filter((streak) => !stalls.includes(streak));
    const open = streaks.find((streak) => streak === part.open);
    const without = judgePromise({ ...part, samples, streaks, open }, promised, overloaded);
    if (without.verdict === 'pass')
      return areEnoughSamplesLeft(samples, part.samples)
        ? { ...without, stalls }
        : withoutFreeCores(withStalls);
  }
  if (withStalls.verdict !== 'fail' || !(canExcuse || part.definition.task === 'new-pod')) return withStalls;
  // A time that is both overloaded and starved must count only once.
  const starved = starvedPeriods(record, part.definition).filter(
    (one) => clipSpans(overloaded, one).length === 0,
  );
  const ifStarved = judgePromise(part, promised, [...overloaded, ...starved]);
  return ifStarved.verdict === 'fail' ? ifStarved : withoutFreeCores(ifStarved);
}

function withoutFreeCores(judged: PromiseVerdict): PromiseVerdict {
  const remark = 'The lab kept all cores of its machine busy';
  return {
    ...judged,
    verdict: 'inconclusive',
    text: `${judged.text}. ${remark}`,
    // The first screen shows only the reason.
    reason: judged.reason && `${judged.reason} ${remark}; use more cores.`,
  };
}

/**
 * Removes the failures that are stalls of the lab, unless too few samples would remain. Use this only for times without an active fault.
 */
export function samplesWithoutLabStalls(
  record: ScenarioRecord,
  definition: ProbeDefinition,
  all: readonly Sample[],
): readonly Sample[] {
  const samples = withoutFailuresIn(findLabStalls(record, definition, streaksOf(all)), all);
  return areEnoughSamplesLeft(samples, all) ? samples : all;
}

function withoutFailuresIn(stalls: readonly Streak[], samples: readonly Sample[]): readonly Sample[] {
  return samples.filter(
    ({ ok, atMs }) =>
      ok || !stalls.some(({ startMs, lastFailedMs }) => atMs >= startMs && atMs <= lastFailedMs),
  );
}

function areEnoughSamplesLeft(left: readonly Sample[], all: readonly Sample[]): boolean {
  return left.length >= (1 - MAX_STALLED_SAMPLE_SHARE) * all.length;
}

/**
 * Whether stalls can be excused for this series and phase. They cannot if a fault slows down a host that the clients need, because slow
 * answers are then what the scenario measures. Clients do not need a host whose loss would cause no outage
 * (test/fixtures/runs/cases/stall-beside-impaired-standby.jsonl.gz).
 */
function canExcuseStalls({ definition, phase }: SeriesInPhase): boolean {
  const prediction = phase.predictions.find(
    ({ capability }) => capability === capabilityMeasuredBy(definition),
  );
  const canTellStalls =
    CAPABILITIES_THROUGH_VIP.has(definition.capability) || definition.capability === 'dns';
  return (
    canTellStalls &&
    prediction !== undefined &&
    (prediction.works === true || allowedOutageMs(prediction) === 0)
  );
}

/** Returns the streaks that are stalls of the lab: only timeouts, while all cores were busy and answers were merely slow. */
function findLabStalls(
  record: ScenarioRecord,
  { name, timeoutMs, capability }: ProbeDefinition,
  streaks: readonly Streak[],
): readonly Streak[] {
  const saturated = cpuSaturatedPeriods(record);
  const { outages = [], samples = [] } =
    probeSeriesOf(record).find(({ definition }) => definition.name === name) ?? {};
  return streaks.filter((streak) => {
    const whole = outages.findLast(({ startMs }) => startMs <= streak.startMs) ?? streak;
    const time = { fromMs: streak.startMs, toMs: streak.lastFailedMs + timeoutMs };
    const hasOnlyTimeouts = [...streak.failureKinds.keys()].every((kind) => kind === 'timeout');
    const server = samples.find(({ atMs }) => atMs === streak.startMs)?.answeredBy;
    return (
      hasOnlyTimeouts &&
      isEvidenceThroughout(saturated, time) &&
      (wasApiOnlySlow(record, whole, time, timeoutMs, server) ||
        (capability === 'dns' && wasDnsLate(record, time, timeoutMs)))
    );
  });
}

/**
 * Whether the API was only slow: the VIP and the etcd leader stayed in place, and the probe with the long timeout got every answer.
 * @param outage the outage that contains `time`
 * @param server the apiserver to which the first failed request went, if that is known
 */
function wasApiOnlySlow(
  record: ScenarioRecord,
  outage: Streak,
  time: Span,
  timeoutMs: number,
  server: string | undefined,
): boolean {
  const latencySeries = probeSeriesOf(record).find(
    ({ definition }) => definition.capability === 'api-latency',
  );
  if (
    !latencySeries ||
    didVipOrEtcdLeaderMove(record, { ...time, fromMs: time.fromMs - CAUSE_TO_FAILURE_MS })
  )
    return false;
  if (!hasAnsweredAll(latencySeries.samples, time)) return false;
  // A short stall can fall between two requests of the latency probe. A longer stall must show as late answers, or else requests were lost.
  const isShort =
    spanLengthMs(time) - timeoutMs < latencySeries.definition.intervalMs && outage.lowerMs <= MAX_STALL_MS;
  if (isShort || isEvidenceThroughout(lateAnswerSpans(latencySeries.samples, timeoutMs), time)) return true;
  // Behind a balancer, the latency probe may use another apiserver (test/fixtures/runs/cases/stall-behind-a-balancer.jsonl.gz).
  const { samples: direct = [] } =
    probeSeriesOf(record).find(
      ({ definition }) => definition.capability === 'apiserver' && definition.host === server,
    ) ?? {};
  return (
    outage.lowerMs <= MAX_STALL_MS &&
    hasAnsweredAll(direct, time) &&
    isEvidenceThroughout(lateAnswerSpans(direct, timeoutMs), time)
  );
}

function hasAnsweredAll(samples: readonly Sample[], time: Span): boolean {
  return samples
    .filter(({ atMs, durationMs }) => spansOverlap({ fromMs: atMs, toMs: atMs + durationMs }, time))
    .every(({ ok, durationMs }) => ok && durationMs <= MAX_STALL_MS);
}

function lateAnswerSpans(samples: readonly Sample[], timeoutMs: number): Span[] {
  return samples.flatMap(({ ok, atMs, durationMs }) =>
    ok && durationMs > timeoutMs / 2 ? { fromMs: atMs, toMs: atMs + durationMs } : [],
  );
}

/**
 * Whether there is evidence near every moment of the span. If one moment were enough, a long outage would be excused more easily than a
 * short outage.
 */
function isEvidenceThroughout(evidence: readonly Span[], { fromMs, toMs }: Span): boolean {
  let coveredMs = fromMs;
  for (const one of evidence.toSorted((first, second) => first.fromMs - second.fromMs)) {
    if (one.fromMs - CAUSE_TO_FAILURE_MS <= coveredMs)
      coveredMs = Math.max(coveredMs, one.toMs + CAUSE_TO_FAILURE_MS);
  }
  return coveredMs >= toMs;
}

/**
 * A DNS query is never retransmitted, so a late answer shows that the server waited for a CPU, not that a packet was lost
 * (test/fixtures/runs/cases/dns-without-free-cores.jsonl.gz).
 */
function wasDnsLate(record: ScenarioRecord, time: Span, timeoutMs: number): boolean {
  if (time.toMs - time.fromMs > MAX_STALL_MS) return false;
  const queries = probeSeriesOf(record).flatMap(({ definition, samples }) =>
    definition.capability === 'dns' ? samples : [],
  );
  return isEvidenceThroughout(lateAnswerSpans(queries, timeoutMs), time);
}

function didVipOrEtcdLeaderMove(record: ScenarioRecord, time: Span): boolean {
  const moves = eventsOfType(record.events, 'vip.address').filter(({ source }) => source === 'event');
  return (
    didEtcdElectLeader(record, time) === true ||
    moves.some(({ atMs }) => atMs >= time.fromMs && atMs <= time.toMs)
  );
}

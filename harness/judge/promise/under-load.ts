// Judges a promise that only slow answers break. Lab hosts share the cores of one machine, so a program that starts on one host delays the
// apiserver on another, which does not happen on real hosts (test/fixtures/runs/cases/lab-without-free-cores.jsonl.gz).
import { capabilityMeasuredBy } from '../../model/prediction.ts';
import { allowedOutageMs } from '../../model/worst-case.ts';
import { CAPABILITIES_THROUGH_VIP } from '../../record/capabilities.ts';
import type { Sample, ScenarioRecord } from '../../record/events.ts';
import { SLOW_ANSWERS_REMARK, slowAnswersOf } from '../timeline/measurement/slow-answers.ts';
import { eventsOfType } from '../timeline/scenario-view.ts';
import { spansOverlap } from '../timeline/span.ts';
import type { Streak } from '../timeline/streaks.ts';
import { isInWindow, windowAfter } from '../timeline/window.ts';
import type { DesignPromise, PromiseVerdict } from './promise.ts';
import { type SeriesInPhase, withoutFailures } from './series-in-phase.ts';
import { judgePromiseInWindows } from './window-verdict.ts';

/** Slow answers for longer than this could hide an outage. */
const MAX_STALL_MS = 5_000;
/** With more slow answers than this share of a phase's samples, too few samples are left to judge. */
export const MAX_SLOW_SHARE = 0.25;
/** A move of the VIP can cause failures within this time. */
const MOVE_TO_FAILURE_MS = 3_000;

export interface PromiseVerdictWithStalls extends PromiseVerdict {
  /** The times with slow answers that were left out of the verdict. */
  readonly stalls?: readonly Streak[];
}

/** A promise that holds without the slow answers passes if they were brief, and is inconclusive otherwise. */
export function judgeUnderLoad(
  record: ScenarioRecord,
  part: SeriesInPhase,
  promised: DesignPromise,
): PromiseVerdictWithStalls {
  const asSeen = judgePromiseInWindows(part, promised);
  if ((asSeen.verdict ?? 'pass') === 'pass' || promised.kind !== 'limits') return asSeen;
  const slow = slowAnswersOf(record, part.definition);
  if (!part.samples.some((sample) => slow.has(sample))) return asSeen;
  const without = judgePromiseInWindows(
    withoutFailures(part, (sample) => slow.has(sample)),
    promised,
  );
  if (without.verdict === 'fail') return without;
  const stalls = without.verdict === 'pass' ? briefStallsOf(record, part, asSeen, slow) : undefined;
  if (stalls) return { ...without, stalls };
  return {
    ...asSeen,
    verdict: 'inconclusive',
    text: `${asSeen.text}. ${SLOW_ANSWERS_REMARK.slice(0, -1)}`,
    // The first screen shows only the reason.
    reason: asSeen.reason && `${asSeen.reason} ${SLOW_ANSWERS_REMARK}`,
  };
}

/** Returns the streaks that broke the promise, or undefined if their slow answers leave too little of the phase to judge. */
function briefStallsOf(
  record: ScenarioRecord,
  part: SeriesInPhase,
  { broken = [] }: PromiseVerdict,
  slow: ReadonlySet<Sample>,
): readonly Streak[] | undefined {
  const times = broken.flatMap(({ moment }) =>
    moment ? { toMs: moment.toMs ?? Infinity, fromMs: moment.fromMs } : [],
  );
  const stalls = part.streaks.filter(({ startMs, lastFailedMs }) =>
    times.some((time) => spansOverlap(time, { fromMs: startMs, toMs: lastFailedMs })),
  );
  const movesMs = eventsOfType(record.events, 'vip.address').flatMap(({ source, atMs }) =>
    source === 'event' ? atMs : [],
  );
  const isBrief = ({ startMs, lastFailedMs, lowerMs }: Streak): boolean => {
    const time = windowAfter(
      { fromMs: startMs, toMs: lastFailedMs },
      part.definition.timeoutMs,
      MOVE_TO_FAILURE_MS,
    );
    return lowerMs <= MAX_STALL_MS && !movesMs.some((atMs) => isInWindow(atMs, time));
  };
  const isRare =
    part.samples.filter((sample) => slow.has(sample)).length <= MAX_SLOW_SHARE * part.samples.length;
  return isRare && isSpeedBesideThePoint(part) && stalls.every(isBrief) ? stalls : undefined;
}

/**
 * If a fault slows down a host that the clients need, slow answers are what the scenario measures. Clients do not need a host whose loss
 * would cause no outage (test/fixtures/runs/cases/stall-beside-impaired-standby.jsonl.gz).
 */
function isSpeedBesideThePoint({ definition, phase }: SeriesInPhase): boolean {
  const prediction = phase.predictions.find(
    ({ capability }) => capability === capabilityMeasuredBy(definition),
  );
  return (
    (CAPABILITIES_THROUGH_VIP.has(definition.capability) || definition.capability === 'dns') &&
    prediction !== undefined &&
    (prediction.works === true || allowedOutageMs(prediction) === 0)
  );
}

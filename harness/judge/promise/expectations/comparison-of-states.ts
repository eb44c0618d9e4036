// Compares expectations that no probe series measures: who holds the VIP, and whether leases are renewed.
import { TAKEOVER_ALLOWANCE_MS } from '../../../domain/vrrp.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import { formatVerdictTimeRange, formatVerdictTime } from '../../../util/text.ts';
import { leaderElectionTimes } from '../../../model/timers.ts';
import type { TimeBounds } from '../../result/result.ts';
import { eventsOfType } from '../../timeline/scenario-view.ts';
import { clipSpans, spanLengthMs, totalSpanMs } from '../../timeline/span.ts';
import type { VipHolderPeriod } from '../../timeline/vip-timeline.ts';
import { certainVipTimelineOf, possibleVipTimelineOf } from '../../timeline/vip-view.ts';
import type { Verdict } from '../../result/verdict.ts';
import type { JudgedDuration } from '../../result/violations.ts';
import type { CapabilityPrediction } from '../../../model/prediction.ts';
import type { ScenarioPhase } from './predictions.ts';

export interface ExpectationResult {
  /** Undefined if the expectation was not tested. */
  readonly verdict: Verdict | undefined;
  /** The result as a sentence without a full stop. If the expectation was not tested, the reason as a clause. */
  readonly text: string;
  /** The first sentence of a text that has several, with its full stop. */
  readonly reason?: string | undefined;
  /** When the capability did not behave as expected. */
  readonly moment?: TimeBounds | undefined;
  /** The duration that was compared with the limit. */
  readonly measured?: JudgedDuration | undefined;
}

/** A finding, followed by details and by what the design promises. @param finding without a full stop, like the details */
export function unexpected(
  finding: string,
  expected: string,
  details: readonly string[] = [],
): Pick<ExpectationResult, 'text' | 'reason'> {
  return { text: [finding, ...details, `Expected: ${expected}`].join('. '), reason: `${finding}.` };
}

export type ComparedPhase = Pick<ScenarioPhase, 'since' | 'untilMs' | 'fault' | 'predictions'>;

/** Without a fault, no healing ends the phase, and the record goes on after the probes have stopped. */
function watchedUntilMs({ events }: ScenarioRecord, { since, untilMs, fault }: ComparedPhase): number {
  const stopped = fault ? [] : eventsOfType(events, 'probes.stopped');
  return Math.max(since.toMs, Math.min(untilMs, ...stopped.map(({ atMs }) => atMs)));
}

/** Compares the number of VIP holders with the prediction: at least one holder for `vip`, at most one for `vip-unique`. */
export function compareVipHolders(
  record: ScenarioRecord,
  prediction: CapabilityPrediction,
  phase: ComparedPhase,
): ExpectationResult {
  const { capability, works, because, transitionMs } = prediction;
  if (works === undefined)
    return { verdict: undefined, text: `${capability} may fail until the fault is healed` };
  const time = { fromMs: phase.since.toMs + transitionMs, toMs: watchedUntilMs(record, phase) };
  const certain = clipSpans(certainVipTimelineOf(record).stretches, time);
  const possible = clipSpans(possibleVipTimelineOf(record).stretches, time);
  // Judge the timeline in which the failure is certain. The `possible` timeline has the least time without a holder, and the `certain`
  // timeline the least time with two.
  const [stretches, atMost] = capability === 'vip' ? [possible, certain] : [certain, possible];
  const wholeMs = totalSpanMs(stretches);
  if (wholeMs === 0) {
    return { verdict: undefined, text: `the fault was healed before ${capability} was due to settle` };
  }
  const broken = ({ holders, unmonitored }: VipHolderPeriod): boolean =>
    capability === 'vip' ? holders.length === 0 && unmonitored.length === 0 : holders.length > 1;
  const brokenMs = totalSpanMs(stretches.filter(broken));
  const longest = stretches
    .filter(broken)
    .toSorted((one, other) => spanLengthMs(other) - spanLengthMs(one))[0];
  const perhapsBrokenMs = Math.max(brokenMs, totalSpanMs(atMost.filter(broken)));
  const unmonitoredMs = totalSpanMs(stretches.filter(({ unmonitored }) => unmonitored.length > 0));
  const state = capability === 'vip' ? 'No host held the VIP' : 'Two hosts held the VIP';
  if (works && brokenMs > TAKEOVER_ALLOWANCE_MS) {
    const moment = longest && { fromMs: longest.fromMs, toMs: longest.toMs };
    const measured = {
      of: 'length',
      lowerMs: brokenMs,
      upperMs: perhapsBrokenMs,
      limitMs: TAKEOVER_ALLOWANCE_MS,
    } as const;
    return {
      verdict: 'fail',
      measured,
      ...unexpected(`${state} for ${formatVerdictTime(brokenMs)}`, because),
      ...(moment && { moment }),
    };
  }
  // An expected failure must last the whole time, except for a short moment at the start.
  if (!works && wholeMs - perhapsBrokenMs - unmonitoredMs > TAKEOVER_ALLOWANCE_MS) {
    const text = `${state} for only ${formatVerdictTime(brokenMs)} of ${formatVerdictTime(wholeMs)}, although ${because}`;
    return { verdict: 'fail', text };
  }
  const isUndecidable = works
    ? perhapsBrokenMs > TAKEOVER_ALLOWANCE_MS
    : wholeMs - brokenMs - unmonitoredMs > TAKEOVER_ALLOWANCE_MS;
  if (isUndecidable) {
    const text = `${state} for ${formatVerdictTimeRange(brokenMs, perhapsBrokenMs)} of ${formatVerdictTime(wholeMs)}: the clock offsets between hosts are too uncertain to decide`;
    return { verdict: 'inconclusive', text };
  }
  if (unmonitoredMs > TAKEOVER_ALLOWANCE_MS) {
    const text = `The VIP was not watched on every control-plane node for ${formatVerdictTime(unmonitoredMs)} during the fault`;
    return { verdict: 'inconclusive', text };
  }
  return { verdict: 'pass', text: works ? `${state} for ${formatVerdictTime(brokenMs)}` : state };
}

/** Compares the lease renewals of the scheduler and the controller-manager with the prediction. */
export function compareScheduling(
  record: ScenarioRecord,
  prediction: CapabilityPrediction,
  phase: ComparedPhase,
): ExpectationResult {
  const { works, because, transitionMs } = prediction;
  const leases = eventsOfType(record.events, 'lease');
  const names = [...new Set(leases.map(({ lease }) => lease))];
  const untested = (text: string): ExpectationResult => ({ verdict: undefined, text });
  if (works === undefined) return untested('scheduling may fail until the fault is healed');
  if (names.length === 0) return untested('the leases of scheduler and controller-manager were not watched');
  const [fromMs, untilMs] = [phase.since.toMs + transitionMs, watchedUntilMs(record, phase)];
  const seen = leases.filter(
    ({ atMs, uncertaintyMs = 0 }) => atMs - uncertaintyMs >= fromMs && atMs + uncertaintyMs <= untilMs,
  );
  if (!works) {
    if (untilMs <= fromMs) return untested('the fault was healed before scheduling had to fail');
    // A single renewal may have been written earlier and reported late.
    const renewed = names.filter((name) => seen.filter(({ lease }) => lease === name).length > 1);
    const silent = names.filter((name) => !renewed.includes(name));
    // While the API accepts writes, scheduling already counts as lost if one of the two leases is not renewed
    // (test/fixtures/runs/cases/no-scheduler-left.jsonl.gz).
    const needsAll = phase.predictions.some((one) => one.capability === 'api-write' && one.works === false);
    if (renewed.length === 0) return { verdict: 'pass', text: 'No lease was renewed' };
    return silent.length > 0 && !needsAll
      ? { verdict: 'pass', text: `The lease ${silent.join(' and ')} was not renewed` }
      : {
          verdict: 'fail',
          text: `The lease ${renewed.join(' and ')} was renewed but should not have been: ${because}`,
        };
  }
  const { renewDeadlineMs } = leaderElectionTimes(record.run.topology);
  if (renewDeadlineMs === Infinity) return untested('it is unknown how often leases must be renewed');
  const lastMs = untilMs - renewDeadlineMs;
  if (lastMs < fromMs) return untested('the fault was healed before a lease renewal was due');
  const silent = names.find(
    (name) =>
      !leases.some(
        ({ lease, atMs, uncertaintyMs = 0 }) =>
          lease === name && atMs + uncertaintyMs >= lastMs && atMs - uncertaintyMs <= untilMs,
      ),
  );
  if (silent === undefined) return { verdict: 'pass', text: 'All leases were renewed' };
  const isWatched = eventsOfType(record.events, 'cluster.watch').findLast(({ atMs }) => atMs <= lastMs);
  return {
    verdict: isWatched?.change === 'opened' ? 'fail' : 'inconclusive',
    ...unexpected(`The lease ${silent} was not renewed`, because),
  };
}

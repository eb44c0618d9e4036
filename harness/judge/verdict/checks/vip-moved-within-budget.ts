// Judges which host took over the VIP after each fault, and whether the time matches the VRRP timers, or the lease of kube-vip.
import { TAKEOVER_ALLOWANCE_MS } from '../../../domain/vrrp.ts';
import type { FaultInjected, ScenarioRecord, VipAddressEvent } from '../../../record/events.ts';
import {
  formatVerdictTimeRange,
  pluralize,
  decimalsToTellFromLimit,
  formatVerdictTime,
} from '../../../util/text.ts';
import {
  type RequirementVerdict,
  type Check,
  fail,
  inconclusive,
  invalid,
  type CheckJudgement,
  withDetails,
} from '../check.ts';
import { formatExactSeconds, describeTerms } from '../../../model/time-limit.ts';
import { earliestTakeoverMs } from '../../../model/vrrp-failover.ts';
import {
  type ExpectedFailover,
  expectedFailovers,
  type NoFailoverReason,
} from '../../promise/failover/premise.ts';
import { eventsOfType, recordEndMs } from '../../timeline/scenario-view.ts';
import { sortedByTime } from '../../timeline/streaks.ts';
import { vipTimelineOf } from '../../timeline/vip-view.ts';
import { byWorstVerdict, judgeAgainstLimit } from '../../result/verdict.ts';

export const vipMovedWithinBudget = {
  name: 'vip-moved-within-budget',
  question: 'Did the right host take over the VIP within the time that its timers allow, after each fault?',
  limit: 'the failover time that keepalived or kube-vip promises',
  needs: ['vip', 'vip limit'],
  subject: 'takeover',
  judge(record) {
    const failovers = expectedFailovers(record);
    if ('missing' in failovers) return judgeNoFailover(failovers);
    const limits = failovers.map(
      ({ budget, takers }) =>
        `≤ ${formatExactSeconds(budget.totalMs)} until ${takers.join(' or ')} holds the VIP`,
    );
    const judged = failovers.map((premise, index) => {
      const untilMs = failovers[index + 1]?.fault.injected.fromMs;
      return { ...judgeTakeover(record, premise, untilMs), premise };
    });
    return {
      ...judgementOfWorstFailover(record, judged),
      limit: [...new Set(limits)].join('; '),
      breaches: judged.map(toRequirementVerdict),
    };
  },
} as const satisfies Check;

/**
 * Judges a scenario in which no fault moves the VIP. A VIP that is stuck on the fault's target fails the check, even if the design predicts
 * that. Without an etcd quorum the check is left out, because no host could serve clients.
 */
function judgeNoFailover({ missing, stuckAfter, hasNoQuorum }: NoFailoverReason): CheckJudgement | undefined {
  if (!stuckAfter) return hasNoQuorum ? undefined : invalid(missing);
  return { ...fail(missing), moment: { fromMs: stuckAfter.injected.fromMs, toMs: stuckAfter.healed?.atMs } };
}

interface JudgedFailover extends CheckJudgement {
  readonly premise: ExpectedFailover;
}

function toRequirementVerdict({
  verdict,
  explanation,
  reason,
  moment,
  measured,
  premise: { budget },
}: JudgedFailover): RequirementVerdict {
  const { lowerMs, upperMs } = measured ?? {};
  const found = { verdict, subject: 'takeover', explanation, reason, moment } as const;
  if (lowerMs === undefined) return found;
  return {
    ...found,
    measured: { of: 'length', lowerMs, upperMs, limitMs: budget.totalMs, terms: budget.terms },
  };
}

/**
 * Returns the judgement of the worst failover. With several failovers, the explanation compares the worst and the best, and says when in
 * the advert cycle each fault was injected.
 */
function judgementOfWorstFailover(
  record: ScenarioRecord,
  failovers: readonly JudgedFailover[],
): CheckJudgement {
  const upperMs = ({ measured }: JudgedFailover): number => measured?.upperMs ?? Infinity;
  const sorted = failovers.toSorted(
    (one, other) => byWorstVerdict(one, other) || upperMs(other) - upperMs(one),
  );
  const [worst, best] = [sorted[0], sorted.at(-1)];
  if (!worst || !best) return invalid('No fault moved the VIP.');
  const { verdict, measured, explanation, reason, moment } = worst;
  if (worst === best) return { verdict, measured, explanation, reason, moment };
  const times =
    best.measured?.lowerMs === undefined
      ? ''
      : formatVerdictTimeRange(best.measured.lowerMs, best.measured.upperMs);
  const fastest = times && `; the best took ${times}${describeAdvertTiming(record, best.premise)}`;
  const of = `This was the worst of ${pluralize(failovers.length, 'failover')}${describeAdvertTiming(record, worst.premise)}`;
  return { verdict, measured, ...withDetails(worst, `${of}${fastest}.`), moment };
}

/** Returns a clause such as ", with the fault injected 20–60 ms after the last advert". Empty with kube-vip, which sends no adverts. */
function describeAdvertTiming(
  record: ScenarioRecord,
  { departure, fault, holder }: ExpectedFailover,
): string {
  const { fromMs, toMs } = fault.injected;
  const last = sortedByTime(eventsOfType(record.events, 'vrrp.advert')).findLast(
    ({ host, atMs }) => host === holder && atMs <= toMs,
  );
  if (!departure || !last) return '';
  const { atMs, uncertaintyMs = 0 } = last;
  const since = formatVerdictTimeRange(
    Math.max(0, fromMs - atMs - uncertaintyMs),
    toMs - atMs + uncertaintyMs,
  );
  return `, with the fault injected ${since} after the last advert`;
}

/** @param untilMs when the fault of the next failover is injected */
function judgeTakeover(
  record: ScenarioRecord,
  premise: ExpectedFailover,
  untilMs = Infinity,
): CheckJudgement {
  const { fault, takers, departure, budget } = premise;
  const finalHolders = holdersAfterFailover(record, premise);
  if (finalHolders.length > 0 && !finalHolders.some((host) => takers.includes(host))) {
    const judged = record.finished ? fail : inconclusive;
    return judged(
      `${finalHolders.join(' and ')} took over the VIP, but ${takers.join(' or ')} should have${departure ? ' by priority' : ''}.`,
    );
  }
  const taken = findTakeoverEvent(record, takers, fault.injected, untilMs);
  if (!taken) return judgeNoTakeover(record, premise, untilMs);

  // The takeover and the injection are timestamped by different clocks, so the bounds include the clock uncertainty.
  const { atMs, uncertaintyMs = 0 } = taken;
  const { fromMs, toMs } = fault.injected;
  const lowerMs = Math.max(0, atMs - uncertaintyMs - toMs);
  const measured = { lowerMs, upperMs: atMs + uncertaintyMs - fromMs, unit: 'ms' };
  const decimals = decimalsToTellFromLimit(budget.totalMs, lowerMs, measured.upperMs);
  const took = `${taken.host} took over after ${formatVerdictTimeRange(lowerMs, measured.upperMs, decimals)}`;
  const earliestMs = departure ? earliestTakeoverMs(departure) : 0;
  if (measured.upperMs < earliestMs - TAKEOVER_ALLOWANCE_MS) {
    return invalid(
      withDetails(
        `${took}, but the VRRP timers expire after ${formatVerdictTime(earliestMs)} at the earliest.`,
        'Something other than the fault must have moved the VIP.',
      ),
      measured,
    );
  }
  return {
    verdict: judgeAgainstLimit(measured, budget.totalMs),
    measured,
    ...withDetails(`${took}; the promise consists of ${describeTerms(budget.terms)}.`),
    moment: { fromMs, toMs: atMs },
  };
}

/** Returns the first event after the fault in which one of the expected hosts took the VIP, allowing for clock uncertainty. */
function findTakeoverEvent(
  { events }: ScenarioRecord,
  takers: readonly string[],
  injected: FaultInjected,
  untilMs: number,
): VipAddressEvent | undefined {
  return sortedByTime(eventsOfType(events, 'vip.address')).find(
    ({ host, present, atMs, uncertaintyMs = 0 }) =>
      present &&
      takers.includes(host) &&
      atMs + uncertaintyMs >= injected.fromMs &&
      atMs - uncertaintyMs <= untilMs,
  );
}

/** Returns the last hosts that held the VIP instead of the old holder before the fault was healed. */
function holdersAfterFailover(
  record: ScenarioRecord,
  { holder, fault: { injected, healed } }: ExpectedFailover,
): readonly string[] {
  const finalHolders = vipTimelineOf(record).stretches.findLast(
    ({ fromMs, holders }) =>
      fromMs >= injected.fromMs &&
      fromMs < (healed?.atMs ?? Infinity) &&
      holders.length > 0 &&
      !holders.includes(holder),
  );
  return finalHolders?.holders ?? [];
}

function judgeNoTakeover(
  record: ScenarioRecord,
  { takers, budget, fault: { injected, healed } }: ExpectedFailover,
  untilMs: number,
): CheckJudgement {
  const lowerMs = Math.max(0, (healed?.atMs ?? recordEndMs(record)) - injected.toMs);
  const measured = { lowerMs, unit: 'ms' };
  const wasUnmonitored = vipTimelineOf(record).stretches.some(
    ({ fromMs, toMs, unmonitored }) =>
      toMs > injected.toMs && fromMs < untilMs && takers.some((host) => unmonitored.includes(host)),
  );
  if (!wasUnmonitored && lowerMs > budget.totalMs) {
    return {
      ...fail(`No host took over the VIP during the ${formatVerdictTime(lowerMs)} of the fault.`, measured),
      moment: { fromMs: injected.fromMs, toMs: healed?.atMs },
    };
  }
  const why = wasUnmonitored
    ? `${takers.join(' or ')} was not watched all the time`
    : `it lasted only ${formatVerdictTime(lowerMs)}`;
  return inconclusive(`No takeover was seen during the fault, but ${why}.`, measured);
}

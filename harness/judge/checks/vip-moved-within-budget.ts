// Judges which host took over the VIP after each fault, and whether the time matches the VRRP timers, or the lease of kube-vip.
import { TAKEOVER_ALLOWANCE_MS } from '../../domain/vrrp.ts';
import type { FaultInjected, ScenarioRecord, VipAddress } from '../../record/events.ts';
import { boundsText, count, decimalsBeside, timeText } from '../../util/text.ts';
import {
  type Breach,
  type Check,
  fail,
  inconclusive,
  invalid,
  type Judgement,
  withDetails,
} from '../check.ts';
import { exactSeconds, termsText } from '../../model/budget.ts';
import { earliestTakeoverMs } from '../../model/departure.ts';
import { type FailoverPremise, failoversOf, type NoFailover } from '../failover/premise.ts';
import { starvedRemark, starvedTimes, unlessStarved } from '../measurement/machine.ts';
import { eventsOfType, recordEndMs } from '../scenario-view.ts';
import { inOrder } from '../timelines/series.ts';
import { vipTimelineOf } from '../timelines/vip-view.ts';
import { byVerdict, judgeAtMost } from '../verdict.ts';

export const vipMovedWithinBudget = {
  name: 'vip-moved-within-budget',
  question: 'Did the right host take over the VIP within the time that its timers allow, after each fault?',
  limit: 'the failover limit of keepalived or kube-vip',
  needs: ['vip', 'vip limit'],
  subject: 'takeover',
  judge(record) {
    const failovers = failoversOf(record);
    if ('missing' in failovers) return judgeNoFailover(failovers);
    const limits = failovers.map(
      ({ budget, takers }) => `≤ ${exactSeconds(budget.totalMs)} until ${takers.join(' or ')} holds the VIP`,
    );
    const judged = failovers.map((premise, index) => {
      const untilMs = failovers[index + 1]?.fault.injected.fromMs;
      return { ...judgeTakeover(record, premise, untilMs), premise };
    });
    return {
      ...worstOf(record, judged),
      limit: [...new Set(limits)].join('; '),
      breaches: judged.map(breachOf),
    };
  },
} as const satisfies Check;

/**
 * Judges a scenario in which no fault moves the VIP. A VIP that is stuck on the fault's target fails the check, even if the design predicts
 * that. Without an etcd quorum the check is left out, because no host could serve clients.
 */
function judgeNoFailover({ missing, stuckAfter, hasNoQuorum }: NoFailover): Judgement | undefined {
  if (!stuckAfter) return hasNoQuorum ? undefined : invalid(missing);
  return { ...fail(missing), moment: { fromMs: stuckAfter.injected.fromMs, toMs: stuckAfter.healed?.atMs } };
}

interface Failover extends Judgement {
  readonly premise: FailoverPremise;
}

function breachOf({ verdict, explanation, reason, moment, measured, premise: { budget } }: Failover): Breach {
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
function worstOf(record: ScenarioRecord, failovers: readonly Failover[]): Judgement {
  const upperMs = ({ measured }: Failover): number => measured?.upperMs ?? Infinity;
  const sorted = failovers.toSorted((one, other) => byVerdict(one, other) || upperMs(other) - upperMs(one));
  const [worst, best] = [sorted[0], sorted.at(-1)];
  if (!worst || !best) return invalid('No fault moved the VIP.');
  const { verdict, measured, explanation, reason, moment } = worst;
  if (worst === best) return { verdict, measured, explanation, reason, moment };
  const times =
    best.measured?.lowerMs === undefined ? '' : boundsText(best.measured.lowerMs, best.measured.upperMs);
  const fastest = times && `; the best took ${times}${phaseInWords(record, best.premise)}`;
  const of = `This was the worst of ${count(failovers.length, 'failover')}${phaseInWords(record, worst.premise)}`;
  return { verdict, measured, ...withDetails(worst, `${of}${fastest}.`), moment };
}

/** Returns a clause such as ", with the fault injected 20–60 ms after the last advert". Empty with kube-vip, which sends no adverts. */
function phaseInWords(record: ScenarioRecord, { departure, fault, holder }: FailoverPremise): string {
  const { fromMs, toMs } = fault.injected;
  const last = inOrder(eventsOfType(record.events, 'vrrp.advert')).findLast(
    ({ host, atMs }) => host === holder && atMs <= toMs,
  );
  if (!departure || !last) return '';
  const { atMs, uncertaintyMs = 0 } = last;
  const since = boundsText(Math.max(0, fromMs - atMs - uncertaintyMs), toMs - atMs + uncertaintyMs);
  return `, with the fault injected ${since} after the last advert`;
}

/** @param untilMs when the fault of the next failover is injected */
function judgeTakeover(record: ScenarioRecord, premise: FailoverPremise, untilMs = Infinity): Judgement {
  const { fault, takers, departure, budget } = premise;
  const settled = holdersAfterFailover(record, premise);
  if (settled.length > 0 && !settled.some((host) => takers.includes(host))) {
    const judged = record.finished ? fail : inconclusive;
    return judged(
      `${settled.join(' and ')} took over the VIP, but ${takers.join(' or ')} should have${departure ? ' by priority' : ''}.`,
    );
  }
  const taken = takeoverBy(record, takers, fault.injected, untilMs);
  if (!taken) return judgeNoTakeover(record, premise, untilMs);

  // The takeover and the injection are timestamped by different clocks, so the bounds include the clock uncertainty.
  const { atMs, uncertaintyMs = 0 } = taken;
  const { fromMs, toMs } = fault.injected;
  const lowerMs = Math.max(0, atMs - uncertaintyMs - toMs);
  const measured = { lowerMs, upperMs: atMs + uncertaintyMs - fromMs, unit: 'ms' };
  const decimals = decimalsBeside(budget.totalMs, lowerMs, measured.upperMs);
  const took = `${taken.host} took over after ${boundsText(lowerMs, measured.upperMs, decimals)}`;
  const earliestMs = departure ? earliestTakeoverMs(departure) : 0;
  if (measured.upperMs < earliestMs - TAKEOVER_ALLOWANCE_MS) {
    return invalid(
      withDetails(
        `${took}, but the VRRP timers expire after ${timeText(earliestMs)} at the earliest.`,
        'Something other than the fault must have moved the VIP.',
      ),
      measured,
    );
  }
  const starved = starvedTimes(record);
  const time = { fromMs, toMs: atMs };
  const verdict = unlessStarved(
    judgeAtMost(measured, budget.totalMs),
    starved,
    time,
    lowerMs - budget.totalMs,
  );
  const remark = verdict === 'pass' ? '' : starvedRemark(starved, time);
  return {
    verdict,
    measured,
    ...withDetails(`${took}; the limit consists of ${termsText(budget.terms)}.`, remark),
    moment: time,
  };
}

/** Returns the first event after the fault in which one of the expected hosts took the VIP, allowing for clock uncertainty. */
function takeoverBy(
  { events }: ScenarioRecord,
  takers: readonly string[],
  injected: FaultInjected,
  untilMs: number,
): VipAddress | undefined {
  return inOrder(eventsOfType(events, 'vip.address')).find(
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
  { holder, fault: { injected, healed } }: FailoverPremise,
): readonly string[] {
  const settled = vipTimelineOf(record).stretches.findLast(
    ({ fromMs, holders }) =>
      fromMs >= injected.fromMs &&
      fromMs < (healed?.atMs ?? Infinity) &&
      holders.length > 0 &&
      !holders.includes(holder),
  );
  return settled?.holders ?? [];
}

function judgeNoTakeover(
  record: ScenarioRecord,
  { takers, budget, fault: { injected, healed } }: FailoverPremise,
  untilMs: number,
): Judgement {
  const lowerMs = Math.max(0, (healed?.atMs ?? recordEndMs(record)) - injected.toMs);
  const measured = { lowerMs, unit: 'ms' };
  const isBlind = vipTimelineOf(record).stretches.some(
    ({ fromMs, toMs, unmonitored }) =>
      toMs > injected.toMs && fromMs < untilMs && takers.some((host) => unmonitored.includes(host)),
  );
  if (!isBlind && lowerMs > budget.totalMs) {
    return {
      ...fail(`No host took over the VIP during the ${timeText(lowerMs)} of the fault.`, measured),
      moment: { fromMs: injected.fromMs, toMs: healed?.atMs },
    };
  }
  const why = isBlind
    ? `${takers.join(' or ')} was not watched all the time`
    : `it lasted only ${timeText(lowerMs)}`;
  return inconclusive(`No takeover was seen during the fault, but ${why}.`, measured);
}

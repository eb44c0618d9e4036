// Detects a split brain: two hosts that hold the VIP for longer than VRRP needs to resolve the conflict. With kube-vip, two hosts should
// never hold the VIP.
import { vipHolderLease } from '../../../domain/facts.ts';
import { TAKEOVER_ALLOWANCE_MS } from '../../../domain/vrrp.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import { formatVerdictTimeRange, formatVerdictTime } from '../../../util/text.ts';
import { type RequirementVerdict, type Check, inconclusive, pass } from '../check.ts';
import { timeLimitFromTerms, formatExactSeconds, limitTerm } from '../../../model/time-limit.ts';
import {
  faultPhases,
  effectsOfFaults,
  impactPredictorAt,
  type ScenarioPhase,
} from '../../promise/expectations/predictions.ts';
import { recordEndMs, vrrpInstancesAt } from '../../timeline/scenario-view.ts';
import { spanLengthMs, type Span } from '../../timeline/span.ts';
import { joinWindows } from '../../timeline/window.ts';
import type { VipHolderPeriod } from '../../timeline/vip-timeline.ts';
import { certainVipTimelineOf, possibleVipTimelineOf } from '../../timeline/vip-view.ts';
import { byWorstVerdict, judgeAgainstLimit, type Verdict } from '../../result/verdict.ts';

export const vipHeldOnce = {
  name: 'vip-held-once',
  question:
    'Whenever two hosts held the VIP, did one release it in time (with keepalived, about one advert interval)? Faults for which the design predicts two holders are exempt.',
  limit: 'one advert interval, or none with kube-vip',
  needs: ['vip'],
  judge(record) {
    const instances = vrrpInstancesAt(record, recordEndMs(record));
    if (!instances)
      return inconclusive('The keepalived configuration was not read, so the promise is unknown.');
    // When two hosts are VRRP master, the host with the lower priority steps down at the first advert that it receives from the other.
    const intervalsMs = instances.map(({ advertIntervalS }) => 1000 * advertIntervalS);
    const { terms, totalMs: limitMs } = timeLimitFromTerms([
      ...limitTerm('advert interval', Math.max(0, ...intervalsMs)),
      ...limitTerm('takeover allowance', TAKEOVER_ALLOWANCE_MS),
    ]);
    const limit = `≤ ${formatExactSeconds(limitMs)} at a time`;
    const { stretches } = possibleVipTimelineOf(record);
    if (stretches.length === 0) {
      return { ...inconclusive('The VIP was not watched on any control-plane node.'), limit };
    }
    // One fault may continue the split that another fault began.
    const allowed = joinWindows(expectedSplitPeriods(record, limitMs));
    const certain = vipSplitPeriods(certainVipTimelineOf(record).stretches);
    // Sort by worst verdict, then put unexpected splits before allowed splits, then sort by length.
    const spells = vipSplitPeriods(stretches)
      .map((spell) => judgeVipSplit(spell, certain, allowed, limitMs))
      .toSorted(
        (one, other) =>
          byWorstVerdict(one, other) ||
          Number(one.isAllowed) - Number(other.isAllowed) ||
          other.upperMs - one.upperMs,
      );
    const [worst] = spells;
    if (!worst) {
      return {
        ...pass('The VIP was never on two hosts at the same time.', { lowerMs: 0, upperMs: 0, unit: 'ms' }),
        limit,
      };
    }
    const { lowerMs, upperMs, verdict, isAllowed, moment } = worst;
    const isExact = lowerMs === upperMs;
    return {
      verdict,
      measured: { lowerMs, upperMs: isExact ? undefined : upperMs, unit: 'ms' },
      limit:
        isAllowed && upperMs > limitMs
          ? 'no promise while the fault keeps the hosts from resolving it'
          : limit,
      explanation: describeVipSplit(worst),
      breaches: spells.map((spell): RequirementVerdict => ({
        verdict: spell.verdict,
        subject: 'two holders',
        explanation: describeVipSplit(spell),
        moment: spell.moment,
        measured: { of: 'length', lowerMs: spell.lowerMs, upperMs: spell.upperMs, limitMs, terms },
      })),
      moment,
    };
  },
} as const satisfies Check;

function describeVipSplit({ holders, lowerMs, upperMs, verdict }: JudgedVipSplit): string {
  const duration =
    lowerMs === upperMs ? formatVerdictTime(lowerMs) : formatVerdictTimeRange(lowerMs, upperMs);
  const why =
    verdict === 'inconclusive' ? ': the clock offsets between hosts are too uncertain to decide' : '';
  return `${holders.join(' and ')} held the VIP at the same time for ${duration}${why}.`;
}

interface JudgedVipSplit {
  readonly moment: Span;
  /** The bounds of the split's duration, which allow for the clock uncertainty of the hosts. */
  readonly lowerMs: number;
  readonly upperMs: number;
  readonly holders: readonly string[];
  readonly verdict: Verdict;
  /** True if a fault makes the split unavoidable, so that no time limit applies. */
  readonly isAllowed: boolean;
}

/**
 * @param spell the split, with its longest possible duration
 * @param certain all splits with their shortest possible durations; a split that may not have happened is missing
 */
function judgeVipSplit(
  spell: VipHolderPeriod,
  certain: readonly VipHolderPeriod[],
  allowed: readonly Span[],
  limitMs: number,
): JudgedVipSplit {
  const isWithin = (inner: Span, outer: Span): boolean =>
    outer.fromMs <= inner.fromMs && inner.toMs <= outer.toMs;
  const own = certain
    .filter((one) => isWithin(one, spell))
    .toSorted((one, other) => spanLengthMs(other) - spanLengthMs(one))[0];
  const isAllowed = allowed.some((time) => isWithin(spell, time));
  const { fromMs, toMs, holders } = spell;
  const moment = { fromMs, toMs };
  const measured = { lowerMs: own ? spanLengthMs(own) : 0, upperMs: spanLengthMs(spell), holders, moment };
  const verdict = isAllowed ? 'pass' : judgeAgainstLimit(measured, limitMs);
  // Given the clock uncertainty, the split may have been entirely within the allowed time.
  const isOpen = verdict === 'fail' && own !== undefined && allowed.some((time) => isWithin(own, time));
  return { ...measured, isAllowed, verdict: isOpen ? 'inconclusive' : verdict };
}

/** Returns the periods with at least two VIP holders, and merges adjacent periods. */
function vipSplitPeriods(stretches: readonly VipHolderPeriod[]): VipHolderPeriod[] {
  const spells: VipHolderPeriod[] = [];
  for (const stretch of stretches.filter(({ holders }) => holders.length >= 2)) {
    const last = spells.at(-1);
    if (last?.toMs !== stretch.fromMs) {
      spells.push(stretch);
      continue;
    }
    const holders = [...new Set([...last.holders, ...stretch.holders])];
    spells[spells.length - 1] = { ...last, toMs: stretch.toMs, holders };
  }
  return spells;
}

/** The time that a resumed or restarted keepalived needs to receive its first advert. */
const KEEPALIVED_RESUME_MS = 3_000;

/**
 * Returns how long a resumed holder may keep the VIP. kube-vip first tries to renew or release its lease, and removes the address only
 * afterwards. Both attempts end at the renew deadline, which client-go requires to be shorter than the lease.
 */
function resumedHolderReleaseMs({ run: { topology } }: ScenarioRecord): number {
  const lease = vipHolderLease(topology);
  return lease ? 1000 * lease.durationS : KEEPALIVED_RESUME_MS;
}

/**
 * Returns the periods in which two holders are expected: until the hosts can hear each other again, or until the guard stops keepalived on
 * one host.
 */
function expectedSplitPeriods(record: ScenarioRecord, advertWaitMs: number): readonly Span[] {
  return faultPhases(record).flatMap((phase) => {
    const {
      since: { fromMs, toMs },
      predictions,
    } = phase;
    const unique = predictions.find(({ capability }) => capability === 'vip-unique');
    if (!unique || unique.expected === 'must-not-fail') return [];
    if (unique.works === true) return [{ fromMs, toMs: toMs + unique.transitionMs + advertWaitMs }];
    return [
      { fromMs, toMs: vrrpPeersRejoinAtMs(record, phase) + advertWaitMs + resumedHolderReleaseMs(record) },
    ];
  });
}

/** Healing a fault that does not separate the peers has no influence on that time. Returns Infinity if no healing was recorded. */
function vrrpPeersRejoinAtMs(record: ScenarioRecord, { fromMs, inForce, instances }: ScenarioPhase): number {
  const predict = impactPredictorAt(record, instances, fromMs);
  const areApartWithout = (index: number): boolean =>
    predict(effectsOfFaults(inForce.toSpliced(index, 1))).some(
      ({ capability, expected }) => capability === 'vip-unique' && expected !== 'must-not-fail',
    );
  const healedMs = inForce.map(({ healed }) => healed?.atMs ?? Infinity);
  const needed = healedMs.filter((_, index) => !areApartWithout(index));
  return needed.length > 0 ? Math.min(...needed) : Math.max(fromMs, ...healedMs);
}

// Judges the outages of a phase together. They are the same stretches of time that limits judge and reports show.
import type { Sample } from '../../record/events.ts';
import { decimalsToTellFromLimit, formatVerdictTime } from '../../util/text.ts';
import { outagesWithin } from '../timeline/outages.ts';
import type { Span } from '../timeline/span.ts';
import type { Streak } from '../timeline/streaks.ts';
import { isInWindow } from '../timeline/window.ts';
import { deadlineEndMs, type LimitsPromise, type PromiseVerdict } from './promise.ts';
import { describeTimeInPhase, type SeriesInPhase, withoutFailures } from './series-in-phase.ts';

/** Compares the length of all outages after the deadline with its limit. Empty if the limit is met. */
export function judgeTotalOutage(
  part: SeriesInPhase,
  streaks: readonly Streak[],
  { totalMs, deadline, terms, windows }: LimitsPromise,
): PromiseVerdict[] {
  const lateMs = deadline ? deadlineEndMs(deadline) : -Infinity;
  const failed = part.samples.filter(
    (sample) => !sample.ok && sample.atMs - (sample.uncertaintyMs ?? 0) > lateMs && isWithin(streaks, sample),
  );
  const [fromMs, toMs] = [failed[0]?.atMs, failed.at(-1)?.atMs];
  if (fromMs === undefined || toMs === undefined) return [];
  const time = { fromMs, toMs };
  const uncovered = failed.filter(({ atMs }) => !windows.some((window) => isInWindow(atMs, window)));
  const outages = outagesWithin(onlyFailing(part, uncovered), part.definition, { fromMs, toMs: Infinity });
  const counted = new Set([...failed, ...part.samples.filter((sample) => isWithin(outages, sample))]);
  // A single outage counts from its first failure to its last, as it does for the limit on single outages.
  const isSingle = [...streaks, ...outages].some((one) => one.startMs <= fromMs && one.lastFailedMs >= toMs);
  const sumMs = (counted.size - Number(isSingle)) * part.definition.intervalMs;
  if (sumMs <= totalMs) return [];
  const sum = { lowerMs: sumMs, upperMs: sumMs, limitMs: totalMs };
  const decimals = decimalsToTellFromLimit(totalMs, sumMs);
  return [
    {
      verdict: 'fail',
      text: `${describeFailures(part, time, failed.length)} stand for ${formatVerdictTime(sumMs, decimals)}, and the design allows ${formatVerdictTime(totalMs, decimals)}`,
      moment: trimStrayFailures(part, time, totalMs),
      figure: { ...sum, isSum: true },
      measured: { ...sum, of: 'sum', terms: terms.totalMs },
    },
  ];
}

function isWithin(stretches: readonly Streak[], { atMs }: Sample): boolean {
  return stretches.some(({ startMs, lastFailedMs }) => atMs >= startMs && atMs <= lastFailedMs);
}

function onlyFailing(part: SeriesInPhase, failed: readonly Sample[]): readonly Sample[] {
  const kept = new Set(failed);
  return withoutFailures(part, (sample) => !kept.has(sample)).samples;
}

/** Only the failures after the deadline count, but the explanation also says when the first outage began. */
function describeFailures({ streaks, samples, phase }: SeriesInPhase, late: Span, failures: number): string {
  const fromMs = streaks[0]?.startMs ?? late.fromMs;
  const all = samples.filter(({ atMs }) => atMs >= fromMs && atMs <= late.toMs);
  const counted = fromMs < late.fromMs ? `the ${failures} after it had to be back` : 'together they';
  return `failed in ${all.filter(({ ok }) => !ok).length} of ${all.length} requests within ${formatVerdictTime(late.toMs - fromMs)}, starting ${describeTimeInPhase(phase, fromMs)}; ${counted}`;
}

/** Narrows a time span to its large outages, if the remaining stray failures alone would have met the limit. */
function trimStrayFailures({ samples, definition }: SeriesInPhase, time: Span, limitMs: number): Span {
  const { intervalMs, timeoutMs } = definition;
  const all = outagesWithin(samples, definition, time);
  const large = all.filter(({ failures }) => failures * intervalMs > timeoutMs);
  const straysMs = all.reduce((sum, one) => sum + (large.includes(one) ? 0 : one.failures * intervalMs), 0);
  const [first, last] = [large[0], large.at(-1)];
  return first && last && straysMs <= limitMs ? { fromMs: first.startMs, toMs: last.lastFailedMs } : time;
}

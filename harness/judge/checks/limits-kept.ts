// Judges what clients saw by the limits that the user set.
import { FULL_PACE } from '../../model/pace.ts';
import { BYSTANDERS } from '../../record/capabilities.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { WATCH_STOPPED } from '../../record/workloads.ts';
import { bounds, count, ms, percent } from '../../util/text.ts';
import { bystandersOf, bystanderText } from '../bystanders/bystanders.ts';
import { type Check, inconclusive, invalid, type Judgement, pass } from '../check.ts';
import { isAbout, type Limit, parseLimit } from '../limits.ts';
import { eventsOfType, injectedFaults, type Series, seriesOf, unmeasuredTimesOf } from '../scenario-view.ts';
import { failedMs, longestOf, availabilityBounds, type Outage } from '../timelines/series.ts';
import { totalMs } from '../timelines/span.ts';
import { byVerdict, judgeAtMost } from '../verdict.ts';
import { starvedTimes, unlessStarved } from '../measurement/machine.ts';

export const limitsKept = {
  name: 'limits-kept',
  question: 'Were the limits kept that you set with --limit or in the scenario?',
  limit: 'the limits that you set',
  judge(record) {
    const limits = (record.started.limits ?? []).map(parseLimit);
    const judged = limits.map((limit) => judgeLimit(limit, record)).toSorted(byVerdict);
    const [worst] = judged;
    if (!worst) return invalid('No limits were set.');
    const limit = limits.map(({ text }) => text).join('; ');
    return { ...worst, limit, explanation: judged.map(({ explanation }) => explanation).join(' ') };
  },
} as const satisfies Check;

/** By the worst series of the subject. */
function judgeLimit(limit: Limit, record: ScenarioRecord): Judgement {
  const { subject, kind, value } = limit;
  if (subject === BYSTANDERS) return judgeBystanders(value, record);
  const all = seriesOf(record).filter(
    ({ definition, samples }) => isAbout(subject, definition) && samples.length > 0,
  );
  // A client on a worker that is off or cut off says nothing about the application.
  const hit = injectedFaults(record).flatMap(({ prepared }) => prepared.target.split(','));
  const unharmed = all.filter(
    ({ definition: { partOf, from = '' } }) => partOf === undefined || !hit.includes(from),
  );
  const measured = unharmed.length > 0 ? unharmed : all;
  const judge = kind === 'outage' ? judgeOutage : judgeAvailability;
  const judged = measured
    .map((series) => judge(series, value, record))
    .toSorted((one, other) => byVerdict(one, other) || Number(!one.moment) - Number(!other.moment))[0];
  return judged ?? invalid(`${limit.text}: no probe measured ${subject}.`);
}

/** A limit of 0 allows none, however quickly it is back. */
function judgeBystanders(limitMs: number, record: ScenarioRecord): Judgement {
  const all = bystandersOf(record) ?? [];
  const over = all.filter(({ outageMs }) => limitMs === 0 || outageMs > limitMs);
  const worst = over[0] ?? all[0];
  if (
    over.length === 0 &&
    eventsOfType(record.events, 'cluster.watch').findLast(({ detail }) => detail !== WATCH_STOPPED)
      ?.change !== 'opened'
  )
    return inconclusive('Pods were not watched until the end, so bystanders may be missing.');
  if (!worst) return pass('No bystander got hurt.');
  const { outageMs, isBack, seenAtMs } = worst;
  return {
    verdict: over.length > 0 ? 'fail' : isBack ? 'pass' : 'inconclusive',
    measured: { lowerMs: outageMs, ...(isBack && { upperMs: outageMs }), unit: 'ms' },
    explanation: `${count(Math.max(over.length, 1), 'bystander')} ${over.length > 0 ? 'broke' : 'came closest to'} the limit of ${ms(limitMs)}. ${bystanderText(worst)}.`,
    moment: { fromMs: seenAtMs, toMs: seenAtMs },
  };
}

/** Outages in quick succession count together, but not the answers between them. */
function judgeOutage(series: Series, limitMs: number, record: ScenarioRecord): Judgement {
  const seen = judgeLongest(series, limitMs, record);
  const longest = (seen.verdict === 'pass' && blindSpot(series, limitMs)) || seen;
  const { name, intervalMs } = series.definition;
  const [stretch] = series.stretches.toSorted((one, other) => other.failures - one.failures);
  const lowerMs = stretch ? failedMs(stretch, intervalMs) : 0;
  const isOfOne = series.outages.some(
    ({ startMs, endMs }) => startMs === stretch?.startMs && endMs === stretch.endMs,
  );
  if (!stretch || isOfOne || lowerMs <= limitMs || longest.verdict === 'fail') return longest;
  const time = { fromMs: stretch.startMs, toMs: stretch.lastFailedMs };
  return {
    verdict: unlessStarved('fail', starvedTimes(record), time, lowerMs - limitMs),
    measured: { lowerMs, unit: 'ms' },
    explanation: `${stretch.failures} requests of ${name} failed within ${ms(stretch.lowerMs)}, which stand for ${bounds(lowerMs, undefined)}; the limit is ${ms(limitMs)}.`,
    moment: { fromMs: stretch.startMs, toMs: stretch.endMs },
  };
}

/** A slow pace can miss an outage: between two samples, or while a request waits. */
function blindSpot({ definition, samples }: Series, limitMs: number): Judgement | undefined {
  const { name, intervalMs, usualMs } = definition;
  if (usualMs === undefined) return undefined;
  // Not even the full pace counts shorter waits.
  const seenMs = Math.max(limitMs, FULL_PACE.timeoutMs);
  const waitedMs = samples.reduce(
    (most, { ok, durationMs }) => Math.max(most, ok ? durationMs - usualMs : 0),
    0,
  );
  if (intervalMs > Math.max(limitMs, 5 * FULL_PACE.intervalMs))
    return inconclusive(
      `${name} has a sample every ${ms(intervalMs)}, too few for a limit of ${ms(limitMs)}; lower --interval.`,
    );
  if (waitedMs > seenMs)
    return inconclusive(
      `A request of ${name} took ${ms(waitedMs)} longer than usual; the limit is ${ms(limitMs)}.`,
    );
  return undefined;
}

function judgeLongest(
  { definition: { name }, outages }: Series,
  limitMs: number,
  record: ScenarioRecord,
): Judgement {
  const longest = longestOf(outages);
  if (!longest) return { verdict: 'pass', explanation: `${name} had no outage.` };
  const { startMs, endMs, lastFailedMs, lowerMs, upperMs } = longest;
  const span = { fromMs: startMs, toMs: endMs ?? lastFailedMs };
  const verdict = unlessStarved(
    judgeAtMost({ lowerMs, upperMs }, limitMs),
    starvedTimes(record),
    span,
    lowerMs - limitMs,
  );
  const isOpen = verdict === 'pass' && isCutShort(record, longest, limitMs);
  const explanation = `The longest outage of ${name} was ${bounds(lowerMs, upperMs)}; the limit is ${ms(limitMs)}.`;
  return {
    verdict: isOpen ? 'inconclusive' : verdict,
    measured: { lowerMs, upperMs, unit: 'ms' },
    explanation:
      explanation +
      (isOpen ? ' The fault was healed while the outage lasted, before the limit ran out.' : ''),
    moment: { fromMs: startMs, toMs: endMs },
  };
}

/** Whether a fault was healed during the outage, before it had reached the limit: how long it would have lasted is unknown. */
function isCutShort(record: ScenarioRecord, { startMs, endMs = Infinity }: Outage, limitMs: number): boolean {
  return injectedFaults(record).some(({ healingMs: healedMs = Infinity }) => {
    return startMs < healedMs && healedMs < Math.min(endMs, startMs + limitMs);
  });
}

function judgeAvailability(
  { definition: { name, intervalMs }, samples, stretches }: Series,
  least: number,
  record: ScenarioRecord,
): Judgement {
  const unmeasuredMs = totalMs(unmeasuredTimesOf(record));
  const available = availabilityBounds(samples, unmeasuredMs);
  if (!available) return invalid(`${name} has too few samples.`);
  const { lower } = available;
  // The bounds allow single failures to have lasted no time at all, which many in a row have not.
  const watchedMs = (samples.at(-1)?.atMs ?? 0) - (samples[0]?.atMs ?? 0) - unmeasuredMs;
  const downMs = stretches.reduce((sum, stretch) => sum + failedMs(stretch, intervalMs), 0);
  const upper = Math.max(lower, Math.min(available.upper, 1 - downMs / watchedMs));
  const decided = lower >= least ? 'pass' : 'inconclusive';
  return {
    verdict: upper < least ? 'fail' : decided,
    explanation: `${name} was available for ${percent(lower)} to ${percent(upper)} of the time; the limit is ${percent(least)}.`,
  };
}

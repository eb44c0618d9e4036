// Judges a series that the design predicts to fail during a phase.
import { pluralize, formatVerdictTime } from '../../util/text.ts';
import type { ExpectationResult } from './expectations/comparison-of-states.ts';
import type { LossPromise } from './promise.ts';
import type { SeriesInPhase } from './series-in-phase.ts';

/** Checks that all requests failed, as predicted. A successful request means that the probe, the fault or the prediction is wrong. */
export function judgeExpectedLoss(
  { definition, samples, phase }: SeriesInPhase,
  { fromMs, untilMs, because }: LossPromise,
): ExpectationResult {
  const { name } = definition;
  const judged = samples.filter(
    ({ atMs, durationMs, uncertaintyMs = 0 }) =>
      atMs - uncertaintyMs >= fromMs && atMs + durationMs + uncertaintyMs <= untilMs,
  );
  if (judged.length === 0 && definition.from === undefined) {
    return { verdict: undefined, text: `${name} has no samples from when it had to fail` };
  }
  const good = judged.filter(({ ok }) => ok);
  const [first] = good;
  if (!first) return { verdict: 'pass', text: `${name} failed as expected` };
  const what = definition.task === 'append' ? 'acknowledged a write' : 'answered';
  const times = good.length > 1 ? ` (and ${pluralize(good.length - 1, 'more time')})` : '';
  return {
    verdict: 'fail',
    text: `${name} ${what} ${formatVerdictTime(first.atMs - phase.since.toMs)} after the fault${times} but should have failed: ${because}`,
    moment: { fromMs: first.atMs, toMs: good.at(-1)?.atMs },
  };
}

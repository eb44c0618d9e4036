// What must hold for the first screen of every report.
import { expect } from 'vitest';
import { isEndless, shownLengthMs } from '../../../harness/judge/account/losses.ts';
import { allTrials } from '../../../harness/judge/account/trials.ts';
import { worstLossesOf } from '../../../harness/judge/account/worst-losses.ts';
import type { RunReport } from '../../../harness/report/report.ts';
import { overviewOf, rowsOf } from '../../support/overview.ts';

/** Probes of one client differ by this much, and the usual one stands for all. */
const PROBES_DIFFER_MS = 2_600;

/** Returns each time in a text, with the step to which it is rounded. */
function timesIn(text: string): { readonly text: string; readonly ms: number; readonly stepMs: number }[] {
  return [...text.matchAll(/(\d+) min(?: (\d+) s)?|([\d.]+) s\b/g)].map(
    ([whole, minutes = 0, rest = 0, seconds = rest]) => ({
      text: whole,
      ms: 1000 * (60 * Number(minutes) + Number(seconds)),
      stepMs: Number(minutes) >= 10 ? 60_000 : minutes || Number(seconds) >= 10 ? 1000 : 100,
    }),
  );
}

export function expectFiguresFromResult(report: RunReport): void {
  const stored = [0];
  JSON.stringify(report.result, (key, value: unknown) => {
    if (key.endsWith('Ms') && typeof value === 'number') stored.push(value);
    return key === 'design' ? undefined : value;
  });
  for (const { startedAtMs, finishedAtMs = NaN, violations = [] } of report.result.scenarios) {
    // What is no outage has its figure only in a sentence.
    const sentences = violations.flatMap((one) => one.summary ?? (one.disruption ? [] : one.explanation));
    stored.push(finishedAtMs - startedAtMs, ...timesIn(sentences.join()).map(({ ms }) => ms));
  }
  const { headline, answers } = overviewOf(report);
  const texts = [
    headline,
    ...answers.flatMap(({ lead, lines }) => [lead, ...lines]),
    ...rowsOf(report).flatMap(({ figure, limit }) => [figure, limit?.text ?? '']),
  ];
  const invented = texts.filter((text) =>
    timesIn(text).some(({ ms, stepMs }) => !stored.some((one) => Math.abs(one - ms) <= stepMs / 2 + 1)),
  );
  expect(invented.join('\n'), 'figures that result.json lacks').toBe('');
}

export function expectPassWithinLimits(report: RunReport): void {
  if (report.result.verdict !== 'pass') return;
  const beyond = rowsOf(report).filter(
    ({ figure, limit, notes }) =>
      !figure.includes('at most') &&
      (timesIn(figure)[0]?.ms ?? 0) > (timesIn(limit?.text ?? '')[0]?.ms ?? limit?.ms ?? Infinity) &&
      !notes.some((note) => note.startsWith('Accepted')),
  );
  expect(beyond, 'a pass beyond the limit beside it').toEqual([]);
}

export function expectNoMilderScreen(before: RunReport, after: RunReport): void {
  const [was, is] = [before, after].map(({ result }) => worstLossesOf(allTrials(result.scenarios)).worst);
  const [earlier, later] = [overviewOf(before), overviewOf(after)];
  const both = `${earlier.headline}\nbecame\n${later.headline}`;
  // Such a run has no figures, and says why.
  if (!['pass', 'fail'].includes(later.status) || earlier.status === 'watched') return;
  if (was && !(is && (is.isLasting || isEndless(is.cost))))
    expect(is ? shownLengthMs(is.cost) : -Infinity, both).toBeGreaterThan(
      was.cost.lowerMs - PROBES_DIFFER_MS,
    );
  if (later.status === 'fail' || earlier.status !== 'pass') return;
  if (later.headline.includes('without an outage')) expect(earlier.headline, both).toBe(later.headline);
  const survived = (report: RunReport): number =>
    rowsOf(report).filter(({ result }) => result === 'survives').length;
  expect(survived(after), both).toBeLessThanOrEqual(survived(before));
}

// What must hold for every record, whatever happened in it.
import { expect } from 'vitest';
import { sumOfTermsMs } from '../../../harness/model/time-limit.ts';
import { judgedPromises } from '../../../harness/judge/promise/judged.ts';
import type { ScenarioResult } from '../../../harness/judge/result/result.ts';
import { recordEndMs, probeSeriesOf } from '../../../harness/judge/timeline/scenario-view.ts';
import type { ScenarioRecord } from '../../../harness/record/events.ts';

/** Every moment of every series has finite limits, an expected loss, or a reason why it has neither. */
export function expectCovered(record: ScenarioRecord): void {
  const all = judgedPromises(record);
  const problems = probeSeriesOf(record).flatMap(({ definition: { name, capability }, samples }) => {
    const own = all.filter(({ part }) => part.definition.name === name);
    if (capability === 'control') return [];
    const edgesMs = own.map(({ part }) => part.phase.untilMs);
    const isCovered =
      (own[0]?.part.phase.fromMs ?? Infinity) <= (samples[0]?.atMs ?? Infinity) &&
      own.slice(1).every(({ part }, index) => part.phase.fromMs === edgesMs[index]) &&
      (edgesMs.at(-1) ?? -Infinity) >= recordEndMs(record) &&
      own.reduce((sum, { part }) => sum + part.samples.length, 0) === samples.length;
    const vague = own.filter(({ promised }) => {
      if (promised.kind !== 'limits') return promised.because === '';
      return ![promised.longestMs, promised.totalMs, promised.deadline?.withinMs ?? 0].every(Number.isFinite);
    });
    const uneven = own.filter(({ promised }) => {
      if (promised.kind !== 'limits') return false;
      const { deadline, longestMs, totalMs, terms } = promised;
      return (
        sumOfTermsMs(terms.longestMs) !== longestMs ||
        sumOfTermsMs(terms.totalMs) !== totalMs ||
        sumOfTermsMs(deadline?.terms ?? []) !== (deadline?.withinMs ?? 0)
      );
    });
    return [
      ...uneven.map(({ part }) => `the terms of ${name} do not add up in a ${part.phase.kind}`),
      ...(isCovered ? [] : [`${name} has a gap`]),
      ...vague.map(({ part }) => `${name} has no limit in a ${part.phase.kind}`),
    ];
  });
  expect(problems).toEqual([]);
}

/** Every duration in the result is backed by failed samples, and no figure contradicts its verdict. */
export function expectTrueFigures(record: ScenarioRecord, result: ScenarioResult): void {
  const series = new Map(probeSeriesOf(record).map((one) => [one.definition.name, one]));
  /** The time from each failed sample to the next sample, and the numbers of samples. */
  const seen = (
    probe: string,
    fromMs: number,
    untilMs = Infinity,
  ): readonly [failedMs: number, failures: number, all: number] => {
    const { samples = [] } = series.get(probe) ?? {};
    let [failedMs, failures, all] = [0, 0, 0];
    for (const [index, { atMs, ok }] of samples.entries()) {
      if (atMs < fromMs || atMs >= untilMs) continue;
      all += 1;
      if (ok) continue;
      failures += 1;
      failedMs += (samples[index + 1]?.atMs ?? atMs) - (samples[index - 1]?.atMs ?? atMs);
    }
    return [failedMs / 2, failures, all];
  };
  const isOfFailures = ({ probe }: { readonly probe: string }): boolean =>
    series.get(probe)?.definition.slowMs === undefined;
  const allStreaks = [...series.values()].flatMap(({ definition: { name: probe }, streaks }) =>
    streaks.map((one) => ({ ...one, probe })),
  );
  const wrong = [
    ...allStreaks
      .filter(isOfFailures)
      .filter(({ probe, startMs, endMs, lowerMs, upperMs = Infinity, failures }) => {
        const [failedMs, failed] = seen(probe, startMs, endMs);
        return failed !== failures || lowerMs > failedMs + 0.001 || upperMs < failedMs - 0.001;
      }),
    ...result.outages.filter(isOfFailures).filter(({ probe, startMs, endMs, samples, failures }) => {
      // Good samples can follow the last failure of an open disruption.
      const own = series.get(probe)?.samples ?? [];
      const untilMs = endMs ?? own[own.findLastIndex(({ ok }) => !ok) + 1]?.atMs;
      const [, failed, all] = seen(probe, startMs, untilMs);
      return failed !== failures || all !== samples;
    }),
    ...(result.promises ?? []).filter(({ probe, fromMs, untilMs, outage, verdict }) => {
      if (!outage) return false;
      const { timeoutMs = 0, intervalMs = 0 } = series.get(probe)?.definition ?? {};
      const [failedMs] = seen(probe, fromMs - 2 * timeoutMs, untilMs + 1);
      const inOutages = result.outages
        .filter(
          (one) =>
            one.probe === probe &&
            one.startMs <= untilMs &&
            (one.endMs ?? Infinity) >= fromMs - 2 * timeoutMs,
        )
        .reduce((sum, { samples }) => sum + samples, 0);
      const isBacked = outage.lowerMs <= (outage.isSum ? inOutages * intervalMs : failedMs + 0.001);
      return !isBacked || (verdict === 'pass' && outage.lowerMs > (outage.limitMs ?? Infinity));
    }),
  ];
  expect(wrong).toEqual([]);
}

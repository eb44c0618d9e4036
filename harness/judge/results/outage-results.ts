// Computes the outages and bad stretches of result.json.
import type { FailureKind, ScenarioRecord } from '../../record/events.ts';
import { failureInWords } from '../../record/failures.ts';
import { weightOf } from '../../record/folding.ts';
import { groupedBy } from '../../util/grouped.ts';
import type { OutageResult, ScenarioResult, StretchResult } from '../result.ts';
import { type Series, seriesOf } from '../scenario-view.ts';
import { longestOf, type Outage } from '../timelines/series.ts';

export function outageResults(record: ScenarioRecord): OutageResult[] {
  return seriesOf(record).flatMap(({ definition, samples, outages }) => {
    const failed = outages.length === 0 ? [] : samples.filter(({ ok }) => !ok);
    return outages.map(({ startMs, lastFailedMs, endMs, lowerMs, upperMs, failures, failureKinds }) => {
      const own = failed.filter(({ atMs }) => startMs <= atMs && atMs <= lastFailedMs);
      const reasons = [...groupedBy(own, (one) => failureInWords(one, definition.timeoutMs))];
      const [reason] = reasons.toSorted(([, one], [, other]) => other.length - one.length)[0] ?? [];
      return {
        probe: definition.name,
        startMs,
        endMs,
        lowerMs,
        upperMs,
        failures,
        cause: causeOf(failureKinds),
        reason,
      };
    });
  });
}

/** "timeout (31), refused (2)", the most frequent first. */
function causeOf(kinds: ReadonlyMap<FailureKind, number>): string {
  return [...kinds]
    .toSorted(([, one], [, other]) => other - one)
    .map(([kind, failures]) => `${kind} (${failures})`)
    .join(', ');
}

export function stretchResults(record: ScenarioRecord): StretchResult[] {
  return seriesOf(record).flatMap((series) =>
    series.stretches
      .filter(
        ({ startMs, endMs }) => !series.outages.some((one) => one.startMs === startMs && one.endMs === endMs),
      )
      .map((stretch) => stretchResult(series, stretch)),
  );
}

export function stretchResult(
  { definition, samples }: Series,
  { startMs, lastFailedMs, endMs, lowerMs, failures }: Outage,
): StretchResult {
  return {
    probe: definition.name,
    startMs,
    endMs,
    lengthMs: lowerMs,
    samples: samples
      .filter(({ atMs }) => atMs >= startMs && atMs <= lastFailedMs)
      .reduce((sum, sample) => sum + weightOf(sample), 0),
    failures,
  };
}

/** An outage, or a bad stretch with the bounds of its longest outage. */
export interface Episode extends OutageResult {
  readonly stretch?: StretchResult;
}

/** The outages, with those of a bad stretch as one. */
export function episodesOf({
  outages,
  stretches = [],
}: Pick<ScenarioResult, 'outages' | 'stretches'>): Episode[] {
  const stretchOf = new Map(
    stretches.flatMap((stretch) => outagesIn(stretch, outages).map((outage) => [outage, stretch] as const)),
  );
  return outages.flatMap((outage): Episode | [] => {
    const stretch = stretchOf.get(outage);
    if (!stretch) return outage;
    const { startMs, endMs, failures } = stretch;
    if (startMs !== outage.startMs) return [];
    return { ...(longestOf(outagesIn(stretch, outages)) ?? outage), startMs, endMs, failures, stretch };
  });
}

export function outagesIn(
  { probe, startMs, endMs = Infinity }: StretchResult,
  outages: readonly OutageResult[],
): OutageResult[] {
  return outages.filter((one) => one.probe === probe && one.startMs >= startMs && one.startMs < endMs);
}

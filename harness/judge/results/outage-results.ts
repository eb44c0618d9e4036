// Computes the outages, disruptions and clusters of outages (`stretches`) for result.json.
import { FULL_PROBE_PACE } from '../../domain/pace.ts';
import type { FailureKind, ScenarioRecord } from '../../record/events.ts';
import { groupIntoDisruptions } from '../../record/failure-groups.ts';
import { describeSampleFailure } from '../../record/failures.ts';
import { representedSampleCount } from '../../record/folding.ts';
import { groupBy } from '../../util/grouped.ts';
import type { DisruptionResult } from '../outage-schema.ts';
import type { OutageResult, ScenarioResult, OutageClusterResult } from '../result.ts';
import { type ProbeSeries, probeSeriesOf } from '../scenario-view.ts';
import type { Outage } from '../timelines/series.ts';

export function outageResults(record: ScenarioRecord): OutageResult[] {
  return probeSeriesOf(record).flatMap((series) => series.outages.map(outageResultConverter(series)));
}

export function disruptionResults(record: ScenarioRecord): DisruptionResult[] {
  return probeSeriesOf(record).flatMap((series) => {
    const describe = outageResultConverter(series);
    return series.disruptions.map((one) => ({ ...describe(one), samples: one.samples }));
  });
}

function outageResultConverter({ definition, samples }: ProbeSeries): (outage: Outage) => OutageResult {
  const failed = samples.filter(({ ok }) => !ok);
  return ({ startMs, lastFailedMs, endMs, lowerMs, upperMs, failures, failureKinds }) => {
    const own = failed.filter(({ atMs }) => startMs <= atMs && atMs <= lastFailedMs);
    const reasons = [...groupBy(own, (one) => describeSampleFailure(one, definition.timeoutMs))];
    const [reason, same] = reasons.toSorted(([, one], [, other]) => other.length - one.length)[0] ?? [];
    return {
      probe: definition.name,
      startMs,
      endMs,
      lowerMs,
      upperMs,
      failures,
      cause: summarizeFailureKinds(failureKinds),
      reason,
      failureKind: same?.[0]?.failure,
      status: same?.[0]?.status,
      failureKinds: [...failureKinds.keys()],
    };
  };
}

/** Returns a text such as "timeout (31), refused (2)", with the most frequent kind first. */
function summarizeFailureKinds(kinds: ReadonlyMap<FailureKind, number>): string {
  return [...kinds]
    .toSorted(([, one], [, other]) => other - one)
    .map(([kind, failures]) => `${kind} (${failures})`)
    .join(', ');
}

export function outageClusterResults(record: ScenarioRecord): OutageClusterResult[] {
  return probeSeriesOf(record).flatMap((series) =>
    series.stretches
      .filter(
        ({ startMs, endMs }) => !series.outages.some((one) => one.startMs === startMs && one.endMs === endMs),
      )
      .map((stretch) => toOutageClusterResult(series, stretch)),
  );
}

export function toOutageClusterResult(
  { definition, samples }: ProbeSeries,
  { startMs, lastFailedMs, endMs, lowerMs, failures }: Outage,
): OutageClusterResult {
  return {
    probe: definition.name,
    startMs,
    endMs,
    lengthMs: lowerMs,
    samples: samples
      .filter(({ atMs }) => atMs >= startMs && atMs <= lastFailedMs)
      .reduce((sum, sample) => sum + representedSampleCount(sample), 0),
    failures,
  };
}

/**
 * Returns the disruptions of a result. Older results have none, so they are estimated from the outages; otherwise an update of holdfast
 * would look like a regression.
 */
export function disruptionsOfResult({
  disruptions,
  outages,
  faults,
}: Pick<ScenarioResult, 'disruptions' | 'outages' | 'faults'>): readonly DisruptionResult[] {
  if (disruptions) return disruptions;
  const actionsMs = faults.flatMap(({ injectedAtMs, healedAtMs }) =>
    [injectedAtMs ?? [], healedAtMs ?? []].flat(),
  );
  return [...groupBy(outages, ({ probe }) => probe).values()].flatMap((own) => {
    // The bounds of an outage are two probe intervals apart, which reveals the interval.
    const intervalsMs = own
      .flatMap(({ lowerMs, upperMs = lowerMs }) => (upperMs - lowerMs) / 2 || [])
      .toSorted((one, other) => one - other);
    const intervalMs = intervalsMs[Math.floor(intervalsMs.length / 2)] ?? FULL_PROBE_PACE.intervalMs;
    return groupIntoDisruptions(own, { ...FULL_PROBE_PACE, intervalMs }, actionsMs).map((group) => {
      const whole = group.reduce((one, next) => ({
        ...one,
        endMs: next.endMs,
        lowerMs: next.startMs - one.startMs + next.lowerMs,
        upperMs: next.upperMs && next.startMs - one.startMs + next.upperMs,
        failures: one.failures + next.failures,
      }));
      return { ...whole, samples: Math.max(whole.failures, Math.round(whole.lowerMs / intervalMs) + 1) };
    });
  });
}

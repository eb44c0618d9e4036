// Computes the outages, disruptions and clusters of outages (`stretches`) for result.json.
import type { FailureKind, ScenarioRecord } from '../../record/events.ts';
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
  return probeSeriesOf(record).flatMap(({ definition: { name: probe }, samples, stretches, outages }) =>
    stretches.flatMap(({ startMs, lastFailedMs, endMs, lowerMs: lengthMs, failures }) => {
      if (outages.some((one) => one.startMs === startMs && one.endMs === endMs)) return [];
      const own = samples.filter(({ atMs }) => atMs >= startMs && atMs <= lastFailedMs);
      const count = own.reduce((sum, sample) => sum + representedSampleCount(sample), 0);
      return { probe, startMs, endMs, lengthMs, samples: count, failures };
    }),
  );
}

/** Older results have no disruptions, so each of their outages stands for one. */
export function disruptionsOfResult({ disruptions, outages }: ScenarioResult): readonly DisruptionResult[] {
  return disruptions ?? outages.map((outage) => ({ ...outage, samples: outage.failures }));
}

export function disruptionsSinceFault(result: ScenarioResult): readonly DisruptionResult[] {
  const faultMs = result.faults.find(({ injectedAtMs }) => injectedAtMs !== undefined)?.injectedAtMs ?? 0;
  return disruptionsOfResult(result).filter(({ endMs = Infinity }) => endMs > faultMs);
}

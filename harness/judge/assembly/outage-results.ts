// Computes the outages for result.json.
import type { FailureKind, ScenarioRecord } from '../../record/events.ts';
import { describeSampleFailure } from '../../record/failures.ts';
import type { OutageResult, ScenarioResult } from '../result/result.ts';
import { type ProbeSeries, probeSeriesOf } from '../timeline/scenario-view.ts';
import type { Outage } from '../timeline/outages.ts';

export function outageResults(record: ScenarioRecord): OutageResult[] {
  return probeSeriesOf(record).flatMap((series) => series.outages.map(outageResultConverter(series)));
}

function outageResultConverter({ definition, samples }: ProbeSeries): (outage: Outage) => OutageResult {
  const failed = samples.filter(({ ok }) => !ok);
  return ({ startMs, lastFailedMs, endMs, lowerMs, upperMs, failures, samples: count, failureKinds }) => {
    const own = failed.filter(({ atMs }) => startMs <= atMs && atMs <= lastFailedMs);
    const reasons = [...Map.groupBy(own, (one) => describeSampleFailure(one, definition.timeoutMs))];
    const [reason, same] = reasons.toSorted(([, one], [, other]) => other.length - one.length)[0] ?? [];
    return {
      probe: definition.name,
      startMs,
      endMs,
      lowerMs,
      upperMs,
      failures,
      samples: count,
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

export function outagesSinceFault(result: ScenarioResult): readonly OutageResult[] {
  const faultMs = result.faults.find(({ injectedAtMs }) => injectedAtMs !== undefined)?.injectedAtMs ?? 0;
  return result.outages.filter(({ endMs = Infinity }) => endMs > faultMs);
}

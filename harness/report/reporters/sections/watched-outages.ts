// Orders the outages of a watch, and finds their time of day and the changes around them.
import type { ScenarioResult } from '../../../judge/result/result.ts';
import { findChangesNearOutage } from '../../../judge/assembly/cluster-changes.ts';
import { mayHaveBrokenLimit } from '../../../judge/verdict/violations/violations.ts';
import { APISERVER_PROGRAM } from '../../../record/cluster-changes.ts';
import { formatUtcTime } from '../../../util/text.ts';
import type { ClientInterruption } from './interruptions.ts';

/** If a watch lasts longer than a day, the time of each outage includes the date. */
const DAY_MS = 24 * 3_600_000;

/** Sorts the outages that decided the verdict first, and the rest by length. */
export function sortOutagesByImportance(
  all: readonly ClientInterruption[],
  result: ScenarioResult,
): ClientInterruption[] {
  return all.toSorted(
    (one, other) =>
      Number(mayHaveBrokenLimit(other, result)) - Number(mayHaveBrokenLimit(one, result)) ||
      other.lowerMs - one.lowerMs,
  );
}

/**
 * Finds the cluster changes around an outage. Changes of an apiserver are ignored for the outage of a service, because they cannot explain
 * it.
 */
export function changesAroundOutage(
  outage: ClientInterruption,
  { changes = [] }: ScenarioResult,
): ReturnType<typeof findChangesNearOutage> {
  return findChangesNearOutage(
    outage,
    changes.filter(({ program }) => !outage.isService || program !== APISERVER_PROGRAM),
  );
}

export function formatWallClockTime(
  { startMs }: { readonly startMs: number },
  { startedAt, startedAtMs, finishedAtMs = Infinity }: ScenarioResult,
): string {
  const at = formatUtcTime(Date.parse(startedAt) + startMs - startedAtMs);
  return finishedAtMs - startedAtMs < DAY_MS ? at.slice(11) : at;
}

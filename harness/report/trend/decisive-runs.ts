// Finds the runs on which later comparisons depend. All other runs can be left out without changing a regression.
import { lastGoodRun } from './changed-files.ts';
import { comparableRunKey, type TrendRun } from './measures.ts';
import { type AcceptedBaseline, compareRunHistory } from './regressions.ts';
import { onsetOfFinding } from './trend.ts';

/** @param runs oldest first, as is the result */
export function decisiveRuns(
  runs: readonly TrendRun[],
  baselines: Readonly<Record<string, AcceptedBaseline>>,
): TrendRun[] {
  const needed = new Set(
    [...Map.groupBy(runs, comparableRunKey)].flatMap(([kind, alike]) => [
      // The user may delete the baseline later.
      ...[...new Set([undefined, baselines[kind]])].flatMap((baseline) => {
        const { outcomes, times } = compareRunHistory(alike, baseline);
        return [...outcomes, ...times].flatMap(({ decisive }) => decisive);
      }),
      lastGoodRun(alike, alike[0]?.topology ?? '', baselines),
      ...(alike.at(-1)?.findings ?? []).flatMap((text) => onsetOfFinding(alike, text)),
      alike.at(-1),
    ]),
  );
  return runs.filter((run) => needed.has(run));
}

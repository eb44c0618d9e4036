// Finds the user's files that have changed since the last good run, because one of these changes is the likely cause of a failure.
import { resolveFormerName } from '../../domain/former-names.ts';
import { type ChangedFiles, compareFiles } from './file-changes.ts';
import { comparableRunKey, type TrendRun } from './measures.ts';
import { type AcceptedBaseline, compareRunHistory } from './regressions.ts';

type Baselines = Readonly<Record<string, AcceptedBaseline>>;

/**
 * Returns the newest run of the topology that passed and was not worse than the runs before it. Its release of Kubernetes may be another
 * one, because the user's files can choose the release.
 * @param runs oldest first
 */
export function lastGoodRun(
  runs: readonly TrendRun[],
  topology: string,
  baselines: Baselines = {},
): TrendRun | undefined {
  return runs.findLast((run, index) => {
    if (
      run.verdict !== 'pass' ||
      !run.files ||
      resolveFormerName(run.topology) !== resolveFormerName(topology)
    )
      return false;
    const key = comparableRunKey(run);
    const alike = runs.slice(0, index + 1).filter((one) => comparableRunKey(one) === key);
    const { outcomes, times } = compareRunHistory(alike, baselines[key]);
    return ![...outcomes, ...times].some(({ state, last }) => state === 'worse' && last.night === run);
  });
}

/** @param earlier the runs before `run`, oldest first */
export function findChangedFiles(
  { files: now, topology }: Pick<TrendRun, 'files' | 'topology'>,
  earlier: readonly TrendRun[],
  baselines?: Baselines,
): ChangedFiles | undefined {
  const good = now && lastGoodRun(earlier, topology, baselines);
  return good && compareFiles(good, { files: now });
}

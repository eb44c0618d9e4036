// Finds the user's files that have changed since the last good run, because one of these changes is the likely cause of a failure.
import { resolveFormerName } from '../../domain/former-names.ts';
import { comparableRunKey, type TrendRun } from './measures.ts';
import { type AcceptedBaseline, compareRunHistory } from './regressions.ts';

export interface ChangedFiles {
  /** The ID of the last run that passed. */
  readonly since: string;
  readonly changed: readonly string[];
  readonly added: readonly string[];
  readonly removed: readonly string[];
}

type Baselines = Readonly<Record<string, AcceptedBaseline>>;

const MAX_LISTED_FILES = 10;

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
  if (!good?.files) return undefined;
  const [before, after] = [new Map(Object.entries(good.files)), new Map(Object.entries(now ?? {}))];
  const paths = [...new Set([...before.keys(), ...after.keys()])].sort();
  return {
    since: good.id,
    changed: paths.filter(
      (path) => before.has(path) && after.has(path) && before.get(path) !== after.get(path),
    ),
    added: paths.filter((path) => !before.has(path)),
    removed: paths.filter((path) => !after.has(path)),
  };
}

export function describeChangedFiles({ since, changed, added, removed }: ChangedFiles): string {
  const all = [
    ...changed,
    ...added.map((path) => `${path} (added)`),
    ...removed.map((path) => `${path} (removed)`),
  ];
  if (all.length === 0) return `None of your files has changed since run ${since} passed.`;
  const more = all.length > MAX_LISTED_FILES ? ` and ${all.length - MAX_LISTED_FILES} more` : '';
  return `Changed since run ${since} passed: ${all.slice(0, MAX_LISTED_FILES).join(', ')}${more}.`;
}

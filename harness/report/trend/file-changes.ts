// Compares the user's files of two runs by their digests.
import type { TrendRun } from './measures.ts';

export interface ChangedFiles {
  /** The ID of the last run that passed. */
  readonly since: string;
  readonly changed: readonly string[];
  readonly added: readonly string[];
  readonly removed: readonly string[];
}

const MAX_LISTED_FILES = 10;
const MAX_SUMMARISED_FILES = 3;

/** Returns undefined unless both runs know the user's files. A run has none if it ended before it had read them from the hosts. */
export function compareFiles(good: TrendRun, { files }: Pick<TrendRun, 'files'>): ChangedFiles | undefined {
  const [before, after] = [new Map(Object.entries(good.files ?? {})), new Map(Object.entries(files ?? {}))];
  if (before.size === 0 || after.size === 0) return undefined;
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

function changedPaths({ changed, added, removed }: ChangedFiles): string[] {
  return [
    ...changed,
    ...added.map((path) => `${path} (added)`),
    ...removed.map((path) => `${path} (removed)`),
  ];
}

function listFirst(all: readonly string[], most: number): string {
  return `${all.slice(0, most).join(', ')}${all.length > most ? ` and ${all.length - most} more` : ''}`;
}

/** An installer renders one file for each host, so files with the same name count as copies, and the first stands for all. */
export function nameOfCopies([first = '', ...others]: readonly string[]): string {
  return others.length === 0
    ? first
    : `${first} and ${others.length} more ${others.length === 1 ? 'copy' : 'copies'}`;
}

/** Returns a text such as "cp-1/a.conf and 2 more copies, b.sh (added)", which is empty if no file has changed. */
export function summariseChangedFiles(files: ChangedFiles): string {
  const copies = Map.groupBy(changedPaths(files), (path) => path.split('/').at(-1));
  return listFirst([...copies.values()].map(nameOfCopies), MAX_SUMMARISED_FILES);
}

export function describeChangedFiles(files: ChangedFiles): string {
  const list = listFirst(changedPaths(files), MAX_LISTED_FILES);
  return list === ''
    ? `None of your files has changed since run ${files.since} passed.`
    : `Changed since run ${files.since} passed: ${list}.`;
}

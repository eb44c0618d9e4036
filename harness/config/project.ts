// Finds the project that a command is about, and its holdfast.yaml and lab.yaml.
import { existsSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { UsageError } from '../util/errors.ts';

export const SETTINGS_FILE = 'holdfast.yaml';
export const LAB_FILE = 'lab.yaml';

function withParents(folder: string): readonly string[] {
  return dirname(folder) === folder ? [folder] : [folder, ...withParents(dirname(folder))];
}

/** Returns the root of the folder's repository. Without one, a project is the current folder with all below it, or else the folder itself. */
export function projectOf(folder = '.'): string {
  const folders = withParents(resolve(folder));
  const root = folders.find((one) => existsSync(join(one, '.git')));
  return root ?? (folders.includes(resolve()) ? resolve() : resolve(folder));
}

function nearestFile(folder: string, names: readonly string[]): string | undefined {
  const folders = withParents(resolve(folder));
  const found = folders
    .slice(0, folders.indexOf(projectOf(folder)) + 1)
    .flatMap((one) => names.map((name) => join(one, name)))
    .find((path) => existsSync(path));
  return found && relative('.', found);
}

const nearestSettingsFile = (folder: string): string | undefined =>
  nearestFile(folder, [SETTINGS_FILE, 'holdfast.yml']);

/** Returns the topology of a command that names none: the project's lab.yaml, or else holdfast's own design. */
export function defaultTopology(): string {
  return nearestFile('.', [LAB_FILE]) ?? 'reference';
}

/**
 * Looks beside the topology and then in the current folder, each time upward to the root of the repository.
 * @param topology the value of --topology, which counts if it is a file
 * @returns the path from the current folder, or undefined if there is no such file
 * @throws UsageError if the topology and the current folder each have their own
 */
export function findSettingsFile(topology?: string): string | undefined {
  const here = nearestSettingsFile('.');
  const beside =
    topology !== undefined && existsSync(topology) ? nearestSettingsFile(dirname(topology)) : undefined;
  if (beside === undefined || beside === here) return here;
  if (here === undefined || dirname(here) !== '.') return beside;
  throw new UsageError(`found both ${beside} and ${here}, expected one settings file for ${topology}`, {
    hint: `choose one, as in --settings ${beside}, or run holdfast in ${dirname(beside)}`,
  });
}

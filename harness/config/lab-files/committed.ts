// Tells whether everyone who can read a repository can also read the given files.
import { lstatSync, realpathSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { git, listTracked, runGit } from './git.ts';

/**
 * Compares the bytes of each file with those that the checked-out commit stores. They differ if the file was edited, or if a filter has
 * decrypted it. The commit does not have the files of a submodule, whose repository may have fewer readers.
 * @returns the path of the first file that the commit does not have
 */
export function findUncommitted(folder: string, paths: readonly string[]): string | undefined {
  const root = git(folder, 'rev-parse', '--show-toplevel')?.trim();
  if (root === undefined) return paths[0];
  const committed = listTracked(root, 'HEAD');
  const entryOf = (path: string) =>
    committed.get(relative(root, join(realpathSync(dirname(path)), basename(path))));
  const links = new Set(paths.filter((path) => lstatSync(path).isSymbolicLink()));
  const untracked = paths.find((path) => entryOf(path)?.kind !== (links.has(path) ? 'link' : 'file'));
  if (untracked !== undefined) return untracked;
  const files = paths.filter((path) => !links.has(path));
  const input = files.map((path) => `${JSON.stringify(path)}\n`).join('');
  const ids = runGit(root, ['hash-object', '--no-filters', '--stdin-paths'], { input }).output?.split('\n');
  return files.find((path, index) => entryOf(path)?.id !== ids?.[index]);
}

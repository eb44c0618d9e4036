// Writes an earlier revision of the user's repository into another folder. It only reads the user's checkout.
import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { ProvisionPlan } from '../../domain/topology/provision.ts';
import { UsageError } from '../../util/errors.ts';
import { git } from './repository.ts';

interface Revision {
  /** The root of the user's checkout. */
  readonly root: string;
  readonly commit: string;
}

/** The revision to which a run applies the working tree. */
export interface Base extends Revision {
  /** As the user wrote it. */
  readonly name: string;
  /** The working tree's commands, and the name of its topology file. */
  readonly plan: ProvisionPlan;
  readonly file: string;
}

/** @throws UsageError if the folder is in no repository, or if that lacks the revision */
export function findRevision(folder: string, name: string): Revision {
  const root = git(folder, 'rev-parse', '--show-toplevel')?.trim();
  if (root === undefined)
    throw new UsageError(`--base ${name}: found no Git repository at ${folder}`, {
      hint: 'run holdfast in a checkout, with git installed',
    });
  const commit = git(
    root,
    'rev-parse',
    '--verify',
    '--quiet',
    '--end-of-options',
    `${name}^{commit}`,
  )?.trim();
  if (commit === undefined)
    throw new UsageError(`--base ${name}: expected a branch, a tag or a commit of ${root}`, {
      hint: 'correct the name, or get it with git fetch; a shallow clone needs only that one commit',
    });
  return { root, commit };
}

/**
 * The folder becomes a repository that borrows the objects of the user's, so that Git keeps the same files there.
 * @throws UsageError if a submodule of the working tree lacks the commit that the revision names
 */
export function checkOutRevision({ root, commit }: Revision, folder: string): void {
  const objects = resolve(root, git(root, 'rev-parse', '--git-path', 'objects')?.trim() ?? '');
  const format = git(root, 'rev-parse', '--show-object-format')?.trim() ?? 'sha1';
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  // In a hook, variables such as GIT_INDEX_FILE would lead these commands to the user's repository.
  const env = { PATH: process.env['PATH'] };
  const inCopy = (...words: readonly string[]): void => {
    const { status, stderr } = spawnSync('git', words, { cwd: folder, env, encoding: 'utf8' });
    if (status !== 0)
      throw new UsageError(`cannot read the commit ${commit} of ${root}: ${stderr.trim()}`, {
        hint: 'get it with git fetch, and without --filter',
      });
  };
  inCopy('init', '--quiet', '--template=', `--object-format=${format}`);
  writeFileSync(join(folder, '.git/objects/info/alternates'), `${objects}\n`);
  inCopy('read-tree', '--reset', '-u', commit);
  const entries = git(root, 'ls-tree', '-r', '-z', commit)?.split('\0') ?? [];
  for (const entry of entries) {
    const [, own, path = ''] = /^160000 commit (\w+)\t(.*)$/s.exec(entry) ?? [];
    // A submodule that the user has not checked out is empty in the working tree too.
    if (own !== undefined && git(join(root, path), 'rev-parse', '--show-prefix')?.trim() === '')
      checkOutRevision({ root: join(root, path), commit: own }, join(folder, path));
  }
}

// Checks out an earlier revision of the user's repository into another folder. The user's files, index and branches stay as they are.
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { ProvisionPlan } from '../../domain/topology/provision.ts';
import { UsageError } from '../../util/errors.ts';
import {
  git,
  type GitOptions,
  type GitSetting,
  isRepositoryRoot,
  listTracked,
  readGitSettings,
  runGit,
} from './git.ts';

export interface Revision {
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

/** The repository or submodule from which a commit is checked out. */
interface Source {
  readonly commit: string;
  /** Its path in the revision, which is empty for the repository itself. */
  readonly path: string;
  /** The user's repository with its objects, filters and keys. A removed submodule may have none. */
  readonly gitFolder: string | undefined;
  /** Where the user has checked it out, if anywhere. */
  readonly root: string | undefined;
  /** The settings with which Git reaches its remote. */
  readonly access: readonly GitSetting[];
}

const ACCESS_PATTERN = String.raw`^(http|url|credential|protocol)\.|^core\.sshcommand$`;
/** These would write into the user's repository, or run its hooks. */
const CHECKOUT_SETTINGS: readonly GitSetting[] = [
  ['core.splitIndex', 'false'],
  ['index.sparse', 'false'],
  ['core.hooksPath', '/dev/null'],
];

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
 * @throws UsageError if a filter fails, or if the commit of a submodule cannot be fetched
 */
export function checkOutRevision({ root, commit }: Revision, folder: string): void {
  const source = { commit, path: '', root, gitFolder: gitFolderOf(root), access: accessOf(root) };
  createRepository(source, folder);
  checkOut(source, folder);
}

const gitFolderOf = (root: string): string | undefined =>
  git(root, 'rev-parse', '--absolute-git-dir')?.trim();

const accessOf = (root: string): GitSetting[] =>
  readGitSettings(root, ACCESS_PATTERN, '--local', '--includes');

/** The repository of a removed submodule still names its working tree, so Git gets another one. */
function askSource({ gitFolder }: Source, ...words: readonly string[]): string | undefined {
  return gitFolder && git(gitFolder, '--git-dir', '.', '--work-tree', '.', ...words)?.trim();
}

function pathInSource(source: Source, name: string): string | undefined {
  const path = askSource(source, 'rev-parse', '--git-path', name);
  return path && resolve(source.gitFolder ?? '', path);
}

function requireGit(
  source: Source,
  folder: string,
  words: readonly string[],
  options: GitOptions = {},
): void {
  const { error } = runGit(folder, words, { ...options, env: { GIT_TERMINAL_PROMPT: '0', ...options.env } });
  if (error === undefined) return;
  const what = source.path === '' ? 'the base' : `the base's submodule ${source.path}`;
  throw new UsageError(`cannot check out ${what} at ${source.commit.slice(0, 12)}: ${error}`, {
    hint: 'give Git what it needs for that commit, such as a key or access to the remote, or test without --base',
  });
}

function createRepository(source: Source, folder: string): void {
  const format = source.commit.length === 64 ? 'sha256' : 'sha1';
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  requireGit(source, folder, ['init', '--quiet', '--template=', `--object-format=${format}`]);
  // Git LFS and the relative addresses of submodules need the remote.
  const url = askSource(source, 'config', 'remote.origin.url');
  if (url)
    writeSetting(folder, ['remote.origin.url', url.startsWith('.') ? resolve(source.root ?? '', url) : url]);
}

function writeSetting(folder: string, [name, value]: GitSetting): void {
  git(folder, 'config', '--', name, value);
}

/** Git runs in the user's repository, which has the filters and their keys, but with the folder and the index of the copy. */
function checkOut(source: Source, folder: string): void {
  const own = join(folder, '.git');
  const { commit, gitFolder = own } = source;
  const objects = pathInSource(source, 'objects');
  if (objects) writeFileSync(join(own, 'objects/info/alternates'), `${objects}\n`);
  writeFileSync(join(own, 'HEAD'), `${commit}\n`);
  requireGit(source, folder, ['read-tree', '--reset', '-u', '--no-recurse-submodules', commit], {
    settings: [...CHECKOUT_SETTINGS, ...requiredFilters(source), ...(source.gitFolder ? [] : source.access)],
    env: {
      GIT_DIR: gitFolder,
      GIT_WORK_TREE: folder,
      GIT_INDEX_FILE: join(own, 'index'),
      GIT_ALTERNATE_OBJECT_DIRECTORIES: JSON.stringify(join(own, 'objects')),
      GIT_LFS_SKIP_SMUDGE: '0',
    },
  });
  for (const [path, { kind, id }] of listTracked(folder)) {
    // A sparse checkout has no folder for a submodule that it leaves out.
    if (kind === 'submodule' && existsSync(join(folder, path))) checkOutSubmodule(source, folder, path, id);
  }
}

/** Unless a filter is required, Git writes the stored content when the filter fails. */
function requiredFilters(source: Source): readonly GitSetting[] {
  const pattern = String.raw`^filter\..*\.(smudge|process)$`;
  const names = askSource(source, 'config', '--name-only', '--get-regexp', pattern)?.split('\n') ?? [];
  return names.map((name) => [name.replace(/\w+$/, 'required'), 'true']);
}

function checkOutSubmodule(parent: Source, parentFolder: string, path: string, commit: string): void {
  const name = submodulesOf(parentFolder).find((one) => one.path === path)?.name;
  const now = parent.root === undefined ? undefined : presentPlaceOf(parent.root, name, path);
  // A submodule that the user has not checked out is empty in both revisions.
  if (now !== undefined && !isRepositoryRoot(now)) return;
  // Git keeps the repository of a removed submodule.
  const kept = name === undefined ? undefined : pathInSource(parent, `modules/${name}`);
  const keptIfPresent = kept !== undefined && existsSync(kept) ? kept : undefined;
  // Git sends a header twice if both repositories have it.
  const access = new Map([...parent.access, ...(now ? accessOf(now) : [])].map((one) => [one.join(), one]));
  const source: Source = {
    commit,
    path: join(parent.path, path),
    root: now,
    gitFolder: now === undefined ? keptIfPresent : gitFolderOf(now),
    access: [...access.values()],
  };
  const folder = join(parentFolder, path);
  createRepository(source, folder);
  if (askSource(source, 'cat-file', '-e', `${commit}^{tree}`) === undefined) {
    requireGit(source, parentFolder, ['--literal-pathspecs', 'submodule', '--quiet', 'init', '--', path]);
    fetchCommit(source, folder, git(parentFolder, 'config', `submodule.${name}.url`)?.trim() ?? '');
  }
  checkOut(source, folder);
}

/**
 * Fetches into the copy, because a shallow clone lacks the commits to which the base's submodules point.
 * @param named the address in the base's .gitmodules, which differs from the user's if the commit moves to another remote
 */
function fetchCommit(source: Source, folder: string, named: string): void {
  const fetch = ['fetch', '--quiet', '--no-tags', '--depth', '1', 'origin', source.commit];
  const options = { settings: source.access, env: { GIT_TERMINAL_PROMPT: '0' } };
  if (source.gitFolder && runGit(folder, fetch, options).error === undefined) return;
  writeSetting(folder, ['remote.origin.url', named]);
  // As for `git submodule`, an address from a commit may use only the safe protocols.
  requireGit(source, folder, fetch, { ...options, env: { GIT_PROTOCOL_FROM_USER: '0' } });
}

function submodulesOf(root: string): readonly { readonly name: string; readonly path: string }[] {
  return readGitSettings(root, String.raw`^submodule\..*\.path$`, '--file', '.gitmodules').map(
    ([key, path]) => ({
      name: key.slice('submodule.'.length, -'.path'.length),
      path,
    }),
  );
}

/** Returns the folder of a submodule in the working tree, where it may have moved. A removed submodule has none. */
function presentPlaceOf(root: string, name: string | undefined, formerPath: string): string | undefined {
  const path = submodulesOf(root).find((one) => one.name === name)?.path ?? formerPath;
  return listTracked(root).get(path)?.kind === 'submodule' ? join(root, path) : undefined;
}

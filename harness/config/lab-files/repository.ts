// Lists the files of the user's repository that a lab gets.
import { existsSync, lstatSync, mkdtempSync, readdirSync, readlinkSync, realpathSync, rmSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { basename, dirname, isAbsolute, join, relative, resolve } from 'node:path';
import type { ProvisionPlan } from '../../domain/topology/provision.ts';
import { EnvironmentError, UsageError } from '../../util/errors.ts';
import { git } from './git.ts';

export interface RepositoryFile {
  /** The absolute path on this machine. */
  readonly path: string;
  /** The path in the copy, or "~/…" for a file from outside the repository, which goes to root's home folder. */
  readonly name: string;
}

type CommandsInFolder = Pick<ProvisionPlan, 'folder' | 'commands'>;

/** holdfast's own files and output change between runs, and no installer needs them. */
const IGNORED_PATH_PATTERN =
  /(^|\/)(\.git|\.vagrant|node_modules)(\/|$)|^((holdfast-)?reports(\/|$)|holdfast(-baseline)?\.yaml$|\.holdfast-downloads\/)/;
const RUN_ID_PATTERN = /^\d{8}-\d{6}-[\da-f]{4}$/;
/** A link to such a path means the file of the machine on which it is used, as in a virtual environment of Python. */
const SYSTEM_PATH_PATTERN = /^\/(usr|s?bin|lib\w*|etc|dev|proc|run)\//;

export const isInside = (folder: string, path: string): boolean =>
  !/^\.\.(\/|$)/.test(relative(folder, path));

/** Git also applies the files .gitignore of a folder that is in no repository, or that an enclosing repository ignores as a whole. */
function namesKeptByGit(folder: string): readonly string[] | undefined {
  const listing = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  const inRepository = git(folder, ...listing);
  if (inRepository) return inRepository.split('\0').filter(Boolean);
  const empty = mkdtempSync(join(tmpdir(), 'holdfast-git-'));
  try {
    git(empty, 'init', '--quiet', '--bare', '--template=');
    return git(folder, '--git-dir', empty, '--work-tree', '.', ...listing)
      ?.split('\0')
      .filter(Boolean);
  } finally {
    rmSync(empty, { recursive: true, force: true });
  }
}

/**
 * Ignored files stay out, because that is where keys and passwords are kept.
 * @throws EnvironmentError if that needs Git, which is missing
 */
export function listRepository(folder: string): readonly RepositoryFile[] {
  return withoutRunFolders([...new Set(keptPaths(folder, folder))])
    .sort()
    .map((path) => ({ path, name: relative(folder, path) }));
}

/** With --reports, a run writes into any folder while its lab is built. The link `latest` marks that folder. */
function withoutRunFolders(paths: readonly string[]): string[] {
  const isLinkToRun = (path: string): boolean =>
    basename(path) === 'latest' &&
    lstatSync(path).isSymbolicLink() &&
    RUN_ID_PATTERN.test(readlinkSync(path));
  const folders = paths.filter(isLinkToRun).map((path) => dirname(path));
  return paths.filter((path) =>
    folders.every((folder) => {
      const [name = ''] = relative(folder, path).split('/');
      return name !== 'latest' && !RUN_ID_PATTERN.test(name);
    }),
  );
}

function keptPaths(folder: string, root: string): readonly string[] {
  const names = namesKeptByGit(folder);
  if (!names) {
    const all = filesBelow(folder, root);
    if (all.every((path) => basename(path) !== '.gitignore')) return all;
    throw new EnvironmentError(`cannot tell what Git ignores in ${folder}`, { hint: 'install git' });
  }
  return names.flatMap((name) => {
    const path = resolve(folder, name);
    // Git lists a submodule as one folder, and still lists a file that was deleted.
    if (!lstatSync(path, { throwIfNoEntry: false })?.isDirectory()) return filesBelow(path, root);
    return path === folder || IGNORED_PATH_PATTERN.test(relative(root, path)) ? [] : keptPaths(path, root);
  });
}

function filesBelow(path: string, root: string): readonly string[] {
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (!found || IGNORED_PATH_PATTERN.test(relative(root, path))) return [];
  if (found.isDirectory()) return readdirSync(path).flatMap((name) => filesBelow(join(path, name), root));
  return found.isFile() || found.isSymbolicLink() ? [path] : [];
}

/**
 * A link is followed, because the user has asked for what it leads to.
 * @throws UsageError if the path does not exist
 */
export function listNamedPath(folder: string, named: string): readonly RepositoryFile[] {
  const written = resolve(folder, named.replace(/^~(?=\/)/, homedir()));
  const root = existsSync(written) ? realpathSync(written) : written;
  const paths = existsSync(root) ? filesBelow(root, root) : [];
  if (paths.length === 0)
    throw new UsageError(
      `found no file ${named}; expected a file, a folder, or the name of a variable in capitals`,
    );
  const below = (base: string): string | undefined =>
    isInside(base, written) ? relative(base, written) : undefined;
  const name = below(folder) ?? join('~', below(homedir()) ?? basename(written));
  return paths.map((path) => ({ path, name: join(name, relative(root, path)) }));
}

/** Lists the files that the commands name under `with`. */
export function listNamedPaths({ folder, commands }: CommandsInFolder): readonly RepositoryFile[] {
  return commands.flatMap(({ paths }) => paths.flatMap((path) => listNamedPath(folder, path)));
}

const covers = (files: readonly RepositoryFile[], name: string): boolean =>
  name === '' || files.some((file) => file.name === name || file.name.startsWith(`${name}/`));

/** @throws UsageError for a link whose target the lab would lack */
export function filesOfProvision(plan: CommandsInFolder): readonly RepositoryFile[] {
  const named = listNamedPaths(plan);
  const own = listRepository(plan.folder).filter(({ name }) => !covers(named, name));
  const all = [...own, ...named];
  const files = [...own.flatMap((file) => withTargetOfLink(file, plan.folder, all)), ...named];
  return [...new Map(files.map((file) => [file.name, file])).values()];
}

/** A link that would dangle in the copy becomes what it leads to, if Git keeps that in the same repository. */
function withTargetOfLink(
  file: RepositoryFile,
  folder: string,
  copied: readonly RepositoryFile[],
  followed: readonly string[] = [],
): readonly RepositoryFile[] {
  if (!lstatSync(file.path).isSymbolicLink() || !existsSync(file.path)) return [file];
  const written = readlinkSync(file.path);
  const target = realpathSync(file.path);
  const inCopy = relative(folder, resolve(dirname(file.path), written));
  const arrives =
    !isAbsolute(written) &&
    followed.length === 0 &&
    isInside(folder, join(folder, inCopy)) &&
    covers(copied, relative(realpathSync(folder), target));
  if (arrives) return [file];
  const root = git(folder, 'rev-parse', '--show-toplevel')?.trim() ?? realpathSync(folder);
  if (!isInside(root, target) && SYSTEM_PATH_PATTERN.test(written)) return [file];
  const kept =
    isInside(root, target) && !followed.includes(target)
      ? listRepository(root).filter(({ path }) => isInside(target, path))
      : [];
  if (kept.length === 0)
    throw new UsageError(
      `found the link ${file.name} to ${written}, which is ${isInside(root, target) ? 'ignored by Git' : 'outside the repository'}; ` +
        `to give the lab what it leads to, add with: [${file.name}] to a command`,
    );
  return kept.flatMap(({ path }) =>
    withTargetOfLink({ path, name: join(file.name, relative(target, path)) }, folder, copied, [
      ...followed,
      target,
    ]),
  );
}

/** Returns the files and folders that a command names and that exist here, but which the lab does not get because Git ignores them. */
export function ignoredPathsIn(
  run: string,
  folder: string,
  copied: readonly RepositoryFile[],
): readonly string[] {
  const [, start = '.', rest = run] = /^\s*cd ([\w./-]+) +&&(.*)/s.exec(run) ?? [];
  const words = rest.split(/[\s=@'",;]+/).filter((word) => /^[\w.][\w./-]*$/.test(word));
  // An inventory needs the variables beside it, so the whole folder counts if the lab gets nothing of it.
  const widen = (name: string): string =>
    dirname(name) === '.' || covers(copied, dirname(name)) || dirname(dirname(name)) === '.'
      ? name
      : dirname(name);
  const names = words
    .map((word) => relative(folder, resolve(folder, start, word)))
    .filter((name) => existsSync(join(folder, name)))
    .map(widen);
  return [...new Set(names)].filter(
    (name) =>
      isInside(folder, join(folder, name)) &&
      filesBelow(join(folder, name), folder).length > 0 &&
      !covers(copied, name),
  );
}

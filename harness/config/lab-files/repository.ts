// Lists the files of the user's repository that a lab gets, and reads the key `provision`.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { lstatSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, join, relative, resolve } from 'node:path';
import type { ProvisionCommand, ProvisionPlan } from '../../domain/topology/provision.ts';
import type { TopologyProblem } from '../../domain/topology/rules.ts';
import type { Topology } from '../../domain/topology/topology.ts';
import { parseDurationMs } from '../../util/duration.ts';
import { UsageError } from '../../util/errors.ts';
import { selectHosts } from './read.ts';

export type WrittenCommand =
  | string
  | {
      readonly run: string;
      readonly hosts?: string;
      readonly with?: readonly string[];
      readonly timeout?: string;
    };

export interface RepositoryFile {
  /** The absolute path on this machine. */
  readonly path: string;
  /** The path in the copy, or "~/…" for a file from outside the repository, which goes to root's home folder. */
  readonly name: string;
}

const VARIABLE_NAME_PATTERN = /^[A-Z_][A-Z\d_]*$/;
/** holdfast's own files and output change between runs, and no installer needs them. */
const IGNORED_PATH_PATTERN =
  /(^|\/)(\.git|\.vagrant|node_modules)(\/|$)|^((holdfast-)?reports(\/|$)|holdfast(-baseline)?\.yaml$)/;
const MAX_COPY_MIB = 2048;

/** In a Git repository, ignored files stay out, because that is where keys and passwords are kept. */
export function listRepository(folder: string): readonly RepositoryFile[] {
  const listing = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  const git = spawnSync('git', ['-c', 'safe.directory=*', '-c', 'core.fsmonitor=false', ...listing], {
    cwd: folder,
    encoding: 'utf8',
    maxBuffer: 2 ** 28,
  });
  const tracked = git.status === 0 ? git.stdout.split('\0').filter(Boolean) : [];
  // A folder that an enclosing repository ignores as a whole lists nothing.
  const paths = (tracked.length > 0 ? tracked : ['.']).flatMap((name) =>
    filesBelow(join(folder, name), folder),
  );
  return [...new Set(paths)].sort().map((path) => ({ path, name: relative(folder, path) }));
}

/** Git lists a submodule as one folder, and still lists a file that was deleted. */
function filesBelow(path: string, root: string): readonly string[] {
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (!found || IGNORED_PATH_PATTERN.test(relative(root, path))) return [];
  if (found.isDirectory()) return readdirSync(path).flatMap((name) => filesBelow(join(path, name), root));
  return found.isFile() || found.isSymbolicLink() ? [path] : [];
}

/** @throws UsageError if the path does not exist */
function listNamedPath(folder: string, named: string): readonly RepositoryFile[] {
  const root = resolve(folder, named.replace(/^~(?=\/)/, homedir()));
  const paths = filesBelow(root, root);
  if (paths.length === 0)
    throw new UsageError(
      `found no file ${named}; expected a file, a folder, or the name of a variable in capitals`,
    );
  const inside = (base: string): string | undefined =>
    relative(base, root).startsWith('..') ? undefined : relative(base, root);
  const name = inside(folder) ?? join('~', inside(homedir()) ?? basename(root));
  return paths.map((path) => ({ path, name: join(name, relative(root, path)) }));
}

/** Lists the files that the commands name under `with`. */
export function listNamedPaths({
  folder,
  commands,
}: Omit<ProvisionPlan, 'digest'>): readonly RepositoryFile[] {
  return commands.flatMap(({ paths }) => paths.flatMap((path) => listNamedPath(folder, path)));
}

export function filesOfProvision(plan: Omit<ProvisionPlan, 'digest'>): readonly RepositoryFile[] {
  const files = [...listRepository(plan.folder), ...listNamedPaths(plan)];
  return [...new Map(files.map((file) => [file.name, file])).values()];
}

function digestOf(files: readonly RepositoryFile[], topologyText: string): string {
  const hash = createHash('sha256').update(topologyText);
  let bytes = 0;
  for (const { path, name } of files) {
    const status = lstatSync(path);
    bytes += status.size;
    if (bytes > MAX_COPY_MIB * 2 ** 20)
      throw new UsageError(
        `found more than ${MAX_COPY_MIB} MiB beside this file; list what the commands do not need in .gitignore`,
      );
    hash.update(`\0${name} ${status.mode & 0o100}\0`);
    hash.update(status.isSymbolicLink() ? readlinkSync(path) : readFileSync(path));
  }
  return hash.digest('hex').slice(0, 16);
}

/** Adds a UsageError to the problems, in place of a result. */
function attempt<T>(
  problems: TopologyProblem[],
  path: TopologyProblem['path'],
  read: () => readonly T[],
): readonly T[] {
  try {
    return read();
  } catch (thrown) {
    if (!(thrown instanceof UsageError)) throw thrown;
    problems.push({ path, text: thrown.message });
    return [];
  }
}

/** The path of each problem begins with the index of its command. */
export function readCommands(
  topology: Pick<Topology, 'hosts'>,
  written: readonly WrittenCommand[],
  folder: string,
): { readonly commands: readonly ProvisionCommand[]; readonly problems: readonly TopologyProblem[] } {
  const problems: TopologyProblem[] = [];
  const commands = written.map((one, index): ProvisionCommand => {
    const { run, hosts, with: named = [], timeout = '' } = typeof one === 'string' ? { run: one } : one;
    const paths = named.filter((name) => !VARIABLE_NAME_PATTERN.test(name));
    for (const path of paths) attempt(problems, [index, 'with'], () => listNamedPath(folder, path));
    const selected = hosts
      ?.split(',')
      .flatMap((name) => attempt(problems, [index, 'hosts'], () => selectHosts(topology, name.trim()).hosts));
    const timeoutMs = parseDurationMs(timeout);
    return {
      run,
      variables: named.filter((name) => !paths.includes(name)),
      paths,
      ...(selected && { hosts: [...new Set(selected.map(({ name }) => name))] }),
      ...(timeoutMs && { timeoutMs }),
    };
  });
  return { commands, problems };
}

/** Runs none of the commands. */
export function readProvision(
  topology: Topology,
  written: readonly WrittenCommand[],
  { folder, text }: { readonly folder: string; readonly text: string },
): { readonly provision?: ProvisionPlan; readonly problems: readonly TopologyProblem[] } {
  const { commands, problems: found } = readCommands(topology, written, folder);
  const problems: TopologyProblem[] = found.map((one) => ({ ...one, path: ['provision', ...one.path] }));
  if (problems.length > 0) return { problems };
  const [digest] = attempt(problems, ['provision'], () => [
    digestOf(filesOfProvision({ folder, commands }), text),
  ]);
  return { ...(digest !== undefined && { provision: { folder, commands, digest } }), problems };
}

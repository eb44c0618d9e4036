// Reads the user's commands, such as those of the key `provision`. It runs none of them.
import { createHash, type Hash } from 'node:crypto';
import { closeSync, constants, lstatSync, openSync, readlinkSync, readSync } from 'node:fs';
import type { ProvisionCommand, ProvisionPlan } from '../../domain/topology/provision.ts';
import type { TopologyProblem } from '../../domain/topology/rules.ts';
import type { Topology } from '../../domain/topology/topology.ts';
import { parseDurationMs } from '../../util/duration.ts';
import { UsageError } from '../../util/errors.ts';
import { selectHosts } from './read.ts';
import {
  filesOfProvision,
  ignoredPathsIn,
  listNamedPath,
  listNamedPaths,
  type RepositoryFile,
} from './repository.ts';

export type WrittenCommand =
  | string
  | {
      readonly run: string;
      readonly hosts?: string;
      readonly with?: readonly string[];
      readonly timeout?: string;
    };

const MAX_COPY_MIB = 2048;
/** The lab's copy keeps the type of a file, and these of its permissions. */
const COPIED_MODE_BITS = constants.S_IFMT | 0o755;

/** Any other entry of `with` is a path. */
export const isVariableName = (name: string): boolean => /^[A-Z_][A-Z\d_]*$/.test(name);

/**
 * @param secret the files whose content is left out
 * @throws UsageError if the files are too large for a lab
 */
export function digestOfFiles(
  files: readonly RepositoryFile[],
  text = '',
  secret: readonly RepositoryFile[] = [],
): string {
  const hash = createHash('sha256').update(text);
  const secretNames = new Set(secret.map(({ name }) => name));
  const piece = Buffer.allocUnsafe(2 ** 20);
  let bytes = 0;
  for (const { path, name } of files) {
    const status = lstatSync(path);
    bytes += status.size;
    if (bytes > MAX_COPY_MIB * 2 ** 20)
      throw new UsageError(
        `found more than ${MAX_COPY_MIB} MiB beside this file; list what the commands do not need in .gitignore`,
      );
    hash.update(`\0${name} ${status.mode & COPIED_MODE_BITS}\0`);
    if (secretNames.has(name)) continue;
    if (status.isSymbolicLink()) hash.update(readlinkSync(path));
    else hashFile(hash, path, piece);
  }
  return hash.digest('hex').slice(0, 16);
}

function hashFile(hash: Hash, path: string, piece: Buffer): void {
  const file = openSync(path, 'r');
  try {
    for (let size = readSync(file, piece); size > 0; size = readSync(file, piece))
      hash.update(piece.subarray(0, size));
  } finally {
    closeSync(file);
  }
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
    const paths = named.filter((name) => !isVariableName(name));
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

export function readProvision(
  topology: Pick<Topology, 'hosts'>,
  written: readonly WrittenCommand[],
  { folder, name, text }: { readonly folder: string; readonly name: string; readonly text: string },
): { readonly provision?: ProvisionPlan; readonly problems: readonly TopologyProblem[] } {
  const { commands, problems: found } = readCommands(topology, written, folder);
  const problems: TopologyProblem[] = found.map((one) => ({ ...one, path: ['provision', ...one.path] }));
  if (problems.length > 0) return { problems };
  const [digest] = attempt(problems, ['provision'], () => [
    // Journals have this digest, and are published.
    digestOfFiles(filesOfProvision({ folder, commands }), text, listNamedPaths({ folder, commands })),
  ]);
  return { ...(digest !== undefined && { provision: { folder, file: name, commands, digest } }), problems };
}

/** Returns a warning for each file that a command names, but that the lab will not get. */
export function describeIgnoredPaths(plan: ProvisionPlan): readonly string[] {
  const copied = filesOfProvision(plan);
  return plan.commands.flatMap(({ run }, index) =>
    ignoredPathsIn(run, plan.folder, copied).map(
      (name) =>
        `provision[${index}] names ${name}, which the lab does not get because Git ignores it; add with: [${name}] to that command`,
    ),
  );
}

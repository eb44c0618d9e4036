// Finds the files in the folders that a topology lays over the roots of its hosts.
import { createHash } from 'node:crypto';
import { type Dirent, readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs';
import { dirname, isAbsolute, join, relative, resolve } from 'node:path';
import type { UserFile, UserFiles } from '../../domain/topology/user-files.ts';
import { asError, UsageError } from '../../util/errors.ts';
import { isFolder } from '../folders.ts';
import { stripTemplateExtension } from '../keepalived/keepalived-scripts.ts';
import { FILL_IN, WITHHELD_LINE } from '../open-values.ts';

/** A folder with one of these folders looks like the root of a host. */
const ROOT_FOLDER_PATTERN = /^(etc|usr|opt|var|srv|root|home|lib|lib64|bin|sbin|data|run|tmp|mnt|boot)$/;
/** The kernel has the first three folders. The others belong below /etc, and no program would read them at the top. */
const REFUSED_FOLDER_PATTERN =
  /^(proc|sys|dev|keepalived|haproxy|nginx|kubernetes|manifests|systemd|cni|.*\.d)$/;
/** These files in the top level of a folder describe it, and do not belong on a host. */
const NOTE_NAME_PATTERN = /^\.|^README|\.md$/i;
const MAX_FILES = 1_000;
const MAX_FILE_SIZE_MIB = 256;

export interface UserFileContent {
  readonly content: Buffer;
  /** The mode is 0o755 or 0o644, because Git stores only the executable bit. */
  readonly mode: number;
  /** The target, if the file is a symbolic link on the host. */
  readonly link?: string;
}

/**
 * Returns the files of a folder by their absolute paths on a host.
 * @param base the folder of the topology
 * @throws UsageError if the folder does not look like the root of a host, because a lab would then run holdfast's files unnoticed
 */
export function readRootFolder(folder: string, base: string): Readonly<Record<string, UserFile>> {
  const shown = relative(base, folder) || '.';
  if (!isFolder(folder))
    throw new UsageError(`found no folder ${shown}; paths are relative to this file. Render templates first`);
  const entries = listEntries(folder).filter(({ name }) => !NOTE_NAME_PATTERN.test(name));
  const isRoot = entries.some(({ name }) => ROOT_FOLDER_PATTERN.test(name));
  // Another folder with etc in it is the root of some other host.
  const isOwnFolder = (name: string): boolean =>
    isRoot && !REFUSED_FOLDER_PATTERN.test(name) && !isFolder(join(folder, name, 'etc'));
  const stray = entries.find(
    ({ name }) => !isFolder(join(folder, name)) || !(ROOT_FOLDER_PATTERN.test(name) || isOwnFolder(name)),
  );
  const paths = stray ? [] : entries.flatMap(({ name }) => listFiles(join(folder, name)));
  if (stray || paths.length === 0) {
    throw new UsageError(
      `found ${stray?.name ?? 'no file'} in ${shown}, expected the folders of a host's root, such as etc/keepalived/keepalived.conf`,
    );
  }
  if (paths.length > MAX_FILES) throw new UsageError(`found more than ${MAX_FILES} files in ${shown}`);
  const template = paths.find((path) => !paths.includes(stripTemplateExtension(path)));
  if (template !== undefined)
    throw new UsageError(`found the template ${relative(base, template)}, expected the file that it renders`);
  return Object.fromEntries(
    paths.map((path) => [`/${relative(folder, path)}`, describeUserFile(path, base, folder)]),
  );
}

function listEntries(folder: string): readonly Dirent[] {
  try {
    return readdirSync(folder, { withFileTypes: true }).sort((one, other) =>
      one.name < other.name ? -1 : 1,
    );
  } catch (thrown) {
    throw new UsageError(`cannot read the folder ${folder}: ${asError(thrown).message}`);
  }
}

function listFiles(folder: string): readonly string[] {
  return listEntries(folder).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.name === '.git' || entry.name === '.DS_Store') return [];
    if (entry.isDirectory()) return listFiles(path);
    return entry.isFile() || entry.isSymbolicLink() ? [path] : [];
  });
}

/** @param root the folder that stands for the root of a host. Without it, links are followed. */
export function describeUserFile(path: string, base: string, root?: string): UserFile {
  const source = relative(base, path);
  const link = root === undefined ? undefined : linkOnHost(path, root);
  const read = readContent(path, source, link);
  requireFilledIn(source, read);
  return { source, digest: digestOf(read), ...(link !== undefined && { link }) };
}

/** A file without one of its lines would describe another design. */
function requireFilledIn(source: string, { content }: UserFileContent): void {
  const offset = content.indexOf(WITHHELD_LINE);
  if (offset < 0) return;
  const line = content.subarray(0, offset).toString().split('\n').length;
  throw new UsageError(
    `${source}:${line}: found ${FILL_IN}, expected the line of your cluster without its secrets`,
  );
}

/** A relative link that leaves the root leads to another file of the repository, so the host gets a copy of that file. */
function linkOnHost(path: string, root: string): string | undefined {
  try {
    const target = readlinkSync(path);
    const leavesRoot = relative(root, resolve(dirname(path), target)).startsWith('..');
    return isAbsolute(target) || !leavesRoot ? target : undefined;
  } catch {
    return undefined;
  }
}

/** @throws UsageError if the file has changed since the topology was read, so that a lab never mixes two states of the files */
export function readUserFileContent(
  { folder }: Pick<UserFiles, 'folder'>,
  { source, digest, link }: UserFile,
): UserFileContent {
  const read = readContent(resolve(folder, source), source, link);
  if (digestOf(read) === digest) return read;
  throw new UsageError(`${source} has changed since holdfast read it for this lab`, {
    hint: 'build a new lab: holdfast down, then run the command again',
  });
}

function readContent(path: string, source: string, link: string | undefined): UserFileContent {
  if (link !== undefined) return { content: Buffer.alloc(0), mode: 0o777, link };
  try {
    const file = statSync(path);
    if (!file.isFile()) throw new Error('it is not a regular file');
    if (file.size > MAX_FILE_SIZE_MIB * 2 ** 20) throw new Error(`it has more than ${MAX_FILE_SIZE_MIB} MiB`);
    return { content: readFileSync(path), mode: file.mode & 0o100 ? 0o755 : 0o644 };
  } catch (thrown) {
    const isMissing = (thrown as NodeJS.ErrnoException).code === 'ENOENT';
    throw new UsageError(
      `cannot read ${source}: ${isMissing ? 'it does not exist' : asError(thrown).message}`,
    );
  }
}

function digestOf({ content, mode, link = '' }: UserFileContent): string {
  return createHash('sha256').update(`${mode} ${link}\n`).update(content).digest('hex').slice(0, 16);
}

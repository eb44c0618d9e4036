// Reads a bundle's folder: packages, images, manifests, and the checksum of each file.
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { join, posix, relative } from 'node:path';
import { asError, UsageError } from '../../../util/errors.ts';
import type { ProgressListener } from '../../../util/progress.ts';
import { nearestName } from '../../../util/suggest.ts';
import { type Bytes, drain, tapped } from '../../images/archive/byte-reader.ts';
import { unpacked } from '../../images/archive/decompress.ts';
import { type ImageArchive, readImageArchive } from '../../images/archive/image-archive.ts';
import { FOLDER_LIMITS } from '../../images/archive/limits.ts';
import { BundleRefusal, inside, printable } from '../../images/archive/refusal.ts';
import { tarEntries } from '../../images/archive/tar-walk.ts';
import { ARCHIVES, NETWORK, type PlannedArchive } from '../plan/bundle.ts';
import { imagesInManifest, MANIFEST_NAME } from './network-manifest.ts';
import { readRpm, type RpmPackage } from './rpm.ts';

/** The file in a bundle that holds the expected checksums of all other files. */
export const LOCK_FILE = 'bundle.lock.json';

export interface BundleFile {
  /** The file's path relative to the bundle's folder, with forward slashes. */
  readonly path: string;
  readonly sizeBytes: number;
  readonly sha256: string;
}

export interface FoundRpm {
  readonly where: string;
  readonly file: string;
  readonly rpm: RpmPackage;
}

export interface FoundImages {
  readonly where: string;
  readonly file: string;
  readonly archive: ImageArchive;
}

export interface FoundManifest {
  readonly where: string;
  /** All images that the manifest's objects use. */
  readonly images: readonly string[];
}

export interface BundleContents {
  readonly files: readonly BundleFile[];
  readonly rpms: readonly FoundRpm[];
  readonly images: readonly FoundImages[];
  readonly manifests: readonly FoundManifest[];
  /** The paths of files that the installation does not use. */
  readonly others: readonly string[];
}

export interface ReadBundleOptions {
  readonly folder: string;
  readonly progress: ProgressListener;
  readonly signal?: AbortSignal;
}

/** A mutable form of `BundleContents`, which is filled while the bundle is read. */
type Found = { readonly [Part in keyof BundleContents]: BundleContents[Part][number][] };

/** @throws InvalidArchiveError for the first file that is damaged, unsafe or has a wrong name */
export async function readBundle(options: ReadBundleOptions): Promise<BundleContents> {
  const paths = await pathsIn(options.folder);
  for (const path of paths) requireKnownName(path);
  const found: Found = { files: [], rpms: [], images: [], manifests: [], others: [] };
  for (const path of paths) found.files.push(await readFileOf(path, options, found));
  return found;
}

async function pathsIn(folder: string): Promise<readonly string[]> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true }).catch((thrown: unknown) => {
    throw new UsageError(`cannot read the bundle folder ${folder}`, {
      cause: asError(thrown),
      hint: 'see docs/seed-v1.4.5.md for the files of a bundle',
    });
  });
  const paths = entries
    .filter((entry) => !entry.isDirectory())
    .map((entry) => relative(folder, join(entry.parentPath, entry.name)).replaceAll('\\', '/'));
  const wanted = paths.filter((path) => path !== LOCK_FILE).sort();
  if (
    wanted.length > FOLDER_LIMITS.files ||
    wanted.some((path) => path.split('/').length > FOLDER_LIMITS.depth)
  ) {
    throw new UsageError(
      `${folder} is not a bundle folder: it has ${wanted.length} files, or folders more than ${FOLDER_LIMITS.depth} levels deep`,
      { hint: 'pass the directory that contains the archives' },
    );
  }
  return wanted;
}

const COMPRESSED = /\.(tar\.(gz|xz|zst|bz2)|tgz|zip)$/;

/** Rejects an archive with an unknown name. Such an archive would be ignored, and its name is probably misspelled. */
function requireKnownName(path: string): void {
  const name = posix.basename(path);
  const names = ARCHIVES.map(({ file }) => file);
  if (!COMPRESSED.test(name) || names.includes(path) || isOfNetwork(path)) return;
  const meant = nearestName(name, names) ?? names.join(' or ');
  throw new BundleRefusal({
    where: printable(path),
    found: 'a bundle has no archive with this name',
    expected: names.join(', ') + `, or images under ${NETWORK.folder}/`,
    todo: `if it is ${meant}, rename it (spelled as in the design document); otherwise move it out of the folder`,
  });
}

function isOfNetwork(path: string): boolean {
  return path.startsWith(`${NETWORK.folder}/`);
}

/** Parses and hashes one file in a single pass. */
async function readFileOf(path: string, options: ReadBundleOptions, found: Found): Promise<BundleFile> {
  const { folder, progress, signal } = options;
  const onDisk = join(folder, path);
  const size = await sizeOf(onDisk, path);
  const hash = createHash('sha256');
  let bytesRead = 0;
  const startedAtMs = performance.now();
  progress.started(path);
  const chunks = tapped(
    createReadStream(onDisk, { highWaterMark: 256 * 1024, ...(signal && { signal }) }),
    (chunk) => {
      hash.update(chunk);
      bytesRead += chunk.byteLength;
      progress.output(path, `${megabytes(bytesRead)} of ${megabytes(size)} MB`);
    },
  );
  try {
    const archive = ARCHIVES.find(({ file }) => file === path);
    if (archive) await readArchive(found, archive, chunks);
    else await readPart(found, path, path, chunks);
    await drain(chunks);
  } catch (thrown) {
    signal?.throwIfAborted();
    progress.failed(path, performance.now() - startedAtMs, asError(thrown));
    throw thrown;
  }
  progress.finished(path, performance.now() - startedAtMs);
  return { path, sizeBytes: bytesRead, sha256: hash.digest('hex') };
}

async function sizeOf(onDisk: string, path: string): Promise<number> {
  const status = await stat(onDisk).catch(() => undefined);
  if (status?.isFile()) return status.size;
  throw new BundleRefusal({
    where: printable(path),
    found: 'it is neither a file nor a link to one',
    expected: 'a regular file',
    todo: 'replace it with the file itself, or move it out of the folder',
  });
}

function megabytes(bytes: number): string {
  return (bytes / 1e6).toFixed(1);
}

async function readArchive(found: Found, { file, ending }: PlannedArchive, chunks: Bytes): Promise<void> {
  for await (const entry of tarEntries(unpacked(chunks, file), file)) {
    const where = inside(file, entry.name);
    if (entry.kind === 'link') {
      throw new BundleRefusal({
        where,
        found: 'it is a link',
        expected: `regular files that end in ${ending}`,
        todo: 'pack the archive again with the files themselves (tar --dereference)',
      });
    }
    if (entry.name.endsWith(ending)) await readPart(found, where, entry.name, entry.content);
    else found.others.push(where);
  }
}

async function readPart(found: Found, where: string, path: string, chunks: Bytes): Promise<void> {
  const file = posix.basename(path);
  if (file.endsWith('.rpm')) found.rpms.push({ where, file, rpm: await readRpm(chunks, where) });
  else if (file.endsWith('.tar') || COMPRESSED.test(file)) {
    found.images.push({ where, file, archive: await readImageArchive(chunks, where) });
  } else if (isOfNetwork(path) && MANIFEST_NAME.test(file)) {
    found.manifests.push({ where, images: await imagesInManifest(chunks, where) });
  } else found.others.push(where);
}

// Reads a bundle's folder: packages, images, manifests, and the checksum of each file.
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { join, posix, relative } from 'node:path';
import { asError, UsageError } from '../../../util/errors.ts';
import type { ProgressListener } from '../../../util/progress.ts';
import { nearestName } from '../../../util/suggest.ts';
import { type ByteStream, drainStream, tapChunks } from '../../images/archive/byte-reader.ts';
import { decompressIfGzip } from '../../images/archive/decompress.ts';
import { type ImageArchive, readImageArchive } from '../../images/archive/image-archive.ts';
import { BUNDLE_FOLDER_LIMITS } from '../../images/archive/limits.ts';
import {
  InvalidArchiveError,
  locationInArchive,
  sanitizeEntryName,
} from '../../images/archive/invalid-archive-error.ts';
import { tarEntries } from '../../images/archive/tar-walk.ts';
import { EXPECTED_ARCHIVES, EXPECTED_POD_NETWORK, type ExpectedArchive } from '../plan/bundle.ts';
import { imagesInManifest, MANIFEST_FILE_PATTERN } from './network-manifest.ts';
import { readRpm, type RpmPackage } from './rpm.ts';

/** The file in a bundle that holds the expected checksums of all other files. */
export const BUNDLE_LOCK_FILE = 'bundle.lock.json';

export interface BundleFile {
  /** The file's path relative to the bundle's folder, with forward slashes. */
  readonly path: string;
  readonly sizeBytes: number;
  readonly sha256: string;
}

export interface BundledRpm {
  readonly where: string;
  readonly file: string;
  readonly rpm: RpmPackage;
}

export interface BundledImageArchive {
  readonly where: string;
  readonly file: string;
  readonly archive: ImageArchive;
}

export interface BundledManifest {
  readonly where: string;
  /** All images that the manifest's objects use. */
  readonly images: readonly string[];
}

export interface BundleContents {
  readonly files: readonly BundleFile[];
  readonly rpms: readonly BundledRpm[];
  readonly images: readonly BundledImageArchive[];
  readonly manifests: readonly BundledManifest[];
  /** The paths of files that the installation does not use. */
  readonly others: readonly string[];
}

export interface ReadBundleOptions {
  readonly folder: string;
  readonly progress: ProgressListener;
  readonly signal?: AbortSignal;
}

/** A mutable form of `BundleContents`, which is filled while the bundle is read. */
type MutableBundleContents = { readonly [Part in keyof BundleContents]: BundleContents[Part][number][] };

/** @throws InvalidArchiveError for the first file that is damaged, unsafe or has a wrong name */
export async function readBundle(options: ReadBundleOptions): Promise<BundleContents> {
  const paths = await listBundlePaths(options.folder);
  for (const path of paths) requireKnownArchiveName(path);
  const found: MutableBundleContents = { files: [], rpms: [], images: [], manifests: [], others: [] };
  for (const path of paths) found.files.push(await parseAndHashFile(path, options, found));
  return found;
}

async function listBundlePaths(folder: string): Promise<readonly string[]> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true }).catch((thrown: unknown) => {
    throw new UsageError(`cannot read the bundle folder ${folder}`, {
      cause: asError(thrown),
      hint: 'see docs/seed-v1.4.5.md for the files of a bundle',
    });
  });
  const paths = entries
    .filter((entry) => !entry.isDirectory())
    .map((entry) => relative(folder, join(entry.parentPath, entry.name)).replaceAll('\\', '/'));
  const wanted = paths.filter((path) => path !== BUNDLE_LOCK_FILE).sort();
  if (
    wanted.length > BUNDLE_FOLDER_LIMITS.files ||
    wanted.some((path) => path.split('/').length > BUNDLE_FOLDER_LIMITS.depth)
  ) {
    throw new UsageError(
      `${folder} is not a bundle folder: it has ${wanted.length} files, or folders more than ${BUNDLE_FOLDER_LIMITS.depth} levels deep`,
      { hint: 'pass the directory that contains the archives' },
    );
  }
  return wanted;
}

const COMPRESSED_FILE_NAME = /\.(tar\.(gz|xz|zst|bz2)|tgz|zip)$/;

/** Rejects an archive with an unknown name. Such an archive would be ignored, and its name is probably misspelled. */
function requireKnownArchiveName(path: string): void {
  const name = posix.basename(path);
  const names = EXPECTED_ARCHIVES.map(({ file }) => file);
  if (!COMPRESSED_FILE_NAME.test(name) || names.includes(path) || isPodNetworkFile(path)) return;
  const meant = nearestName(name, names) ?? names.join(' or ');
  throw new InvalidArchiveError({
    where: sanitizeEntryName(path),
    found: 'a bundle has no archive with this name',
    expected: names.join(', ') + `, or images under ${EXPECTED_POD_NETWORK.folder}/`,
    todo: `if it is ${meant}, rename it (spelled as in the design document); otherwise move it out of the folder`,
  });
}

function isPodNetworkFile(path: string): boolean {
  return path.startsWith(`${EXPECTED_POD_NETWORK.folder}/`);
}

/** Parses and hashes one file in a single pass. */
async function parseAndHashFile(
  path: string,
  options: ReadBundleOptions,
  found: MutableBundleContents,
): Promise<BundleFile> {
  const { folder, progress, signal } = options;
  const onDisk = join(folder, path);
  const size = await regularFileSize(onDisk, path);
  const hash = createHash('sha256');
  let bytesRead = 0;
  const startedAtMs = performance.now();
  progress.started(path);
  const chunks = tapChunks(
    createReadStream(onDisk, { highWaterMark: 256 * 1024, ...(signal && { signal }) }),
    (chunk) => {
      hash.update(chunk);
      bytesRead += chunk.byteLength;
      progress.output(path, `${formatMegabytes(bytesRead)} of ${formatMegabytes(size)} MB`);
    },
  );
  try {
    const archive = EXPECTED_ARCHIVES.find(({ file }) => file === path);
    if (archive) await readArchive(found, archive, chunks);
    else await addFileToContents(found, path, path, chunks);
    await drainStream(chunks);
  } catch (thrown) {
    signal?.throwIfAborted();
    progress.failed(path, performance.now() - startedAtMs, asError(thrown));
    throw thrown;
  }
  progress.finished(path, performance.now() - startedAtMs);
  return { path, sizeBytes: bytesRead, sha256: hash.digest('hex') };
}

async function regularFileSize(onDisk: string, path: string): Promise<number> {
  const status = await stat(onDisk).catch(() => undefined);
  if (status?.isFile()) return status.size;
  throw new InvalidArchiveError({
    where: sanitizeEntryName(path),
    found: 'it is neither a file nor a link to one',
    expected: 'a regular file',
    todo: 'replace it with the file itself, or move it out of the folder',
  });
}

function formatMegabytes(bytes: number): string {
  return (bytes / 1e6).toFixed(1);
}

async function readArchive(
  found: MutableBundleContents,
  { file, ending }: ExpectedArchive,
  chunks: ByteStream,
): Promise<void> {
  for await (const entry of tarEntries(decompressIfGzip(chunks, file), file)) {
    const where = locationInArchive(file, entry.name);
    if (entry.kind === 'link') {
      throw new InvalidArchiveError({
        where,
        found: 'it is a link',
        expected: `regular files that end in ${ending}`,
        todo: 'pack the archive again with the files themselves (tar --dereference)',
      });
    }
    if (entry.name.endsWith(ending)) await addFileToContents(found, where, entry.name, entry.content);
    else found.others.push(where);
  }
}

async function addFileToContents(
  found: MutableBundleContents,
  where: string,
  path: string,
  chunks: ByteStream,
): Promise<void> {
  const file = posix.basename(path);
  if (file.endsWith('.rpm')) found.rpms.push({ where, file, rpm: await readRpm(chunks, where) });
  else if (file.endsWith('.tar') || COMPRESSED_FILE_NAME.test(file)) {
    found.images.push({ where, file, archive: await readImageArchive(chunks, where) });
  } else if (isPodNetworkFile(path) && MANIFEST_FILE_PATTERN.test(file)) {
    found.manifests.push({ where, images: await imagesInManifest(chunks, where) });
  } else found.others.push(where);
}

// Finds the files that the plan needs in the bundle folder. `holdfast bundle verify` checks their content.
import { createHash } from 'node:crypto';
import { readdir, readFile, stat } from 'node:fs/promises';
import { join, sep } from 'node:path';
import { asError, UsageError } from '../../../util/errors.ts';
import type { V145InstallPlan } from '../plan/plan.ts';

export interface BundleFolder {
  readonly path: string;
  /** The sorted paths of all files, relative to the bundle's folder. */
  readonly files: readonly string[];
  /** The content of the files that holdfast adds to the bundle in memory, keyed by path. */
  readonly added?: ReadonlyMap<string, Buffer>;
}

/** @throws UsageError if the folder cannot be read */
export async function openBundle(path: string): Promise<BundleFolder> {
  try {
    const entries = await readdir(path, { recursive: true, withFileTypes: true });
    const files = entries
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name).slice(join(path, sep).length));
    return { path, files: files.toSorted() };
  } catch (thrown) {
    throw new UsageError(`cannot read the bundle ${path}: ${asError(thrown).message}`, {
      cause: thrown,
      hint: 'pass the directory with the files listed in docs/seed-v1.4.5.md',
    });
  }
}

/** @param pattern a path in the bundle; * matches any part of a file name */
export function matchingBundleFiles({ files }: BundleFolder, pattern: string): readonly string[] {
  const parts = pattern.split('*').map((part) => part.replaceAll(/[.+?^${}()|[\]\\]/g, '\\$&'));
  const expression = new RegExp(`^${parts.join('[^/]*')}$`);
  return files.filter((file) => expression.test(file));
}

export async function readBundleFile({ path, added }: BundleFolder, file: string): Promise<Buffer> {
  return added?.get(file) ?? readFile(join(path, file));
}

/**
 * Returns the bundle with additional image archives.
 * @param images the archives, keyed by the name of their image
 */
export function withAddedImages(bundle: BundleFolder, images: ReadonlyMap<string, Buffer>): BundleFolder {
  // For example, the image "holdfast/logapi:v1" becomes the file "logapi/v1.tar".
  const added = new Map(
    [...images].map(([name, archive]) => [`${name.replace(/^.*\//, '').replace(':', '/')}.tar`, archive]),
  );
  return { ...bundle, files: [...bundle.files, ...added.keys()], added };
}

/**
 * Returns a hash that changes when the bundle's files change. Files on disk can be gigabytes, so only their size and modification time are
 * hashed.
 */
export async function bundleFingerprint({ path, files, added }: BundleFolder): Promise<string> {
  const hash = createHash('sha256');
  for (const file of files) {
    hash.update(`${file}\n`);
    const content = added?.get(file);
    if (content) {
      hash.update(content);
      continue;
    }
    const { size, mtimeMs } = await stat(join(path, file));
    hash.update(`${size} ${mtimeMs}\n`);
  }
  return hash.digest('hex');
}

/** @throws UsageError that lists all missing files */
export function requireBundleFiles(bundle: BundleFolder, plan: V145InstallPlan): void {
  const wanted = plan.rows.flatMap(({ hosts }) => hosts.flatMap(({ actions }) => actions));
  const missing = wanted.flatMap((action) =>
    action.kind === 'bring' && !action.optional && matchingBundleFiles(bundle, action.files).length === 0
      ? action.files
      : [],
  );
  if (missing.length === 0) return;
  throw new UsageError(`files missing in the bundle ${bundle.path}: ${[...new Set(missing)].join(', ')}`, {
    hint: 'see docs/seed-v1.4.5.md for the files of the bundle',
  });
}

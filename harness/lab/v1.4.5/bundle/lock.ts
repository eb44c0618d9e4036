// Reads and writes bundle.lock.json, which holds the checksums of a bundle that was verified earlier.
import { readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { asError, UsageError } from '../../../util/errors.ts';
import { V145_VERSION } from '../plan/names.ts';
import { type BundleFile, BUNDLE_LOCK_FILE } from './contents.ts';

const bundleLockSchema = z.strictObject({
  schemaVersion: z.literal(1),
  profile: z.string(),
  files: z.array(
    z.strictObject({
      path: z.string().min(1),
      sizeBytes: z.int().nonnegative(),
      sha256: z.string().regex(/^[0-9a-f]{64}$/, 'expected 64 hex digits'),
    }),
  ),
});

export type BundleLock = z.infer<typeof bundleLockSchema>;

/**
 * Returns undefined if the folder has no lock file.
 * @throws UsageError if the lock file is invalid
 */
export async function readBundleLock(folder: string): Promise<BundleLock | undefined> {
  const path = join(folder, BUNDLE_LOCK_FILE);
  try {
    return bundleLockSchema.parse(JSON.parse(await readFile(path, 'utf8')));
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    const [issue] = thrown instanceof z.ZodError ? thrown.issues : [];
    const found = issue ? `${issue.path.join('.')}: ${issue.message}` : asError(thrown).message;
    throw new UsageError(`invalid lock file ${path}: ${found}`, {
      cause: asError(thrown),
      hint: 'copy it again from the source of the bundle, or, if you trust the files, write a new one: holdfast bundle lock --replace',
    });
  }
}

/** Writes the lock file atomically, and returns its path. */
export async function writeBundleLock(folder: string, files: readonly BundleFile[]): Promise<string> {
  const lock: BundleLock = { schemaVersion: 1, profile: V145_VERSION, files: [...files] };
  const path = join(folder, BUNDLE_LOCK_FILE);
  await writeFile(`${path}.new`, `${JSON.stringify(lock, null, 2)}\n`);
  await rename(`${path}.new`, path);
  return path;
}

/** Returns one message for each file that is missing, changed or new, compared with the lock file. */
export function deviationsFromLock(files: readonly BundleFile[], lock: BundleLock): string[] {
  const now = new Map(files.map((file) => [file.path, file]));
  const then = new Set(lock.files.map(({ path }) => path));
  const changed = lock.files.flatMap(({ path, sizeBytes, sha256 }) => {
    const file = now.get(path);
    if (!file) return [`${path} is missing`];
    if (file.sha256 === sha256) return [];
    return [
      `${path} has changed: sha256 ${file.sha256} (${file.sizeBytes} bytes), expected ${sha256} (${sizeBytes} bytes)`,
    ];
  });
  return [...changed, ...files.filter(({ path }) => !then.has(path)).map(({ path }) => `${path} is new`)];
}

// A local store of verified downloads, named by their digests.
import { createHash, type Hash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { access, mkdir, open, rename, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { asError, EnvironmentError, UsageError } from '../../../util/errors.ts';
import type { ProgressListener } from '../../../util/progress.ts';
import { type FileDigest, storeNameOfDigest } from './digest.ts';
import type { ReleaseMirror, MirrorFile } from './mirror.ts';
import { withRetries } from './with-retries.ts';

/** The default number of retries after an interrupted download. */
export const DOWNLOAD_RETRIES = 5;
/** This limit is generous: the largest file of a release is smaller than 500 MB. */
const MAX_RELEASE_FILE_BYTES = 4 * 1024 ** 3;

export interface StoreDownloadOptions {
  readonly mirror: ReleaseMirror;
  readonly path: string;
  readonly digest: FileDigest;
  readonly progress: ProgressListener;
  readonly signal: AbortSignal;
  /** The number of retries after an interrupted download. */
  readonly retries?: number;
}

export class ArtefactStore {
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Returns the path that a file has in the store, whether or not the file exists. */
  pathOf(name: string): string {
    return join(this.#folder, name);
  }

  async has(name: string): Promise<boolean> {
    return access(this.pathOf(name)).then(
      () => true,
      () => false,
    );
  }

  /**
   * Downloads a file unless it is in the store. @returns its name in the store
   * @throws UsageError if the file is missing on the mirror or has a wrong checksum; EnvironmentError if the mirror fails
   */
  async obtain(options: StoreDownloadOptions): Promise<string> {
    const name = storeNameOfDigest(options.digest);
    if (await this.has(name)) return name;
    await mkdir(this.#folder, { recursive: true });
    const { mirror, path, progress, signal, retries = DOWNLOAD_RETRIES } = options;
    const startedAtMs = performance.now();
    progress.started(path);
    const retryOptions = { retries, signal, onFailure: (text: string) => progress.output(path, text) };
    try {
      await withRetries(mirror.where(path), retryOptions, () => this.#download(name, options));
    } catch (thrown) {
      signal.throwIfAborted();
      const error = asError(thrown);
      progress.failed(path, performance.now() - startedAtMs, error);
      throw error;
    }
    progress.finished(path, performance.now() - startedAtMs);
    return name;
  }

  /** Moves a local file into the store. */
  async adopt(file: string, digest: FileDigest): Promise<string> {
    const name = storeNameOfDigest(digest);
    await rename(file, this.pathOf(name));
    return name;
  }

  async #download(
    name: string,
    { mirror, path, digest, progress, signal }: StoreDownloadOptions,
  ): Promise<void> {
    const part = `${this.pathOf(name)}.part`;
    const downloadedBytes = await stat(part).then(
      ({ size }) => size,
      () => 0,
    );
    const file = await mirror.open(path, downloadedBytes, signal);
    if (!file) throw fileNotFoundError(mirror.where(path));
    const hash = createHash(digest.algorithm);
    if (file.startsAtByte > 0) await hashFile(part, hash);
    const bytes = await appendDownload(part, file, hash, (text) => progress.output(path, text));
    if (file.totalBytes !== undefined && bytes < file.totalBytes) {
      throw new EnvironmentError(
        `${mirror.where(path)}: the download ended after ${bytes} of ${file.totalBytes} bytes`,
        { hint: 'run the command again to resume the download' },
      );
    }
    const found = hash.digest('hex');
    if (found !== digest.hex) {
      await rm(part);
      // The resumed part may have belonged to another file, so this error makes the download start again from the beginning.
      if (file.startsAtByte > 0)
        throw new EnvironmentError(
          `${mirror.where(path)}: does not match the part that was downloaded before`,
        );
      throw wrongChecksumError(
        mirror.where(path),
        { algorithm: digest.algorithm, hex: found },
        digest,
        bytes,
      );
    }
    await rename(part, this.pathOf(name));
  }
}

/** Writes the download to the partial file, and returns the file's size afterwards. */
async function appendDownload(
  part: string,
  { startsAtByte, totalBytes, bytes: source }: MirrorFile,
  hash: Hash,
  report: (text: string) => void,
): Promise<number> {
  const handle = await open(part, startsAtByte > 0 ? 'a' : 'w');
  let bytes = startsAtByte;
  try {
    for await (const chunk of source) {
      bytes += chunk.byteLength;
      if (bytes > MAX_RELEASE_FILE_BYTES)
        throw new UsageError(
          `${part}: larger than ${MAX_RELEASE_FILE_BYTES} bytes, which no file of a release is`,
        );
      hash.update(chunk);
      await handle.writeFile(chunk);
      report(
        `${formatMegabytes(bytes)}${totalBytes === undefined ? '' : ` of ${formatMegabytes(totalBytes)}`} MB`,
      );
    }
  } finally {
    await handle.close();
  }
  return bytes;
}

async function hashFile(path: string, hash: Hash): Promise<void> {
  for await (const chunk of createReadStream(path) as AsyncIterable<Buffer>) hash.update(chunk);
}

function formatMegabytes(bytes: number): string {
  return (bytes / 1e6).toFixed(1);
}

export function fileNotFoundError(where: string): UsageError {
  return new UsageError(`${where}: file not found on the mirror; expected a release in the official layout`, {
    hint: 'check the version, and that --mirror is the part before /<version>/ (see docs/release.md)',
  });
}

function wrongChecksumError(
  where: string,
  found: FileDigest,
  expected: FileDigest,
  bytes: number,
): UsageError {
  return new UsageError(
    `${where}: wrong checksum (${bytes} bytes): ${found.algorithm} ${found.hex}; expected ${expected.hex}. ` +
      'The file was deleted; nothing was installed',
    { hint: 'the file or its checksum on the mirror is damaged: contact its operator or use another mirror' },
  );
}

// The downloads of all labs on this machine. cacache stores and indexes them; this module keeps them within their bound.
import { randomUUID } from 'node:crypto';
import { createReadStream, existsSync, type Stats } from 'node:fs';
import { type FileHandle, mkdir, open, readdir, rm, stat, utimes } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';
import cacache from 'cacache';
import type CachePolicy from 'http-cache-semantics';
import ssri from 'ssri';
import { stateDirectory } from '../../hosts/state-directory.ts';
import { UsageError } from '../../util/errors.ts';
import type { AnswerHead } from './inside/protocol.ts';

export interface Content {
  readonly sha256: string;
  readonly bytes: number;
}

export interface CacheEntry extends Content {
  readonly head: AnswerHead;
  readonly policy: CachePolicy.CachePolicyObject;
  /** The digest of the address that has answered, without its query. */
  readonly source: string;
}

export interface CachedFile extends CacheEntry {
  readonly path: string;
}

/** The file of a download that is under way. */
export interface Part {
  readonly path: string;
  readonly handle: FileHandle;
}

export interface CacheSettings {
  readonly folder: string;
  readonly maxBytes: number;
}

const DEFAULT_MAX_GIB = 4;
export const CHUNK_BYTES = 256 * 1024;
/** Hashing makes little garbage, so larger buffers would pile up between two collections. */
const HASHING_CHUNK_BYTES = 32 * 1024;
/** Listing the cache for each piece of a download would take too long, so this share of the bound is made free at a time. */
const SHARE_BETWEEN_TRIMS = 0.05;
/** These are folders of cacache. The name of an unfinished file begins with the ID of its process. */
const CONTENT_FOLDER = 'content-v2';
const UNFINISHED_FOLDER = 'tmp';
/** holdfast 2.0 kept its files directly in the folder. */
const FORMER_FILE_PATTERN = /^([\da-f]{64}(\.json)?|[\da-f-]{36}\.part)$/;

/** @throws UsageError if the bound is no number */
export function cacheSettings(env: NodeJS.ProcessEnv = process.env): CacheSettings {
  const written = env.HOLDFAST_DOWNLOAD_CACHE_GIB || String(DEFAULT_MAX_GIB);
  if (!(Number(written) > 0))
    throw new UsageError(
      `HOLDFAST_DOWNLOAD_CACHE_GIB: found ${written}, expected a number above 0, such as 10`,
    );
  return {
    folder: resolve(env.HOLDFAST_DOWNLOAD_CACHE || join(stateDirectory(env), 'downloads')),
    maxBytes: Number(written) * 2 ** 30,
  };
}

/** The gateways of other labs may remove a file at any time. */
async function filesBelow(folder: string): Promise<readonly { path: string; status: Stats }[]> {
  const names = existsSync(folder) ? await readdir(folder, { recursive: true }) : [];
  const files = names.map(async (name) => {
    const status = await stat(join(folder, name)).catch(() => undefined);
    return status?.isFile() ? [{ path: join(folder, name), status }] : [];
  });
  return (await Promise.all(files)).flat();
}

/** Returns the size of the unfinished downloads, which grows while a large file arrives. */
export async function bytesBeingDownloaded({ folder } = cacheSettings()): Promise<number> {
  const files = await filesBelow(join(folder, UNFINISHED_FOLDER));
  return files.reduce((sum, { status }) => sum + status.size, 0);
}

function isOfEndedProcess(path: string): boolean {
  const [, pid] = /^(\d+)-/.exec(basename(path)) ?? [];
  try {
    return pid !== undefined && !process.kill(Number(pid), 0);
  } catch {
    return true;
  }
}

export class DownloadCache {
  readonly #settings: CacheSettings;
  /** Whether a file has its digest, by its path and the time of its last change. */
  readonly #checks = new Map<string, Promise<boolean>>();
  #freeBytes = 0;
  #trimming: Promise<void> | undefined;

  private constructor(settings: CacheSettings) {
    this.#settings = settings;
  }

  /** Only this user may read the folder, because a listed site may be private. */
  static async open(settings: CacheSettings): Promise<DownloadCache> {
    const { folder } = settings;
    await mkdir(join(folder, UNFINISHED_FOLDER), { recursive: true, mode: 0o700 });
    for (const name of await readdir(folder))
      if (FORMER_FILE_PATTERN.test(name)) await rm(join(folder, name), { force: true });
    const cache = new DownloadCache(settings);
    await cache.trim();
    return cache;
  }

  /** Returns undefined if the file is missing or damaged. */
  async find(key: string): Promise<CachedFile | undefined> {
    const found = await cacache.get.info(this.#settings.folder, key);
    const status = found && (await stat(found.path).catch(() => undefined));
    if (!status) return undefined;
    const { path, integrity } = found;
    const isIntact = await this.#checks.getOrInsertComputed(`${path} ${Math.round(status.mtimeMs)}`, () =>
      ssri
        .checkStream(createReadStream(path, { highWaterMark: HASHING_CHUNK_BYTES }), integrity)
        .then(Boolean, () => false),
    );
    if (!isIntact) {
      // cacache would keep a damaged file instead of a new one with the same digest.
      await rm(path, { force: true });
      return undefined;
    }
    await utimes(path, new Date(), new Date(Math.round(status.mtimeMs)));
    return { ...(found.metadata as CacheEntry), path };
  }

  /** @param bytes the announced length, if there is one */
  async beginPart(bytes = 0): Promise<Part | undefined> {
    const { folder, maxBytes } = this.#settings;
    if (bytes > maxBytes) return undefined;
    await mkdir(join(folder, UNFINISHED_FOLDER), { recursive: true, mode: 0o700 });
    const path = join(folder, UNFINISHED_FOLDER, `${process.pid}-${randomUUID()}`);
    return { path, handle: await open(path, 'wx+') };
  }

  /** @throws Error if the cache or the disk has no room */
  async append({ handle }: Part, chunk: Buffer): Promise<void> {
    while (this.#trimming) await this.#trimming;
    if (this.#freeBytes < chunk.length)
      await (this.#trimming = this.trim(chunk.length).finally(() => (this.#trimming = undefined)));
    if (this.#freeBytes < chunk.length) throw new Error('unfinished downloads fill the cache');
    this.#freeBytes -= chunk.length;
    await handle.writeFile(chunk);
  }

  /** Stores a complete part. Its handle stays open for those that are still reading. */
  async store(key: string, { path, handle }: Part, entry: CacheEntry): Promise<void> {
    const { folder } = this.#settings;
    const integrity = ssri.fromHex(entry.sha256, 'sha256').toString();
    const options: cacache.put.Options = {
      algorithms: ['sha256'],
      integrity,
      metadata: entry,
      tmpPrefix: String(process.pid),
    };
    await Promise.all([rm(path, { force: true }), this.remove(key)]);
    if (entry.bytes === 0) {
      // cacache's stream refuses empty content.
      await cacache.put(folder, key, '', options);
      return;
    }
    const content = handle.createReadStream({
      start: 0,
      autoClose: false,
      highWaterMark: HASHING_CHUNK_BYTES,
    });
    const copy = cacache.put.stream(folder, key, options);
    await content
      .on('error', (error) => copy.destroy(error))
      .pipe(copy)
      .promise();
  }

  async remove(key: string): Promise<void> {
    // @ts-expect-error The types lack this option, without which the index only grows.
    await cacache.rm.entry(this.#settings.folder, key, { removeFully: true });
  }

  /** Removes what killed gateways have left, and the files that were used longest ago. Other files in the folder stay. */
  async trim(neededBytes = 0): Promise<void> {
    const { folder, maxBytes } = this.#settings;
    const wanted = Math.max(neededBytes, SHARE_BETWEEN_TRIMS * maxBytes);
    for (const { path } of await filesBelow(join(folder, UNFINISHED_FOLDER)))
      if (isOfEndedProcess(path)) await rm(path, { force: true });
    const files = await filesBelow(join(folder, CONTENT_FOLDER));
    let room = maxBytes - wanted - (await bytesBeingDownloaded(this.#settings));
    const removed = new Set<string>();
    for (const { path, status } of files.toSorted(
      (one, other) => other.status.atimeMs - one.status.atimeMs,
    )) {
      if (status.size > room) removed.add(path);
      else room -= status.size;
    }
    for (const path of removed) await rm(path, { force: true });
    for (const { key, path } of removed.size > 0 ? Object.values(await cacache.ls(folder)) : [])
      if (removed.has(path)) await this.remove(key);
    this.#freeBytes = wanted + Math.min(room, 0);
  }
}

// The downloads of all labs on this machine. Each file is stored once, under its digest; an entry leads from a request to its file.
import { createHash, randomUUID } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { createReadStream, existsSync, openSync, renameSync } from 'node:fs';
import { mkdir, open, readdir, readFile, rename, rm, stat, utimes, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { z } from 'zod';
import { stateDirectory } from '../../hosts/state-directory.ts';
import { UsageError } from '../../util/errors.ts';

const entrySchema = z.object({
  status: z.number(),
  headers: z.record(z.string(), z.string()),
  sha256: z.string().regex(/^[\da-f]{64}$/),
  bytes: z.number(),
});
export type CacheEntry = z.infer<typeof entrySchema>;

export interface CacheSettings {
  readonly folder: string;
  readonly maxBytes: number;
}

const DEFAULT_MAX_GIB = 4;
/** The disk of a host could not hold a larger file. */
const MAX_FILE_BYTES = 8 * 2 ** 30;
const CHUNK_BYTES = 256 * 1024;
/** Listing the cache after each download would take longer than most downloads, so this share of the bound is kept free. */
const SHARE_BETWEEN_TRIMS = 0.05;
/** No running download leaves its file untouched for so long. */
const ABANDONED_AFTER_MS = 3_600_000;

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

/** Returns the size of the unfinished downloads, which grows while a large file arrives. */
export async function bytesBeingDownloaded({ folder } = cacheSettings()): Promise<number> {
  const parts = (existsSync(folder) ? await readdir(folder) : []).filter((name) => name.endsWith('.part'));
  const sizes = await Promise.all(
    parts.map(async (name) => (await stat(join(folder, name)).catch(() => undefined))?.size ?? 0),
  );
  return sizes.reduce((sum, size) => sum + size, 0);
}

/** A file that is still being downloaded, and that any number of readers can follow. */
export class GrowingFile {
  path: string;
  bytes = 0;
  #end: 'complete' | Error | undefined;
  readonly #changes = new EventEmitter().setMaxListeners(0);

  constructor(path: string) {
    this.path = path;
  }

  grow(bytes: number): void {
    this.bytes += bytes;
    this.#changes.emit('change');
  }

  end(how: 'complete' | Error): void {
    this.#end = how;
    this.#changes.emit('change');
  }

  /** The last byte is held back until the file is known to be good, so that no client takes a bad file for complete. */
  async *read(): AsyncGenerator<Buffer> {
    const file = await open(this.path).catch(() => open(this.path));
    try {
      for (let position = 0; this.#end !== 'complete' || position < this.bytes;) {
        if (this.#end instanceof Error) throw this.#end;
        const length = Math.min(CHUNK_BYTES, this.bytes - position - (this.#end ? 0 : 1));
        if (length <= 0) {
          await once(this.#changes, 'change');
          continue;
        }
        const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(length), 0, length, position);
        position += bytesRead;
        yield buffer.subarray(0, bytesRead);
      }
    } finally {
      await file.close();
    }
  }
}

export class DownloadCache {
  readonly #settings: CacheSettings;
  #bytesSinceTrim = 0;

  private constructor(settings: CacheSettings) {
    this.#settings = settings;
  }

  /** Only this user may read the folder, because a listed site may be private. */
  static async open(settings: CacheSettings): Promise<DownloadCache> {
    await mkdir(settings.folder, { recursive: true, mode: 0o700 });
    const cache = new DownloadCache(settings);
    await cache.trim();
    return cache;
  }

  /** Returns undefined if the entry or its file is missing or damaged. */
  async find(key: string): Promise<CacheEntry | undefined> {
    try {
      const entry = entrySchema.parse(JSON.parse(await readFile(this.#path(`${key}.json`), 'utf8')));
      const [path, now] = [this.#path(entry.sha256), new Date()];
      await utimes(path, now, now);
      return (await stat(path)).size === entry.bytes ? entry : undefined;
    } catch {
      return undefined;
    }
  }

  /** @throws Error at once if the file has been removed */
  read({ sha256 }: CacheEntry): AsyncIterable<Buffer> {
    return createReadStream('', { fd: openSync(this.#path(sha256), 'r'), highWaterMark: CHUNK_BYTES });
  }

  /**
   * Begins to store a response.
   * @param key undefined for a response that only the present readers get
   * @param expected the digest that the content must have
   */
  async store(
    key: string | undefined,
    head: Pick<CacheEntry, 'status' | 'headers'>,
    content: AsyncIterable<Buffer>,
    expected?: string,
  ): Promise<{ readonly file: GrowingFile; readonly stored: Promise<CacheEntry> }> {
    const file = new GrowingFile(this.#path(`${randomUUID()}.part`));
    const handle = await open(file.path, 'wx');
    const write = async (): Promise<CacheEntry> => {
      const hash = createHash('sha256');
      for await (const chunk of content) {
        hash.update(chunk);
        await handle.writeFile(chunk);
        file.grow(chunk.length);
        if (file.bytes > MAX_FILE_BYTES) throw new Error('it is larger than the disk of a host');
      }
      const entry = { ...head, sha256: hash.digest('hex'), bytes: file.bytes };
      if (expected !== undefined && entry.sha256 !== expected)
        throw new Error('its content does not have the digest in its address');
      renameSync(file.path, this.#path(entry.sha256));
      file.path = this.#path(entry.sha256);
      if (key !== undefined) await this.#writeEntry(key, entry);
      return entry;
    };
    const part = file.path;
    return { file, stored: write().finally(() => Promise.all([handle.close(), rm(part, { force: true })])) };
  }

  /** Call this after a download, once its readers have opened the file. */
  async makeRoom(addedBytes: number): Promise<void> {
    this.#bytesSinceTrim += addedBytes;
    if (this.#bytesSinceTrim > SHARE_BETWEEN_TRIMS * this.#settings.maxBytes) await this.trim();
  }

  /** Removes the files that were used longest ago, with their entries. Other files in the folder stay. */
  async trim(): Promise<void> {
    this.#bytesSinceTrim = 0;
    const names = await readdir(this.#settings.folder);
    const listed = await Promise.all(
      names
        .filter((name) => /^([\da-f]{64}|[\da-f-]{36}\.part)$/.test(name))
        .map(async (name) => ({ name, status: await stat(this.#path(name)).catch(() => undefined) })),
    );
    const files = listed.flatMap(({ name, status }) =>
      status ? { name, size: status.size, usedMs: status.mtimeMs } : [],
    );
    const removed = new Set<string>();
    let room = (1 - SHARE_BETWEEN_TRIMS) * this.#settings.maxBytes;
    for (const { name, size, usedMs } of files.toSorted((one, other) => other.usedMs - one.usedMs)) {
      const isPart = name.endsWith('.part');
      if (isPart ? Date.now() - usedMs > ABANDONED_AFTER_MS : size > room) removed.add(name);
      else if (!isPart) room -= size;
    }
    for (const name of removed) await rm(this.#path(name), { force: true });
    for (const name of removed.size > 0 ? names.filter((one) => /^[\da-f]{64}\.json$/.test(one)) : []) {
      const text = await readFile(this.#path(name), 'utf8').catch(() => '');
      if (removed.has(/"sha256":"(\w+)"/.exec(text)?.[1] ?? '')) await rm(this.#path(name), { force: true });
    }
  }

  async #writeEntry(key: string, entry: CacheEntry): Promise<void> {
    const part = this.#path(`${randomUUID()}.part`);
    await writeFile(part, JSON.stringify(entry));
    await rename(part, this.#path(`${key}.json`));
  }

  #path(name: string): string {
    return join(this.#settings.folder, name);
  }
}

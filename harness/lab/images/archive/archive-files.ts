// Collects the files of an image archive: the digests of all files, and the content of small JSON files.
import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import { MAX_JSON_FILE_BYTES, MAX_TOTAL_JSON_BYTES } from './limits.ts';
import { InvalidArchiveError, COPY_AGAIN_HINT, locationInArchive } from './invalid-archive-error.ts';
import type { TarEntry } from './tar-walk.ts';

const GZIP_OR_ZSTD_MAGIC = /^(1f8b|28b52ffd)/;

export interface ArchivedImage {
  /** The image's names, such as "gcr.io/google_containers/pause-amd64:3.0". The list is empty for an untagged image. */
  readonly names: readonly string[];
  /** The CPU architecture. It is undefined in archives from before Docker 1.10. */
  readonly architecture?: string;
  readonly layers: number;
}

interface ArchivedFile {
  readonly sha256: string;
  readonly isCompressed: boolean;
  /** The file's content if it is a small JSON file, and an empty buffer otherwise. */
  readonly document: Buffer;
}

export class ArchiveFiles {
  readonly #where: string;
  readonly #files = new Map<string, ArchivedFile>();
  readonly #links = new Map<string, string>();
  #documentBytes = 0;

  constructor(where: string) {
    this.#where = where;
  }

  async add(entry: TarEntry): Promise<void> {
    if (entry.target !== undefined) {
      this.#links.set(entry.name, entry.target);
      return;
    }
    const hash = createHash('sha256');
    const jsonChunks: Uint8Array[] = [];
    let start = Buffer.alloc(0);
    for await (const chunk of entry.content) {
      if (start.length < 4) start = Buffer.concat([start, chunk.subarray(0, 4)]);
      hash.update(chunk);
      if (entry.sizeBytes <= MAX_JSON_FILE_BYTES && (start[0] === 0x7b || start[0] === 0x5b))
        jsonChunks.push(chunk);
    }
    const sha256 = hash.digest('hex');
    // Blobs and image configurations are named by their digests.
    const digestInName = /^(?:blobs\/sha256\/)?([0-9a-f]{64})(?:\.json)?$/.exec(entry.name)?.[1];
    if (digestInName !== undefined && digestInName !== sha256) {
      const expected = `${digestInName}, as in its name: the file is damaged`;
      throw this.refusal(entry.name, `its content has the digest ${sha256}`, expected);
    }
    const document = Buffer.concat(jsonChunks);
    this.#documentBytes += document.length;
    if (this.#documentBytes > MAX_TOTAL_JSON_BYTES) {
      const found = `it contains more than ${MAX_TOTAL_JSON_BYTES} bytes of JSON`;
      throw this.refusal(undefined, found, 'a few manifests');
    }
    const isCompressed = GZIP_OR_ZSTD_MAGIC.test(start.toString('hex'));
    this.#files.set(entry.name, { sha256, isCompressed, document });
  }

  /** Rejects links to links and paths through links, which could lead outside the archive. */
  requireLinksInside(): void {
    for (const [name, target] of this.#links) {
      if (this.#files.has(target)) continue;
      const found = `it is a link to ${target}, which is not in the archive`;
      throw this.refusal(name, found, 'a link to a layer in the archive');
    }
    for (const name of [...this.#files.keys(), ...this.#links.keys()]) {
      for (let folder = posix.dirname(name); folder !== '.'; folder = posix.dirname(folder)) {
        if (!this.#links.has(folder)) continue;
        throw this.refusal(name, `its path leads through the link ${folder}`, 'plain folders');
      }
    }
  }

  has(name: string): boolean {
    return this.#find(name) !== undefined;
  }

  /**
   * Returns the file with the given name.
   * @param neededBy the file that refers to it, for the error message
   * @throws InvalidArchiveError if the file is missing
   */
  requireFile(name: string, neededBy: string): ArchivedFile {
    const file = this.#find(name);
    if (file) return file;
    throw this.refusal(name, `it is missing, but ${neededBy} refers to it`, 'a complete archive');
  }

  /**
   * Parses a file of the archive as JSON.
   * @throws InvalidArchiveError if the file is missing, too large or not JSON
   */
  json(name: string, neededBy: string): unknown {
    const { document } = this.requireFile(name, neededBy);
    try {
      return JSON.parse(document.toString('utf8'));
    } catch (thrown) {
      const expected = `a JSON document of at most ${MAX_JSON_FILE_BYTES} bytes`;
      throw this.refusal(name, 'it is not valid JSON', expected, thrown);
    }
  }

  refusal(name: string | undefined, found: string, expected: string, cause?: unknown): InvalidArchiveError {
    const where = name === undefined ? this.#where : locationInArchive(this.#where, name);
    return new InvalidArchiveError({
      where,
      found,
      expected,
      todo: `${COPY_AGAIN_HINT}; or save the image again with docker save`,
      ...(cause instanceof Error && { cause }),
    });
  }

  #find(name: string): ArchivedFile | undefined {
    return this.#files.get(name) ?? this.#files.get(this.#links.get(name) ?? '');
  }
}

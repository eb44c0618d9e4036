// Reads a tar archive as a stream and rejects entries that would be dangerous to unpack.
import { posix } from 'node:path';
import type { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { extract, type Header } from 'tar-stream';
import { asError } from '../../../util/errors.ts';
import { type ByteStream, tapChunks } from './byte-reader.ts';
import { ARCHIVE_LIMITS } from './limits.ts';
import {
  InvalidArchiveError,
  COPY_AGAIN_HINT,
  locationInArchive,
  sanitizeEntryName,
} from './invalid-archive-error.ts';

export interface TarEntry {
  /** The entry's relative path, normalised. */
  readonly name: string;
  readonly kind: 'file' | 'link';
  /** The normalised path to which a link points. It is undefined for a file. */
  readonly target?: string;
  readonly sizeBytes: number;
  readonly content: ByteStream;
}

/** An archive ends with two blocks of zeros. */
const TAR_TRAILER_BYTES = 1024;

/**
 * Yields all files and links of a tar archive. Content that the caller does not read is skipped.
 * @throws InvalidArchiveError if the archive is damaged or unsafe
 */
export async function* tarEntries(
  source: ByteStream,
  where: string,
  limits = ARCHIVE_LIMITS,
): AsyncGenerator<TarEntry> {
  const unpacker = extract();
  const validator = new TarEntryValidator(where, limits);
  let tail = Buffer.alloc(0);
  const chunks = tapChunks(source, (chunk) => {
    tail = Buffer.concat([tail, chunk.subarray(-TAR_TRAILER_BYTES)]).subarray(-TAR_TRAILER_BYTES);
  });
  const feeding = pipeline(chunks, unpacker as unknown as Writable);
  // The rejection can be ignored, because the loop below throws the same error.
  feeding.catch(() => undefined);
  try {
    for await (const entry of unpacker) {
      const accepted = validator.accept(entry.header, readEntryContent(entry as ByteStream, where));
      if (accepted) yield accepted;
      entry.resume();
    }
    await feeding;
  } catch (thrown) {
    throw explainTarError(asError(thrown), where);
  } finally {
    unpacker.destroy();
  }
  if (tail.length < TAR_TRAILER_BYTES || tail.some((byte) => byte !== 0)) {
    throw new InvalidArchiveError({
      where,
      found: 'the archive ends without its two empty blocks',
      expected: 'a complete tar archive: this one is truncated',
      todo: COPY_AGAIN_HINT,
    });
  }
}

/** Yields the content of an entry, and converts errors of the tar parser into errors for the user. */
async function* readEntryContent(entry: ByteStream, where: string): AsyncGenerator<Uint8Array> {
  try {
    yield* entry;
  } catch (thrown) {
    throw explainTarError(asError(thrown), where);
  }
}

/** Validates the headers of tar entries, and enforces the limits on their number and size. */
class TarEntryValidator {
  readonly #where: string;
  readonly #limits: typeof ARCHIVE_LIMITS;
  readonly #names = new Set<string>();
  #entries = 0;
  #bytes = 0;

  constructor(where: string, limits: typeof ARCHIVE_LIMITS) {
    this.#where = where;
    this.#limits = limits;
  }

  accept(header: Header, content: ByteStream): TarEntry | undefined {
    const { name: rawName, size } = header;
    // Contrary to tar-stream's type declarations, `type` is null for unknown entry types, and `linkname` is null for files.
    const type = header.type as Header['type'] | null;
    const linkname = (header.linkname as string | null) ?? '';
    this.#count(size);
    const name = this.#safeName(rawName, rawName);
    if (type === 'directory') return undefined;
    if (name === '.') throw this.#refusal('the file has no name', 'a relative path', rawName);
    if (this.#names.has(name)) {
      const expected = 'each path once: tools differ in which copy they use';
      throw this.#refusal('it is in the archive twice', expected, rawName);
    }
    this.#names.add(name);
    switch (type) {
      case 'file':
      case 'contiguous-file':
        return { name, kind: 'file', sizeBytes: size, content };
      case 'symlink':
        return { name, kind: 'link', target: this.#symlinkTarget(name, linkname), sizeBytes: 0, content };
      case 'link':
        return { name, kind: 'link', target: this.#safeName(linkname, rawName), sizeBytes: 0, content };
      default: {
        const found = type ? `it is a ${type}` : 'it is an entry of unknown type';
        throw this.#refusal(found, 'only files, folders and links', rawName);
      }
    }
  }

  #count(size: number): void {
    this.#entries += 1;
    this.#bytes += size;
    const { entries, bytes } = this.#limits;
    const expected = 'an archive of a few large files';
    if (this.#entries > entries) throw this.#refusal(`more than ${entries} entries`, expected);
    if (this.#bytes > bytes) throw this.#refusal(`more than ${bytes} bytes unpacked`, expected);
  }

  /** Normalises a path. Rejects paths that lead outside the archive. */
  #safeName(path: string, rawName: string): string {
    if (path === '' || path.length > this.#limits.nameLength || path.includes('\0')) {
      const found = 'its path is empty, too long or contains a zero byte';
      throw this.#refusal(found, 'a relative path', rawName);
    }
    if (path.startsWith('/') || path.split('/').includes('..')) {
      const found = `"${sanitizeEntryName(path)}" points outside the archive`;
      throw this.#refusal(found, 'a relative path without ".."', rawName);
    }
    return posix.normalize(path).replace(/\/$/, '');
  }

  #symlinkTarget(name: string, target: string): string {
    const reached = posix.join(posix.dirname(name), target);
    if (/^$|^\/|\0/.test(target) || reached.split('/').includes('..')) {
      const found = `it is a link to "${sanitizeEntryName(target)}", outside the archive`;
      throw this.#refusal(found, 'a link to a file in the archive', name);
    }
    return reached.replace(/\/$/, '');
  }

  #refusal(found: string, expected: string, entry?: string): InvalidArchiveError {
    const where = entry === undefined ? this.#where : locationInArchive(this.#where, entry);
    const todo = 'do not unpack it; get the file from a source that you trust';
    return new InvalidArchiveError({ where, found, expected, todo });
  }
}

function explainTarError(error: Error, where: string): Error {
  const isCutShort = /^(Unexpected end of data|Stream was destroyed)$/.test(error.message);
  if (error instanceof InvalidArchiveError || !(isCutShort || /tar|header/i.test(error.message)))
    return error;
  const [found, expected] = isCutShort
    ? ['the archive ends in the middle of an entry', 'a complete tar archive: this one is truncated']
    : ['it is not a tar archive, or it is damaged', 'a tar archive'];
  return new InvalidArchiveError({ where, found, expected, todo: COPY_AGAIN_HINT, cause: error });
}

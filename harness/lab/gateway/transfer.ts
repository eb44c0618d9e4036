// The content of one answer while it arrives. It goes into a file of the cache, which any number of clients can follow at their own speed.
import { createHash } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { rm } from 'node:fs/promises';
import type { Readable } from 'node:stream';
import { asError } from '../../util/errors.ts';
import { CHUNK_BYTES, type Content, type DownloadCache, type Part } from './cache.ts';

export interface TransferOptions {
  readonly body: Readable;
  /** The announced length. */
  readonly length: number | undefined;
  /** The digest that the content must have. */
  readonly expected: string | undefined;
  readonly cache: DownloadCache;
  /** Without a file, the content goes straight to one client. */
  readonly part: Part | undefined;
  readonly store: (part: Part, content: Content) => Promise<void>;
}

/** What follows the file: nothing, or content for which the cache has no room. */
type Rest = readonly [] | AsyncIterable<Buffer>;

export class Transfer {
  /** Set as soon as the content is known to be complete, which is before any client has all of it. */
  content: Content | undefined;
  /** Settles when the content is in the cache, or will never be. */
  readonly settled: Promise<void>;
  readonly #options: TransferOptions;
  readonly #changes = new EventEmitter().setMaxListeners(0);
  #bytesInPart = 0;
  #readers = 0;
  /** Undefined while the file grows. */
  #rest: Rest | Error | undefined;

  constructor(options: TransferOptions) {
    this.#options = options;
    this.settled = this.#receive();
  }

  /** A file of unknown length may outgrow the cache, and then only one client could get the rest. */
  get canBeJoined(): boolean {
    return this.#options.length !== undefined && this.#rest === undefined && !this.#options.body.destroyed;
  }

  /** @param signal must abort when the client has left, also after the end. The download ends with its last client. */
  join(signal: AbortSignal): AsyncIterable<Buffer> {
    this.#readers += 1;
    if (signal.aborted) this.#leave();
    else signal.addEventListener('abort', () => this.#leave());
    return this.#read(signal);
  }

  #leave(): void {
    this.#readers -= 1;
    if (this.#readers > 0) return;
    const { body, part } = this.#options;
    body.destroy();
    if (part)
      void this.settled.then(() => Promise.allSettled([part.handle.close(), rm(part.path, { force: true })]));
  }

  /** The piece that completes the announced length waits for the check, so that no client takes a bad file for complete. */
  async *#verified(): AsyncGenerator<Buffer> {
    const { body, length, expected } = this.#options;
    const hash = createHash('sha256');
    let bytes = 0;
    let last: Buffer | undefined;
    for await (const chunk of body as AsyncIterable<Buffer>) {
      hash.update(chunk);
      bytes += chunk.length;
      if (bytes === length) last = chunk;
      else yield chunk;
    }
    const sha256 = hash.digest('hex');
    if (expected !== undefined && sha256 !== expected)
      throw new Error('its content does not have the digest in its address');
    this.content = { sha256, bytes };
    if (last) yield last;
  }

  async #receive(): Promise<void> {
    const { part, store } = this.#options;
    this.#rest = part ? await this.#fill(part).catch(asError) : this.#verified();
    this.#changes.emit('change');
    // The clients get the file also if it cannot be kept.
    if (part && this.content?.bytes === this.#bytesInPart)
      await store(part, this.content).catch(() => undefined);
  }

  /** Returns what did not fit into the file. */
  async #fill(part: Part): Promise<Rest> {
    const chunks = this.#verified();
    for (let next = await chunks.next(); !next.done; next = await chunks.next()) {
      try {
        await this.#options.cache.append(part, next.value);
      } catch {
        return startingWith(next.value, chunks);
      }
      this.#bytesInPart += next.value.length;
      this.#changes.emit('change');
    }
    return [];
  }

  async *#read(signal: AbortSignal): AsyncGenerator<Buffer> {
    const { part } = this.#options;
    for (let position = 0; part && (position < this.#bytesInPart || this.#rest === undefined);) {
      const length = Math.min(CHUNK_BYTES, this.#bytesInPart - position);
      if (length === 0) {
        await once(this.#changes, 'change', { signal });
        continue;
      }
      const { buffer, bytesRead } = await part.handle.read(Buffer.allocUnsafe(length), 0, length, position);
      position += bytesRead;
      yield buffer.subarray(0, bytesRead);
    }
    const rest = this.#rest ?? [];
    if (rest instanceof Error) throw rest;
    if (Symbol.asyncIterator in rest)
      this.#rest = new Error('the download cache is too small for several clients of this file');
    yield* rest;
  }
}

async function* startingWith(first: Buffer, others: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  yield first;
  yield* others;
}

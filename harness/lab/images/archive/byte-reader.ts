// Reads an exact number of bytes from a stream, then the rest.

export type ByteStream = AsyncIterable<Uint8Array>;

export class ByteReader {
  readonly #source: AsyncIterator<Uint8Array>;
  #pending: Buffer = Buffer.alloc(0);

  constructor(source: ByteStream) {
    this.#source = source[Symbol.asyncIterator]();
  }

  /** Returns the next bytes without consuming them. It returns fewer than `length` bytes only at the end of the stream. */
  async peek(length: number): Promise<Buffer> {
    const pieces = [this.#pending];
    let availableBytes = this.#pending.length;
    while (availableBytes < length) {
      const next = await this.#source.next();
      if (next.done) break;
      pieces.push(bufferOf(next.value));
      availableBytes += next.value.byteLength;
    }
    if (pieces.length > 1) this.#pending = Buffer.concat(pieces);
    return this.#pending.subarray(0, length);
  }

  /** Consumes and returns the next bytes. It returns fewer than `length` bytes only at the end of the stream. */
  async take(length: number): Promise<Buffer> {
    const taken = await this.peek(length);
    this.#pending = this.#pending.subarray(length);
    return taken;
  }

  /** Yields all bytes that have not been consumed yet. */
  async *rest(): AsyncGenerator<Buffer> {
    if (this.#pending.length > 0) yield this.#pending;
    for await (const chunk of { [Symbol.asyncIterator]: () => this.#source }) yield bufferOf(chunk);
  }
}

function bufferOf({ buffer, byteOffset, byteLength }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, byteLength);
}

/** Calls `onChunk` with each chunk before passing the chunk on. */
export async function* tapChunks(
  source: ByteStream,
  onChunk: (chunk: Uint8Array) => void,
): AsyncGenerator<Uint8Array> {
  for await (const chunk of source) {
    onChunk(chunk);
    yield chunk;
  }
}

/** Reads a stream to its end. */
export async function drainStream(source: ByteStream): Promise<void> {
  const iterator = source[Symbol.asyncIterator]();
  while (!(await iterator.next()).done);
}

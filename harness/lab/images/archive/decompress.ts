// Decompresses the stream if it is gzip data. gzip is detected by content, because image archives named .tar are sometimes compressed.
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { asError } from '../../../util/errors.ts';
import { ByteReader, type ByteStream } from './byte-reader.ts';
import { DECOMPRESSION_LIMITS } from './limits.ts';
import { InvalidArchiveError, COPY_AGAIN_HINT } from './invalid-archive-error.ts';

export async function* decompressIfGzip(source: ByteStream, where: string): AsyncGenerator<Uint8Array> {
  const reader = new ByteReader(source);
  const start = await reader.peek(2);
  if (start.length === 0) {
    throw new InvalidArchiveError({
      where,
      found: 'the file is empty',
      expected: 'an archive',
      todo: COPY_AGAIN_HINT,
    });
  }
  yield* start[0] === 0x1f && start[1] === 0x8b ? gunzipWithSizeLimit(reader.rest(), where) : reader.rest();
}

async function* gunzipWithSizeLimit(source: ByteStream, where: string): AsyncGenerator<Uint8Array> {
  const gunzip = createGunzip();
  let bytesOut = 0;
  // The rejection can be ignored, because the loop below throws the same error.
  pipeline(source, gunzip).catch(() => undefined);
  try {
    for await (const chunk of gunzip as AsyncIterable<Buffer>) {
      bytesOut += chunk.byteLength;
      if (
        bytesOut > DECOMPRESSION_LIMITS.fromBytes &&
        bytesOut > gunzip.bytesWritten * DECOMPRESSION_LIMITS.factorMax
      ) {
        throw new InvalidArchiveError({
          where,
          found: `${gunzip.bytesWritten} bytes expand to more than ${DECOMPRESSION_LIMITS.factorMax} times that size`,
          expected: 'an archive of programs, which compress to a tenth at best',
          todo: 'do not unpack it; get the file from a source that you trust',
        });
      }
      yield chunk;
    }
  } catch (thrown) {
    throw explainGzipError(asError(thrown), where);
  }
}

function explainGzipError(error: NodeJS.ErrnoException, where: string): Error {
  if (error.code?.startsWith('Z_') !== true) return error;
  const [found, expected] =
    error.code === 'Z_BUF_ERROR'
      ? ['the compressed data is incomplete', 'a complete gzip file: this one is truncated']
      : [`the compressed data is damaged (${error.message})`, 'a gzip file'];
  return new InvalidArchiveError({ where, found, expected, todo: COPY_AGAIN_HINT, cause: error });
}

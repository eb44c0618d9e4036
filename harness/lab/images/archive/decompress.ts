// Decompresses the stream if it is gzip data. gzip is detected by content, because image archives named .tar are sometimes compressed.
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { asError } from '../../../util/errors.ts';
import { ByteReader, type Bytes } from './byte-reader.ts';
import { EXPANSION } from './limits.ts';
import { BundleRefusal, COPY_AGAIN } from './refusal.ts';

export async function* unpacked(source: Bytes, where: string): AsyncGenerator<Uint8Array> {
  const reader = new ByteReader(source);
  const start = await reader.peek(2);
  if (start.length === 0) {
    throw new BundleRefusal({ where, found: 'the file is empty', expected: 'an archive', todo: COPY_AGAIN });
  }
  yield* start[0] === 0x1f && start[1] === 0x8b ? gunzipped(reader.rest(), where) : reader.rest();
}

async function* gunzipped(source: Bytes, where: string): AsyncGenerator<Uint8Array> {
  const gunzip = createGunzip();
  let bytesOut = 0;
  // The rejection can be ignored, because the loop below throws the same error.
  pipeline(source, gunzip).catch(() => undefined);
  try {
    for await (const chunk of gunzip as AsyncIterable<Buffer>) {
      bytesOut += chunk.byteLength;
      if (bytesOut > EXPANSION.fromBytes && bytesOut > gunzip.bytesWritten * EXPANSION.factorMax) {
        throw new BundleRefusal({
          where,
          found: `${gunzip.bytesWritten} bytes expand to more than ${EXPANSION.factorMax} times that size`,
          expected: 'an archive of programs, which compress to a tenth at best',
          todo: 'do not unpack it; get the file from a source that you trust',
        });
      }
      yield chunk;
    }
  } catch (thrown) {
    throw explained(asError(thrown), where);
  }
}

function explained(error: NodeJS.ErrnoException, where: string): Error {
  if (error.code?.startsWith('Z_') !== true) return error;
  const [found, expected] =
    error.code === 'Z_BUF_ERROR'
      ? ['the compressed data is incomplete', 'a complete gzip file: this one is truncated']
      : [`the compressed data is damaged (${error.message})`, 'a gzip file'];
  return new BundleRefusal({ where, found, expected, todo: COPY_AGAIN, cause: error });
}

// Creates an image from files of the release store.
import { type EventEmitter, once } from 'node:events';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { pack, type Pack } from 'tar-stream';
import { asError } from '../../util/errors.ts';
import { importArchive, type ImageTaskOptions } from './engine.ts';

export interface ImportImageOptions extends ImageTaskOptions {
  /** Maps each path in the image to the name of a file in the release store. */
  readonly files: Readonly<Record<string, string>>;
  readonly storeFolder: string;
}

export async function createImageFromFiles(options: ImportImageOptions): Promise<void> {
  const archive = pack();
  // An abort destroys the streams with an error, which `sending` reports.
  const body = new PassThrough().on('error', () => undefined);
  const sending = pipeline(archive as AsyncIterable<Uint8Array>, body, { signal: options.signal });
  const packing = packFiles(archive, options).catch((thrown: unknown) => {
    archive.destroy(asError(thrown));
    throw thrown;
  });
  await importArchive(options, body, Promise.all([packing, sending]));
}

async function packFiles(
  archive: Pack,
  { files, storeFolder, log, signal }: ImportImageOptions,
): Promise<void> {
  for (const [name, stored] of Object.entries(files)) {
    const path = join(storeFolder, stored);
    const { size } = await stat(path);
    log.write(`adding ${name}, ${size} bytes\n`);
    const entry = archive.entry({ name, size, mode: 0o755, mtime: new Date(0) });
    entry.on('error', () => undefined);
    for await (const chunk of createReadStream(path, {
      highWaterMark: 256 * 1024,
    }) as AsyncIterable<Buffer>) {
      if (!entry.write(chunk)) await once(entry as unknown as EventEmitter, 'drain', { signal });
    }
    entry.end(undefined);
  }
  archive.finalize();
}

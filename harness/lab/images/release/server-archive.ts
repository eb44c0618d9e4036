// Unpacks the required files of kubernetes-server-linux-<architecture>.tar.gz into the store.
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { UsageError } from '../../../util/errors.ts';
import { decompressIfGzip } from '../archive/decompress.ts';
import { tarEntries, type TarEntry } from '../archive/tar-walk.ts';
import { SERVER_ARCHIVE_FOLDER, RELEASE_FILES } from './layout.ts';
import type { ArtefactStore } from './store.ts';

/**
 * @returns the name of each file in the store, keyed by its file name
 * @throws UsageError if the archive is incomplete or damaged
 */
export async function unpackServerArchive(
  archive: string,
  where: string,
  store: ArtefactStore,
): Promise<ReadonlyMap<string, string>> {
  const names = new Map<string, string>();
  const bytes = createReadStream(archive, { highWaterMark: 256 * 1024 });
  for await (const entry of tarEntries(decompressIfGzip(bytes, where), where)) {
    const file = RELEASE_FILES.find((one) => entry.name === `${SERVER_ARCHIVE_FOLDER}${one}`);
    if (file !== undefined && entry.kind === 'file') names.set(file, await extractIntoStore(entry, store));
  }
  const missing = RELEASE_FILES.filter((file) => !names.has(file));
  if (missing.length > 0) {
    throw new UsageError(
      `${where}: missing ${missing.join(', ')}; expected them in ${SERVER_ARCHIVE_FOLDER}`,
      {
        hint: 'check that it is the archive of the server binaries for Linux',
      },
    );
  }
  return names;
}

async function extractIntoStore({ name, content }: TarEntry, store: ArtefactStore): Promise<string> {
  const part = store.pathOf(`unpacking-${process.pid}-${name.replaceAll('/', '-')}`);
  const hash = createHash('sha256');
  const hashed = async function* (): AsyncGenerator<Uint8Array> {
    for await (const chunk of content) {
      hash.update(chunk);
      yield chunk;
    }
  };
  try {
    await writeFile(part, hashed());
  } catch (thrown) {
    await rm(part, { force: true });
    throw thrown;
  }
  return store.adopt(part, { algorithm: 'sha256', hex: hash.digest('hex') });
}

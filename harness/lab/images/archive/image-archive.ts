// Reads and verifies archives of container images, from any version of `docker save` or in the OCI layout.
import { ArchiveFiles, type ArchivedImage } from './archive-files.ts';
import type { ByteStream } from './byte-reader.ts';
import { decompressIfGzip } from './decompress.ts';
import { imagesOfDockerSave, imagesOfLegacyDockerSave } from './docker-save.ts';
import { imagesOfOciLayout } from './oci-layout.ts';
import { tarEntries } from './tar-walk.ts';

export interface ImageArchive {
  readonly format: 'docker-save' | 'docker-save before 1.10' | 'oci';
  readonly images: readonly ArchivedImage[];
}

/**
 * Reads a compressed or uncompressed image archive.
 * @throws InvalidArchiveError if the archive is damaged or unsafe
 */
export async function readImageArchive(source: ByteStream, where: string): Promise<ImageArchive> {
  const files = new ArchiveFiles(where);
  for await (const entry of tarEntries(decompressIfGzip(source, where), where)) await files.add(entry);
  files.requireLinksInside();
  if (files.has('manifest.json')) return { format: 'docker-save', images: imagesOfDockerSave(files) };
  if (files.has('index.json')) return { format: 'oci', images: imagesOfOciLayout(files) };
  if (files.has('repositories'))
    return { format: 'docker-save before 1.10', images: imagesOfLegacyDockerSave(files) };
  throw files.refusal(
    undefined,
    'it has no manifest.json, index.json or repositories file',
    'an archive written by docker save or an OCI tool',
  );
}

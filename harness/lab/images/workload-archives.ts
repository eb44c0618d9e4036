// The log service for hosts that do not include its images, as archives for `docker load`.
import { buffer } from 'node:stream/consumers';
import type Docker from 'dockerode';
import { ensureWorkload, type EnsureImagesOptions } from './ensure-images.ts';

/** @returns one archive per version, by the name of the image in pod specs */
export async function workloadArchives(options: EnsureImagesOptions): Promise<ReadonlyMap<string, Buffer>> {
  const archives = new Map<string, Buffer>();
  for (const [name, tag] of await ensureWorkload(options)) {
    archives.set(name, await archiveOf(options.docker, tag, name));
  }
  return archives;
}

/** An archive contains the name under which the image was saved. */
async function archiveOf(docker: Docker, tag: string, name: string): Promise<Buffer> {
  const [repo = '', version = ''] = name.split(':');
  await docker.getImage(tag).tag({ repo, tag: version });
  const image = docker.getImage(name);
  try {
    return await buffer(await image.get());
  } finally {
    // Removes the name only.
    await image.remove();
  }
}

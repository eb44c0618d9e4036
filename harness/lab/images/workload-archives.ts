// Images that the hosts of a lab do not include, as archives for `docker load` or containerd.
import { buffer } from 'node:stream/consumers';
import type Docker from 'dockerode';
import { HAPROXY_IMAGE } from './catalogue.ts';
import { type EnsureImagesOptions, ensureImagesByName, ensureLogapiImages } from './ensure-images.ts';

/** @returns one archive for each version of logapi, keyed by the image's name in pod specs */
export async function logapiImageArchives(
  options: EnsureImagesOptions,
): Promise<ReadonlyMap<string, Buffer>> {
  const archives = new Map<string, Buffer>();
  for (const [name, tag] of await ensureLogapiImages(options)) {
    archives.set(name, await saveImageAs(options.docker, tag, name));
  }
  return archives;
}

export async function haproxyArchive(options: EnsureImagesOptions): Promise<Buffer> {
  const [tag = ''] = await ensureImagesByName(options, ['haproxy']);
  return saveImageAs(options.docker, tag, HAPROXY_IMAGE);
}

/** Saves the image under `name`. The image is tagged with that name first, because an archive records the name that it was saved under. */
async function saveImageAs(docker: Docker, tag: string, name: string): Promise<Buffer> {
  const [repo = '', version = ''] = name.split(':');
  await docker.getImage(tag).tag({ repo, tag: version });
  const image = docker.getImage(name);
  try {
    return await buffer(await image.get());
  } finally {
    // This removes only the temporary tag, not the image.
    await image.remove();
  }
}

// Images that the hosts of a lab do not include, as archives for `docker load` or containerd.
import { buffer } from 'node:stream/consumers';
import type Docker from 'dockerode';
import { HAPROXY_IMAGE, KUBE_DNS_IMAGE, LOGAPI_IMAGES } from './catalogue.ts';
import { type EnsureImagesOptions, ensureImagesByName } from './ensure-images.ts';

const CATALOGUE_NAMES: Readonly<Record<string, string>> = {
  [LOGAPI_IMAGES.v1]: 'logapi-v1',
  [LOGAPI_IMAGES.v2]: 'logapi-v2',
  [KUBE_DNS_IMAGE]: 'kube-dns',
  [HAPROXY_IMAGE]: 'haproxy',
};

/** @param name the image's name in pod specs */
export async function podImageArchive(options: EnsureImagesOptions, name: string): Promise<Buffer> {
  const [tag = ''] = await ensureImagesByName(options, [CATALOGUE_NAMES[name] ?? name]);
  return saveImageAs(options.docker, tag, name);
}

/** @returns one archive for each version of logapi, keyed by the image's name in pod specs */
export async function logapiImageArchives(
  options: EnsureImagesOptions,
): Promise<ReadonlyMap<string, Buffer>> {
  const archives = new Map<string, Buffer>();
  for (const name of Object.values(LOGAPI_IMAGES)) archives.set(name, await podImageArchive(options, name));
  return archives;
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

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

type DockerWithExport = Docker & {
  /** The types of dockerode lack this method. */
  getImages(options: { readonly names: readonly string[] }): Promise<NodeJS.ReadableStream>;
};

/**
 * Returns one archive, in which a layer that the images share is stored once.
 * @param names the images' names in pod specs
 */
export async function podImageArchive(
  options: EnsureImagesOptions,
  ...names: readonly string[]
): Promise<Buffer> {
  const docker = options.docker as DockerWithExport;
  // An archive records the names that it was saved under.
  for (const name of names) {
    const [image = ''] = await ensureImagesByName(options, [CATALOGUE_NAMES[name] ?? name]);
    const [repo = '', tag = ''] = name.split(':');
    await docker.getImage(image).tag({ repo, tag });
  }
  try {
    return await buffer(await docker.getImages({ names }));
  } finally {
    // This removes only the temporary tags, not the images.
    await Promise.all(names.map((name) => docker.getImage(name).remove()));
  }
}

/** @returns one archive for each version of logapi, keyed by the image's name in pod specs */
export async function logapiImageArchives(
  options: EnsureImagesOptions,
): Promise<ReadonlyMap<string, Buffer>> {
  const archives = new Map<string, Buffer>();
  for (const name of Object.values(LOGAPI_IMAGES)) archives.set(name, await podImageArchive(options, name));
  return archives;
}

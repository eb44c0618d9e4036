// Pushes holdfast's images to a registry. Releases of holdfast use this, and so can users who have their own registry.
import type Docker from 'dockerode';
import { runLocal } from '../../hosts/local.ts';
import { trackTask } from '../../util/progress.ts';
import type { ImageRegistry } from '../../util/version.ts';
import { ensureImagesByName, type EnsureImagesOptions } from './ensure-images.ts';
import { PUBLISHED_IMAGES, publishedTag } from './registry.ts';

const PUSH_TIMEOUT_MS = 1_800_000;

/** Pulls or builds any missing images, and then pushes all of `PUBLISHED_IMAGES`. */
export async function pushImages(options: EnsureImagesOptions, repository: string): Promise<ImageRegistry> {
  const digests: Record<string, string> = {};
  // The images are pushed one after the other, because they share layers.
  for (const tag of await ensureImagesByName(options, PUBLISHED_IMAGES)) {
    const published = publishedTag({ tag });
    await options.docker.getImage(tag).tag({ repo: repository, tag: published });
    digests[published] = await pushImage(options, repository, published);
  }
  return { repository, digests };
}

/** @returns the digest of the pushed image */
async function pushImage(
  { docker, progress, signal }: EnsureImagesOptions,
  repository: string,
  tag: string,
): Promise<string> {
  const reference = `${repository}:${tag}`;
  const task = `push ${reference}`;
  try {
    // The docker command is used instead of the Engine API, because only the command reads the user's registry logins.
    await trackTask(progress, task, () =>
      runLocal(['docker', 'push', reference], {
        timeoutMs: PUSH_TIMEOUT_MS,
        onLine: (line) => progress.output(task, line),
        ...(signal && { signal }),
      }),
    );
    return await pushedImageDigest(docker, repository, reference);
  } finally {
    // This removes only the temporary tag, not the image.
    await docker.getImage(reference).remove();
  }
}

async function pushedImageDigest(docker: Docker, repository: string, reference: string): Promise<string> {
  const { RepoDigests: digests } = await docker.getImage(reference).inspect();
  // The Docker Engine omits the prefix docker.io from repository names, so only the end is compared.
  const pushed = digests.map((one) => one.split('@')).find(([name = '']) => repository.endsWith(name));
  if (pushed?.[1] === undefined)
    throw new Error(`${reference}: the engine has no digest of the pushed image`);
  return pushed[1];
}

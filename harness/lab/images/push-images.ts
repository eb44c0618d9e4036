// Pushes images to a registry, for releases of holdfast and for everyone who has a registry.
import type Docker from 'dockerode';
import { runLocal } from '../../hosts/local.ts';
import { trackTask } from '../../util/progress.ts';
import type { ImageRegistry } from '../../util/version.ts';
import { ensureNamed, type EnsureImagesOptions } from './ensure-images.ts';
import { PUBLISHED_IMAGES, publishedTag } from './registry.ts';

const PUSH_TIMEOUT_MS = 1_800_000;

/** Gets the images that are missing, and pushes all of them. */
export async function pushImages(options: EnsureImagesOptions, repository: string): Promise<ImageRegistry> {
  const digests: Record<string, string> = {};
  // One after the other, because they share layers.
  for (const tag of await ensureNamed(options, PUBLISHED_IMAGES)) {
    const published = publishedTag({ tag });
    await options.docker.getImage(tag).tag({ repo: repository, tag: published });
    digests[published] = await push(options, repository, published);
  }
  return { repository, digests };
}

/** @returns the digest */
async function push(
  { docker, progress, signal }: EnsureImagesOptions,
  repository: string,
  tag: string,
): Promise<string> {
  const reference = `${repository}:${tag}`;
  const task = `push ${reference}`;
  try {
    // Unlike the engine, the command finds the user's logins.
    await trackTask(progress, task, () =>
      runLocal(['docker', 'push', reference], {
        timeoutMs: PUSH_TIMEOUT_MS,
        onLine: (line) => progress.output(task, line),
        ...(signal && { signal }),
      }),
    );
    return await digestOf(docker, repository, reference);
  } finally {
    // Removes the name only.
    await docker.getImage(reference).remove();
  }
}

async function digestOf(docker: Docker, repository: string, reference: string): Promise<string> {
  const { RepoDigests: digests } = await docker.getImage(reference).inspect();
  // The engine leaves out docker.io.
  const pushed = digests.map((one) => one.split('@')).find(([name = '']) => repository.endsWith(name));
  if (pushed?.[1] === undefined)
    throw new Error(`${reference}: the engine has no digest of the pushed image`);
  return pushed[1];
}

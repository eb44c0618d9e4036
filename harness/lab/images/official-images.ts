// Gets the official images of pause and CoreDNS, which the server binaries of a release do not include.
import type Docker from 'dockerode';
import pRetry from 'p-retry';
import { imageExists, pullImage } from './engine.ts';
import type { OfficialImages, KubernetesProfile } from './profiles/profile.ts';

/** The timeout is short, because the images are small and holdfast can build equivalent replacements. */
const PULL_TIMEOUT_MS = 20_000;

export interface OfficialImagesOptions {
  readonly docker: Docker;
  readonly profile: KubernetesProfile;
  readonly signal?: AbortSignal;
}

/**
 * @param mayPull whether to pull missing images
 * @returns the names of the official images, or undefined if one is unavailable and holdfast must build replacements
 */
export async function obtainOfficialImages(
  { docker, profile: { source }, signal }: OfficialImagesOptions,
  mayPull: boolean,
): Promise<OfficialImages | undefined> {
  if (source.kind !== 'release') return undefined;
  const pull = async (image: string): Promise<boolean> =>
    // A single failed request must not give a lab another DNS.
    pRetry(() => pullImage(docker, image, { timeoutMs: PULL_TIMEOUT_MS, signal }), {
      retries: 1,
      minTimeout: 200,
      signal,
    }).then(
      () => true,
      () => false,
    );
  const { pause, coreDns } = source.images;
  const obtained = [pause, coreDns].map(
    async (image) => (await imageExists(docker, image)) || (mayPull && (await pull(image))),
  );
  const isComplete = (await Promise.all(obtained)).every(Boolean);
  signal?.throwIfAborted();
  return isComplete ? source.images : undefined;
}

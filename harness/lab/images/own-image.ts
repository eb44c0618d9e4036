// Builds the user's Dockerfile on top of the image of the hosts: the key `image` of a topology.
import { createHash } from 'node:crypto';
import { lstatSync, readFileSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { listRepository } from '../../config/lab-files/repository.ts';
import { asError, UsageError } from '../../util/errors.ts';
import { trackTask } from '../../util/progress.ts';
import { buildImage } from './build-image.ts';
import { BuildLog, ImageBuildError } from './build-log.ts';
import type { EnsureImagesOptions } from './ensure-images.ts';

const IMAGE_NAME = 'your-host';

/**
 * The image is built for every lab, because the Dockerfile may copy any file of its folder. Docker's cache makes that quick.
 * @returns its tag
 * @throws UsageError if the Dockerfile does not extend the image, or fails
 */
export async function buildOwnHostImage(
  path: string,
  parent: string,
  { docker, logDir, progress, signal = new AbortController().signal }: Omit<EnsureImagesOptions, 'profile'>,
): Promise<string> {
  const dockerfile = readFileSync(path);
  if (!/^FROM\s+\$\{?HOST_IMAGE\b/im.test(dockerfile.toString())) {
    throw new UsageError(`${path}: found no line FROM $HOST_IMAGE`, {
      hint: 'begin the file with the lines ARG HOST_IMAGE and FROM $HOST_IMAGE',
    });
  }
  const others = listRepository(dirname(path))
    .map((file) => ({ ...file, status: lstatSync(file.path) }))
    .filter(({ name, status }) => status.isFile() && name !== 'Dockerfile')
    .map(({ path: own, name, status }) => ({
      path: name,
      mode: status.mode & 0o755,
      content: readFileSync(own),
    }));
  const recipe = { kind: 'build', context: '', parents: {}, args: {} } as const;
  const hash = createHash('sha256').update(`${parent} ${path}`).digest('hex').slice(0, 12);
  const files = [{ path: 'Dockerfile', mode: 0o644, content: dockerfile }, ...others];
  const image = { spec: { name: IMAGE_NAME, recipe }, tag: `holdfast/${IMAGE_NAME}:${hash}`, files };
  const task = `image ${IMAGE_NAME}`;
  await mkdir(logDir, { recursive: true });
  const log = new BuildLog(join(logDir, `image-${IMAGE_NAME}.log`), (line) => progress.output(task, line));
  try {
    await trackTask(progress, task, () =>
      buildImage({ docker, image, recipe, log, signal, parents: { HOST_IMAGE: parent } }),
    );
    return image.tag;
  } catch (thrown) {
    signal.throwIfAborted();
    throw new UsageError(new ImageBuildError(path, log, asError(thrown)).message);
  } finally {
    await log.close();
  }
}

// Builds a Vagrant box from the host image and a kernel, so that virtual machines have the same software as hosts in containers.
import { createWriteStream, existsSync } from 'node:fs';
import { mkdir, readdir, rename, rm, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { EnvironmentError } from '../../util/errors.ts';
import { trackTask } from '../../util/progress.ts';
import { createBakeContainer, lastContainerLogs } from './bake-image.ts';
import { ensureImagesByName, type EnsureImagesOptions } from './ensure-images.ts';
import type { RemovedImages } from './manage-images.ts';
import { publishedTag } from './registry.ts';

/** The path of the script inside the machine image (see vagrant/box/Dockerfile). */
const DISK_SCRIPT_PATH = '/usr/local/lib/holdfast/disk-of-container.sh';
const BOX_VOLUME_PATH = '/mnt';

/**
 * Builds the Vagrant box unless the folder already contains it. Like images, boxes are named by a hash of their content.
 * @returns the path of the box
 */
export async function ensureVagrantBox(options: EnsureImagesOptions, folder: string): Promise<string> {
  const [image = ''] = await ensureImagesByName(options, ['machine']);
  const box = join(folder, `${publishedTag({ tag: image })}.box`);
  if (existsSync(box)) return box;
  await mkdir(folder, { recursive: true });
  await trackTask(options.progress, basename(box), () => writeBox(options, image, box));
  return box;
}

/** Removes holdfast's box files. The copies that Vagrant has imported remain (see docs/vagrant.md). */
export async function removeBoxes(folder: string): Promise<Pick<RemovedImages, 'removed' | 'freedBytes'>> {
  const paths = (await readdir(folder).catch(() => [])).map((name) => join(folder, name));
  const sizes = await Promise.all(paths.map(async (path) => (await stat(path)).size));
  await rm(folder, { recursive: true, force: true });
  return { removed: paths, freedBytes: sizes.reduce((sum, size) => sum + size, 0) };
}

async function writeBox({ docker, signal }: EnsureImagesOptions, image: string, box: string): Promise<void> {
  const unfinished = `${box}.${process.pid}`;
  const container = await createBakeContainer(docker, image, [DISK_SCRIPT_PATH], BOX_VOLUME_PATH);
  const stop = (): void => void container.kill().catch(() => undefined);
  signal?.addEventListener('abort', stop, { once: true });
  try {
    await container.start();
    signal?.throwIfAborted();
    const { StatusCode: exitCode } = (await container.wait()) as { StatusCode: number };
    signal?.throwIfAborted();
    if (exitCode !== 0) {
      const output = await lastContainerLogs(container);
      throw new EnvironmentError(`the box could not be written (exit code ${exitCode}): ${output}`);
    }
    // The Docker Engine returns a tar archive, which is already the format of a box.
    const files = await container.getArchive({ path: `${BOX_VOLUME_PATH}/box/.` });
    await pipeline(files, createWriteStream(unfinished), { ...(signal && { signal }) });
    await rename(unfinished, box);
  } finally {
    signal?.removeEventListener('abort', stop);
    await container.remove({ force: true, v: true });
    await rm(unfinished, { force: true });
  }
}

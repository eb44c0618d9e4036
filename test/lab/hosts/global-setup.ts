// Provides the engine and the images for all tests on real hosts, and releases the engine after the last test.
import Docker from 'dockerode';
import type { TestProject } from 'vitest/node';
import { ensureImagesByName } from '../../../harness/lab/images/ensure-images.ts';
import { DEFAULT_PROFILE } from '../../../harness/lab/images/profiles/index.ts';
import { releaseEngine } from '../../../harness/lab/providers/engine/engine.ts';
import { imageLogFolder, prepareImages } from '../../../harness/run/labs/prepare-images.ts';
import { TerminalProgress } from '../../../harness/util/terminal-progress.ts';

/** Parts of the host image that some projects also use by themselves. They are missing if that image was pulled. */
const PARTS = ['base', 'pause'];
const USE_PARTS = ['clusters', 'release'];

export async function setup({ name }: TestProject): Promise<void> {
  const progress = new TerminalProgress({ plain: true });
  const phase: typeof progress.phase = (title, work) => progress.phase(title, work);
  try {
    await prepareImages(DEFAULT_PROFILE, phase, new AbortController().signal);
    if (!USE_PARTS.includes(name)) return;
    const options = { docker: new Docker(), profile: DEFAULT_PROFILE, logDir: imageLogFolder() };
    await phase('parts of images', (progress) => ensureImagesByName({ ...options, progress }, PARTS));
  } catch (thrown) {
    await releaseEngine();
    throw thrown;
  }
}

export async function teardown(): Promise<void> {
  await releaseEngine();
}

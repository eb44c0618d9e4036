// Builds images with a real engine.
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Docker from 'dockerode';
import { expect, onTestFinished, test } from 'vitest';
import { ensureImages, ImageBuildError, missingImages } from '../../../harness/lab/images/index.ts';
import { planImagesFromContexts } from '../../../harness/lab/images/plan.ts';
import { DEFAULT_PROFILE } from '../../../harness/lab/images/profiles/index.ts';
import { ImageBuilder } from '../../../harness/lab/images/image-builder.ts';
import { silentProgress } from '../../../harness/util/progress.ts';
import { testImages } from './test-images.ts';

const docker = new Docker();

async function temporaryFolder(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'holdfast-images-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  return folder;
}

/** Builds an image with one RUN step on an existing image. Rejects if the build fails. */
async function buildWith(command: string, logDir: string, signal?: AbortSignal): Promise<void> {
  const { observer } = await testImages();
  const dockerfile = Buffer.from(`FROM ${observer}\nRUN ${command}\n`);
  const plan = planImagesFromContexts(
    [{ name: 'broken', recipe: { kind: 'build', context: '', parents: {}, args: {} } }],
    () => [{ path: 'Dockerfile', mode: 0o644, content: dockerfile }],
  );
  const workshop = new ImageBuilder({
    docker,
    plan,
    logDir,
    progress: silentProgress,
    storeFolder: logDir,
    ...(signal && { signal }),
  });
  await Promise.allSettled([workshop.reference('broken')]);
  await workshop.close();
}

async function containersRunning(command: string): Promise<readonly string[]> {
  const containers = await docker.listContainers({ all: true });
  return containers.filter((one) => one.Command.includes(command)).map((one) => one.Id);
}

test('existing images are not rebuilt', async () => {
  const logDir = await temporaryFolder();
  const options = { docker, profile: DEFAULT_PROFILE, logDir, progress: silentProgress };
  const first = await ensureImages(options);
  expect(await missingImages(docker, DEFAULT_PROFILE)).toEqual([]);
  const started: string[] = [];
  const progress = { ...silentProgress, started: (task: string) => void started.push(task) };
  expect(await ensureImages({ ...options, progress })).toEqual(first);
  expect(started).toEqual([]);
});

test('a failed step is reported with its output and log, and its container is removed', async () => {
  const logDir = await temporaryFolder();
  const command = 'echo what went wrong && exit 7';
  const error: unknown = await buildWith(command, logDir).catch((thrown: unknown) => thrown);
  if (!(error instanceof ImageBuildError)) throw new Error('no ImageBuildError', { cause: error });
  expect(error.message).toContain(`building image broken failed at "Step 2/`);
  expect(error.message).toContain('\n  what went wrong\n');
  expect(error.logFile).toBe(join(logDir, 'image-broken.log'));
  expect(await readFile(error.logFile, 'utf8')).toContain('what went wrong');
  expect(await containersRunning(command)).toEqual([]);
});

test('an aborted build ends immediately with the reason, and its container is removed', async () => {
  const command = 'sleep 300.47';
  const reason = new Error('enough');
  const abort = new AbortController();
  const building = buildWith(command, await temporaryFolder(), abort.signal);
  building.catch(() => undefined);
  await expect.poll(() => containersRunning(command), { timeout: 30_000 }).toHaveLength(1);
  abort.abort(reason);
  await expect(building).rejects.toBe(reason);
  await expect.poll(() => containersRunning(command), { timeout: 10_000 }).toEqual([]);
}, 60_000);

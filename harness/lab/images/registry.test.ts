// Images are pulled where a registry has them, and built otherwise.
import { chmod, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import {
  digestOf,
  failingWith,
  type FakeEngine,
  fakeEngine,
  hasEverything,
} from '../../../test/support/images/fake-engine.ts';
import { silentProgress } from '../../util/progress.ts';
import type { ImageRegistry } from '../../util/version.ts';
import { ensureImages, type EnsureImagesOptions } from './ensure-images.ts';
import { planImagesFromContexts, plannedImage } from './plan.ts';
import { DEFAULT_PROFILE } from './profiles/index.ts';
import { pushImages } from './push-images.ts';
import { imageRegistry, publishedTag } from './registry.ts';
import { ImageBuilder } from './image-builder.ts';

const REPOSITORY = 'registry.example.com/tools/holdfast';

function build(
  name: string,
  parents: Readonly<Record<string, string>>,
): Parameters<typeof planImagesFromContexts>[0][number] {
  return { name, recipe: { kind: 'build', context: '', parents, args: {} } };
}

/** The observer is built from the image with Debian's packages. */
const plan = planImagesFromContexts([build('observer', { BASE_IMAGE: 'base' }), build('base', {})], () => []);
const observer = plannedImage(plan, 'observer');
const base = plannedImage(plan, 'base');
const pullObserver = `pull ${REPOSITORY}:${publishedTag(observer)}`;
const buildBase = `build ${base.tag} from {}`;
const buildObserver = `build ${observer.tag} from {"BASE_IMAGE":"${base.tag}"}`;

async function observerFrom({ docker, folder }: FakeEngine, registry: ImageRegistry): Promise<string> {
  const options = { docker, plan, logDir: folder, storeFolder: folder, progress: silentProgress };
  const workshop = new ImageBuilder({ ...options, registry });
  const reference = workshop.reference('observer');
  await Promise.allSettled([reference]);
  await workshop.close();
  return reference;
}

function optionsFor({ docker, folder }: FakeEngine): EnsureImagesOptions {
  const registry = { repository: REPOSITORY };
  return { docker, profile: DEFAULT_PROFILE, logDir: folder, progress: silentProgress, registry };
}

test('a release pulls its images by their digests, and keeps them under their usual names', async () => {
  const engine = await fakeEngine({ registry: hasEverything });
  const digests = { [publishedTag(observer)]: 'sha256:12ab' };
  expect(await observerFrom(engine, { repository: REPOSITORY, digests })).toBe(observer.tag);
  expect(engine.work).toEqual([`pull ${REPOSITORY}@sha256:12ab`]);
  expect([...engine.images]).toEqual([observer.tag]);
});

test('images that were not published with the release are built without a request to the registry', async () => {
  const engine = await fakeEngine({ registry: hasEverything });
  await observerFrom(engine, { repository: REPOSITORY, digests: {} });
  expect(engine.work).toEqual([buildBase, buildObserver]);
});

test('an image that is missing in the registry is built from one that is there', async () => {
  const engine = await fakeEngine({
    registry: (reference, response) =>
      (reference.includes(':base-') ? hasEverything : failingWith(404))(reference, response),
  });
  await observerFrom(engine, { repository: REPOSITORY });
  expect(engine.work).toEqual([pullObserver, `pull ${REPOSITORY}:${publishedTag(base)}`, buildObserver]);
});

test('a registry that cannot be reached is asked once', async () => {
  const engine = await fakeEngine({ registry: failingWith(500) });
  await observerFrom(engine, { repository: REPOSITORY });
  expect(engine.work).toEqual([pullObserver, buildBase, buildObserver]);
});

test('another image under the same tag is not used', async () => {
  const engine = await fakeEngine({ registry: hasEverything, isForeign: true });
  await observerFrom(engine, { repository: REPOSITORY });
  expect(engine.work).toEqual([pullObserver, buildBase, buildObserver]);
  expect([...engine.images].sort()).toEqual([base.tag, observer.tag]);
});

test('a registry that does not answer delays the build by 5 s', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const engine = await fakeEngine({
    registry: () => {
      setImmediate(() => void vi.advanceTimersByTime(5_000));
      return false;
    },
  });
  await observerFrom(engine, { repository: REPOSITORY });
  expect(engine.work).toEqual([pullObserver, buildBase, buildObserver]);
});

test('a cluster needs no build if the registry has its images', async () => {
  const engine = await fakeEngine({ registry: hasEverything });
  const images = await ensureImages(optionsFor(engine));
  expect([...engine.images].sort()).toEqual([images.host, images.observer]);
  expect(engine.work.filter((one) => !one.startsWith('pull'))).toEqual([]);
});

test('pushes images with the docker command, and returns what a release needs to pull them', async () => {
  const engine = await fakeEngine({ registry: hasEverything });
  const { folder } = engine;
  await writeFile(join(folder, 'docker'), `#!/bin/sh\necho "$*" >> ${folder}/calls\n`);
  await chmod(join(folder, 'docker'), 0o755);
  onTestFinished(() => void vi.unstubAllEnvs());
  // No other program can be found.
  vi.stubEnv('PATH', folder);
  const own = '127.0.0.1:5000/holdfast';
  const { repository, digests = {} } = await pushImages(optionsFor(engine), own);
  expect(repository).toBe(own);
  const tags = Object.keys(digests);
  expect(tags.map((tag) => tag.replace(/-amd64-[0-9a-f]{12}$/, ''))).toEqual(['host', 'observer', 'base']);
  expect(Object.values(digests)).toEqual(tags.map((tag) => digestOf(`${own}:${tag}`)));
  expect(await readFile(join(folder, 'calls'), 'utf8')).toBe(
    tags.map((tag) => `push ${own}:${tag}\n`).join(''),
  );
  expect([...engine.images].filter((name) => name.startsWith(own))).toEqual([]);
});

test('HOLDFAST_IMAGE_REGISTRY replaces the registry of the release', () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  const settingOf = (value: string): ImageRegistry | undefined => {
    vi.stubEnv('HOLDFAST_IMAGE_REGISTRY', value);
    return imageRegistry();
  };
  expect(settingOf('127.0.0.1:5000/holdfast')).toEqual({ repository: '127.0.0.1:5000/holdfast' });
  expect(settingOf('none')).toBeUndefined();
  // Only a release has one.
  expect(settingOf('')).toBeUndefined();
  const wrong = [
    'https://ghcr.io/example/holdfast',
    'ghcr.io',
    'ghcr.io/Example/holdfast',
    'ghcr.io/a/holdfast:1',
  ];
  for (const value of wrong)
    expect(() => settingOf(value)).toThrow(`HOLDFAST_IMAGE_REGISTRY "${value}": not an image repository`);
});

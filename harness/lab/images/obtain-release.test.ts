// Where the programs of a named release come from. The download site is a server on loopback.
import { readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { startMirror } from '../../../test/support/images/mirror-server.ts';
import { releaseFiles, writeFiles } from '../../../test/support/images/release-writer.ts';
import { silentProgress } from '../../util/progress.ts';
import { obtainRelease, type ObtainedRelease } from './obtain-release.ts';
import { PROFILES, releaseProfile } from './profiles/index.ts';
import { CONDA_FORGE_VERSIONS } from './profiles/packaged.ts';

const VERSION = 'v1.33.4';
const place = { root: '', mirror: '', brokenSite: '' };

beforeEach(async () => {
  const root = await mkdtemp(join(tmpdir(), 'holdfast-obtain-'));
  const broken = await startMirror(root, { status: 503 });
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    await broken.close();
    await rm(root, { recursive: true });
  });
  Object.assign(place, { root, mirror: join(root, 'mirror'), brokenSite: broken.url });
  await writeFiles(place.mirror, VERSION, await releaseFiles(VERSION));
});

async function obtain(version: string, site: string, mirror?: string): Promise<ObtainedRelease> {
  vi.stubEnv('HOLDFAST_RELEASE_MIRROR', site);
  const signal = new AbortController().signal;
  const options = { mirror, folder: join(place.root, 'store'), progress: silentProgress, signal };
  return obtainRelease(releaseProfile(version), options);
}

test('comes from conda-forge if the download site does not answer, with the same profile otherwise', async () => {
  const { profile, release } = await obtain(VERSION, place.brokenSite);
  expect(release).toBeUndefined();
  expect(profile).toEqual({
    ...releaseProfile(VERSION),
    source: {
      kind: 'conda-forge',
      packages: expect.objectContaining({
        'kubernetes-server-1.33.4-hc050d84_0.conda': expect.stringMatching(/^[0-9a-f]{64}$/) as string,
      }) as object,
    },
  });
  const [packaged] = PROFILES;
  expect((await obtain('v1.34.3', place.brokenSite)).profile.source).toEqual(packaged?.source);
});

test('comes from the download site if that answers, also later without it', async () => {
  const first = await obtain(VERSION, place.mirror);
  expect(first.profile.source.kind).toBe('release');
  expect(first.release?.version).toBe(VERSION);
  expect(await obtain(VERSION, place.brokenSite)).toEqual(first);
});

test('replaces neither a named mirror nor a release that the site lacks', async () => {
  await expect(obtain(VERSION, place.mirror, place.brokenSite)).rejects.toThrow('the mirror returned 503');
  await expect(obtain('v1.32.3', place.mirror)).rejects.toThrow('the mirror has no Kubernetes v1.32.3');
});

test('names the releases that are packaged if the wanted one is not', async () => {
  await expect(obtain('v1.33.3', place.brokenSite)).rejects.toMatchObject({
    exitCode: 4,
    message: expect.stringContaining('the mirror returned 503') as string,
    hint: expect.stringContaining('v1.32.3, v1.33.4') as string,
  });
});

test('every minor version from v1.29 to v1.34 is packaged', () => {
  expect(new Set(CONDA_FORGE_VERSIONS.map((version) => version.split('.')[1]))).toEqual(
    new Set(['29', '30', '31', '32', '33', '34']),
  );
});

test('docs/release.md lists the packaged releases', () => {
  const text = readFileSync(new URL('../../../docs/release.md', import.meta.url), 'utf8');
  const [list = ''] = /^v1\.\d+\.\d+, .*$/m.exec(text) ?? [];
  expect(list.split(/, | and /)).toEqual(CONDA_FORGE_VERSIONS);
});

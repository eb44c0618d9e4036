// Which Kubernetes release is used if the user names none.
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { releaseFiles, writeFiles } from '../../../test/support/images/release-writer.ts';
import { silentProgress } from '../../util/progress.ts';
import { defaultProfile, profileWithoutCondaForge } from './default-profile.ts';
import { DEFAULT_PROFILE } from './profiles/index.ts';
import { storeNameOfDigest } from './release/digest.ts';
import { availableReleases, ensureRelease, releaseStoreFolder } from './release/index.ts';

const site = 'dl.k8s.io';

test.each([
  [{ newest: 'v1.36.2', stored: ['v1.36.1'] }, 'release-v1.34.3'],
  [{ newest: 'v1.36.2', stored: [], isOfficial: false }, 'release-v1.36.2'],
  [{ newest: undefined, stored: ['v1.9.9', 'v1.36.10', 'v1.36.9'] }, 'release-v1.36.10'],
  [{ newest: undefined, stored: ['v1.36.2', 'v1.34.3'] }, 'release-v1.34.3'],
  [{ newest: undefined, stored: [] }, 'v1.34.3'],
])('without conda-forge and with %j, %s is chosen', (available, name) => {
  expect(profileWithoutCondaForge({ site, isOfficial: true, ...available }).name).toBe(name);
});

async function mirrorWithNewerRelease(): Promise<string> {
  const root = await mkdtemp(join(tmpdir(), 'holdfast-default-'));
  onTestFinished(() => rm(root, { recursive: true }));
  onTestFinished(() => void vi.unstubAllEnvs());
  const mirror = join(root, 'mirror');
  vi.stubEnv('HOLDFAST_STATE_DIR', join(root, 'state'));
  vi.stubEnv('HOLDFAST_RELEASE_MIRROR', mirror);
  await writeFiles(mirror, 'v1.36.2', await releaseFiles('v1.36.2'));
  await writeFile(join(mirror, 'stable.txt'), 'v1.36.2\n');
  return mirror;
}

test('the tested release is used although a newer one exists', async () => {
  await mirrorWithNewerRelease();
  const { source } = DEFAULT_PROFILE;
  for (const hex of Object.values(source.kind === 'conda-forge' ? source.packages : {})) {
    const path = join(releaseStoreFolder(), storeNameOfDigest({ algorithm: 'sha256', hex }));
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, '');
  }
  expect(await defaultProfile()).toEqual({
    ...DEFAULT_PROFILE,
    reason: expect.stringContaining('--kubernetes latest'),
  });
});

test('downloaded releases are found while the site is silent', async () => {
  const mirror = await mirrorWithNewerRelease();
  expect(await availableReleases()).toMatchObject({ newest: 'v1.36.2', stored: [], isOfficial: false });
  const signal = new AbortController().signal;
  const options = { version: 'v1.36.2', mirror, progress: silentProgress, signal };
  await ensureRelease({ ...options, folder: releaseStoreFolder() });
  vi.stubEnv('HOLDFAST_RELEASE_MIRROR', await silentSite());
  expect(await availableReleases()).toMatchObject({ newest: undefined, stored: ['v1.36.2'] });
  const stored = { ...options, mirror: undefined, folder: releaseStoreFolder() };
  expect((await ensureRelease(stored)).version).toBe('v1.36.2');
});

test.each([
  ['action.yml', /^ {2}kubernetes:\n.*\n {4}default: (.*)/m],
  ['templates/run.yml', /^ {4}kubernetes:\n.*\n {6}default: (.*)/m],
])('%s has the same default', async (file, input) => {
  const text = await readFile(new URL(`../../../${file}`, import.meta.url), 'utf8');
  expect(input.exec(text)?.[1]).toBe(DEFAULT_PROFILE.kubernetesVersion);
});

/** Accepts connections, but never answers. */
async function silentSite(): Promise<string> {
  const server = createServer();
  onTestFinished(() => void server.close());
  server.on('connection', (socket) => socket.on('error', () => undefined).unref());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

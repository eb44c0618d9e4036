// Which Kubernetes release is used if the user names none.
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { releaseFiles, writeFiles } from '../../../test/support/images/release-writer.ts';
import { silentProgress } from '../../util/progress.ts';
import { chooseRelease, defaultProfile } from './default-profile.ts';
import { DEFAULT_PROFILE } from './profiles/index.ts';
import { ensureRelease, releaseFolder } from './release/index.ts';

const site = 'dl.k8s.io';

test.each([
  [{ newest: 'v1.36.2', stored: ['v1.36.1'] }, 'v1.36.2', 'newest release on dl.k8s.io'],
  [
    { newest: undefined, stored: ['v1.9.9', 'v1.36.10', 'v1.36.9'] },
    'v1.36.10',
    'newest release on this machine, because dl.k8s.io does not answer',
  ],
  [
    { newest: undefined, stored: ['v1.9.16', 'v1.34.3'] },
    'v1.34.3',
    'from conda-forge, because dl.k8s.io does not answer',
  ],
])('with %j, %s is chosen', (available, version, reason) => {
  expect(chooseRelease({ site, ...available })).toEqual({ version, reason });
});

test('the newest release of the site is used, or a downloaded one if the site is unreachable', async () => {
  const root = await mkdtemp(join(tmpdir(), 'holdfast-default-'));
  onTestFinished(() => rm(root, { recursive: true }));
  onTestFinished(() => void vi.unstubAllEnvs());
  const mirror = join(root, 'mirror');
  vi.stubEnv('HOLDFAST_STATE_DIR', join(root, 'state'));
  vi.stubEnv('HOLDFAST_RELEASE_MIRROR', mirror);
  expect(await defaultProfile()).toEqual({
    ...DEFAULT_PROFILE,
    reason: expect.stringContaining('mirror does not answer') as string,
  });
  await writeFiles(mirror, 'v1.36.2', await releaseFiles('v1.36.2'));
  await writeFile(join(mirror, 'stable.txt'), 'v1.36.2\n');
  expect(await defaultProfile()).toMatchObject({ name: 'release-v1.36.2' });
  const signal = new AbortController().signal;
  const options = { version: 'v1.36.2', mirror, progress: silentProgress, signal };
  await ensureRelease({ ...options, folder: releaseFolder() });
  vi.stubEnv('HOLDFAST_RELEASE_MIRROR', await silentSite());
  const startedAt = performance.now();
  expect(await defaultProfile()).toMatchObject({
    name: 'release-v1.36.2',
    reason: expect.stringMatching(
      /^newest release on this machine, because 127.0.0.1:\d+ does not/,
    ) as string,
  });
  expect(performance.now() - startedAt).toBeLessThan(4_500);
  const stored = { ...options, mirror: undefined, folder: releaseFolder() };
  expect((await ensureRelease(stored)).version).toBe('v1.36.2');
});

/** Accepts connections, but never answers. */
async function silentSite(): Promise<string> {
  const server = createServer();
  onTestFinished(() => void server.close());
  server.on('connection', (socket) => socket.on('error', () => undefined).unref());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

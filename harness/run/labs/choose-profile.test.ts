import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { DEFAULT_PROFILE } from '../../lab/images/profiles/index.ts';
import { profileFromFlags } from './choose-profile.ts';

test('a profile is found by its name, a release by its version', async () => {
  expect(await profileFromFlags({})).toBe(DEFAULT_PROFILE);
  expect(await profileFromFlags({ profile: DEFAULT_PROFILE.name })).toBe(DEFAULT_PROFILE);
  expect((await profileFromFlags({ kubernetes: 'v1.31.4' })).name).toBe('release-v1.31.4');
  expect((await profileFromFlags({ profile: 'release', kubernetes: 'v1.31.4' })).name).toBe(
    'release-v1.31.4',
  );
  expect(
    (await profileFromFlags({ profile: 'release-v1.31.4', mirror: '/srv/mirror' })).kubernetesVersion,
  ).toBe('v1.31.4');
});

test('v1.34.3 comes from conda-forge, unless an official source is named', async () => {
  expect(await profileFromFlags({ kubernetes: 'v1.34.3' })).toBe(DEFAULT_PROFILE);
  expect((await profileFromFlags({ kubernetes: 'v1.34.3', mirror: '/srv/mirror' })).name).toBe(
    'release-v1.34.3',
  );
  expect((await profileFromFlags({ kubernetes: 'v1.34.3', profile: 'release' })).name).toBe(
    'release-v1.34.3',
  );
});

test('HOLDFAST_KUBERNETES is the default of --kubernetes', async () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv('HOLDFAST_KUBERNETES', 'v1.35.1');
  expect((await profileFromFlags({})).name).toBe('release-v1.35.1');
  expect((await profileFromFlags({ kubernetes: 'v1.31.4' })).name).toBe('release-v1.31.4');
  expect(await profileFromFlags({ profile: 'v1.34.3' })).toBe(DEFAULT_PROFILE);
});

test('hosts that have Kubernetes already need no choice', async () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv('HOLDFAST_KUBERNETES', '');
  expect(await profileFromFlags({}, false)).toBe(DEFAULT_PROFILE);
});

test('latest is the version that the mirror names', async () => {
  const mirror = await mkdtemp(join(tmpdir(), 'holdfast-mirror-'));
  onTestFinished(() => rm(mirror, { recursive: true }));
  const latest = { kubernetes: 'latest', mirror };
  await expect(profileFromFlags(latest)).rejects.toThrow('stable.txt: file not found');
  await writeFile(join(mirror, 'stable.txt'), '<html>');
  await expect(profileFromFlags(latest)).rejects.toThrow('stable.txt: not a version');
  await writeFile(join(mirror, 'stable.txt'), 'v1.36.2\n');
  expect((await profileFromFlags(latest)).kubernetesVersion).toBe('v1.36.2');
});

test.each([
  [{ profile: 'release' }, '--profile release requires --kubernetes <version>'],
  [{ kubernetes: '1.31' }, '"1.31" is not a Kubernetes version'],
  [
    { profile: 'v1.34.3', kubernetes: 'v1.31.4' },
    '--kubernetes cannot be combined with --profile v1.34.3, which has a fixed version',
  ],
  [{ mirror: '/srv/mirror' }, '--mirror requires --kubernetes <version>'],
  [{ profile: 'relase' }, 'unknown profile "relase"'],
])('%j is refused', async (flags, message) => {
  await expect(profileFromFlags(flags)).rejects.toThrow(message);
});

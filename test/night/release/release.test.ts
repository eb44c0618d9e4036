// Downloads of official releases from a mirror in the official layout. test/night/clusters/release-tests.ts creates a cluster from one.
import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Docker from 'dockerode';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { buildMirror } from '../../fixtures/release-mirror/build-mirror.ts';
import { DEFAULT_PROFILE } from '../../../harness/lab/images/profiles/index.ts';
import { ensureRelease } from '../../../harness/lab/images/release/index.ts';
import { releaseFilePath } from '../../../harness/lab/images/release/layout.ts';
import { silentProgress } from '../../../harness/util/progress.ts';
import { startHoldfast } from '../../support/holdfast-command.ts';
import { startMirror } from '../../support/images/mirror-server.ts';

const VERSION = DEFAULT_PROFILE.kubernetesVersion;
const docker = new Docker();
const root = await mkdtemp(join(tmpdir(), 'holdfast-release-'));
const mirror = join(root, 'mirror');

beforeAll(() => buildMirror(DEFAULT_PROFILE, mirror));
afterAll(() => rm(root, { recursive: true }));

test('interrupted downloads over HTTP give the same files as a folder', async () => {
  const server = await startMirror(mirror, { cut: { afterBytes: 30_000_000, times: 5 } });
  const fetch = async (from: string, store: string): ReturnType<typeof ensureRelease> =>
    ensureRelease({
      version: VERSION,
      mirror: from,
      folder: join(root, store),
      progress: silentProgress,
      signal: new AbortController().signal,
    });
  const overHttp = await fetch(server.url, 'store-http');
  await server.close();
  expect(server.requests.filter((one) => one.includes('bytes='))).toHaveLength(5);
  expect(await fetch(mirror, 'store-folder')).toEqual(overHttp);
});

test('a wrong checksum ends with exit code 3 before an image is built', async () => {
  const wrong = join(root, 'wrong');
  await cp(mirror, wrong, { recursive: true });
  const kubelet = join(wrong, releaseFilePath(VERSION, 'kubelet'));
  const bytes = await readFile(kubelet);
  bytes[bytes.length - 1] = (bytes.at(-1) ?? 0) ^ 1;
  await writeFile(kubelet, bytes);
  // An unknown checksum, so that the file is not in the store yet.
  await writeFile(`${kubelet}.sha256`, 'a'.repeat(64));
  // Other tests build images of their own meanwhile.
  const filters = { reference: ['holdfast/*'] };
  const before = await docker.listImages({ filters });
  const build = ['images', 'build', '--profile', 'release', '--kubernetes', VERSION, '--mirror', wrong];
  const { exitCode, stderr } = await startHoldfast(join(root, 'state'), ...build).ended;
  expect({ exitCode, stderr }).toEqual({
    exitCode: 3,
    stderr: expect.stringContaining('wrong checksum') as string,
  });
  expect((await docker.listImages({ filters })).length).toBe(before.length);
});

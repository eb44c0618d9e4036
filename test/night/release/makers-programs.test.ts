// Builds hosts with containerd and etcd from a mirror of their makers' releases. The archives are made of the default lab's programs.
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Docker from 'dockerode';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { runLocal } from '../../../harness/hosts/local.ts';
import { ensureImagesByName } from '../../../harness/lab/images/ensure-images.ts';
import { withNewerPrograms } from '../../../harness/lab/images/newer-programs.ts';
import { fromDebian } from '../../../harness/lab/images/profiles/host-programs.ts';
import { DEFAULT_PROFILE, type KubernetesProfile } from '../../../harness/lab/images/profiles/index.ts';
import { silentProgress } from '../../../harness/util/progress.ts';
import { copyProgram } from '../../support/images/host-programs.ts';
import { addProgramRelease } from '../../support/program-mirror.ts';

const docker = new Docker();
const folder = mkdtempSync(join(tmpdir(), 'holdfast-makers-'));
const build = { docker, logDir: join(folder, 'logs'), progress: silentProgress };

/** Returns a profile that takes only etcd from Debian 13. No lab has that choice, so its images are not cached. */
async function withMakersContainerd(mirror: string): Promise<KubernetesProfile> {
  await addProgramRelease(mirror, 'containerd', '2.3.5', join(folder, 'containerd'));
  const programs = { containerd: fromDebian('containerd', '2.3.5'), etcd: fromDebian('etcd', '3.5') };
  const options = { architecture: 'amd64', mirror } as const;
  return (await withNewerPrograms({ ...DEFAULT_PROFILE, programs }, options)).profile;
}

const tagsOfImages = async (): Promise<readonly string[]> =>
  (await docker.listImages()).flatMap(({ RepoTags }) => RepoTags ?? []);

beforeAll(async () => {
  const [host = ''] = await ensureImagesByName({ ...build, profile: DEFAULT_PROFILE }, ['host-system']);
  const releases = {
    etcd: ['etcd', 'etcdctl'],
    containerd: ['containerd', 'containerd-shim-runc-v2', 'ctr'],
  };
  for (const [program, names] of Object.entries(releases)) {
    mkdirSync(join(folder, program));
    for (const name of names) await copyProgram(host, name, join(folder, program, name));
  }
});
beforeEach(async () => {
  vi.stubEnv('HOLDFAST_STATE_DIR', mkdtempSync(join(folder, 'state-')));
  const before = await tagsOfImages();
  return async () => {
    vi.unstubAllEnvs();
    for (const tag of await tagsOfImages())
      if (tag.startsWith('holdfast/') && !before.includes(tag)) await docker.getImage(tag).remove();
  };
});
afterAll(() => rmSync(folder, { recursive: true }));

/** Makes apt use a package source that has nothing. */
async function loseDebian13(): Promise<void> {
  const server = createServer((_, response) => response.writeHead(404).end()).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const proxy = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  for (const name of ['http_proxy', 'HTTP_PROXY']) vi.stubEnv(name, proxy);
  for (const name of ['no_proxy', 'NO_PROXY']) vi.stubEnv(name, undefined);
}

test('without Debian 13 and without a replacement, one line names the files to supply', async () => {
  await loseDebian13();
  const mirror = mkdtempSync(join(folder, 'mirror-'));
  const profile = await withMakersContainerd(mirror);
  const failure = ensureImagesByName({ ...build, profile, mirror }, ['host-system']);
  await expect(failure).rejects.toMatchObject({
    exitCode: 4,
    message: expect.stringMatching(
      /^this machine's package source does not give etcd of Debian 13 [^\n]*$/,
    ) as string,
    hint: expect.stringContaining('copy etcd-v3.5.24-linux-amd64.tar.gz and SHA256SUMS from') as string,
  });
});

test("without Debian 13, the makers' release takes its place", async () => {
  await loseDebian13();
  const mirror = mkdtempSync(join(folder, 'mirror-'));
  await addProgramRelease(mirror, 'etcd', '3.5.24', join(folder, 'etcd'));
  const started = vi.fn();
  const profile = await withMakersContainerd(mirror);
  const options = { ...build, profile, mirror, progress: { ...silentProgress, started } };
  const [image = ''] = await ensureImagesByName(options, ['host-system']);
  expect(started).toHaveBeenCalledWith(expect.stringContaining("etcd from the makers' release, because"));
  await copyProgram(image, 'etcd', join(mirror, 'built'));
  await runLocal(['cmp', join(folder, 'etcd/etcd'), join(mirror, 'built')]);
});

test.each([
  ['works', undefined],
  ['does not start', "etcd does not start: version `GLIBC_2.99' not found"],
])('a newer etcd that %s', async (_, problem) => {
  const [mirror, programs] = [mkdtempSync(join(folder, 'mirror-')), mkdtempSync(join(folder, 'programs-'))];
  await runLocal(['cp', '-r', `${folder}/etcd/.`, programs]);
  if (problem)
    writeFileSync(join(programs, 'etcd'), "#!/bin/sh\necho 'version `GLIBC_2.99'\\'' not found'; exit 1\n");
  await addProgramRelease(mirror, 'etcd', '3.6.5', programs);
  const { profile } = await withNewerPrograms(DEFAULT_PROFILE, {
    architecture: 'amd64',
    mirror,
  });
  const building = ensureImagesByName({ ...build, profile, mirror }, ['host-system']);
  if (problem)
    return expect(building).rejects.toMatchObject({ message: `image host-system: ${problem}`, exitCode: 4 });
  const [image = ''] = await building;
  expect(await tagsOfImages()).toContainEqual(expect.stringMatching(/^holdfast\/makers-programs:/));
  await copyProgram(image, 'etcd', join(programs, 'built'));
  await runLocal(['cmp', join(programs, 'etcd'), join(programs, 'built')]);
});

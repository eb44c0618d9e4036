import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeEach, expect, test, vi } from 'vitest';
import { addProgramRelease } from '../../../test/support/program-mirror.ts';
import { loadTopology } from '../../config/read-topology.ts';
import { etcdImageTagOf } from '../../lab/images/index.ts';
import { DEFAULT_PROFILE, releaseProfile } from '../../lab/images/profiles/index.ts';
import { ensureProgramArchive } from '../../lab/images/release/program-archives.ts';
import { silentProgress } from '../../util/progress.ts';
import { chooseHostPrograms } from './choose-programs.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-programs-'));
const newFolder = (): string => mkdtempSync(join(folder, 'x-'));
const V136 = releaseProfile('v1.36.2');
const builtIn = (name: string) => loadTopology(name).topology;

beforeEach(() => void vi.stubEnv('HOLDFAST_STATE_DIR', newFolder()));
afterEach(() => void vi.unstubAllEnvs());
afterAll(() => rmSync(folder, { recursive: true }));

async function mirrorWithEtcd(version: string): Promise<string> {
  const [mirror, programs] = [newFolder(), newFolder()];
  writeFileSync(join(programs, 'etcd'), version);
  await addProgramRelease(mirror, 'etcd', version, programs);
  return mirror;
}

function usersPlan(etcd: string) {
  const root = newFolder();
  const document = `apiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\netcd: { local: ${etcd} }\n`;
  writeFileSync(join(root, 'kubeadm.yaml'), document);
  const hosts = [1, 2, 3].map((n) => `{ name: cp-${n}, address: 10.10.50.1${n}, roles: [master, etcd] }`);
  writeFileSync(
    join(root, 'lab.yaml'),
    `vip: 10.10.50.10\nhosts: [${hosts.join()}]\nkubeadm: [kubeadm.yaml]\n`,
  );
  return loadTopology(join(root, 'lab.yaml')).topology;
}

test('the default lab keeps the programs of a stable Debian, whatever else can be had, and says so', async () => {
  const options = { mirror: await mirrorWithEtcd('3.6.5'), plan: builtIn('kubeadm') };
  const { profile, notes } = await chooseHostPrograms(DEFAULT_PROFILE, options);
  expect(profile.programs).toMatchObject({ containerd: { source: 'trixie' }, etcd: { source: 'trixie' } });
  expect(notes).toEqual([expect.stringContaining('the lab has etcd 3.5 instead of 3.6.5')]);
});

test.each([
  ['{}', '3.6.5', '3.6.5-0'],
  ['{ imageTag: 3.6.7-0 }', '3.6.7', '3.6.7-0'],
  ['{ imageTag: 3.5.21-0 }', '3.6.5', 'lab'],
])("with the user's etcd %s and %s on the mirror, the image has the tag %s", async (etcd, version, tag) => {
  const options = { mirror: await mirrorWithEtcd(version), plan: usersPlan(etcd) };
  const { profile, notes } = await chooseHostPrograms(DEFAULT_PROFILE, options);
  expect([etcdImageTagOf(profile), notes]).toEqual([tag, []]);
});

test('without the newer programs, a lab gets those of Debian, with a note for each', async () => {
  const { profile, notes } = await chooseHostPrograms(V136, {
    mirror: newFolder(),
    plan: builtIn('reference'),
  });
  expect(profile).toEqual(V136);
  expect(notes).toEqual([
    expect.stringMatching(/^the lab has containerd 1.7 instead of 2.3.5: .*sha256sum does not exist$/),
    expect.stringMatching(/^the lab has etcd 3.5 instead of 3.6.8: .*SHA256SUMS does not exist$/),
  ]);
});

test('an archive is verified, and is then found without the mirror', async () => {
  const [mirror, plan] = [await mirrorWithEtcd('3.6.8'), builtIn('kubeadm')];
  const { source } = (await chooseHostPrograms(V136, { mirror, plan })).profile.programs.etcd;
  if (typeof source === 'string') throw new Error(`etcd comes from ${source}`);
  const archive = { program: 'etcd', architecture: 'amd64', ...source } as const;
  const options = { mirror, progress: silentProgress, signal: new AbortController().signal };
  await expect(ensureProgramArchive({ ...archive, sha256: 'f'.repeat(64) }, options)).rejects.toThrow(
    'wrong checksum',
  );
  await ensureProgramArchive(archive, options);
  expect((await chooseHostPrograms(V136, { plan })).profile.programs.etcd.source).toEqual(source);
});

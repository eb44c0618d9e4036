// Complete bundles: missing, wrong and rejected files, and the lock.
import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, onTestFinished, test } from 'vitest';
import {
  type BundleChanges,
  dockerSave,
  plannedImages,
  plannedRpms,
  removeBundle,
  tarOf,
  writeBundle,
} from '../../../../test/support/images/archive-writer.ts';
import { writeRpm } from '../../../../test/support/images/rpm-writer.ts';
import { silentProgress } from '../../../util/progress.ts';
import { EXPECTED_IMAGES as PLANNED_IMAGES } from '../plan/bundle.ts';
import { findBundleIssues } from './compare.ts';
import { type BundleContents, readBundle } from './contents.ts';
import { deviationsFromLock, readBundleLock, writeBundleLock } from './lock.ts';

const RPMS = 'k8s-v1.4.5-rpms.tar.gz';
const IMAGES = 'kubernates-v1.4.5-images.tar.gz';
const DOCKER = 'docker-engine-1.12.4-1.el7.centos.x86_64.rpm';

async function bundleWith(changes: BundleChanges = {}): Promise<string> {
  const folder = await writeBundle(changes);
  onTestFinished(() => removeBundle(folder));
  return folder;
}

async function contentsOf(folder: string): Promise<BundleContents> {
  return readBundle({ folder, progress: silentProgress });
}

async function findingsOf(changes: BundleChanges): Promise<string[]> {
  const findings = findBundleIssues(await contentsOf(await bundleWith(changes)));
  return findings
    .filter(({ kind }) => kind !== 'note')
    .map(({ kind, item, text }) => `${kind}: ${item} ${text}`);
}

/** The archive of rpms, with some of them replaced. */
async function rpmArchive(replaced: Readonly<Record<string, Buffer>>): Promise<Buffer> {
  const parts = plannedRpms().filter(({ archive }) => archive === RPMS);
  return gzipSync(
    await tarOf(
      parts.map(({ file, content }) => ({
        name: `k8s-v1.4.5-rpms/${file}`,
        content: replaced[file] ?? content,
      })),
    ),
  );
}

test('a complete bundle only has notes about packages that a repository can provide', async () => {
  const findings = findBundleIssues(await contentsOf(await bundleWith()));
  expect(findings.map(({ kind, item }) => `${kind} ${item}`)).toEqual([
    'note docker-engine-selinux',
    'note etcd',
    'note keepalived',
  ]);
});

test('an unpacked bundle is complete too', async () => {
  const images = Object.fromEntries(
    (await plannedImages()).map(({ file, content }) => [`kubernates-v1.4.5-images/${file}`, content]),
  );
  const rpms = Object.fromEntries(
    plannedRpms().map(({ file, content }) => [`k8s-v1.4.5-rpms/${file}`, content]),
  );
  expect(
    await findingsOf({ [RPMS]: undefined, [IMAGES]: undefined, [DOCKER]: undefined, ...images, ...rpms }),
  ).toEqual([]);
});

test('missing files are listed with their purpose and chapter', async () => {
  const folder = await bundleWith({
    [IMAGES]: undefined,
    [DOCKER]: undefined,
    'network/weave-kube.tar': undefined,
  });
  const missing = findBundleIssues(await contentsOf(folder)).filter(({ kind }) => kind === 'missing');
  expect(missing.map(({ item }) => item)).toEqual([
    'docker-engine',
    ...PLANNED_IMAGES.map(({ file }) => file),
    'docker.io/weaveworks/weave-kube:1.8.2',
  ]);
  expect(missing).toHaveLength(13);
  expect(missing[0]).toEqual({
    kind: 'missing',
    item: 'docker-engine',
    text: `${DOCKER} not found`,
    purpose: 'the container runtime of every host',
    chapter: '3.3.1',
  });
});

test('in an empty folder every required file is missing', async () => {
  const all = await findingsOf({
    [RPMS]: undefined,
    [IMAGES]: undefined,
    [DOCKER]: undefined,
    'network/weave.yaml': undefined,
    'network/weave-kube.tar': undefined,
  });
  expect(all).toHaveLength(6 + 11 + 1);
  expect(all.at(-1)).toBe('missing: network/ contains no manifest of a pod network (a .yaml file)');
});

test('a package with another version, architecture or name is wrong', async () => {
  const file = 'kubelet-1.4.1-0.x86_64.rpm';
  const kubelet = { name: 'kubelet', version: '1.4.1', release: '0', architecture: 'x86_64' };
  const wrong = async (rpm: typeof kubelet): Promise<string[]> =>
    findingsOf({ [RPMS]: await rpmArchive({ [file]: writeRpm(rpm) }) });
  const where = `wrong: ${RPMS} › k8s-v1.4.5-rpms/${file}`;
  expect(await wrong({ ...kubelet, version: '1.5.2' })).toEqual([
    `${where} is kubelet 1.5.2-0, expected 1.4.1-0`,
  ]);
  expect(await wrong({ ...kubelet, architecture: 'ppc64le' })).toEqual([
    `${where} is built for ppc64le, expected x86_64`,
  ]);
  expect(await wrong({ ...kubelet, name: 'kubectl' })).toContain(
    `${where} contains the package kubectl, expected kubelet`,
  );
  const renamed = { [DOCKER]: undefined, 'docker.rpm': plannedRpms().at(-1)?.content };
  expect(await findingsOf(renamed)).toEqual([
    `wrong: docker.rpm has the wrong name: according to its header it is ${DOCKER}`,
  ]);
});

test('an image with another tag or architecture, or in another file, is wrong', async () => {
  const withPause = async (content: Buffer, file = 'pause-amd64.tar'): Promise<string[]> => {
    const others = (await plannedImages()).filter((image) => image.file !== 'pause-amd64.tar');
    const parts = [...others, { file, content }];
    return findingsOf({
      [IMAGES]: gzipSync(await tarOf(parts.map((one) => ({ name: one.file, content: one.content })))),
    });
  };
  const pause = 'gcr.io/google_containers/pause-amd64';
  const where = `wrong: ${IMAGES} › pause-amd64.tar`;
  expect(await withPause(await dockerSave([`${pause}:3.1`]))).toEqual([
    `${where} contains ${pause}:3.1, expected ${pause}:3.0`,
  ]);
  expect(await withPause(await dockerSave([`${pause}:3.0`], 'arm64'))).toEqual([
    `${where} is built for arm64, expected amd64`,
  ]);
  expect(await withPause(await dockerSave([`${pause}:3.0`]), 'pause.tar')).toEqual([
    `wrong: ${IMAGES} › pause.tar contains ${pause}:3.0, expected in pause-amd64.tar`,
  ]);
});

test.each<[string, BundleChanges, RegExp]>([
  [
    'an archive with a misspelt name',
    { 'kubernetes-v1.4.5-images.tar.gz': 'x' },
    /^kubernetes-v1\.4\.5-images\.tar\.gz: a bundle has no archive with this name.*/,
  ],
  [
    'a file that is not an archive',
    { [RPMS]: 'not an archive, though it is longer than one block: '.repeat(20) },
    /^k8s-v1\.4\.5-rpms\.tar\.gz: it is not a tar archive/,
  ],
  ['an empty archive', { [IMAGES]: '' }, /^kubernates-v1\.4\.5-images\.tar\.gz: the file is empty/],
  [
    'a manifest with invalid YAML',
    { 'network/weave.yaml': 'a: [' },
    /^network\/weave\.yaml: it is not valid YAML/,
  ],
  [
    'a manifest without objects',
    { 'network/weave.yaml': 'a: 1' },
    /^network\/weave\.yaml: it contains no Kubernetes object/,
  ],
])('%s is rejected with its path and a hint', async (_, changes, message) => {
  const thrown = await contentsOf(await bundleWith(changes)).catch((one: unknown) => one);
  expect((thrown as Error).message).toMatch(message);
  expect(thrown).toMatchObject({ exitCode: 3, hint: expect.any(String) as string });
});

test('the error for a truncated nested archive contains both names', async () => {
  const parts = await plannedImages();
  const cut = parts.map(({ file, content }) => ({ name: file, content: content.subarray(0, -1024) }));
  const folder = await bundleWith({ [IMAGES]: gzipSync(await tarOf(cut)) });
  await expect(contentsOf(folder)).rejects.toThrow(
    `${IMAGES} › etcd-amd64.tar: the archive ends without its two empty blocks`,
  );
});

test('links among packages and special files are rejected', async () => {
  const link = { name: 'kubelet.rpm', type: 'symlink' as const, linkname: 'other.rpm' };
  await expect(contentsOf(await bundleWith({ [RPMS]: gzipSync(await tarOf([link])) }))).rejects.toThrow(
    'it is a link',
  );
  const folder = await bundleWith();
  await symlink('/nowhere', join(folder, 'dangling'));
  await expect(contentsOf(folder)).rejects.toThrow('dangling: it is neither a file nor a link to one');
});

test('the lock reveals changed, missing and new files', async () => {
  const folder = await bundleWith();
  expect(await readBundleLock(folder)).toBeUndefined();
  const { files } = await contentsOf(folder);
  await writeBundleLock(folder, files);
  const lock = await readBundleLock(folder);
  if (!lock) throw new Error('expected a lock');
  expect(deviationsFromLock((await contentsOf(folder)).files, lock)).toEqual([]);
  const changed = files
    .slice(1)
    .map((file, index) => (index === 0 ? { ...file, sha256: '0'.repeat(64) } : file));
  const deviations = deviationsFromLock(
    [...changed, { path: 'new.rpm', sizeBytes: 1, sha256: '1'.repeat(64) }],
    lock,
  );
  expect(deviations).toEqual([
    `${DOCKER} is missing`,
    expect.stringMatching(
      /^k8s-v1\.4\.5-rpms\.tar\.gz has changed: sha256 0{64} \(\d+ bytes\), expected [0-9a-f]{64}/,
    ),
    'new.rpm is new',
  ]);
});

test('an invalid lock and a wrong folder are usage errors', async () => {
  const folder = await bundleWith();
  await writeFile(
    join(folder, 'bundle.lock.json'),
    '{"schemaVersion": 1, "profile": "v1.4.5", "files": [{}]}',
  );
  await expect(readBundleLock(folder)).rejects.toThrow(/invalid lock file .*: files\.0\.path/);
  await expect(contentsOf(join(folder, 'nothing'))).rejects.toThrow('cannot read the bundle folder');
  await mkdir(join(folder, 'a/b/c'), { recursive: true });
  await writeFile(join(folder, 'a/b/c/d'), '');
  await expect(contentsOf(folder)).rejects.toThrow('folders more than 3 levels deep');
});

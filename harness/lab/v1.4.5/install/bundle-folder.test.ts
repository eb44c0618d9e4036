// Finding the plan's files in the bundle folder, and reporting missing ones before anything is changed.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { loadTopology } from '../../../config/read-topology.ts';
import {
  matchingBundleFiles,
  openBundle,
  readBundleFile,
  requireBundleFiles,
  bundleFingerprint,
  withAddedImages,
} from './bundle-folder.ts';
import { planV145ForBundle } from './plan.ts';

const root = mkdtempSync(join(tmpdir(), 'holdfast-bundle-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const BUNDLE_FILES = [
  'k8s-v1.4.5-rpms.tar.gz',
  'docker-engine-1.12.4-1.el7.centos.x86_64.rpm',
  'kubernates-v1.4.5-images.tar.gz',
  'network/weave.yaml',
];
/** Each test has its own bundle. */
function newFolder(): { readonly folder: string; readonly put: (...names: readonly string[]) => void } {
  const folder = mkdtempSync(join(root, 'one-'));
  mkdirSync(join(folder, 'network'));
  const put = (...names: readonly string[]): void => {
    for (const name of names) writeFileSync(join(folder, name), name);
  };
  return { folder, put };
}

const { topology } = loadTopology('reference');

test('patterns only match files in their own folder', async () => {
  const { folder, put } = newFolder();
  put('etcd-2.3.7.rpm', 'etcd-2.3.7xrpm', 'network/weave.yaml', 'network/weave.tar');
  const bundle = await openBundle(folder);
  expect(matchingBundleFiles(bundle, 'etcd-*.rpm')).toEqual(['etcd-2.3.7.rpm']);
  expect(matchingBundleFiles(bundle, 'network/*')).toEqual(['network/weave.tar', 'network/weave.yaml']);
  expect(matchingBundleFiles(bundle, '*')).toEqual(['etcd-2.3.7.rpm', 'etcd-2.3.7xrpm']);
  expect((await readBundleFile(bundle, 'network/weave.tar')).toString()).toBe('network/weave.tar');
});

test('all missing files are listed together', async () => {
  const { folder, put } = newFolder();
  put(...BUNDLE_FILES.slice(1, 2));
  const bundle = await openBundle(folder);
  const plan = await planV145ForBundle(topology, {}, bundle);
  expect(() => {
    requireBundleFiles(bundle, plan);
  }).toThrow(
    `files missing in the bundle ${folder}: k8s-v1.4.5-rpms.tar.gz, kubernates-v1.4.5-images.tar.gz, network/*, logapi/*.tar`,
  );
  put(...BUNDLE_FILES);
  const whole = withAddedImages(
    await openBundle(folder),
    new Map([['holdfast/logapi:v1', Buffer.from('v1')]]),
  );
  expect((await readBundleFile(whole, 'logapi/v1.tar')).toString()).toBe('v1');
  requireBundleFiles(whole, await planV145ForBundle(topology, {}, whole));
});

test('etcd and keepalived are installed from the bundle if it has them, otherwise from a repository', async () => {
  const { folder, put } = newFolder();
  put(...BUNDLE_FILES, 'keepalived-1.2.13-8.el7.x86_64.rpm');
  const { rows } = await planV145ForBundle(topology, {}, await openBundle(folder));
  const ids = rows.map(({ row }) => row.id);
  expect(ids).toEqual(expect.arrayContaining(['etcd-install', 'keepalived-localinstall']));
  expect(ids.filter((id) => id === 'etcd-bring' || id === 'keepalived-install')).toEqual([]);
});

test('its version changes with its files and with the added images', async () => {
  const { folder, put } = newFolder();
  put(...BUNDLE_FILES);
  const version = async (image = 'one'): Promise<string> =>
    bundleFingerprint(
      withAddedImages(await openBundle(folder), new Map([['holdfast/logapi:v1', Buffer.from(image)]])),
    );
  const before = await version();
  expect(await version()).toBe(before);
  expect(await version('two')).not.toBe(before);
  writeFileSync(join(folder, 'network/weave.yaml'), 'another one');
  expect(await version()).not.toBe(before);
});

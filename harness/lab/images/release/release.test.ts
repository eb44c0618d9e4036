// Downloads of releases from a folder and over HTTP, with interruptions and wrong files.
import { mkdtemp, readdir, readFile, rm, stat, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { dockerSave } from '../../../../test/support/images/archive-writer.ts';
import {
  type MirrorServer,
  type Misbehaviour,
  startMirror,
} from '../../../../test/support/images/mirror-server.ts';
import { releaseFiles, writeArchive, writeFiles } from '../../../../test/support/images/release-writer.ts';
import { silentProgress } from '../../../util/progress.ts';
import { fetchRelease } from './fetch-release.ts';
import { FolderMirror } from './folder-mirror.ts';
import { HttpMirror } from './http-mirror.ts';
import { ensureRelease, openMirror } from './index.ts';
import { releaseFilePath, serverArchivePath } from './layout.ts';
import type { ReleaseMirror } from './mirror.ts';
import { type ReleaseArtefacts, readReleaseIndex } from './release-artefacts.ts';
import { ArtefactStore } from './store.ts';

const VERSION = 'v1.31.4';
setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;
const files = await releaseFiles(VERSION);
const kubelet = releaseFilePath(VERSION, 'kubelet');

interface Place {
  /** Folder of the mirror. */
  readonly folder: string;
  readonly storeFolder: string;
}

const place: Place = { folder: '', storeFolder: '' };

beforeEach(async () => {
  const root = await mkdtemp(join(tmpdir(), 'holdfast-release-'));
  onTestFinished(() => rm(root, { recursive: true }));
  Object.assign(place, { folder: join(root, 'mirror'), storeFolder: join(root, 'store') });
  await writeFiles(place.folder, VERSION, files);
});

async function fetchFrom(mirror: ReleaseMirror, retries = 5): Promise<ReleaseArtefacts> {
  return fetchRelease({
    version: VERSION,
    mirror,
    store: new ArtefactStore(place.storeFolder),
    progress: silentProgress,
    signal: new AbortController().signal,
    retries,
  });
}

async function untilStored(bytes: number): Promise<void> {
  const isStored = async (): Promise<boolean> => {
    const parts = (await readdir(place.storeFolder)).filter((name) => name.endsWith('.part'));
    const statuses = await Promise.all(parts.map((name) => stat(join(place.storeFolder, name))));
    return statuses.some(({ size }) => size === bytes);
  };
  await vi.waitUntil(() => isStored().catch(() => false), { timeout: 10_000 });
}

async function serve(misbehaviour?: Misbehaviour): Promise<MirrorServer> {
  const server = await startMirror(place.folder, { ...misbehaviour, untilStored });
  onTestFinished(() => server.close());
  return server;
}

function overHttp({ url }: MirrorServer, stalledAfterMs = 10_000): ReleaseMirror {
  return new HttpMirror(new URL(url), stalledAfterMs);
}

async function refusal(work: Promise<unknown>): Promise<{ message: string; exitCode: unknown }> {
  const thrown = await work.catch((one: unknown) => one);
  expect(thrown).toBeInstanceOf(Error);
  const { message, exitCode } = thrown as Error & { exitCode?: unknown };
  return { message, exitCode };
}

/** The files in the store, without partial downloads. */
async function installable(): Promise<ReleaseArtefacts | undefined> {
  return readReleaseIndex(new ArtefactStore(place.storeFolder), VERSION);
}

describe.each<[string, () => Promise<ReleaseMirror>]>([
  ['from a folder', () => Promise.resolve(new FolderMirror(place.folder))],
  ['over HTTP', async () => overHttp(await serve())],
])('%s', (_, open) => {
  test('downloads a release and remembers it', async () => {
    const artefacts = await fetchFrom(await open());
    expect(await readFile(join(place.storeFolder, artefacts.programs.kubelet))).toEqual(files['kubelet']);
    expect(artefacts.images['kube-proxy'].reference).toBe(`k8s.gcr.io/kube-proxy-amd64:${VERSION}`);
    expect(await installable()).toEqual(artefacts);
  });

  test('gets the same files from the server archive', async () => {
    const single = await fetchFrom(await open());
    await rm(join(place.folder, VERSION), { recursive: true });
    await rm(place.storeFolder, { recursive: true });
    await writeArchive(place.folder, VERSION, files);
    expect(await fetchFrom(await open())).toEqual(single);
  });

  test('accepts SHA-512 checksums', async () => {
    await rm(join(place.folder, VERSION), { recursive: true });
    await writeFiles(place.folder, VERSION, files, 'sha512');
    expect((await fetchFrom(await open())).programs.kubectl).toMatch(/^sha512-[0-9a-f]{128}$/);
  });

  test('deletes a file with a wrong checksum and reports both checksums', async () => {
    await writeFile(join(place.folder, kubelet), 'another kubelet');
    const { message, exitCode } = await refusal(fetchFrom(await open()));
    expect(exitCode).toBe(3);
    expect(message).toMatch(
      /bin\/linux\/amd64\/kubelet: wrong checksum \(15 bytes\): sha256 \w{64}; expected \w{64}/,
    );
    expect(await readdir(place.storeFolder)).toEqual([]);
    expect(await installable()).toBeUndefined();
  });

  test('rejects a truncated file', async () => {
    await truncate(join(place.folder, kubelet), 50_000);
    const { message, exitCode } = await refusal(fetchFrom(await open()));
    expect({ exitCode, message }).toEqual({
      exitCode: 3,
      message: expect.stringContaining('wrong checksum (50000 bytes)') as string,
    });
  });

  test('reports missing files and releases', async () => {
    await rm(join(place.folder, releaseFilePath(VERSION, 'kube-scheduler.tar')));
    expect(await refusal(fetchFrom(await open()))).toEqual({
      exitCode: 3,
      message: expect.stringMatching(/kube-scheduler\.tar: file not found on the mirror/) as string,
    });
    await rm(join(place.folder, VERSION), { recursive: true });
    expect((await refusal(fetchFrom(await open()))).message).toMatch(
      /has no Kubernetes v1\.31\.4: neither .*kubelet\.sha256 nor .*tar\.gz\.sha256 exists/,
    );
  });

  test('rejects a web page instead of a checksum', async () => {
    await writeFile(join(place.folder, `${kubelet}.sha256`), '<!doctype html>');
    expect((await refusal(fetchFrom(await open()))).message).toMatch(
      /contains "<!doctype html>"; expected 64 hex digits/,
    );
  });

  test('rejects images and programs for other versions or platforms', async () => {
    const wrong = {
      ...files,
      'kube-proxy.tar': await dockerSave([`k8s.gcr.io/kube-proxy-arm64:${VERSION}`], 'arm64'),
    };
    await writeFiles(place.folder, VERSION, wrong);
    expect((await refusal(fetchFrom(await open()))).message).toMatch(
      /kube-proxy\.tar: contains .*kube-proxy-arm64:v1\.31\.4 for arm64; expected only the image/,
    );
    await writeFiles(place.folder, VERSION, {
      ...files,
      kubeadm: Buffer.from('#!/bin/sh\nexit 0 # long enough\n'),
    });
    expect((await refusal(fetchFrom(await open()))).message).toBe('kubeadm: not a program for linux/amd64');
  });
});

test('resumes an interrupted download', async () => {
  const server = await serve({ cut: { afterBytes: 40_000, times: 3 } });
  await fetchFrom(overHttp(server));
  expect(
    server.requests.filter((one) => one.startsWith(`GET /releases/${kubelet}`) && !one.includes('.sha')),
  ).toEqual([
    `GET /releases/${kubelet}`,
    `GET /releases/${kubelet} bytes=40000-`,
    `GET /releases/${kubelet} bytes=80000-`,
  ]);
  expect(await installable()).toBeDefined();
});

test('a download stays whole even if reading it begins late', async () => {
  const file = await overHttp(await serve()).open(kubelet, 0, new AbortController().signal);
  // Without something to do in between, Node.js finds nothing to tidy up.
  for (let round = 0; round < 5; round++) {
    await setTimeout(10);
    collectGarbage();
  }
  const chunks: Uint8Array[] = [];
  for await (const chunk of file?.bytes ?? []) chunks.push(chunk);
  expect(Buffer.concat(chunks)).toEqual(files['kubelet']);
});

test('continues the partial file of a failed download, even if the mirror ignores ranges', async () => {
  const cutting = await serve({ cut: { afterBytes: 40_000, times: 1 } });
  expect((await refusal(fetchFrom(overHttp(cutting), 0))).exitCode).toBe(4);
  const [part = ''] = await readdir(place.storeFolder);
  expect(part).toMatch(/^sha256-\w{64}\.part$/);
  expect((await stat(join(place.storeFolder, part))).size).toBe(40_000);
  const simple = await serve({ ignoresRanges: true });
  await fetchFrom(overHttp(simple));
  expect(simple.requests).toContain(`GET /releases/${kubelet} bytes=40000-`);
});

test('downloads the whole file again if the old part does not match', async () => {
  const server = await serve({ cut: { afterBytes: 40_000, times: 1 } });
  await refusal(fetchFrom(overHttp(server), 0));
  const [part = ''] = await readdir(place.storeFolder);
  await writeFile(join(place.storeFolder, part), Buffer.alloc(99_999));
  await fetchFrom(overHttp(await serve()));
  expect(await installable()).toBeDefined();
});

test('downloads a file only once', async () => {
  const server = await serve();
  await fetchFrom(overHttp(server));
  const before = server.requests.length;
  await fetchFrom(overHttp(server));
  expect(server.requests.slice(before).every((one) => one.endsWith('.sha256'))).toBe(true);
});

test('gives up on a silent mirror with exit code 4', async () => {
  const server = await serve({ stallsAt: 'kubelet' });
  const { message, exitCode } = await refusal(fetchFrom(overHttp(server, 500), 1));
  expect({ message, exitCode }).toEqual({
    exitCode: 4,
    message: expect.stringMatching(/no data from the mirror for 0\.5 s$/) as string,
  });
  expect(await installable()).toBeUndefined();
});

test('reports a broken or unreachable mirror with exit code 4', async () => {
  const broken = await serve({ status: 503 });
  expect(await refusal(fetchFrom(overHttp(broken), 0))).toEqual({
    exitCode: 4,
    message: expect.stringContaining('the mirror returned 503') as string,
  });
  const server = await serve();
  await server.close();
  expect((await refusal(fetchFrom(overHttp(server), 0))).exitCode).toBe(4);
});

test('without a mirror, uses the stored release or the official site, without retries', async () => {
  vi.stubEnv('HOLDFAST_RELEASE_MIRROR', undefined);
  onTestFinished(() => void vi.unstubAllEnvs());
  const request = vi.spyOn(globalThis, 'fetch').mockRejectedValue(new TypeError('fetch failed'));
  onTestFinished(() => request.mockRestore());
  const ensure = (): Promise<ReleaseArtefacts> =>
    ensureRelease({
      version: VERSION,
      mirror: undefined,
      folder: place.storeFolder,
      progress: silentProgress,
      signal: new AbortController().signal,
    });
  expect(await refusal(ensure())).toEqual({
    exitCode: 4,
    message: `https://dl.k8s.io/release/${kubelet}.sha256: fetch failed`,
  });
  expect(request).toHaveBeenCalledOnce();
  const stored = await fetchFrom(new FolderMirror(place.folder));
  expect(await ensure()).toEqual(stored);
});

test('accepts only folders and http(s) URLs', () => {
  expect(() => openMirror('ftp://somewhere/')).toThrow('expected a folder or an http(s) URL');
  expect(openMirror('a/mirror').where(serverArchivePath(VERSION))).toMatch(
    /^\/.*\/a\/mirror\/v1\.31\.4\/kubernetes-server-linux-amd64\.tar\.gz$/,
  );
});

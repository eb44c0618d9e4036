// Downloads a release from a mirror and verifies all of its files before any is used.
import { createReadStream } from 'node:fs';
import { open } from 'node:fs/promises';
import { UsageError } from '../../../util/errors.ts';
import type { ProgressListener } from '../../../util/progress.ts';
import { readImageArchive } from '../archive/image-archive.ts';
import { ALGORITHMS, type Digest, parseChecksum } from './digest.ts';
import { type Component, COMPONENTS, filePath, FILES, PROGRAMS, serverArchivePath } from './layout.ts';
import { type Mirror, readText } from './mirror.ts';
import { type ReleaseArtefacts, rememberRelease } from './release-artefacts.ts';
import { unpackServerArchive } from './server-archive.ts';
import { type ArtefactStore, fileNotFound, RETRIES } from './store.ts';
import { withRetries } from './with-retries.ts';

export interface FetchReleaseOptions {
  readonly version: string;
  readonly mirror: Mirror;
  readonly store: ArtefactStore;
  readonly progress: ProgressListener;
  readonly signal: AbortSignal;
  /** The number of retries after an interrupted download. */
  readonly retries?: number;
}

/** @throws UsageError if the release is missing, damaged or the wrong one; EnvironmentError if the mirror fails */
export async function fetchRelease(options: FetchReleaseOptions): Promise<ReleaseArtefacts> {
  const { version, store } = options;
  const names = (await obtainFiles(options)) ?? (await obtainArchive(options));
  const nameOf = (file: string): string => {
    const name = names.get(file);
    if (name === undefined) throw new Error(`${file} is not a file of a release`);
    return name;
  };
  for (const program of PROGRAMS) await requireProgram(store.pathOf(nameOf(program)), program);
  const images = await Promise.all(
    COMPONENTS.map(async (component) => {
      const archive = nameOf(`${component}.tar`);
      const reference = await requireImage(store.pathOf(archive), component, version);
      return [component, { archive, reference }] as const;
    }),
  );
  const artefacts: ReleaseArtefacts = {
    version,
    programs: { kubelet: nameOf('kubelet'), kubeadm: nameOf('kubeadm'), kubectl: nameOf('kubectl') },
    images: Object.fromEntries(images) as ReleaseArtefacts['images'],
  };
  await rememberRelease(store, artefacts);
  return artefacts;
}

/**
 * Downloads the files of a release one by one. Returns undefined if the mirror has no single files, in which case it may have the server
 * archive.
 */
async function obtainFiles(options: FetchReleaseOptions): Promise<ReadonlyMap<string, string> | undefined> {
  const { version, mirror } = options;
  const names = new Map<string, string>();
  for (const file of FILES) {
    const path = filePath(version, file);
    // The first request is not retried, so that an unreachable mirror is reported soon.
    const digest = await publishedDigest(path, names.size === 0 ? { ...options, retries: 0 } : options);
    if (!digest && names.size === 0) return undefined;
    if (!digest) throw fileNotFound(mirror.where(`${path}.sha256`));
    names.set(file, await options.store.obtain({ ...options, path, digest }));
  }
  return names;
}

async function obtainArchive(options: FetchReleaseOptions): Promise<ReadonlyMap<string, string>> {
  const { version, mirror, store } = options;
  const path = serverArchivePath(version);
  const digest = await publishedDigest(path, options);
  if (!digest) {
    const asked = [filePath(version, 'kubelet'), path].map((one) => mirror.where(`${one}.sha256`));
    throw new UsageError(`the mirror has no Kubernetes ${version}: neither ${asked.join(' nor ')} exists`, {
      hint: 'check the version, and that --mirror is the part before /<version>/ (see docs/release.md)',
    });
  }
  const archive = store.pathOf(await store.obtain({ ...options, path, digest }));
  return unpackServerArchive(archive, mirror.where(path), store);
}

async function publishedDigest(
  path: string,
  { mirror, progress, signal, retries = RETRIES }: FetchReleaseOptions,
): Promise<Digest | undefined> {
  const retryOptions = { retries, signal, onFailure: (text: string) => progress.output(path, text) };
  for (const algorithm of ALGORITHMS) {
    const where = mirror.where(`${path}.${algorithm}`);
    const text = await withRetries(where, retryOptions, () =>
      readText(mirror, `${path}.${algorithm}`, signal),
    );
    if (text !== undefined) return parseChecksum(text, algorithm, where);
  }
  return undefined;
}

const ELF = Buffer.from('7f454c46', 'hex');
const X86_64 = 0x3e;

/** Checks that the file is a program for linux/amd64. A correct checksum does not rule out a file for another platform. */
async function requireProgram(path: string, program: string): Promise<void> {
  const handle = await open(path);
  try {
    const { buffer, bytesRead } = await handle.read(Buffer.alloc(20), 0, 20);
    if (bytesRead === 20 && buffer.subarray(0, 4).equals(ELF) && buffer[18] === X86_64) return;
  } finally {
    await handle.close();
  }
  throw new UsageError(`${program}: not a program for linux/amd64`, {
    hint: 'the mirror has a wrong file under this name: contact its operator or use another mirror',
  });
}

/** @returns the name of the image in the archive. @throws UsageError if the archive contains another image */
async function requireImage(path: string, component: Component, version: string): Promise<string> {
  const where = `${component}.tar`;
  const { images } = await readImageArchive(createReadStream(path, { highWaterMark: 256 * 1024 }), where);
  const [reference] = images.flatMap(({ names }) => names);
  const isMeant = images.length === 1 && images[0]?.architecture === 'amd64' && reference !== undefined;
  const names = [`${component}:${version}`, `${component}-amd64:${version}`];
  if (isMeant && names.some((name) => reference === name || reference.endsWith(`/${name}`))) return reference;
  throw new UsageError(
    `${where}: contains ${reference ?? 'an image without a name'} for ${images[0]?.architecture ?? 'an unknown architecture'}; ` +
      `expected only the image ${component}:${version} for amd64`,
    { hint: 'the mirror has a wrong file under this name: contact its operator or use another mirror' },
  );
}

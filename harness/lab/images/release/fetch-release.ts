// Downloads a release from a mirror and verifies all of its files before any is used.
import { createReadStream } from 'node:fs';
import { open } from 'node:fs/promises';
import { UsageError } from '../../../util/errors.ts';
import type { ProgressListener } from '../../../util/progress.ts';
import { type Architecture, programArchitecture } from '../../providers/engine/architecture.ts';
import { readImageArchive } from '../archive/image-archive.ts';
import { CHECKSUM_ALGORITHMS, type FileDigest, parseChecksum } from './digest.ts';
import {
  type ReleaseComponent,
  RELEASE_COMPONENTS,
  releaseFilePath,
  RELEASE_FILES,
  RELEASE_PROGRAMS,
  serverArchivePath,
} from './layout.ts';
import { type ReleaseMirror, readMirrorText } from './mirror.ts';
import { type ReleaseArtefacts, writeReleaseIndex } from './release-artefacts.ts';
import { unpackServerArchive } from './server-archive.ts';
import { type ArtefactStore, fileNotFoundError, DOWNLOAD_RETRIES } from './store.ts';
import { withRetries } from './with-retries.ts';

export interface FetchReleaseOptions {
  readonly version: string;
  /** The default is amd64. */
  readonly architecture?: Architecture;
  readonly mirror: ReleaseMirror;
  readonly store: ArtefactStore;
  readonly progress: ProgressListener;
  readonly signal: AbortSignal;
  /** The number of retries after an interrupted download. */
  readonly retries?: number;
}

/** @throws UsageError if the release is missing, damaged or the wrong one; EnvironmentError if the mirror fails */
export async function fetchRelease(options: FetchReleaseOptions): Promise<ReleaseArtefacts> {
  const { version, store, architecture = 'amd64' } = options;
  const names = (await downloadSingleFiles(options)) ?? (await downloadServerArchive(options));
  const nameOf = (file: string): string => {
    const name = names.get(file);
    if (name === undefined) throw new Error(`${file} is not a file of a release`);
    return name;
  };
  for (const program of RELEASE_PROGRAMS)
    await requireProgram(store.pathOf(nameOf(program)), program, architecture);
  const images = await Promise.all(
    RELEASE_COMPONENTS.map(async (component) => {
      const archive = nameOf(`${component}.tar`);
      const reference = await requireComponentImage(store.pathOf(archive), component, version, architecture);
      return [component, { archive, reference }] as const;
    }),
  );
  const artefacts: ReleaseArtefacts = {
    version,
    programs: { kubelet: nameOf('kubelet'), kubeadm: nameOf('kubeadm'), kubectl: nameOf('kubectl') },
    images: Object.fromEntries(images) as ReleaseArtefacts['images'],
  };
  await writeReleaseIndex(store, artefacts, architecture);
  return artefacts;
}

/**
 * Downloads the files of a release one by one. Returns undefined if the mirror has no single files, in which case it may have the server
 * archive.
 */
async function downloadSingleFiles(
  options: FetchReleaseOptions,
): Promise<ReadonlyMap<string, string> | undefined> {
  const { version, mirror } = options;
  const names = new Map<string, string>();
  for (const file of RELEASE_FILES) {
    const path = releaseFilePath(version, file, options.architecture);
    // The first request is not retried, so that an unreachable mirror is reported soon.
    const digest = await fetchPublishedDigest(path, names.size === 0 ? { ...options, retries: 0 } : options);
    if (!digest && names.size === 0) return undefined;
    if (!digest) throw fileNotFoundError(mirror.where(`${path}.sha256`));
    names.set(file, await options.store.obtain({ ...options, path, digest }));
  }
  return names;
}

async function downloadServerArchive(options: FetchReleaseOptions): Promise<ReadonlyMap<string, string>> {
  const { version, mirror, store, architecture } = options;
  const path = serverArchivePath(version, architecture);
  const digest = await fetchPublishedDigest(path, options);
  if (!digest) {
    const asked = [releaseFilePath(version, 'kubelet', architecture), path].map((one) =>
      mirror.where(`${one}.sha256`),
    );
    throw new UsageError(`the mirror has no Kubernetes ${version}: neither ${asked.join(' nor ')} exists`, {
      hint: 'check the version, and that --mirror is the part before /<version>/ (see docs/release.md)',
    });
  }
  const archive = store.pathOf(await store.obtain({ ...options, path, digest }));
  return unpackServerArchive(archive, mirror.where(path), store);
}

async function fetchPublishedDigest(
  path: string,
  { mirror, progress, signal, retries = DOWNLOAD_RETRIES }: FetchReleaseOptions,
): Promise<FileDigest | undefined> {
  const retryOptions = { retries, signal, onFailure: (text: string) => progress.output(path, text) };
  for (const algorithm of CHECKSUM_ALGORITHMS) {
    const where = mirror.where(`${path}.${algorithm}`);
    const text = await withRetries(where, retryOptions, () =>
      readMirrorText(mirror, `${path}.${algorithm}`, signal),
    );
    if (text !== undefined) return parseChecksum(text, algorithm, where);
  }
  return undefined;
}

/** Checks that the file is a program for this architecture. A correct checksum does not rule out a file for another platform. */
async function requireProgram(path: string, program: string, architecture: Architecture): Promise<void> {
  const handle = await open(path);
  try {
    const { buffer } = await handle.read(Buffer.alloc(20), 0, 20);
    if (programArchitecture(buffer) === architecture) return;
  } finally {
    await handle.close();
  }
  throw new UsageError(`${program}: not a program for linux/${architecture}`, {
    hint: 'the mirror has a wrong file under this name: contact its operator or use another mirror',
  });
}

/** @returns the name of the image in the archive. @throws UsageError if the archive contains another image */
async function requireComponentImage(
  path: string,
  component: ReleaseComponent,
  version: string,
  architecture: Architecture,
): Promise<string> {
  const where = `${component}.tar`;
  const { images } = await readImageArchive(createReadStream(path, { highWaterMark: 256 * 1024 }), where);
  const [reference] = images.flatMap(({ names }) => names);
  const isSingleImage =
    images.length === 1 && images[0]?.architecture === architecture && reference !== undefined;
  const names = [`${component}:${version}`, `${component}-${architecture}:${version}`];
  if (isSingleImage && names.some((name) => reference === name || reference.endsWith(`/${name}`)))
    return reference;
  throw new UsageError(
    `${where}: contains ${reference ?? 'an image without a name'} for ${images[0]?.architecture ?? 'an unknown architecture'}; ` +
      `expected only the image ${component}:${version} for ${architecture}`,
    { hint: 'the mirror has a wrong file under this name: contact its operator or use another mirror' },
  );
}

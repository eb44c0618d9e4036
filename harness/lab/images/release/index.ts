// Official Kubernetes binaries and images, from the official download site or a mirror.
import { readdir } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { withLock } from '../../../hosts/leases.ts';
import { stateDirectory } from '../../../hosts/state-directory.ts';
import { UsageError } from '../../../util/errors.ts';
import type { ProgressListener } from '../../../util/progress.ts';
import type { Architecture } from '../../providers/engine/architecture.ts';
import { storeNameOfDigest } from './digest.ts';
import { fetchRelease } from './fetch-release.ts';
import { FolderMirror } from './folder-mirror.ts';
import { HttpMirror } from './http-mirror.ts';
import { STABLE_VERSION_FILE } from './layout.ts';
import { type ReleaseMirror, readMirrorText } from './mirror.ts';
import { type ReleaseArtefacts, readReleaseIndex } from './release-artefacts.ts';
import { ArtefactStore } from './store.ts';

export type { ReleaseArtefacts } from './release-artefacts.ts';

const OFFICIAL_SITE = 'https://dl.k8s.io/release';
const CONDA_FORGE_SITE = 'https://conda.anaconda.org/conda-forge/linux-64/';
/** This environment variable names a mirror to use instead of the official site, as --mirror does. */
export const MIRROR_VARIABLE = 'HOLDFAST_RELEASE_MIRROR';
/** The timeout for checking whether a download site is reachable. Without a network, every run is delayed by at most this long. */
const SITE_CHECK_TIMEOUT_MS = 3_000;
/** The longest wait for a download that another holdfast process has started. */
export const DOWNLOAD_LOCK_TIMEOUT_MS = 3_600_000;

export interface EnsureReleaseOptions {
  readonly version: string;
  /** The default is amd64. */
  readonly architecture?: Architecture;
  /** The mirror, as a folder or a base URL. If it is undefined, an earlier download or the official site is used. */
  readonly mirror: string | undefined;
  /** The folder of the release store. */
  readonly folder: string;
  readonly progress: ProgressListener;
  readonly signal: AbortSignal;
}

/** Downloads a release unless it is in the release store. If a mirror is given, it is always checked for changed files. */
export async function ensureRelease(options: EnsureReleaseOptions): Promise<ReleaseArtefacts> {
  const { folder, mirror, signal, version } = options;
  const store = new ArtefactStore(folder);
  const lock = { name: `Kubernetes ${version}`, holder: 'another holdfast process gets it', signal };
  const ensure = async (): Promise<ReleaseArtefacts> =>
    (mirror === undefined ? await readReleaseIndex(store, version, options.architecture) : undefined) ??
    fetchRelease({ ...options, mirror: openMirror(mirror), store });
  return withLock(folder, DOWNLOAD_LOCK_TIMEOUT_MS, ensure, lock);
}

export interface EnsurePackagesOptions {
  /** Maps the file name of each package to its SHA-256 digest. */
  readonly packages: Readonly<Record<string, string>>;
  /** The folder of the release store. */
  readonly folder: string;
  readonly progress: ProgressListener;
  readonly signal: AbortSignal;
}

/**
 * Downloads conda-forge packages unless they are in the release store.
 * @returns the name of each package in the store, keyed by its file name
 */
export async function ensurePackages({
  packages,
  folder,
  ...options
}: EnsurePackagesOptions): Promise<Readonly<Record<string, string>>> {
  const store = new ArtefactStore(folder);
  const mirror = new HttpMirror(new URL(CONDA_FORGE_SITE));
  const obtain = async ([path, hex]: [string, string]): Promise<[string, string]> => [
    path,
    await store.obtain({ ...options, mirror, path, digest: { algorithm: 'sha256', hex } }),
  ];
  const lock = { name: 'packages', holder: 'another holdfast process gets them', signal: options.signal };
  const obtainAll = async (): Promise<Readonly<Record<string, string>>> =>
    Object.fromEntries(await Promise.all(Object.entries(packages).map(obtain)));
  return withLock(folder, DOWNLOAD_LOCK_TIMEOUT_MS, obtainAll, lock);
}

/** Returns whether these conda-forge packages are in the release store, or conda-forge is reachable. */
export async function arePackagesAvailable(packages: EnsurePackagesOptions['packages']): Promise<boolean> {
  const store = new ArtefactStore(releaseStoreFolder());
  for (const [path, hex] of Object.entries(packages)) {
    if (await store.has(storeNameOfDigest({ algorithm: 'sha256', hex }))) continue;
    const limit = AbortSignal.timeout(SITE_CHECK_TIMEOUT_MS);
    const beginning = readMirrorText(new HttpMirror(new URL(CONDA_FORGE_SITE)), path, limit);
    return (await beginning.catch(() => undefined)) !== undefined;
  }
  return true;
}

export interface AvailableReleases {
  /** The site from which releases are downloaded, such as dl.k8s.io. */
  readonly site: string;
  /** False if the site is the user's mirror, which may have only one release. */
  readonly isOfficial: boolean;
  /** The newest release on the site, or undefined if the site is unreachable. */
  readonly newest: string | undefined;
  /** The versions that are completely downloaded on this machine. */
  readonly stored: readonly string[];
}

export async function availableReleases(): Promise<AvailableReleases> {
  const store = new ArtefactStore(releaseStoreFolder());
  const files = await readdir(store.pathOf('releases')).catch(() => []);
  const versions = files.map((file) => file.replace(/\.json$/, ''));
  const complete = await Promise.all(versions.map((version) => readReleaseIndex(store, version)));
  const site = openMirror().where('');
  return {
    site: URL.canParse(site) ? new URL(site).host : site,
    isOfficial: !process.env[MIRROR_VARIABLE],
    newest: await fetchNewestVersion(undefined, AbortSignal.timeout(SITE_CHECK_TIMEOUT_MS)).catch(
      () => undefined,
    ),
    stored: complete.flatMap((release) => release?.version ?? []),
  };
}

/** Returns the folder of the release store, which holds all downloaded releases. */
export function releaseStoreFolder(): string {
  return join(stateDirectory(), 'artefacts');
}

/**
 * Returns the newest stable version on the mirror, such as "v1.36.2".
 * @param minor restricts the result to this minor version
 * @throws UsageError if the mirror does not publish that information
 */
export async function fetchNewestVersion(
  location: string | undefined,
  signal: AbortSignal = new AbortController().signal,
  minor?: number,
): Promise<string> {
  const file = minor === undefined ? STABLE_VERSION_FILE : `stable-1.${minor}.txt`;
  const mirror = openMirror(location);
  const text = await readMirrorText(mirror, file, signal);
  const version = /^v[\d.]+(?=\s*$)/.exec(text ?? '')?.[0];
  if (version !== undefined) return version;
  const problem = text === undefined ? 'file not found' : 'not a version';
  throw new UsageError(`${mirror.where(file)}: ${problem}; it should name the newest release`, {
    hint: 'name a version instead, for example --kubernetes v1.36.2',
  });
}

/**
 * Returns the mirror for a folder or an HTTP(S) URL.
 * @throws UsageError for other kinds of URL
 */
export function openMirror(location = process.env[MIRROR_VARIABLE] || OFFICIAL_SITE): ReleaseMirror {
  if (!/^[a-z][a-z0-9+.-]*:\/\//i.test(location)) return new FolderMirror(resolve(location));
  const url = URL.canParse(location) ? new URL(location) : undefined;
  if (url && ['http:', 'https:'].includes(url.protocol)) return new HttpMirror(url);
  throw new UsageError(`--mirror ${location}: unsupported address; expected a folder or an http(s) URL`, {
    hint: 'for example --mirror ~/mirror, or the URL up to /v1.31.4/',
  });
}

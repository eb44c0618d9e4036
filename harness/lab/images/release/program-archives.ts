// The releases of containerd and etcd, from the download sites of their makers or from the user's mirror.
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import pRetry from 'p-retry';
import { withLock } from '../../../hosts/leases.ts';
import { EnvironmentError } from '../../../util/errors.ts';
import type { ProgressListener } from '../../../util/progress.ts';
import type { Architecture } from '../../providers/engine/architecture.ts';
import type { HostProgram } from '../profiles/host-programs.ts';
import { parseChecksum } from './digest.ts';
import { DOWNLOAD_LOCK_TIMEOUT_MS, MIRROR_VARIABLE, openMirror, releaseStoreFolder } from './index.ts';
import { type ReleaseMirror, readMirrorText } from './mirror.ts';
import { ArtefactStore } from './store.ts';

const MAKERS_SITES: Readonly<Record<HostProgram, string>> = {
  containerd: 'https://github.com/containerd/containerd/releases/download',
  etcd: 'https://github.com/etcd-io/etcd/releases/download',
};
const CHECKSUM_TIMEOUT_MS = 10_000;
const CHECKSUM_RETRIES = { retries: 2, minTimeout: 100, factor: 4 };

export interface ProgramArchive {
  readonly program: HostProgram;
  readonly version: string;
  readonly architecture: Architecture;
}

/** Returns the names of the archive and of the file with its checksum. containerd's static build does not depend on the hosts' libc. */
function fileNames({ program, version, architecture }: ProgramArchive): readonly [string, string] {
  if (program === 'etcd') return [`etcd-v${version}-linux-${architecture}.tar.gz`, 'SHA256SUMS'];
  const archive = `containerd-static-${version}-linux-${architecture}.tar.gz`;
  return [archive, `${archive}.sha256sum`];
}

/** A mirror has one folder for each program, with the same paths as the makers' site. */
function locate(
  { program, version }: ProgramArchive,
  mirror = process.env[MIRROR_VARIABLE],
): { readonly site: ReleaseMirror; readonly folder: string } {
  return mirror
    ? { site: openMirror(mirror), folder: `${program}/v${version}` }
    : { site: openMirror(MAKERS_SITES[program]), folder: `v${version}` };
}

/** Tells the user which files a mirror needs, in one sentence. */
export function howToSupply(archives: readonly ProgramArchive[]): string {
  const copies = archives.map((archive) => {
    const { program, version } = archive;
    const files = fileNames(archive).join(' and ');
    return `${files} from ${MAKERS_SITES[program]}/v${version}/ into <mirror>/${program}/v${version}/`;
  });
  return `copy ${copies.join(', and ')}, and set ${MIRROR_VARIABLE}=<mirror> (docs/release.md)`;
}

function rememberedDigestPath(archive: ProgramArchive): string {
  return join(releaseStoreFolder(), 'programs', `${fileNames(archive)[0]}.sha256`);
}

/**
 * Returns the published digest of the archive. An earlier download needs no site, but a mirror's own digest comes first.
 * @throws EnvironmentError if the site does not answer or lacks the release; UsageError if its checksum file is damaged
 */
export async function findArchiveDigest(
  archive: ProgramArchive,
  mirror: string | undefined,
): Promise<string> {
  const remembered = await readFile(rememberedDigestPath(archive), 'utf8').catch(() => undefined);
  if (remembered !== undefined && !(mirror ?? process.env[MIRROR_VARIABLE])) return remembered;
  try {
    return await readPublishedDigest(archive, mirror);
  } catch (thrown) {
    if (remembered !== undefined && thrown instanceof EnvironmentError) return remembered;
    throw thrown;
  }
}

async function readPublishedDigest(archive: ProgramArchive, mirror: string | undefined): Promise<string> {
  const { site, folder } = locate(archive, mirror);
  const [name, checksums] = fileNames(archive);
  const path = `${folder}/${checksums}`;
  const read = (): Promise<string | undefined> =>
    readMirrorText(site, path, AbortSignal.timeout(CHECKSUM_TIMEOUT_MS)).catch((cause: unknown) => {
      throw new EnvironmentError(`${site.where(path)} does not answer`, { cause });
    });
  // Without the digest, the lab gets an older program, and a single failed request must not decide that.
  const text = await pRetry(read, CHECKSUM_RETRIES);
  if (text === undefined) throw new EnvironmentError(`${site.where(path)} does not exist`);
  const line = text.split('\n').find((one) => one.trimEnd().endsWith(name));
  if (line === undefined) throw new EnvironmentError(`${site.where(path)} has no checksum of ${name}`);
  return parseChecksum(line, 'sha256', site.where(path)).hex;
}

export interface EnsureArchiveOptions {
  readonly mirror: string | undefined;
  readonly progress: ProgressListener;
  readonly signal: AbortSignal;
}

/**
 * Downloads and verifies the archive, unless it is in the release store.
 * @returns its name in the store
 */
export async function ensureProgramArchive(
  archive: ProgramArchive & { readonly sha256: string },
  { mirror, progress, signal }: EnsureArchiveOptions,
): Promise<string> {
  const { site, folder } = locate(archive, mirror);
  const path = `${folder}/${fileNames(archive)[0]}`;
  const digest = { algorithm: 'sha256', hex: archive.sha256 } as const;
  const obtain = async (): Promise<string> => {
    const store = new ArtefactStore(releaseStoreFolder());
    const name = await store.obtain({ mirror: site, path, digest, progress, signal });
    const remembered = rememberedDigestPath(archive);
    await mkdir(dirname(remembered), { recursive: true });
    await writeFile(`${remembered}.new`, archive.sha256);
    await rename(`${remembered}.new`, remembered);
    return name;
  };
  const lock = { name: archive.program, holder: 'another holdfast process gets it', signal };
  return withLock(releaseStoreFolder(), DOWNLOAD_LOCK_TIMEOUT_MS, obtain, lock);
}

// Finds and downloads the release to which a lab is upgraded. The default is the newest release of the next minor version.
import { compareVersions, minorVersionOf } from '../../domain/versions.ts';
import { asError, EnvironmentError } from '../../util/errors.ts';
import { silentProgress } from '../../util/progress.ts';
import type { Architecture } from '../providers/engine/architecture.ts';
import { nextCondaForgeVersion, condaForgeSource, MIN_UPGRADE_TARGET_MINOR } from './profiles/packaged.ts';
import type { CondaForgeSource } from './profiles/profile.ts';
import { ensurePackages, ensureRelease, fetchNewestVersion, releaseStoreFolder } from './release/index.ts';

export interface NextRelease {
  readonly version: string;
  /**
   * Maps each file name to its name in the release store. The files are either conda-forge packages, or official programs and image
   * archives.
   */
  readonly files: Readonly<Record<string, string>>;
  /** For official images only: one line for each component, with the component's name and the image's name in its archive. */
  readonly references?: string;
}

/** Throws unless kubeadm can upgrade from `version` to `to`. kubeadm neither downgrades nor skips a minor release. */
export function requireValidUpgradePath(version: string, to: string): void {
  const from = minorVersionOf(version);
  if (compareVersions(version, to) < 0 && minorVersionOf(to) - from <= 1) return;
  throw new EnvironmentError(`cannot upgrade the control plane from ${version} to ${to}`, {
    hint: `set upgrade.to to a newer release of v1.${from} or v1.${from + 1}, and attach or create the cluster again`,
  });
}

/**
 * Looks for the next release on the download site, or on conda-forge if the site is unreachable.
 * @throws EnvironmentError if no such release is found
 */
export async function findNextRelease(
  current: string,
  wanted?: string,
): Promise<{ readonly version: string; readonly packaged?: CondaForgeSource }> {
  const minor = minorVersionOf(current) + 1;
  if (minor < MIN_UPGRADE_TARGET_MINOR)
    throw new EnvironmentError(
      `cannot upgrade ${current}: labs need v1.${MIN_UPGRADE_TARGET_MINOR - 1} or newer for that`,
    );
  const newest = await fetchNewestVersion(undefined, undefined, minor).catch(asError);
  if (!(newest instanceof Error)) return { version: wanted ?? newest };
  const version = wanted ?? nextCondaForgeVersion(current) ?? '';
  const packaged = condaForgeSource(version);
  if (packaged) return { version, packaged };
  throw new EnvironmentError(
    `cannot upgrade ${current}: found no release ${wanted ?? `of v1.${minor}`} (${newest.message})`,
    { hint: `create a cluster of the release before, with --kubernetes v1.${minor - 2}.<patch> --fresh` },
  );
}

/** Finds the next release, and downloads it unless it is already in the release store. */
export async function downloadNextRelease(
  current: string,
  wanted?: string,
  architecture: Architecture = 'amd64',
): Promise<NextRelease> {
  const store = {
    folder: releaseStoreFolder(),
    progress: silentProgress,
    signal: new AbortController().signal,
  };
  const { version, packaged } = await findNextRelease(current, wanted);
  if (packaged && architecture === 'amd64')
    return { version, files: await ensurePackages({ ...packaged, ...store }) };
  const { programs, images } = await ensureRelease({ version, architecture, mirror: undefined, ...store });
  const archives = Object.entries(images).map(([name, { archive }]) => [`${name}.tar`, archive] as const);
  const references = Object.entries(images).map(([name, { reference }]) => `${name} ${reference}\n`);
  return {
    version,
    files: { ...programs, ...Object.fromEntries(archives) },
    references: references.join(''),
  };
}

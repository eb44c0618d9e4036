// Chooses the Kubernetes release if the user has not chosen one. The default is the release that holdfast is tested with, if this machine
// can download it.
import { compareVersions } from '../../domain/versions.ts';
import { DEFAULT_PROFILE, type Profile, releaseProfile } from './profiles/index.ts';
import { arePackagesAvailable, availableReleases, type AvailableReleases } from './release/index.ts';

const TESTED: Profile = {
  ...DEFAULT_PROFILE,
  reason: 'the release that holdfast is tested with; --kubernetes latest takes the newest',
};

export async function defaultProfile(): Promise<Profile> {
  const { source } = TESTED;
  const isAvailable = source.kind === 'conda-forge' && (await arePackagesAvailable(source.packages));
  return isAvailable ? TESTED : withoutPackages(await availableReleases());
}

/**
 * Chooses a profile when conda-forge is unreachable. If no release is available either, it returns the tested profile, because the Docker
 * Engine may still have its images.
 */
export function withoutPackages({ site, isOfficial, newest, stored }: AvailableReleases): Profile {
  const tested = TESTED.kubernetesVersion;
  const instead = (version: string, source: string): Profile => ({
    ...releaseProfile(version),
    reason: `${source}, because conda-forge does not answer`,
  });
  if (stored.includes(tested)) return instead(tested, 'from an earlier download');
  if (newest !== undefined) return instead(isOfficial ? tested : newest, `from ${site}`);
  const downloaded = stored.toSorted(compareVersions).at(-1);
  return downloaded === undefined ? TESTED : instead(downloaded, 'from an earlier download');
}

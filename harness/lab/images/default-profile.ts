// Chooses the Kubernetes release if the user has not chosen one. The default is the release that holdfast is tested with, if this machine
// can download it.
import { compareVersions } from '../../domain/versions.ts';
import { DEFAULT_PROFILE, type KubernetesProfile, releaseProfile } from './profiles/index.ts';
import { arePackagesAvailable, availableReleases, type AvailableReleases } from './release/index.ts';

const TESTED_PROFILE: KubernetesProfile = {
  ...DEFAULT_PROFILE,
  reason: 'the release that holdfast is tested with; --kubernetes latest takes the newest',
};

export async function defaultProfile(): Promise<KubernetesProfile> {
  const { source } = TESTED_PROFILE;
  const isAvailable = source.kind === 'conda-forge' && (await arePackagesAvailable(source.packages));
  return isAvailable ? TESTED_PROFILE : profileWithoutCondaForge(await availableReleases());
}

/**
 * Chooses a profile when conda-forge is unreachable. If no release is available either, it returns the tested profile, because the Docker
 * Engine may still have its images.
 */
export function profileWithoutCondaForge({
  site,
  isOfficial,
  newest,
  stored,
}: AvailableReleases): KubernetesProfile {
  const tested = TESTED_PROFILE.kubernetesVersion;
  const fallbackProfile = (version: string, source: string): KubernetesProfile => ({
    ...releaseProfile(version),
    reason: `${source}, because conda-forge does not answer`,
  });
  if (stored.includes(tested)) return fallbackProfile(tested, 'from an earlier download');
  if (newest !== undefined) return fallbackProfile(isOfficial ? tested : newest, `from ${site}`);
  const downloaded = stored.toSorted(compareVersions).at(-1);
  return downloaded === undefined ? TESTED_PROFILE : fallbackProfile(downloaded, 'from an earlier download');
}

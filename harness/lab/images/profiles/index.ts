// Looks up Kubernetes profiles by name.
import { unknownNameError } from '../../../util/suggest.ts';
import { condaForgeSource } from './packaged.ts';
import type { KubernetesProfile } from './profile.ts';
import { RELEASE_PROFILE_NAME, releaseProfile, versionInProfileName } from './release.ts';

export type { KubernetesProfile } from './profile.ts';
export { RELEASE_PROFILE_NAME, releaseProfile } from './release.ts';

const DEFAULT_RELEASE_PROFILE = releaseProfile('v1.34.3');

/**
 * The profile of the release that holdfast is tested with. It is also used for hosts that already have Kubernetes, and when no other
 * release is available.
 */
export const DEFAULT_PROFILE: KubernetesProfile = {
  ...DEFAULT_RELEASE_PROFILE,
  name: DEFAULT_RELEASE_PROFILE.kubernetesVersion,
  summary: 'the programs that conda-forge packages; needs no registry',
  source: condaForgeSource(DEFAULT_RELEASE_PROFILE.kubernetesVersion) ?? DEFAULT_RELEASE_PROFILE.source,
};
export const PROFILES: readonly KubernetesProfile[] = [DEFAULT_PROFILE];

/**
 * Returns the profile with this name. Any release is accepted too, as "release-v1.31.4" or "v1.31.4".
 * @throws UsageError that lists the available profiles
 */
export function profileByName(name: string): KubernetesProfile {
  const profile = PROFILES.find((one) => one.name === name);
  if (profile) return profile;
  const release = versionInProfileName(name);
  if (release !== undefined) return releaseProfile(release);
  throw unknownNameError('profile', name, [...PROFILES.map((one) => one.name), RELEASE_PROFILE_NAME]);
}

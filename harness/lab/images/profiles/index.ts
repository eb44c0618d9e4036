// Looks up Kubernetes profiles by name.
import { unknownName } from '../../../util/suggest.ts';
import { packagedSource } from './packaged.ts';
import type { Profile } from './profile.ts';
import { RELEASE, releaseProfile, versionOfRelease } from './release.ts';

export type { Profile } from './profile.ts';
export { RELEASE, releaseProfile } from './release.ts';

const PACKAGED = releaseProfile('v1.34.3');

/**
 * The profile of the release that holdfast is tested with. It is also used for hosts that already have Kubernetes, and when no other
 * release is available.
 */
export const DEFAULT_PROFILE: Profile = {
  ...PACKAGED,
  name: PACKAGED.kubernetesVersion,
  summary: 'the programs that conda-forge packages; needs no registry',
  source: packagedSource(PACKAGED.kubernetesVersion) ?? PACKAGED.source,
};
export const PROFILES: readonly Profile[] = [DEFAULT_PROFILE];

/**
 * Returns the profile with this name. Any release is accepted too, as "release-v1.31.4" or "v1.31.4".
 * @throws UsageError that lists the available profiles
 */
export function profileNamed(name: string): Profile {
  const profile = PROFILES.find((one) => one.name === name);
  if (profile) return profile;
  const release = versionOfRelease(name);
  if (release !== undefined) return releaseProfile(release);
  throw unknownName('profile', name, [...PROFILES.map((one) => one.name), RELEASE]);
}

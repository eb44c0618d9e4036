// Chooses the Kubernetes release when the user does not: the newest that this machine can get.
import { compareVersions } from '../../model/versions.ts';
import { DEFAULT_PROFILE, type Profile, releaseProfile } from './profiles/index.ts';
import { availableReleases, type AvailableReleases } from './release/index.ts';

export interface ReleaseChoice {
  readonly version: string;
  readonly reason: string;
}

export function chooseRelease({ site, newest, stored }: AvailableReleases): ReleaseChoice {
  if (newest !== undefined) return { version: newest, reason: `newest release on ${site}` };
  const embedded = DEFAULT_PROFILE.kubernetesVersion;
  const version = [embedded, ...stored].toSorted(compareVersions).at(-1) ?? embedded;
  const source = version === embedded ? 'from conda-forge' : 'newest release on this machine';
  return { version, reason: `${source}, because ${site} does not answer` };
}

export async function defaultProfile(): Promise<Profile> {
  const { version, reason } = chooseRelease(await availableReleases());
  const isEmbedded = version === DEFAULT_PROFILE.kubernetesVersion;
  return { ...(isEmbedded ? DEFAULT_PROFILE : releaseProfile(version)), reason };
}

// Selects the Kubernetes version of a new cluster: a named profile, or an official release.
import { defaultProfile, fetchNewestVersion } from '../../lab/images/index.ts';
import {
  DEFAULT_PROFILE,
  type KubernetesProfile,
  profileByName,
  RELEASE_PROFILE_NAME,
  releaseProfile,
} from '../../lab/images/profiles/index.ts';
import { V145_PROFILE } from '../../lab/v1.4.5/plan/index.ts';
import { UsageError } from '../../util/errors.ts';
import type { ProfileFlags } from '../options/options.ts';

export const LATEST_VERSION = 'latest';
/** The environment variable that gives the default for --kubernetes. */
const KUBERNETES_VERSION_VARIABLE = 'HOLDFAST_KUBERNETES';

/**
 * Returns the profile that the flags select, and looks up the newest release for "latest".
 * @param needsRelease false if no release has to be chosen, for example because the hosts already have Kubernetes
 * @param plannedVersion the release that the user's documents for kubeadm name
 * @throws UsageError for contradictory flags, or an unknown profile or version
 */
export async function profileFromFlags(
  flags: ProfileFlags,
  needsRelease = true,
  plannedVersion?: string,
): Promise<KubernetesProfile> {
  const { profile, kubernetes, mirror } = flags;
  if (profile === undefined) {
    if (kubernetes === undefined) refuseReleaseFlags(flags);
    const version = kubernetes ?? (process.env[KUBERNETES_VERSION_VARIABLE] || plannedVersion);
    if (!version) return needsRelease ? defaultProfile() : DEFAULT_PROFILE;
    const isPackaged = version === DEFAULT_PROFILE.kubernetesVersion && mirror === undefined;
    return isPackaged ? DEFAULT_PROFILE : officialReleaseProfile(version, mirror);
  }
  if (profile === RELEASE_PROFILE_NAME) {
    if (kubernetes !== undefined) return officialReleaseProfile(kubernetes, mirror);
    throw new UsageError(`--profile ${RELEASE_PROFILE_NAME} requires --kubernetes <version>`, {
      hint: `for example: --kubernetes ${LATEST_VERSION}`,
    });
  }
  if (profile === V145_PROFILE.name) {
    throw new UsageError(`profile ${profile} is supported only by holdfast up and holdfast run`, {
      hint: `preview it with holdfast up --profile ${profile} --dry-run (see docs/seed-v1.4.5.md)`,
    });
  }
  const named = profileByName(profile);
  refuseReleaseFlags({ ...flags, ...(named.source.kind === 'release' && { mirror: undefined }) });
  return named;
}

async function officialReleaseProfile(
  version: string,
  mirror: string | undefined,
): Promise<KubernetesProfile> {
  return releaseProfile(version === LATEST_VERSION ? await fetchNewestVersion(mirror) : version);
}

/** @throws UsageError if --kubernetes or --mirror is given */
export function refuseReleaseFlags({ profile, kubernetes, mirror }: ProfileFlags): void {
  if (kubernetes !== undefined) {
    throw new UsageError(
      `--kubernetes cannot be combined with --profile ${profile}, which has a fixed version`,
      {
        hint: 'omit --profile to use an official release',
      },
    );
  }
  if (mirror !== undefined) {
    throw new UsageError('--mirror requires --kubernetes <version>', {
      hint: `for example: --kubernetes ${LATEST_VERSION} --mirror ${mirror}`,
    });
  }
}

/** Returns the notes that the user sees before a cluster with this profile is created. */
export function profileNotes({ kubernetesVersion, reason, source }: KubernetesProfile): readonly string[] {
  return [
    ...(reason === undefined ? [] : [`Kubernetes ${kubernetesVersion}: ${reason}`]),
    ...(source.kind === 'release' ? source.notes : []),
  ];
}

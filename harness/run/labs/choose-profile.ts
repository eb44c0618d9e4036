// Selects the Kubernetes version of a new cluster: a named profile, or an official release.
import { defaultProfile, newestVersion } from '../../lab/images/index.ts';
import {
  DEFAULT_PROFILE,
  type Profile,
  profileNamed,
  RELEASE,
  releaseProfile,
} from '../../lab/images/profiles/index.ts';
import { SEED_PROFILE } from '../../lab/v1.4.5/plan/index.ts';
import { UsageError } from '../../util/errors.ts';
import type { ProfileChoice } from '../options/options.ts';

export const LATEST = 'latest';
/** The environment variable that gives the default for --kubernetes. */
const VARIABLE = 'HOLDFAST_KUBERNETES';

/**
 * Returns the profile that the flags select, and looks up the newest release for "latest".
 * @param needsRelease false if no release has to be chosen, for example because the hosts already have Kubernetes
 * @throws UsageError for contradictory flags, or an unknown profile or version
 */
export async function profileFrom(flags: ProfileChoice, mayChoose = true): Promise<Profile> {
  const { profile, kubernetes, mirror } = flags;
  if (profile === undefined) {
    if (kubernetes === undefined) refuseReleaseFlags(flags);
    const version = kubernetes ?? process.env[VARIABLE];
    if (!version) return mayChoose ? defaultProfile() : DEFAULT_PROFILE;
    const isPackaged = version === DEFAULT_PROFILE.kubernetesVersion && mirror === undefined;
    return isPackaged ? DEFAULT_PROFILE : officialRelease(version, mirror);
  }
  if (profile === RELEASE) {
    if (kubernetes !== undefined) return officialRelease(kubernetes, mirror);
    throw new UsageError(`--profile ${RELEASE} requires --kubernetes <version>`, {
      hint: `for example: --kubernetes ${LATEST}`,
    });
  }
  if (profile === SEED_PROFILE.name) {
    throw new UsageError(`profile ${profile} is supported only by holdfast up and holdfast run`, {
      hint: `preview it with holdfast up --profile ${profile} --dry-run (see docs/seed-v1.4.5.md)`,
    });
  }
  const named = profileNamed(profile);
  refuseReleaseFlags({ ...flags, ...(named.source.kind === 'release' && { mirror: undefined }) });
  return named;
}

async function officialRelease(version: string, mirror: string | undefined): Promise<Profile> {
  return releaseProfile(version === LATEST ? await newestVersion(mirror) : version);
}

/** @throws UsageError if --kubernetes or --mirror is given */
export function refuseReleaseFlags({ profile, kubernetes, mirror }: ProfileChoice): void {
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
      hint: `for example: --kubernetes ${LATEST} --mirror ${mirror}`,
    });
  }
}

/** Returns the notes that the user sees before a cluster with this profile is created. */
export function notesOf({ kubernetesVersion, reason, source }: Profile): readonly string[] {
  return [
    ...(reason === undefined ? [] : [`Kubernetes ${kubernetesVersion}: ${reason}`]),
    ...(source.kind === 'release' ? source.notes : []),
  ];
}

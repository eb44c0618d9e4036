// Gets the programs of a release: from the download site, or from conda-forge if the site does not answer.
import { EnvironmentError } from '../../util/errors.ts';
import type { KubernetesProfile } from './profiles/index.ts';
import { CONDA_FORGE_VERSIONS, condaForgeSource } from './profiles/packaged.ts';
import { ensureRelease, type EnsureReleaseOptions, type ReleaseArtefacts } from './release/index.ts';

export interface ObtainedRelease {
  /** The profile, whose `source` says where the programs actually came from. */
  readonly profile: KubernetesProfile;
  /** The downloaded files. This is undefined for conda-forge packages, which are downloaded later, when images are built. */
  readonly release?: ReleaseArtefacts;
}

/**
 * Downloads the profile's release. It falls back to conda-forge only on amd64, and only if the user has not named a mirror.
 * @throws UsageError if files are missing or wrong; EnvironmentError if no source is reachable
 */
export async function obtainRelease(
  profile: KubernetesProfile,
  options: Omit<EnsureReleaseOptions, 'version'>,
): Promise<ObtainedRelease> {
  const { kubernetesVersion: version, source } = profile;
  if (source.kind !== 'release') return { profile };
  try {
    return { profile, release: await ensureRelease({ ...options, version }) };
  } catch (thrown) {
    if (
      options.mirror !== undefined ||
      options.architecture === 'arm64' ||
      !(thrown instanceof EnvironmentError)
    )
      throw thrown;
    const packaged = condaForgeSource(version);
    if (!packaged) {
      const hint = `check the network connection, or choose a release that conda-forge has: ${CONDA_FORGE_VERSIONS.join(', ')}`;
      throw new EnvironmentError(thrown.message, { cause: thrown, hint });
    }
    // The notice is reported as a step, so that it also appears in the report.
    const step = `${version} from conda-forge, because the download site does not answer`;
    options.progress.started(step);
    options.progress.finished(step, 0);
    return { profile: { ...profile, source: packaged } };
  }
}

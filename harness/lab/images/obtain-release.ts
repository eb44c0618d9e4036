// Gets the programs of a release: from the download site, or from conda-forge if the site does not answer.
import { EnvironmentError } from '../../util/errors.ts';
import type { Profile } from './profiles/index.ts';
import { PACKAGED_VERSIONS, packagedSource } from './profiles/packaged.ts';
import { ensureRelease, type EnsureReleaseOptions, type ReleaseArtefacts } from './release/index.ts';

export interface ObtainedRelease {
  /** With the source that the programs come from. */
  readonly profile: Profile;
  /** The downloaded files; undefined if the programs are packages, which are downloaded when images are built. */
  readonly release?: ReleaseArtefacts;
}

/** A named mirror is never replaced. @throws UsageError if files are missing or wrong; EnvironmentError if no source answers */
export async function obtainRelease(
  profile: Profile,
  options: Omit<EnsureReleaseOptions, 'version'>,
): Promise<ObtainedRelease> {
  const { kubernetesVersion: version, source } = profile;
  if (source.kind !== 'release') return { profile };
  try {
    return { profile, release: await ensureRelease({ ...options, version }) };
  } catch (thrown) {
    if (options.mirror !== undefined || !(thrown instanceof EnvironmentError)) throw thrown;
    const packaged = packagedSource(version);
    if (!packaged) {
      const hint = `check the network connection, or choose a release that conda-forge has: ${PACKAGED_VERSIONS.join(', ')}`;
      throw new EnvironmentError(thrown.message, { cause: thrown, hint });
    }
    // As a step, so that the report has it too.
    const step = `${version} from conda-forge, because the download site does not answer`;
    options.progress.started(step);
    options.progress.finished(step, 0);
    return { profile: { ...profile, source: packaged } };
  }
}

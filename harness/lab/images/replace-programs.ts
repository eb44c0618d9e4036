// Falls back to the makers' releases of containerd and etcd when those of Debian 13 cannot be installed or do not start.
import { EnvironmentError } from '../../util/errors.ts';
import type { Architecture } from '../providers/engine/architecture.ts';
import { ImageBuildError } from './build-log.ts';
import {
  CONTAINERD_AND_ETCD,
  DEBIAN_SUITES,
  type HostProgram,
  REPLACEMENT_VERSIONS,
} from './profiles/host-programs.ts';
import type { KubernetesProfile } from './profiles/profile.ts';
import { findArchiveDigest, howToSupply } from './release/program-archives.ts';

export interface DebianFailure {
  readonly programs: readonly HostProgram[];
  /** What went wrong, in one line. */
  readonly problem: string;
}

/** Returns undefined if the build failed for another reason than the programs of Debian 13. */
export function findDebianFailure(thrown: unknown, profile: KubernetesProfile): DebianFailure | undefined {
  if (!(thrown instanceof ImageBuildError)) return undefined;
  const { name } = DEBIAN_SUITES.trixie;
  const unpacked = CONTAINERD_AND_ETCD.filter((program) => profile.programs[program].source === 'trixie');
  if (thrown.image === 'newer-programs' && unpacked.length > 0) {
    const problem = `this machine's package source does not give ${unpacked.join(' and ')} of ${name} (see ${thrown.logFile})`;
    return { programs: unpacked, problem };
  }
  const programs = unpacked.filter((program) => thrown.failedPrograms.has(program));
  const problems = programs.map(
    (program) => `${program} of ${name} does not start (${thrown.failedPrograms.get(program)})`,
  );
  return programs.length > 0 ? { programs, problem: problems.join(', ') } : undefined;
}

/** @throws EnvironmentError that names the files to supply, if a replacement cannot be had */
export async function withReplacements(
  profile: KubernetesProfile,
  { programs, problem }: DebianFailure,
  { architecture, mirror }: { readonly architecture: Architecture; readonly mirror: string | undefined },
): Promise<KubernetesProfile> {
  const archives = programs.map((program) => ({
    program,
    version: REPLACEMENT_VERSIONS[program],
    architecture,
  }));
  const replaced = { ...profile.programs };
  for (const archive of archives) {
    const { program, version } = archive;
    const sha256 = await findArchiveDigest(archive, mirror).catch((thrown: unknown) => {
      if (!(thrown instanceof EnvironmentError)) throw thrown;
      throw new EnvironmentError(`${problem}, and ${thrown.message}`, { hint: howToSupply(archives) });
    });
    replaced[program] = { ...replaced[program], source: { version, sha256 } };
  }
  return { ...profile, programs: replaced };
}

// Gives a lab the containerd and etcd of its Kubernetes release, where these are newer than Debian's. This happens before anything is
// built, so that the preview can say what the lab gets.
import { EnvironmentError } from '../../util/errors.ts';
import type { Architecture } from '../providers/engine/architecture.ts';
import {
  chosenVersion,
  CONTAINERD_AND_ETCD,
  type HostProgram,
  type HostProgramChoice,
  isOlderThanWanted,
} from './profiles/host-programs.ts';
import type { KubernetesProfile } from './profiles/profile.ts';
import { findArchiveDigest } from './release/program-archives.ts';

export interface NewerProgramsOptions {
  readonly architecture: Architecture;
  readonly mirror: string | undefined;
}

export interface ProfileWithNotes {
  readonly profile: KubernetesProfile;
  /** One note for each program that is older than wanted. */
  readonly notes: readonly string[];
}

/** Takes each program that is too old in Debian from its makers, if their release can be had. */
export async function withNewerPrograms(
  profile: KubernetesProfile,
  { architecture, mirror }: NewerProgramsOptions,
): Promise<ProfileWithNotes> {
  const choose = async (program: HostProgram): Promise<readonly [HostProgramChoice, string?]> => {
    const choice = profile.programs[program];
    if (!isOlderThanWanted(program, choice)) return [choice];
    const archive = { program, version: choice.wanted, architecture };
    try {
      const sha256 = await findArchiveDigest(archive, mirror);
      return [{ ...choice, source: { version: choice.wanted, sha256 } }];
    } catch (thrown) {
      if (!(thrown instanceof EnvironmentError)) throw thrown;
      return [choice, `${describeOlderProgram(profile, program)}: ${thrown.message}`];
    }
  };
  const [[containerd, containerdNote], [etcd, etcdNote]] = await Promise.all([
    choose('containerd'),
    choose('etcd'),
  ]);
  return {
    profile: { ...profile, programs: { containerd, etcd } },
    notes: [containerdNote, etcdNote].filter((note) => note !== undefined),
  };
}

export function olderPrograms({ programs }: KubernetesProfile): readonly HostProgram[] {
  return CONTAINERD_AND_ETCD.filter((program) => isOlderThanWanted(program, programs[program]));
}

export function describeOlderProgram({ programs }: KubernetesProfile, program: HostProgram): string {
  const choice = programs[program];
  return `the lab has ${program} ${chosenVersion(program, choice)} instead of ${choice.wanted}`;
}

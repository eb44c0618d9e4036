// Chooses the containerd and etcd of a new lab.
import { userEtcdVersion } from '../../config/lab-files/etcd-version.ts';
import type { DescribedTopology } from '../../domain/topology/topology.ts';
import {
  describeOlderProgram,
  olderPrograms,
  type ProfileWithNotes,
  withNewerPrograms,
} from '../../lab/images/newer-programs.ts';
import { fromDebian } from '../../lab/images/profiles/host-programs.ts';
import { DEFAULT_PROFILE, type KubernetesProfile, releaseProfile } from '../../lab/images/profiles/index.ts';
import { engineArchitecture } from '../../lab/providers/engine/architecture.ts';

/**
 * The default lab keeps Debian's programs, so that a first run gets exactly what holdfast is tested with. Any other lab gets the
 * versions of its release, or the etcd that the user's files name.
 */
export async function chooseHostPrograms(
  profile: KubernetesProfile,
  { mirror, plan }: { readonly mirror?: string | undefined; readonly plan?: DescribedTopology | undefined },
): Promise<ProfileWithNotes> {
  if (isDefaultRelease(profile) && !plan?.userFiles) {
    const remedy = `--profile ${releaseProfile(profile.kubernetesVersion).name} takes the newer version`;
    const notes = olderPrograms(profile).map((one) => `${describeOlderProgram(profile, one)}; ${remedy}`);
    return { profile, notes };
  }
  return withNewerPrograms(plan ? withUserEtcd(profile, plan) : profile, {
    architecture: await engineArchitecture(),
    mirror,
  });
}

function isDefaultRelease({ name, kubernetesVersion, reason }: KubernetesProfile): boolean {
  const isChosenByHoldfast = reason !== undefined && kubernetesVersion === DEFAULT_PROFILE.kubernetesVersion;
  return name === DEFAULT_PROFILE.name || isChosenByHoldfast;
}

function withUserEtcd(profile: KubernetesProfile, plan: DescribedTopology): KubernetesProfile {
  const version = userEtcdVersion(plan);
  if (version === undefined) return profile;
  return { ...profile, programs: { ...profile.programs, etcd: fromDebian('etcd', version) } };
}

// Prepares the Docker Engine, and the images that the hosts of a container lab need.
import { join } from 'node:path';
import type { Description } from '../../domain/description.ts';
import { buildOwnHostImage } from '../../lab/images/own-image.ts';
import type { OpenHostFiles } from '../../hosts/provider.ts';
import { stateDirectory } from '../../hosts/state-directory.ts';
import {
  ensureVagrantBox,
  ensureImages,
  ensureImagesByName,
  type EnsureImagesOptions,
  type HostImage,
  imageRegistry,
  type LabImageSet,
  type ObtainedRelease,
  obtainRelease,
  openPortableHostFiles,
  pushImages,
  releaseStoreFolder,
} from '../../lab/images/index.ts';
import { DEFAULT_PROFILE, type KubernetesProfile, releaseProfile } from '../../lab/images/profiles/index.ts';
import { engineArchitecture } from '../../lab/providers/engine/architecture.ts';
import { ensureEngine, releaseEngine } from '../../lab/providers/engine/engine.ts';
import { EnvironmentError } from '../../util/errors.ts';
import type { PhaseRunner } from '../../util/progress.ts';
import type { ImageRegistry } from '../../util/version.ts';

/** Returns the folder that contains the full logs of image builds. */
export function imageLogFolder(): string {
  return join(stateDirectory(), 'image-logs');
}

/** Returns the folder that contains the boxes (base images) of virtual machines. */
export function vmBoxFolder(): string {
  return join(stateDirectory(), 'boxes');
}

/** Runs `work`, and then releases the Docker Engine. An engine that holdfast started stops when its last user releases it. */
export async function withDockerEngine<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } finally {
    await releaseEngine();
  }
}

export interface PrepareImagesOptions {
  /** The value of --mirror. */
  readonly mirror?: string | undefined;
  /** The image for the hosts. The default is `host`, which includes Kubernetes. */
  readonly host?: HostImage;
  /** The topology, which may need another image or extend it. */
  readonly plan?: Pick<Description, 'provision' | 'image' | 'os'> | undefined;
}

export function installerImageOf({ os }: Pick<Description, 'os'>): HostImage {
  return os === undefined ? 'machine-image' : 'server';
}

/** Starts the Docker Engine and returns the profile's images, after building or downloading any that are missing. */
export async function prepareImages(
  profile: KubernetesProfile,
  phase: PhaseRunner,
  signal: AbortSignal,
  { mirror, plan, host = plan?.provision ? installerImageOf(plan) : 'host' }: PrepareImagesOptions = {},
): Promise<LabImageSet> {
  // Blank hosts need no release.
  const prepared = await prepareImageBuild(host === 'server' ? undefined : profile, phase, signal, mirror);
  const engine = (await prepared.docker.info()) as { readonly CgroupVersion?: string };
  requireSupportedCgroupVersion(profile, engine);
  if (engine.CgroupVersion === '2' && /centos:(centos)?7/.test(plan?.os ?? '')) {
    throw new EnvironmentError(
      'CentOS 7 cannot boot in a container on this machine: its systemd does not start with cgroup v2',
      {
        hint: 'name a newer system in os, or boot the machine with systemd.unified_cgroup_hierarchy=0',
      },
    );
  }
  return phase('images', async (progress) => {
    const images = await ensureImages({ ...prepared, progress, host, os: plan?.os });
    const { path } = plan?.image ?? {};
    if (path === undefined) return images;
    const extend = (parent: string): Promise<string> =>
      buildOwnHostImage(path, parent, { ...prepared, progress });
    // The control machine has Debian, on which a Dockerfile for another distribution would fail.
    const control = /debian/.test(plan?.os ?? 'debian') ? images.control : undefined;
    return {
      ...images,
      host: await extend(images.host),
      ...(control !== undefined && { control: await extend(control) }),
    };
  });
}

/** Starts the Docker Engine, and returns the image with Ansible and Vagrant for `holdfast init`. */
export async function prepareReaderImage(
  phase: PhaseRunner,
  signal: AbortSignal,
): Promise<{ readonly docker: EnsureImagesOptions['docker']; readonly image: string }> {
  const prepared = await prepareImageBuild(undefined, phase, signal, undefined);
  const [image = ''] = await phase('images', (progress) =>
    ensureImagesByName({ ...prepared, progress }, ['reader']),
  );
  return { docker: prepared.docker, image };
}

/**
 * Pushes the profile's images to a registry.
 * @returns the settings with which other machines can use the registry
 */
export async function publishImages(
  profile: KubernetesProfile,
  phase: PhaseRunner,
  signal: AbortSignal,
  { mirror, repository }: { readonly mirror?: string | undefined; readonly repository: string },
): Promise<ImageRegistry> {
  const prepared = await prepareImageBuild(profile, phase, signal, mirror);
  return phase('images', (progress) => pushImages({ ...prepared, progress }, repository));
}

/**
 * Builds the box (base image) for virtual machines, which contains the profile's programs.
 * @returns the path of the box
 */
export async function prepareVmBox(
  profile: KubernetesProfile,
  phase: PhaseRunner,
  signal: AbortSignal,
  mirror: string | undefined,
): Promise<string> {
  const prepared = await prepareImageBuild(profile, phase, signal, mirror);
  return phase('box', (progress) => ensureVagrantBox({ ...prepared, progress }, vmBoxFolder()));
}

/** Returns a function that provides the profile's programs and images, for copying to hosts that lack them. */
export function hostFilesOpener(profile: KubernetesProfile, mirror: string | undefined): OpenHostFiles {
  return async (receiver, { progress, signal = new AbortController().signal }) => {
    const prepared = await prepareImageBuild(profile, (_, work) => work(progress), signal, mirror);
    const image = receiver === 'host' ? 'portable' : 'portable-observer';
    return openPortableHostFiles({ ...prepared, progress }, image);
  };
}

async function prepareImageBuild(
  profile: KubernetesProfile | undefined,
  phase: PhaseRunner,
  signal: AbortSignal,
  mirror: string | undefined,
): Promise<Omit<EnsureImagesOptions, 'progress'>> {
  const registry = imageRegistry();
  const obtained = profile
    ? await prepareRelease(profile, phase, signal, mirror)
    : { profile: DEFAULT_PROFILE };
  const docker = await phase('engine', (progress) => ensureEngine({ progress, signal }));
  return { docker, ...obtained, logDir: imageLogFolder(), signal, registry, mirror };
}

/**
 * Checks the cgroup version of the Docker Engine, which its containers inherit.
 * @throws EnvironmentError if the profile's kubelet needs cgroup v1, and the machine has v2
 */
export function requireSupportedCgroupVersion(
  { kubernetesVersion, kubelet }: Pick<KubernetesProfile, 'kubernetesVersion' | 'kubelet'>,
  engine: { readonly CgroupVersion?: string },
): void {
  if (!kubelet.needsCgroupV1 || engine.CgroupVersion !== '2') return;
  throw new EnvironmentError(
    `Kubernetes ${kubernetesVersion} cannot run on this machine: its kubelet does not start with cgroup v2`,
    { hint: 'choose v1.19 or newer, or boot the machine with systemd.unified_cgroup_hierarchy=0' },
  );
}

/** The release is downloaded before anything is installed, so that a broken mirror fails early. */
async function prepareRelease(
  wanted: KubernetesProfile,
  phase: PhaseRunner,
  signal: AbortSignal,
  mirror: string | undefined,
): Promise<ObtainedRelease> {
  const architecture = await engineArchitecture();
  // The packages of conda-forge are those for amd64.
  const profile =
    architecture === 'amd64'
      ? wanted
      : { ...wanted, source: releaseProfile(wanted.kubernetesVersion).source };
  if (profile.source.kind !== 'release') return { profile };
  return phase(`Kubernetes ${profile.kubernetesVersion}`, (progress) =>
    obtainRelease(profile, { mirror, architecture, folder: releaseStoreFolder(), progress, signal }),
  );
}

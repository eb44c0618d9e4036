// Lists all images of holdfast and how each is built. The order of the list does not matter.
import { HOST_PROGRAMS, OBSERVER_PROGRAMS } from '../providers/inventory/programs.ts';
import type { KubernetesProfile } from './profiles/index.ts';
import type { OfficialImages, CondaForgeSource } from './profiles/profile.ts';
import type { ReleaseArtefacts } from './release/index.ts';
import { type ReleaseComponent, RELEASE_COMPONENTS, RELEASE_PROGRAMS } from './release/layout.ts';

export interface ImageSpec {
  /** The image's name in its tag, which has the form holdfast/<name>:<architecture>-<hash>. */
  readonly name: string;
  readonly recipe: ImageRecipe;
}

export type ImageRecipe = DebianRecipe | BuildRecipe | PackagesRecipe | BakeRecipe;

/** The Debian base image: pulled from a registry if possible, else bootstrapped from Debian packages. */
export interface DebianRecipe {
  readonly kind: 'debian';
  readonly suite: string;
  readonly registryImage: string;
}

/** An image built from a Dockerfile. */
export interface BuildRecipe {
  readonly kind: 'build';
  /** The folder of the build context, relative to fixtures/images. */
  readonly context: string;
  /** Maps each build argument to the name of a parent image in this catalogue. */
  readonly parents: Readonly<Record<string, string>>;
  readonly args: Readonly<Record<string, string>>;
  /** A TypeScript program of the context that is bundled into one JavaScript file for the Dockerfile. */
  readonly bundle?: { readonly entry: string; readonly output: string };
  /** The weight of the build among those that run at the same time. The default is 1,024. */
  readonly cpuShares?: number;
}

/** An image that contains only packages of conda-forge. */
interface PackagesRecipe {
  readonly kind: 'packages';
  /** Maps the file name of each package to its SHA-256 digest. */
  readonly packages: Readonly<Record<string, string>>;
}

/** Where the programs of Kubernetes come from: packages of conda-forge, or files of the release store by the name of their program. */
export type ProgramSource =
  Pick<PackagesRecipe, 'packages'> | { readonly files: Readonly<Record<string, string>> };

/** An image with the programs of Kubernetes, and with container images already imported into containerd. */
interface BakeRecipe {
  readonly kind: 'bake';
  readonly parent: string;
  readonly programs: ProgramSource;
  readonly containerImages: readonly ContainerImage[];
  /** Set if the images must be exported again. That needs the archives of their layers, which double the size. */
  readonly keepsArchives?: true;
}

export type ContainerImage = {
  /** The full name that the image gets in containerd. */
  readonly as: string;
} & (BuiltImage | ReleasedImage | PackedImage);

/** An image that is made during the baking, which saves copying its program through the Docker Engine several times. */
interface PackedImage {
  readonly program: ReleaseComponent | 'etcd';
}

interface BuiltImage {
  /** The name of an image in this catalogue. */
  readonly from: string;
  /** Images of one group share their layers, so they are imported from one archive. */
  readonly group?: string;
}

interface ReleasedImage {
  /** The name of the image archive in the release store. */
  readonly archive: string;
  /** The name that the image has in the archive. */
  readonly reference: string;
}

/** The images of logapi, the lab's small web service, as pod specs name them. */
export const LOGAPI_IMAGES = { v1: 'holdfast/logapi:v1', v2: 'holdfast/logapi:v2' } as const;

/** The image of the cluster DNS, as pod specs name it. */
export const KUBE_DNS_IMAGE = 'holdfast/kube-dns:lab';

/** The image of the load balancer behind the VIP, as pod specs name it. */
export const HAPROXY_IMAGE = 'holdfast/haproxy:lab';

export const ETCD_IMAGE_TAG = 'lab';

/** Returns the image of etcd's static pods, which has the same program as the hosts. */
export function etcdImageOf({ images }: KubernetesProfile): string {
  return `${images.repository}/etcd:${ETCD_IMAGE_TAG}`;
}

/** This name must match the sandbox image in containerd's configuration (fixtures/images/host-system). */
const SANDBOX_IMAGE = 'k8s.gcr.io/pause:3.2';

/** The image from which a host boots. rpm-host has rpm and yum but no Kubernetes; it is built on demand for v1.4.5. */
export type HostImage = 'host' | 'rpm-host';

/** The images that contain the programs for existing hosts, which do not boot from holdfast's host image. */
export type PortableImage = 'portable' | 'portable-observer';

/**
 * Returns the specifications of all images for a profile.
 * @param release the downloaded files, which release profiles require
 * @param official the official images of pause and CoreDNS, which replace holdfast's own builds
 * @param hasPackages whether conda-forge is reachable
 */
export function imageSpecs(
  profile: KubernetesProfile,
  release?: ReleaseArtefacts,
  official?: OfficialImages,
  hasPackages = true,
): readonly ImageSpec[] {
  const fromBase = { BASE_IMAGE: 'base' };
  const fromDebian = { DEBIAN_IMAGE: 'debian' };
  const { newerSuite, source } = profile;
  const suite = newerSuite === undefined ? {} : { NEWER_SUITE: newerSuite };

  const kubernetes =
    source.kind === 'conda-forge'
      ? kubernetesImagesFromPackages(profile, source)
      : kubernetesImagesFromRelease(profile, release);
  const baked: BakeRecipe = {
    kind: 'bake',
    parent: 'host-system',
    programs: kubernetes.programs,
    containerImages: [
      ...kubernetes.containerImages,
      ...pauseImages(profile),
      ...WORKLOAD_IMAGES,
      { program: 'etcd', as: etcdImageOf(profile) },
    ],
  };
  const fromExportable = { HOST_IMAGE: 'exportable-host' };
  return [
    { name: 'debian', recipe: { kind: 'debian', suite: 'bookworm', registryImage: 'debian:bookworm-slim' } },
    BASE_SPEC,
    official
      ? dockerfileSpec('pause', 'pause-official', {}, { PAUSE_IMAGE: official.pause })
      : PAUSE_REPLACEMENT_SPEC,
    bundledProgramSpec('logapi', fromBase, { entry: 'server.ts', output: 'server.mjs' }),
    dockerfileSpec('logapi-v1', 'logapi-version', { LOGAPI_IMAGE: 'logapi' }, { LOGAPI_VERSION: 'v1' }),
    dockerfileSpec('logapi-v2', 'logapi-version', { LOGAPI_IMAGE: 'logapi' }, { LOGAPI_VERSION: 'v2' }),
    ...dnsImageSpecs(official, hasPackages),
    dockerfileSpec('observer', 'observer', fromBase),
    dockerfileSpec('haproxy', 'haproxy', fromBase),
    dockerfileSpec('newer-programs', 'newer-programs', fromDebian, suite),
    dockerfileSpec('host-system', 'host-system', { ...fromBase, NEWER_IMAGE: 'newer-programs' }),
    // These images are built without NEWER_SUITE for every Kubernetes release.
    dockerfileSpec('no-newer-programs', 'newer-programs', fromDebian),
    dockerfileSpec('rpm-host-system', 'host-system', { ...fromBase, NEWER_IMAGE: 'no-newer-programs' }),
    dockerfileSpec('rpm-host', 'rpm-host', { HOST_SYSTEM_IMAGE: 'rpm-host-system' }),
    { name: 'host', recipe: baked },
    { name: 'exportable-host', recipe: { ...baked, keepsArchives: true } },
    dockerfileSpec('portable', 'portable', fromExportable, { PROGRAMS: HOST_PROGRAMS.join(' ') }),
    dockerfileSpec('portable-observer', 'portable', fromExportable, {
      PROGRAMS: OBSERVER_PROGRAMS.join(' '),
    }),
    // The build context is outside fixtures/images, next to the Vagrantfile and the other files for virtual machines.
    dockerfileSpec('machine', '../../vagrant/box', { HOST_IMAGE: 'host' }),
  ];
}

export const COREDNS_PACKAGES = {
  'coredns-1.8.4-ha8f183a_0.tar.bz2': 'c08a38880c25d4e5ac2be81f308530d3be55a25b7ee6cbeea67552a449273c7e',
};

/** Returns the images of the cluster DNS. If CoreDNS has no source, a placeholder is built instead, because most labs run no DNS. */
function dnsImageSpecs(official: OfficialImages | undefined, hasPackages: boolean): readonly ImageSpec[] {
  if (official) return [dockerfileSpec('kube-dns', 'coredns', {}, { COREDNS_IMAGE: official.coreDns })];
  if (!hasPackages) return [{ ...PAUSE_REPLACEMENT_SPEC, name: 'kube-dns' }];
  return [
    { name: 'coredns-package', recipe: { kind: 'packages', packages: COREDNS_PACKAGES } },
    dockerfileSpec('coredns', 'coredns-packaged', {
      DEBIAN_IMAGE: 'debian',
      PACKAGES_IMAGE: 'coredns-package',
    }),
    dockerfileSpec('kube-dns', 'coredns', { COREDNS_IMAGE: 'coredns' }),
  ];
}

interface KubernetesImages {
  readonly programs: ProgramSource;
  /** The images to import into containerd, with the names that kubeadm expects. */
  readonly containerImages: readonly ContainerImage[];
}

function kubernetesImagesFromPackages(
  profile: KubernetesProfile,
  { packages }: CondaForgeSource,
): KubernetesImages {
  return {
    programs: { packages },
    containerImages: RELEASE_COMPONENTS.map((program) => ({
      program,
      as: componentImageNames(profile)[program],
    })),
  };
}

function kubernetesImagesFromRelease(
  profile: KubernetesProfile,
  release: ReleaseArtefacts | undefined,
): KubernetesImages {
  if (!release) throw new Error(`${profile.name}: the release has not been downloaded`);
  const files = Object.fromEntries(RELEASE_PROGRAMS.map((program) => [program, release.programs[program]]));
  return {
    programs: { files },
    containerImages: RELEASE_COMPONENTS.map((component) => ({
      ...release.images[component],
      as: componentImageNames(profile)[component],
    })),
  };
}

/** All other images are small, or wait for this one. */
const BASE_SPEC: ImageSpec = {
  name: 'base',
  recipe: { kind: 'build', context: 'base', parents: { DEBIAN_IMAGE: 'debian' }, args: {}, cpuShares: 8_192 },
};

const PAUSE_REPLACEMENT_SPEC = dockerfileSpec('pause', 'pause', { BASE_IMAGE: 'base' });

function pauseImages({ images }: KubernetesProfile): readonly ContainerImage[] {
  return [...new Set([images.pause, SANDBOX_IMAGE])].map((as) => ({ from: 'pause', as }));
}

function componentImageNames({ images }: KubernetesProfile): Readonly<Record<ReleaseComponent, string>> {
  return {
    'kube-apiserver': images.apiServer,
    'kube-controller-manager': images.controllerManager,
    'kube-scheduler': images.scheduler,
    'kube-proxy': images.kubeProxy,
  };
}

/** The images of the lab's workloads, with the names that the manifests use. */
const WORKLOAD_IMAGES: readonly ContainerImage[] = [
  { from: 'logapi-v1', as: `docker.io/${LOGAPI_IMAGES.v1}`, group: 'logapi' },
  { from: 'logapi-v2', as: `docker.io/${LOGAPI_IMAGES.v2}`, group: 'logapi' },
  { from: 'kube-dns', as: `docker.io/${KUBE_DNS_IMAGE}` },
];

function bundledProgramSpec(
  name: string,
  parents: Readonly<Record<string, string>>,
  bundle: NonNullable<BuildRecipe['bundle']>,
): ImageSpec {
  return { name, recipe: { kind: 'build', context: name, parents, args: {}, bundle } };
}

function dockerfileSpec(
  name: string,
  context: string,
  parents: Readonly<Record<string, string>>,
  args: Readonly<Record<string, string>> = {},
): ImageSpec {
  return { name, recipe: { kind: 'build', context, parents, args } };
}

/** Returns the names of the images that must be built before the image of this recipe. */
export function parentImageNames(recipe: ImageRecipe): readonly string[] {
  switch (recipe.kind) {
    case 'debian':
    case 'packages':
      return [];
    case 'build':
      return Object.values(recipe.parents);
    case 'bake':
      return [
        recipe.parent,
        ...recipe.containerImages.flatMap((image) => ('from' in image ? [image.from] : [])),
      ];
  }
}

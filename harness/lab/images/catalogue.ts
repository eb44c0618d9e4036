// All images of holdfast and how they are built. The order does not matter.
import { HOST_PROGRAMS, OBSERVER_PROGRAMS } from '../providers/inventory/programs.ts';
import type { Profile } from './profiles/index.ts';
import type { OfficialImages, PackagedSource } from './profiles/profile.ts';
import type { ReleaseArtefacts } from './release/index.ts';
import { type Component, COMPONENTS, PROGRAMS } from './release/layout.ts';

export interface ImageSpec {
  /** The last part of its tag, holdfast/<name>:<hash>. */
  readonly name: string;
  readonly recipe: Recipe;
}

export type Recipe = DebianRecipe | BuildRecipe | PackagesRecipe | ImportRecipe | BakeRecipe;

/** The Debian base image: pulled from a registry if possible, else bootstrapped from Debian packages. */
export interface DebianRecipe {
  readonly kind: 'debian';
  readonly suite: string;
  readonly registryImage: string;
}

/** An image built from a Dockerfile. */
export interface BuildRecipe {
  readonly kind: 'build';
  /** Folder, relative to fixtures/images. */
  readonly context: string;
  /** Build argument → image name. */
  readonly parents: Readonly<Record<string, string>>;
  readonly args: Readonly<Record<string, string>>;
  /** A TypeScript program of the context that is bundled into one JavaScript file for the Dockerfile. */
  readonly bundle?: { readonly entry: string; readonly output: string };
}

/** An image that contains only packages of conda-forge. */
interface PackagesRecipe {
  readonly kind: 'packages';
  /** Package → SHA-256 digest. */
  readonly packages: Readonly<Record<string, string>>;
}

/** An image that contains only files from the release store. */
export interface ImportRecipe {
  readonly kind: 'import';
  /** Path in the image → name in the store. */
  readonly files: Readonly<Record<string, string>>;
}

/** An image with container images already imported into containerd. */
interface BakeRecipe {
  readonly kind: 'bake';
  readonly parent: string;
  readonly containerImages: readonly ContainerImage[];
}

export type ContainerImage = {
  /** Full name in containerd. */
  readonly as: string;
} & (BuiltImage | ReleasedImage);

interface BuiltImage {
  /** Name in this catalogue. */
  readonly from: string;
}

interface ReleasedImage {
  /** Name in the release store. */
  readonly archive: string;
  /** Name of the image in the archive. */
  readonly reference: string;
}

/** The log service of the reference design, as named in pod specs. */
export const LOGAPI_IMAGES = { v1: 'holdfast/logapi:v1', v2: 'holdfast/logapi:v2' } as const;

/** The cluster DNS, as named in pod specs. */
export const KUBE_DNS_IMAGE = 'holdfast/kube-dns:lab';

/** The load balancer behind the VIP, as named in pod specs. */
export const HAPROXY_IMAGE = 'holdfast/haproxy:lab';

/** Must match containerd's configuration in fixtures/images/host-system. */
const SANDBOX_IMAGE = 'k8s.gcr.io/pause:3.2';

/** rpm-host has rpm and yum but no Kubernetes. It is used for v1.4.5 and built on demand. */
export type HostImage = 'host' | 'rpm-host';

/** For hosts that holdfast did not make. */
export type PortableImage = 'portable' | 'portable-observer';

/**
 * @param release the downloaded files, required for release profiles
 * @param official replace the stand-in for pause, and the package of CoreDNS
 * @param hasPackages whether conda-forge can be reached
 */
export function imageSpecs(
  profile: Profile,
  release?: ReleaseArtefacts,
  official?: OfficialImages,
  hasPackages = true,
): readonly ImageSpec[] {
  const fromBase = { BASE_IMAGE: 'base' };
  const fromHostSystem = { HOST_SYSTEM_IMAGE: 'host-system', KUBERNETES_IMAGE: 'kubernetes' };
  const { newerSuite, source } = profile;
  const suite = newerSuite === undefined ? {} : { NEWER_SUITE: newerSuite };

  const kubernetes =
    source.kind === 'conda-forge'
      ? packagedKubernetes(profile, source)
      : releasedKubernetes(profile, release, official);
  return [
    { name: 'debian', recipe: { kind: 'debian', suite: 'bookworm', registryImage: 'debian:bookworm-slim' } },
    build('base', 'base', { DEBIAN_IMAGE: 'debian' }),
    ...kubernetes.specs,
    bundled('logapi', fromBase, { entry: 'server.ts', output: 'server.mjs' }),
    build('logapi-v1', 'logapi-version', { LOGAPI_IMAGE: 'logapi' }, { LOGAPI_VERSION: 'v1' }),
    build('logapi-v2', 'logapi-version', { LOGAPI_IMAGE: 'logapi' }, { LOGAPI_VERSION: 'v2' }),
    ...dnsImages(official, hasPackages),
    build('observer', 'observer', fromBase),
    build('haproxy', 'haproxy', fromBase),
    build('host-system', 'host-system', fromBase, suite),
    // Without NEWER_SUITE, whatever the release.
    build('rpm-host-system', 'host-system', fromBase),
    build('rpm-host', 'rpm-host', { HOST_SYSTEM_IMAGE: 'rpm-host-system' }),
    build('host-programs', 'host', fromHostSystem),
    {
      name: 'host',
      recipe: {
        kind: 'bake',
        parent: 'host-programs',
        containerImages: [...kubernetes.containerImages, ...WORKLOAD_IMAGES],
      },
    },
    build('portable', 'portable', { HOST_IMAGE: 'host' }, { PROGRAMS: HOST_PROGRAMS.join(' ') }),
    build('portable-observer', 'portable', { HOST_IMAGE: 'host' }, { PROGRAMS: OBSERVER_PROGRAMS.join(' ') }),
    // Beside the Vagrantfile and what else virtual machines are made of.
    build('machine', '../../vagrant/box', { HOST_IMAGE: 'host' }),
  ];
}

export const COREDNS_PACKAGES = {
  'coredns-1.8.4-ha8f183a_0.tar.bz2': 'c08a38880c25d4e5ac2be81f308530d3be55a25b7ee6cbeea67552a449273c7e',
};

/** Most labs run no DNS, so they can be had without any source of CoreDNS. */
function dnsImages(official: OfficialImages | undefined, hasPackages: boolean): readonly ImageSpec[] {
  if (official) return [build('kube-dns', 'coredns', {}, { COREDNS_IMAGE: official.coreDns })];
  if (!hasPackages) return [{ ...STAND_IN_FOR_PAUSE, name: 'kube-dns' }];
  return [
    { name: 'coredns-package', recipe: { kind: 'packages', packages: COREDNS_PACKAGES } },
    build('coredns', 'coredns-packaged', { BASE_IMAGE: 'base', PACKAGES_IMAGE: 'coredns-package' }),
    build('kube-dns', 'coredns', { COREDNS_IMAGE: 'coredns' }),
  ];
}

interface KubernetesImages {
  readonly specs: readonly ImageSpec[];
  /** Named as kubeadm expects. */
  readonly containerImages: readonly ContainerImage[];
}

function packagedKubernetes(profile: Profile, { packages }: PackagedSource): KubernetesImages {
  const fromKubernetes = { KUBERNETES_IMAGE: 'kubernetes' };
  const inPods = COMPONENTS.filter((component) => component !== 'kube-proxy');
  return {
    specs: [
      { name: 'packages', recipe: { kind: 'packages', packages } },
      build('kubernetes', 'kubernetes', { BASE_IMAGE: 'base', PACKAGES_IMAGE: 'packages' }),
      ...inPods.map((program) => build(program, 'control-plane', fromKubernetes, { PROGRAM: program })),
      build('kube-proxy', 'kube-proxy', { BASE_IMAGE: 'base', ...fromKubernetes }),
      STAND_IN_FOR_PAUSE,
    ],
    containerImages: [
      ...COMPONENTS.map((component) => ({ from: component, as: namesIn(profile)[component] })),
      ...pauseImages(profile),
    ],
  };
}

function releasedKubernetes(
  profile: Profile,
  release: ReleaseArtefacts | undefined,
  official: OfficialImages | undefined,
): KubernetesImages {
  if (!release) throw new Error(`${profile.name}: the release has not been downloaded`);
  const files = Object.fromEntries(PROGRAMS.map((program) => [program, release.programs[program]]));
  return {
    specs: [
      { name: 'kubernetes', recipe: { kind: 'import', files } },
      official ? build('pause', 'pause-official', {}, { PAUSE_IMAGE: official.pause }) : STAND_IN_FOR_PAUSE,
    ],
    containerImages: [
      ...COMPONENTS.map((component) => ({ ...release.images[component], as: namesIn(profile)[component] })),
      ...pauseImages(profile),
    ],
  };
}

const STAND_IN_FOR_PAUSE = build('pause', 'pause', { BASE_IMAGE: 'base' });

function pauseImages({ images }: Profile): readonly ContainerImage[] {
  return [...new Set([images.pause, SANDBOX_IMAGE])].map((as) => ({ from: 'pause', as }));
}

function namesIn({ images }: Profile): Readonly<Record<Component, string>> {
  return {
    'kube-apiserver': images.apiServer,
    'kube-controller-manager': images.controllerManager,
    'kube-scheduler': images.scheduler,
    'kube-proxy': images.kubeProxy,
  };
}

/** Images of workloads, named as in the manifests. */
const WORKLOAD_IMAGES: readonly ContainerImage[] = [
  { from: 'logapi-v1', as: `docker.io/${LOGAPI_IMAGES.v1}` },
  { from: 'logapi-v2', as: `docker.io/${LOGAPI_IMAGES.v2}` },
  { from: 'kube-dns', as: `docker.io/${KUBE_DNS_IMAGE}` },
];

function bundled(
  name: string,
  parents: Readonly<Record<string, string>>,
  bundle: NonNullable<BuildRecipe['bundle']>,
): ImageSpec {
  return { name, recipe: { kind: 'build', context: name, parents, args: {}, bundle } };
}

function build(
  name: string,
  context: string,
  parents: Readonly<Record<string, string>>,
  args: Readonly<Record<string, string>> = {},
): ImageSpec {
  return { name, recipe: { kind: 'build', context, parents, args } };
}

/** Names of the images that must be built before. */
export function parentsOf(recipe: Recipe): readonly string[] {
  switch (recipe.kind) {
    case 'debian':
    case 'packages':
    case 'import':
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

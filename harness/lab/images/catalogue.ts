// Lists all images of holdfast and how each is built. The order of the list does not matter.
import { compareVersions } from '../../domain/versions.ts';
import { HOST_PROGRAMS, OBSERVER_PROGRAMS } from '../providers/inventory/programs.ts';
import { chosenVersion, CONTAINERD_AND_ETCD, type HostPrograms } from './profiles/host-programs.ts';
import type { KubernetesProfile } from './profiles/index.ts';
import type { OfficialImages, CondaForgeSource } from './profiles/profile.ts';
import type { BakeRecipe, BuildRecipe, ContainerImage, ImageSpec, ProgramSource } from './recipes.ts';
import type { ReleaseArtefacts } from './release/index.ts';
import { type ReleaseComponent, RELEASE_COMPONENTS, RELEASE_PROGRAMS } from './release/layout.ts';

/** The images of logapi, the lab's small web service, as pod specs name them. */
export const LOGAPI_IMAGES = { v1: 'holdfast/logapi:v1', v2: 'holdfast/logapi:v2' } as const;

/** The image of the cluster DNS, as pod specs name it. */
export const KUBE_DNS_IMAGE = 'holdfast/kube-dns:lab';

/** The image of the load balancer behind the VIP, as pod specs name it. */
export const HAPROXY_IMAGE = 'holdfast/haproxy:lab';

/** kubeadm v1.34 and v1.35 write the flags of etcd 3.6 only if the tag names such a version. */
export function etcdImageTagOf({ programs: { etcd } }: KubernetesProfile): string {
  const version = chosenVersion('etcd', etcd);
  return compareVersions(version, '3.6') >= 0 ? `${version}-0` : 'lab';
}

/** Returns the image of etcd's static pods, which has the same program as the hosts. */
export function etcdImageOf(profile: KubernetesProfile): string {
  return `${profile.images.repository}/etcd:${etcdImageTagOf(profile)}`;
}

/** This name must match the sandbox image in containerd's configuration (fixtures/images/host-system). */
const SANDBOX_IMAGE = 'k8s.gcr.io/pause:3.2';

/**
 * The image from which a host boots. machine-image and server are for the user's installer, with and without Kubernetes. rpm-host has rpm
 * and yum but no Kubernetes, for v1.4.5.
 */
export type HostImage = 'host' | 'machine-image' | 'server' | 'rpm-host';

export const controlImageOf = (host: HostImage): string => `${host}-control`;

/** The images that contain the programs for existing hosts, which do not boot from holdfast's host image. */
export type PortableImage = 'portable' | 'portable-observer';

/**
 * Returns the specifications of all images for a profile.
 * @param release the downloaded files, which release profiles require
 * @param official the official images of pause and CoreDNS, which replace holdfast's own builds
 * @param hasPackages whether conda-forge is reachable
 * @param os the image from which the image `server` is made
 */
export function imageSpecs(
  profile: KubernetesProfile,
  release?: ReleaseArtefacts,
  official?: OfficialImages,
  hasPackages = true,
  os = 'debian:12',
): readonly ImageSpec[] {
  const fromBase = { BASE_IMAGE: 'base' };
  const fromDebian = { DEBIAN_IMAGE: 'debian' };
  const { source } = profile;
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
    dockerfileSpec('reader', 'reader', fromDebian),
    ...hostSystemSpecs(profile.programs),
    // These images have the programs of Debian 12, whatever the Kubernetes release.
    dockerfileSpec('no-newer-programs', 'newer-programs', fromDebian),
    hostSystemSpec('rpm-host-system', 'no-newer-programs'),
    dockerfileSpec('rpm-host', 'rpm-host', { HOST_SYSTEM_IMAGE: 'rpm-host-system' }),
    { name: 'host', recipe: baked },
    ...installerImageSpecs(os, official ? '' : hasPackages ? PACKAGED_COREDNS_VERSION : 'none'),
    { name: 'exportable-host', recipe: { ...baked, keepsArchives: true } },
    dockerfileSpec('portable', 'portable', fromExportable, { PROGRAMS: HOST_PROGRAMS.join(' ') }),
    dockerfileSpec('portable-observer', 'portable', fromExportable, {
      PROGRAMS: OBSERVER_PROGRAMS.join(' '),
    }),
    // The build context is outside fixtures/images, next to the Vagrantfile and the other files for virtual machines.
    dockerfileSpec('machine', '../../vagrant/box', { HOST_IMAGE: 'host' }),
  ];
}

/** What holdfast runs on a host, and the plugins of its pod network. A blank host has them outside the installer's PATH. */
const TOOLS = [
  'node perl tini killall socat conntrack tcpdump arping',
  ...['bridge', 'host-local', 'portmap', 'loopback'].map((plugin) => `/usr/lib/cni/${plugin}`),
].join(' ');
const DEBIAN_SUITE_BY_TAG: Readonly<Record<string, string>> = { 12: 'bookworm', 13: 'trixie' };

/** Current installers need Python 3.11 or newer on the control machine. */
const CONTROL_OS = 'debian:13';

/** Returns the suite of an official image of Debian, which holdfast can also make from packages. */
function debianSuiteOf(os: string): string | undefined {
  const [, tag] = /^(?:docker\.io\/)?(?:library\/)?debian:(12|13|bookworm|trixie)(?:-slim)?$/.exec(os) ?? [];
  return tag && (DEBIAN_SUITE_BY_TAG[tag] ?? tag);
}

function installerImageSpecs(os: string, coreDnsVersion: string): readonly ImageSpec[] {
  const system = (name: string, registryImage: string): ImageSpec => {
    const suite = debianSuiteOf(registryImage);
    return { name, recipe: { kind: 'debian', registryImage, ...(suite !== undefined && { suite }) } };
  };
  const server = (name: string, from: string): ImageSpec =>
    dockerfileSpec(name, 'server', { OS_IMAGE: from, TOOLS_IMAGE: 'tools' });
  return [
    system('os', os),
    system('control-os', CONTROL_OS),
    dockerfileSpec('tools', 'portable', { HOST_IMAGE: 'host-system' }, { PROGRAMS: TOOLS }),
    server('server', 'os'),
    server('control-server', 'control-os'),
    server('host-server', 'host'),
    dockerfileSpec(
      'machine-image',
      'machine-image',
      { SERVER_IMAGE: 'host-server' },
      { COREDNS_VERSION: coreDnsVersion },
    ),
    dockerfileSpec(controlImageOf('server'), 'control', { HOST_IMAGE: 'control-server' }),
    dockerfileSpec(controlImageOf('machine-image'), 'control', { HOST_IMAGE: 'machine-image' }),
  ];
}

const DEBIAN_PACKAGES = { containerd: 'containerd', etcd: 'etcd-server etcd-client' } as const;

function hostSystemSpecs(programs: HostPrograms): readonly ImageSpec[] {
  const unpacked = CONTAINERD_AND_ETCD.filter((program) => programs[program].source === 'trixie');
  const args = { SUITE: 'trixie', PACKAGES: unpacked.map((program) => DEBIAN_PACKAGES[program]).join(' ') };
  const archives = CONTAINERD_AND_ETCD.flatMap((program) => {
    const { source } = programs[program];
    return typeof source === 'string' ? [] : [{ program, ...source }];
  });
  const fromMakers: readonly ImageSpec[] = [
    { name: 'makers-archives', recipe: { kind: 'packages', archives } },
    dockerfileSpec('makers-programs', 'makers-programs', {
      ARCHIVES_IMAGE: 'makers-archives',
      NEWER_IMAGE: 'newer-programs',
    }),
  ];
  const layers = [
    dockerfileSpec('newer-programs', 'newer-programs', { DEBIAN_IMAGE: 'debian' }, args),
    ...(archives.length > 0 ? fromMakers : []),
  ];
  return [...layers, hostSystemSpec('host-system', layers.at(-1)?.name ?? '')];
}

/** @param newer the image with containerd and etcd */
function hostSystemSpec(name: string, newer: string): ImageSpec {
  const parents = { BASE_IMAGE: 'base', NEWER_IMAGE: newer };
  const bundle = { entry: 'pod-shield/main.ts', output: 'pod-shield.mjs' };
  return { name, recipe: { kind: 'build', context: 'host-system', parents, args: {}, bundle } };
}

const PACKAGED_COREDNS_VERSION = '1.8.4';
export const COREDNS_PACKAGES = {
  [`coredns-${PACKAGED_COREDNS_VERSION}-ha8f183a_0.tar.bz2`]:
    'c08a38880c25d4e5ac2be81f308530d3be55a25b7ee6cbeea67552a449273c7e',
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

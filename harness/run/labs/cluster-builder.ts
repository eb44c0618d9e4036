// Chooses how a new cluster is built: from a profile and its images, or from the bundle of Kubernetes v1.4.5.
import type { DescribedTopology } from '../../domain/topology/topology.ts';
import { hasMovingVip } from '../../domain/endpoint.ts';
import type { Provider } from '../../hosts/provider.ts';
import { cacheSettings } from '../../lab/gateway/cache.ts';
import { hasHaproxyPods } from '../../lab/build/haproxy.ts';
import {
  type ClusterBuilder,
  makeCluster,
  type NewCluster,
  type NewClusterOptions,
} from '../../lab/build/make-cluster.ts';
import { describeLabOverrides } from '../../lab/build/user-files/overrides.ts';
import { imagesOfStaticPods, labImageFor, readUserPods } from '../../lab/build/user-files/pods.ts';
import {
  type EnsureImagesOptions,
  HAPROXY_IMAGE,
  imageRegistry,
  kubeVipArchive,
  logapiImageArchives,
  podImageArchive,
} from '../../lab/images/index.ts';
import { pullIfMissing } from '../../lab/images/engine.ts';
import { requireVariables } from '../../lab/provision/commands.ts';
import { makeProvisionedCluster } from '../../lab/provision/provision.ts';
import type { ProfileWithNotes } from '../../lab/images/newer-programs.ts';
import { DEFAULT_PROFILE } from '../../lab/images/profiles/index.ts';
import type { KubernetesProfile } from '../../lab/images/profiles/profile.ts';
import { ensureEngine } from '../../lab/providers/engine/engine.ts';
import { requireLabMachine } from '../../lab/providers/engine/requirements.ts';
import type { ProviderDefinition } from '../../lab/providers/providers.ts';
import { type BundleFolder, openBundle, withAddedImages } from '../../lab/v1.4.5/install/bundle-folder.ts';
import { makeV145Cluster } from '../../lab/v1.4.5/install/create.ts';
import type { AppliedRepair } from '../../lab/v1.4.5/install/repairs.ts';
import { V145_PROFILE } from '../../lab/v1.4.5/plan/index.ts';
import type { InstallChoices } from '../../lab/v1.4.5/plan/row.ts';
import { UsageError } from '../../util/errors.ts';
import type { PhaseRunner, ProgressListener } from '../../util/progress.ts';
import type { LabBuildFlags } from '../options/options.ts';
import { inspectBuiltLab } from '../testbeds/user-findings.ts';
import { profileNotes, profileFromFlags, refuseReleaseFlags } from './choose-profile.ts';
import { chooseHostPrograms } from './choose-programs.ts';
import { hostFilesOpener, imageLogFolder, prepareVmBox, prepareImages } from './prepare-images.ts';

export interface ClusterBuildMethod extends ClusterBuilder {
  /** Notes that the user sees before the cluster is created. */
  readonly notes: readonly string[];
  /** Those of the notes that name a program which is older than the release's own. */
  readonly olderPrograms?: readonly string[];
  /** Those of the notes that say where the lab departs from the user's files. */
  readonly overrides?: readonly string[];
  /** Absent for the bundle of v1.4.5, and for a lab that exists. */
  readonly profile?: KubernetesProfile;
  /** Prepares what the provider needs, such as images, and then opens the provider. */
  openProvider(phase: PhaseRunner, signal: AbortSignal): Promise<Provider>;
  make(options: NewClusterOptions): Promise<NewCluster & { readonly repairs?: readonly AppliedRepair[] }>;
}

/**
 * @param choice the flags, and the topology of the lab; an attached cluster has no such plan
 * @param willCreateCluster false if no cluster is going to be created, which needs neither a release nor a bundle
 * @throws UsageError for contradictory choices
 */
export async function chooseClusterBuildMethod(
  { plan, ...choice }: LabBuildFlags & { readonly plan?: DescribedTopology | undefined },
  kind: ProviderDefinition,
  willCreateCluster = true,
): Promise<ClusterBuildMethod> {
  if (plan) requireBuildable(plan, choice, kind);
  if (willCreateCluster) requireVariables(plan?.provision?.commands ?? []);
  if (plan?.provision) cacheSettings();
  if (choice.profile === V145_PROFILE.name) {
    refuseReleaseFlags(choice);
    // The bundle is opened now, so that a missing bundle fails before anything is changed.
    if (willCreateCluster) await openRequiredBundle(choice);
    return bundleBuildMethod(choice, kind);
  }
  refuseBundleOnlyFlags(choice);
  const { profile, notes } = await chooseProfile(choice, plan, kind.needsImages && willCreateCluster);
  const { kubernetesVersion, reason } = profile;
  const name = plan?.os ?? profile.name;
  const overrides = plan ? describeLabOverrides(plan, profile) : [];
  return {
    name,
    kubernetesVersion,
    ...(reason !== undefined && { reason }),
    notes: [...profileNotes(profile), ...notes, ...overrides],
    profile,
    overrides,
    olderPrograms: notes,
    openProvider: async (phase, signal) => {
      const { mirror } = choice;
      if (kind.needsImages) {
        await requireLabMachine(signal);
        return kind.open(await prepareImages(profile, phase, signal, { mirror, plan }));
      }
      const provider = await kind.open();
      if (!(await provider.needsBox?.())) return provider;
      return kind.open(undefined, await prepareVmBox(profile, phase, signal, mirror));
    },
    make: async (options) => {
      const endpointImage = await loadBalancerImageArchive(options);
      await pullImagesOfStaticPods(options);
      const userPods = await readUserPods(options.topology, () => ensureEngine(options));
      const { provision } = options.topology;
      const archives = async (images: readonly string[]): Promise<Buffer> =>
        podImageArchive(await helperImageBuildOptions(options.progress, options.signal), ...images);
      if (provision)
        return makeProvisionedCluster(provision, {
          ...options,
          name,
          profile,
          endpointImage,
          userPods,
          archives,
          inspect: inspectBuiltLab,
        });
      const openFiles = hostFilesOpener(profile, choice.mirror);
      return makeCluster({ ...options, profile, openFiles, endpointImage, userPods });
    },
  };
}

/** @throws UsageError if a flag chooses a release for blank hosts */
async function chooseProfile(
  choice: LabBuildFlags,
  plan: DescribedTopology | undefined,
  needsRelease: boolean,
): Promise<ProfileWithNotes> {
  if (plan?.os === undefined) {
    const release = await profileFromFlags(choice, needsRelease, plan?.kubernetesVersion);
    return plan ? chooseHostPrograms(release, { ...choice, plan }) : { profile: release, notes: [] };
  }
  if ((choice.kubernetes ?? choice.profile) === undefined) return { profile: DEFAULT_PROFILE, notes: [] };
  throw new UsageError(
    `--${choice.kubernetes === undefined ? 'profile' : 'kubernetes'} cannot be combined with the key os`,
    {
      hint: 'on blank hosts, your commands choose the release; leave out the flag',
    },
  );
}

/** @throws UsageError if the provider or the profile cannot build this topology */
function requireBuildable(
  { name, userFiles, hasEtcdPods, hosts }: DescribedTopology,
  { profile }: LabBuildFlags,
  kind: ProviderDefinition,
): void {
  if (userFiles && !kind.isSealed) {
    throw new UsageError(
      `the provider ${kind.name} cannot keep a lab apart from the real hosts whose addresses the files of ${name} have`,
      { hint: 'use the provider containers' },
    );
  }
  const hasBothRoles = hosts.some(({ roles }) => roles.includes('master') && roles.includes('node'));
  if (profile !== V145_PROFILE.name || !(userFiles ?? hasEtcdPods ?? hasBothRoles)) return;
  throw new UsageError(
    `--profile ${profile} supports neither the keys files and kubeadm, nor hosts that are both master and node`,
    { hint: 'choose another profile or topology' },
  );
}

/** An image that cannot be pulled is reported with its manifest afterwards. */
async function pullImagesOfStaticPods({ topology, progress, signal }: NewClusterOptions): Promise<void> {
  const images = topology.hosts
    .flatMap(({ name }) => imagesOfStaticPods(topology, name))
    .map(({ name }) => name);
  for (const image of new Set(images.filter((one) => !labImageFor(one, DEFAULT_PROFILE))))
    await pullIfMissing(await ensureEngine({ progress, signal }), image, signal).catch(() =>
      signal.throwIfAborted(),
    );
}

async function loadBalancerImageArchive({
  topology,
  progress,
  signal,
}: NewClusterOptions): Promise<Buffer | undefined> {
  const openEngine = (): ReturnType<typeof ensureEngine> => ensureEngine({ progress, signal });
  if (topology.kubeVip) return kubeVipArchive(topology.kubeVip, openEngine, signal);
  return hasHaproxyPods(topology)
    ? podImageArchive(await helperImageBuildOptions(progress, signal), HAPROXY_IMAGE)
    : undefined;
}

/** Returns the options for building holdfast's own images, which are the same for every Kubernetes release. */
async function helperImageBuildOptions(
  progress: ProgressListener,
  signal: AbortSignal,
): Promise<EnsureImagesOptions> {
  const docker = await ensureEngine({ progress, signal });
  return {
    docker,
    profile: DEFAULT_PROFILE,
    logDir: imageLogFolder(),
    registry: imageRegistry(),
    progress,
    signal,
  };
}

function bundleBuildMethod(choice: LabBuildFlags, kind: ProviderDefinition): ClusterBuildMethod {
  return {
    name: V145_PROFILE.name,
    kubernetesVersion: V145_PROFILE.name,
    notes: [],
    openProvider: async (phase, signal) => {
      if (!kind.needsImages) return kind.open();
      await requireLabMachine(signal);
      const images = await prepareImages(DEFAULT_PROFILE, phase, signal, { host: 'rpm-host' });
      return kind.open({ ...images, host: choice.image ?? images.host });
    },
    make: async (options) => {
      const { topology, progress, signal } = options;
      if (topology.kubeVip ?? topology.balancer) {
        const what = topology.kubeVip ? 'kube-vip' : 'balancer';
        throw new UsageError(`${what} does not work with --profile ${V145_PROFILE.name}`, {
          hint: `choose another profile, or a topology without ${what}`,
        });
      }
      if (!hasMovingVip(topology))
        throw new UsageError(`--profile ${V145_PROFILE.name} needs a VIP`, {
          hint: 'choose another profile, or set vip to an address that no host uses',
        });
      const images = await logapiImageArchives(await helperImageBuildOptions(progress, signal));
      const bundle = withAddedImages(await openRequiredBundle(choice), images);
      return makeV145Cluster({ ...options, bundle, choices: bundleInstallChoices(choice) });
    },
  };
}

const BUNDLE_ONLY_FLAGS = {
  bundle: '--bundle',
  packages: '--packages',
  bindVip: '--bind-vip',
  image: '--image',
} as const;

/** @throws UsageError if a flag that only the profile v1.4.5 supports is used with another profile */
function refuseBundleOnlyFlags(choice: {
  readonly [Name in keyof typeof BUNDLE_ONLY_FLAGS]?: unknown;
}): void {
  for (const [name, flag] of Object.entries(BUNDLE_ONLY_FLAGS)) {
    if (choice[name as keyof typeof BUNDLE_ONLY_FLAGS] === undefined) continue;
    throw new UsageError(`${flag} requires --profile ${V145_PROFILE.name}`);
  }
}

export function bundleInstallChoices({
  packages,
  bindVip,
}: Pick<LabBuildFlags, 'packages' | 'bindVip'>): Partial<InstallChoices> {
  return { ...(packages && { packages }), ...(bindVip && { vip: bindVip }) };
}

export async function openRequiredBundle({ bundle }: Pick<LabBuildFlags, 'bundle'>): Promise<BundleFolder> {
  if (bundle !== undefined) return openBundle(bundle);
  throw new UsageError(
    `--profile ${V145_PROFILE.name} requires --bundle <dir>, a directory with its rpms and images`,
    {
      hint: 'see docs/seed-v1.4.5.md for its contents, or use --dry-run to preview the installation without it',
    },
  );
}

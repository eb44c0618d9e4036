// Chooses how a new cluster is built: from a profile and its images, or from the bundle of Kubernetes v1.4.5.
import type { Provider } from '../../hosts/provider.ts';
import {
  type ClusterBuild,
  makeCluster,
  type NewCluster,
  type NewClusterOptions,
} from '../../lab/build/make-cluster.ts';
import {
  type EnsureImagesOptions,
  haproxyArchive,
  imageRegistry,
  kubeVipArchive,
  workloadArchives,
} from '../../lab/images/index.ts';
import { DEFAULT_PROFILE } from '../../lab/images/profiles/index.ts';
import { ensureEngine } from '../../lab/providers/engine/engine.ts';
import { requireLabMachine, requireLabSystem } from '../../lab/providers/engine/requirements.ts';
import type { ProviderKind } from '../../lab/providers/providers.ts';
import { type BundleFolder, openBundle, withImages } from '../../lab/v1.4.5/install/bundle-folder.ts';
import { makeSeedCluster } from '../../lab/v1.4.5/install/create.ts';
import type { RepairDone } from '../../lab/v1.4.5/install/repairs.ts';
import { SEED_PROFILE } from '../../lab/v1.4.5/plan/index.ts';
import type { Choices } from '../../lab/v1.4.5/plan/row.ts';
import { UsageError } from '../../util/errors.ts';
import type { Phase, ProgressListener } from '../../util/progress.ts';
import type { BuildChoice } from '../options/options.ts';
import { notesOf, profileFrom, refuseReleaseFlags } from './choose-profile.ts';
import { hostFilesFrom, imageLogFolder, prepareBox, prepareImages } from './prepare-images.ts';

export interface Construction extends ClusterBuild {
  /** Notes that the user sees before the cluster is created. */
  readonly notes: readonly string[];
  /** Prepares what the provider needs, such as images, and then opens the provider. */
  openProvider(phase: Phase, signal: AbortSignal): Promise<Provider>;
  make(options: NewClusterOptions): Promise<NewCluster & { readonly repairs?: readonly RepairDone[] }>;
}

/**
 * @param willCreateCluster false if no cluster is going to be created, which skips the checks of this machine
 * @throws UsageError for contradictory choices
 */
export async function constructionFrom(
  choice: BuildChoice,
  kind: ProviderKind,
  isNeeded = true,
): Promise<Construction> {
  if (kind.needsImages && isNeeded) requireLabSystem();
  if (choice.profile === SEED_PROFILE.name) {
    refuseReleaseFlags(choice);
    // The bundle is opened now, so that a missing bundle fails before anything is changed.
    if (isNeeded) await requiredBundle(choice);
    return fromBundle(choice, kind);
  }
  refuseSeedFlags(choice);
  const profile = await profileFrom(choice, kind.needsImages && isNeeded);
  const { name, kubernetesVersion, reason } = profile;
  return {
    name,
    kubernetesVersion,
    ...(reason !== undefined && { reason }),
    notes: notesOf(profile),
    openProvider: async (phase, signal) => {
      const { mirror } = choice;
      if (kind.needsImages) {
        await requireLabMachine(signal);
        return kind.open(await prepareImages(profile, phase, signal, { mirror }));
      }
      const provider = await kind.open();
      if (!(await provider.needsBox?.())) return provider;
      return kind.open(undefined, await prepareBox(profile, phase, signal, mirror));
    },
    make: async (options) => {
      const endpointImage = await endpointImageOf(options);
      const openFiles = hostFilesFrom(profile, choice.mirror);
      return makeCluster({ ...options, profile, openFiles, endpointImage });
    },
  };
}

async function endpointImageOf({
  topology,
  progress,
  signal,
}: NewClusterOptions): Promise<Buffer | undefined> {
  const openEngine = (): ReturnType<typeof ensureEngine> => ensureEngine({ progress, signal });
  if (topology.kubeVip) return kubeVipArchive(topology.kubeVip, openEngine, signal);
  return topology.haproxy && haproxyArchive(await ownImageOptions(progress, signal));
}

/** Returns the options for building holdfast's own images, which are the same for every Kubernetes release. */
async function ownImageOptions(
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

function fromBundle(choice: BuildChoice, kind: ProviderKind): Construction {
  return {
    name: SEED_PROFILE.name,
    kubernetesVersion: SEED_PROFILE.name,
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
        throw new UsageError(`${what} does not work with --profile ${SEED_PROFILE.name}`, {
          hint: `choose another profile, or a topology without ${what}`,
        });
      }
      const images = await workloadArchives(await ownImageOptions(progress, signal));
      const bundle = withImages(await requiredBundle(choice), images);
      return makeSeedCluster({ ...options, bundle, choices: choicesOf(choice) });
    },
  };
}

const SEED_FLAGS = {
  bundle: '--bundle',
  packages: '--packages',
  bindVip: '--bind-vip',
  image: '--image',
} as const;

/** @throws UsageError if a flag that only the profile v1.4.5 supports is used with another profile */
function refuseSeedFlags(choice: { readonly [Name in keyof typeof SEED_FLAGS]?: unknown }): void {
  for (const [name, flag] of Object.entries(SEED_FLAGS)) {
    if (choice[name as keyof typeof SEED_FLAGS] === undefined) continue;
    throw new UsageError(`${flag} requires --profile ${SEED_PROFILE.name}`);
  }
}

export function choicesOf({
  packages,
  bindVip,
}: Pick<BuildChoice, 'packages' | 'bindVip'>): Partial<Choices> {
  return { ...(packages && { packages }), ...(bindVip && { vip: bindVip }) };
}

export async function requiredBundle({ bundle }: Pick<BuildChoice, 'bundle'>): Promise<BundleFolder> {
  if (bundle !== undefined) return openBundle(bundle);
  throw new UsageError(
    `--profile ${SEED_PROFILE.name} requires --bundle <dir>, a directory with its rpms and images`,
    {
      hint: 'see docs/seed-v1.4.5.md for its contents, or use --dry-run to preview the installation without it',
    },
  );
}

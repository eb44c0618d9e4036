// Creates a new cluster: gets hosts from a provider, and then installs Kubernetes on them.
import { createHash } from 'node:crypto';
import { isAbsolute, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { collectHostLogs } from '../../cluster/state/host-logs.ts';
import type { LabFacts } from '../../cluster/survey/known-cluster.ts';
import type { HostRequirements, Testbed, Provider, ProvisionOptions } from '../../hosts/provider.ts';
import type { DescribedTopology } from '../../domain/topology/topology.ts';
import { asError, HoldfastError, UsageError } from '../../util/errors.ts';
import { omit } from '../../util/omit.ts';
import { type ProgressListener, trackTask } from '../../util/progress.ts';
import { type StepDuration, StepError } from '../../util/steps.ts';
import { GatewayEndedError } from '../gateway/start.ts';
import { readBuildContext } from '../images/context.ts';
import type { KubernetesProfile } from '../images/profiles/profile.ts';
import type { UserPods } from './context.ts';
import { createCluster, restoreCluster } from './create.ts';
import { writeCreationMarker } from './marker.ts';
import { neededImages } from './steps/hosts.ts';
import { syncDisks } from './sync-disks.ts';

export interface NewClusterOptions {
  readonly provider: Provider;
  readonly topology: DescribedTopology;
  readonly runId: string;
  readonly instance?: number;
  readonly sequential?: boolean;
  /** If true, the cluster is created from scratch, even if disks of an identical cluster have been saved. */
  readonly fresh?: boolean;
  readonly progress: ProgressListener;
  readonly note?: (text: string) => void;
  readonly signal: AbortSignal;
  /** The folder to which the hosts' logs are copied if creation fails. */
  readonly logFolder: string;
  /** The image archive of kube-vip or HAProxy, if the control-plane nodes run either program. */
  readonly endpointImage?: Buffer | undefined;
  readonly userPods?: UserPods | undefined;
  /** Set if the lab is that of an earlier revision. Its checkout is in the lab's folder, and is removed with a lab that has failed. */
  readonly base?: { readonly checkOutAgain: () => Promise<unknown> };
}

/** A method of creating a cluster with a certain Kubernetes version. */
export interface ClusterBuilder {
  /** The name that is recorded with the cluster, such as "v1.20.2" or "release-v1.36.2". */
  readonly name: string;
  readonly kubernetesVersion: string;
  /** The reason why holdfast chose this build. It is undefined if the user chose the build. */
  readonly reason?: string;
  make(options: NewClusterOptions): Promise<NewCluster>;
}

export interface NewCluster {
  readonly lab: Testbed;
  readonly steps: readonly StepDuration[];
  /** Set if the lab has been surveyed and searched for defects already. */
  readonly facts?: LabFacts | undefined;
}

export async function makeCluster(
  options: NewClusterOptions & { readonly profile: KubernetesProfile } & Pick<HostRequirements, 'openFiles'>,
): Promise<NewCluster> {
  const { profile, openFiles } = options;
  const needs = {
    openFiles,
    images: neededImages(options),
    kubernetesVersion: profile.kubernetesVersion,
    needsCgroupV1: profile.kubelet.needsCgroupV1,
  };
  return restoreOrCreateCluster({
    options: { ...options, needs },
    name: profile.name,
    inputs: JSON.stringify(omit(profile, 'reason')),
    create: async (lab) => ({ lab, steps: await createCluster(lab, profile, options) }),
  });
}

/** Returns the names of the saved disks. */
export type SaveDisks = (lab: Testbed) => Promise<readonly string[]>;
type BuildOnHosts = (lab: Testbed) => Promise<NewCluster>;

export interface CachedClusterOptions {
  readonly options: NewClusterOptions & Pick<ProvisionOptions, 'needs'>;
  /** The name of the build, which is recorded with the cluster. */
  readonly name: string;
  /** The inputs of the disks, other than holdfast itself and the options. Saved disks are reused only if all of these are the same. */
  readonly inputs: string;
  readonly create: BuildOnHosts;
  /** For a cluster that needs more than its disks. */
  readonly restore?: BuildOnHosts;
  /** Returns what it has found out about the lab. */
  readonly save?: (saveDisks: SaveDisks, lab: Testbed) => Promise<LabFacts | undefined>;
}

/** Boots the hosts from the saved disks of an identical cluster. If there are no such disks, it creates the cluster and saves its disks. */
export async function restoreOrCreateCluster(cluster: CachedClusterOptions): Promise<NewCluster> {
  const { name, create, options } = cluster;
  const { save = (saveDisks, lab) => saveDisks(lab).then(() => undefined) } = cluster;
  const {
    restore = async (lab): Promise<NewCluster> => ({ lab, steps: await restoreCluster(lab, options) }),
  } = cluster;
  const { provider, topology, progress, signal, sequential = false, fresh = sequential } = options;
  // holdfast lays the files of the key `files` over hosts that run already, so their cluster need not survive a boot.
  const isSaved = provider.save && !fresh && (topology.provision ?? !topology.userFiles);
  const disks = isSaved ? await keyOfDisks(cluster) : undefined;
  let isNew = false as boolean;
  const make = (savedAs?: string): Promise<NewCluster> =>
    createOnNewHosts({ ...options, savedAs }, async (lab) => {
      isNew = lab.restoredFrom === undefined;
      if (isNew) return create(lab);
      const restored = await restore(lab);
      await writeCreationMarker(lab, name);
      return restored;
    });
  const made = await make(disks).catch(async (thrown: unknown) => {
    if (disks === undefined || isNew || signal.aborted) throw thrown;
    // If the saved disks are unusable, the cluster is created from scratch.
    await options.base?.checkOutAgain();
    return make();
  });
  if (disks === undefined || !isNew) return made;
  const saveDisks: SaveDisks = async (lab) => (await provider.save?.(lab, disks, signal)) ?? [];
  const saved = trackTask(progress, 'disks saved for the next cluster', () => save(saveDisks, made.lab));
  const facts = await saved.catch(() => undefined);
  signal.throwIfAborted();
  return { ...made, facts };
}

/** The provider adds the images of the hosts. */
async function keyOfDisks({ name, inputs, options }: CachedClusterOptions): Promise<string> {
  const { topology, endpointImage, userPods } = options;
  return JSON.stringify([
    name,
    inputs,
    // Any module can contribute to a file on the hosts, and a saved lab also has the findings of the rules.
    await digestOfFolders('harness', 'fixtures'),
    // The place of the Dockerfile differs between a base and a plain run of that revision.
    withoutFolder(omit(topology, 'image')),
    endpointImage && createHash('sha256').update(endpointImage).digest('hex'),
    userPods?.images.map(({ version }) => version),
  ]);
}

/** The same files build the same lab in any folder, such as the checkout of a base. */
function withoutFolder(topology: DescribedTopology): string {
  const { folder } = topology.provision ?? {};
  return JSON.stringify(topology, (_, value: unknown) =>
    folder !== undefined &&
    typeof value === 'string' &&
    isAbsolute(value) &&
    `${value}/`.startsWith(`${folder}/`)
      ? relative(folder, value)
      : value,
  );
}

/**
 * Returns a SHA-256 digest of all files in the folders, except tests.
 * @param folders paths relative to the root of this project
 */
export async function digestOfFolders(...folders: readonly string[]): Promise<string> {
  const root = new URL('../../../', import.meta.url);
  const files = await Promise.all(
    folders.map((folder) => readBuildContext(fileURLToPath(new URL(folder, root)))),
  );
  const hash = createHash('sha256');
  for (const { path, content } of files.flat()) hash.update(path).update(content);
  return hash.digest('hex');
}

/** Provisions hosts and runs `create` on them. If `create` fails, the hosts' logs are collected and the hosts are removed. */
async function createOnNewHosts(
  options: NewClusterOptions & Pick<ProvisionOptions, 'needs' | 'savedAs'>,
  create: BuildOnHosts,
): Promise<NewCluster> {
  const { provider, runId, signal } = options;
  const startedAt = performance.now();
  const lab = await provider.provision(options);
  const hostsMs = performance.now() - startedAt;
  try {
    const made = await create(lab);
    await syncDisks(lab, signal);
    return { ...made, steps: [{ name: 'hosts booted', ms: hostsMs }, ...made.steps] };
  } catch (thrown) {
    const logFolder = join(options.logFolder, lab.restoredFrom ? 'saved-disks' : '');
    // The lab must go even if the disk has no room for its logs.
    if (!signal.aborted) await collectHostLogs(lab, logFolder).catch(() => undefined);
    await provider.destroy(runId, options.note);
    if (signal.aborted) throw thrown;
    const cause = thrown instanceof StepError ? thrown.cause : thrown;
    if (cause instanceof UsageError || cause instanceof GatewayEndedError) throw cause;
    throw new HoldfastError(`cluster creation failed; the hosts' logs are in ${logFolder}`, {
      cause: asError(thrown),
    });
  }
}

// Creates a new cluster: hosts from a provider, then Kubernetes on them.
import { createHash } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { collectHostLogs } from '../../cluster/state/host-logs.ts';
import type { ClusterNeeds, Testbed, Provider, ProvisionOptions } from '../../hosts/provider.ts';
import type { Plan } from '../../domain/topology/topology.ts';
import { asError, HoldfastError } from '../../util/errors.ts';
import { type ProgressListener, trackTask } from '../../util/progress.ts';
import type { StepTime } from '../../util/steps.ts';
import { readContext } from '../images/context.ts';
import type { Profile } from '../images/profiles/profile.ts';
import { createCluster, restoreCluster } from './create.ts';
import { writeMarker } from './marker.ts';
import { neededImages } from './steps/hosts.ts';

export interface NewClusterOptions {
  readonly provider: Provider;
  readonly topology: Plan;
  readonly runId: string;
  readonly instance?: number;
  readonly sequential?: boolean;
  /** Create everything step by step, even if disks of the same cluster have been saved. */
  readonly fresh?: boolean;
  readonly progress: ProgressListener;
  readonly signal: AbortSignal;
  /** Folder for the hosts' logs if creation fails. */
  readonly logFolder: string;
  /** An archive for containerd; set if the masters run kube-vip or HAProxy. */
  readonly endpointImage?: Buffer | undefined;
}

/** A way to create a cluster. */
export interface ClusterBuild {
  /** Recorded with the cluster: "v1.20.2", "release-v1.36.2". */
  readonly name: string;
  readonly kubernetesVersion: string;
  /** Why holdfast chose it; undefined if the user did. */
  readonly reason?: string;
  make(options: NewClusterOptions): Promise<NewCluster>;
}

export interface NewCluster {
  readonly lab: Testbed;
  readonly steps: readonly StepTime[];
}

export async function makeCluster(
  options: NewClusterOptions & { readonly profile: Profile } & Pick<ClusterNeeds, 'openFiles'>,
): Promise<NewCluster> {
  const { profile, openFiles } = options;
  const needs = {
    openFiles,
    images: neededImages(options),
    kubernetesVersion: profile.kubernetesVersion,
    needsCgroupV1: profile.kubelet.needsCgroupV1,
  };
  return fromSavedDisks({
    options: { ...options, needs },
    name: profile.name,
    // Every program and manifest that the steps write to the hosts.
    dependsOn: async () => {
      const content = await contentOf('harness/lab/build', 'fixtures/manifests', 'fixtures/guard');
      const { endpointImage } = options;
      return endpointImage
        ? `${content} ${createHash('sha256').update(endpointImage).digest('hex')}`
        : content;
    },
    create: (lab) => createCluster(lab, profile, options),
  });
}

export interface ClusterOnDisks {
  readonly options: NewClusterOptions & Pick<ProvisionOptions, 'needs'>;
  /** Recorded with the cluster. */
  readonly name: string;
  /** Changes with everything that would make another cluster, except hosts and topology. */
  readonly dependsOn: () => Promise<string>;
  readonly create: (lab: Testbed) => Promise<readonly StepTime[]>;
}

/** Boots the hosts from the disks of an earlier cluster, or creates one and saves its disks. */
export async function fromSavedDisks(cluster: ClusterOnDisks): Promise<NewCluster> {
  const { name, dependsOn, create, options } = cluster;
  const { provider, progress, signal, sequential = false, fresh = sequential } = options;
  const disks = provider.save && !fresh ? `${name} ${await dependsOn()}` : undefined;
  let isNew = false;
  const make = (savedAs?: string): Promise<NewCluster> =>
    onNewHosts({ ...options, savedAs }, async (lab) => {
      isNew = lab.isRestored === undefined;
      if (isNew) return create(lab);
      const steps = await restoreCluster(lab, options);
      await writeMarker(lab, name);
      return steps;
    });
  const made = await make(disks).catch((thrown: unknown) => {
    if (disks === undefined || isNew || signal.aborted) throw thrown;
    // Disks that cannot be used must not prevent a cluster.
    return make();
  });
  const { lab } = made;
  if (disks === undefined || lab.isRestored) return made;
  await trackTask(progress, 'disks saved for the next cluster', async () =>
    provider.save?.(lab, disks),
  ).catch(() => undefined);
  return made;
}

/** @param folders of this project. @returns a digest of all their files except tests */
export async function contentOf(...folders: readonly string[]): Promise<string> {
  const root = new URL('../../../', import.meta.url);
  const files = await Promise.all(folders.map((folder) => readContext(fileURLToPath(new URL(folder, root)))));
  const hash = createHash('sha256');
  for (const { path, content } of files.flat()) hash.update(path).update(content);
  return hash.digest('hex');
}

/** If `create` fails, this collects the hosts' logs and removes the hosts before it throws. */
async function onNewHosts(
  options: NewClusterOptions & Pick<ProvisionOptions, 'needs' | 'savedAs'>,
  create: ClusterOnDisks['create'],
): Promise<NewCluster> {
  const { provider, runId, signal, logFolder } = options;
  const startedAt = performance.now();
  const lab = await provider.provision(options);
  const hostsMs = performance.now() - startedAt;
  try {
    return { lab, steps: [{ name: 'hosts booted', ms: hostsMs }, ...(await create(lab))] };
  } catch (thrown) {
    if (!signal.aborted) await collectHostLogs(lab, logFolder);
    await provider.destroy(runId);
    if (signal.aborted) throw thrown;
    throw new HoldfastError(`cluster creation failed; the hosts' logs are in ${logFolder}`, {
      cause: asError(thrown),
    });
  }
}

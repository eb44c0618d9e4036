// Where the prober is measured: on the observer of a five-host cluster, or on this machine without a cluster.
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { loadTopology } from '../harness/config/read-topology.ts';
import type { Host } from '../harness/hosts/host.ts';
import type { Provider } from '../harness/hosts/provider.ts';
import { DEFAULT_PROFILE } from '../harness/lab/images/profiles/index.ts';
import { providerDefinition } from '../harness/lab/providers/providers.ts';
import { createPersistentLab } from '../harness/run/labs/create.ts';
import { findIdleCluster } from '../harness/run/labs/idle-cluster.ts';
import { prepareImages, withDockerEngine } from '../harness/run/labs/prepare-images.ts';
import { claimTestbed } from '../harness/run/testbeds/leases.ts';
import type { TerminalProgress } from '../harness/util/terminal-progress.ts';
import { localHost } from '../test/support/probes/local-host.ts';
import { REFERENCE_SERVER_PATH } from '../test/support/probes/reference-server.ts';

export interface Place {
  readonly host: Host;
  /** Description for the result. */
  readonly name: string;
  /** /proc/<pid>/stat of the prober that was started last (proc(5)). */
  proberStat(): Promise<string>;
}

export interface PlaceOptions {
  readonly withoutCluster: boolean;
  readonly progress: TerminalProgress;
  readonly signal: AbortSignal;
}

/** Removes only what the benchmark created. */
export async function atPlace<T>(options: PlaceOptions, work: (place: Place) => Promise<T>): Promise<T> {
  return options.withoutCluster ? onThisMachine(work) : withDockerEngine(() => besideCluster(options, work));
}

async function onThisMachine<T>(work: (place: Place) => Promise<T>): Promise<T> {
  const folder = await mkdtemp(join(tmpdir(), 'holdfast-bench-'));
  try {
    const host = localHost(folder);
    return await work({
      host,
      name: 'this machine, without a cluster',
      proberStat: () => readFile(`/proc/${host.pids.at(-1) ?? 0}/stat`, 'latin1'),
    });
  } finally {
    await rm(folder, { recursive: true });
  }
}

async function besideCluster<T>(
  { progress, signal }: PlaceOptions,
  work: (place: Place) => Promise<T>,
): Promise<T> {
  const phase: TerminalProgress['phase'] = (title, inside) => progress.phase(title, inside);
  const images = await prepareImages(DEFAULT_PROFILE, phase, signal);
  const provider = await providerDefinition('containers').open(images);
  const { topology } = loadTopology();
  const idle = await findIdleCluster(provider, topology, DEFAULT_PROFILE.name);
  if (idle) {
    progress.note(`using the cluster of run ${idle.descriptor.runId}, which stays up`);
    await claimTestbed(idle.descriptor.runId);
    return onObserver(idle.observer, work);
  }
  return withNewCluster(provider, { progress, signal }, work);
}

async function withNewCluster<T>(
  provider: Provider,
  { progress, signal }: Pick<PlaceOptions, 'progress' | 'signal'>,
  work: (place: Place) => Promise<T>,
): Promise<T> {
  const phase: TerminalProgress['phase'] = (title, inside) => progress.phase(title, inside);
  const { cluster, lab } = await createPersistentLab({ profile: DEFAULT_PROFILE.name }, { phase, signal });
  try {
    return await onObserver((await provider.attach(lab)).observer, work);
  } finally {
    await provider.destroy(cluster);
  }
}

async function onObserver<T>(observer: Host, work: (place: Place) => Promise<T>): Promise<T> {
  try {
    return await work({
      host: observer,
      name: 'the observer of a five-host cluster',
      proberStat: async () => {
        const script = 'cat "/proc/$(pgrep -n -f "^node .*prober\\.mjs")/stat"';
        return (await observer.run(['sh', '-c', script])).stdout;
      },
    });
  } finally {
    await observer.run(['rm', '-f', REFERENCE_SERVER_PATH]);
  }
}

// Finds existing testbeds, without installing or starting a Docker Engine.
import type { Cluster } from '../../cluster/cluster.ts';
import type { Testbed, Provider } from '../../hosts/provider.ts';
import { findEngine } from '../../lab/providers/engine/engine.ts';
import { InventoryProvider } from '../../lab/providers/inventory/inventory.ts';
import { PROVIDERS } from '../../lab/providers/providers.ts';
import type { TestbedDescriptor } from '../../domain/description.ts';
import { EnvironmentError, UsageError } from '../../util/errors.ts';
import { unknownNameError } from '../../util/suggest.ts';

export interface FoundTestbed {
  readonly descriptor: TestbedDescriptor;
  readonly attach: () => Promise<Testbed>;
}

type NoteCallback = (text: string) => void;

/**
 * Skips providers that cannot be opened, for example because the Docker Engine is not running. Their testbeds would be unreachable anyway.
 */
export async function openProviders(kinds = PROVIDERS): Promise<readonly Provider[]> {
  const opened = kinds.map(async (kind) => {
    try {
      return await kind.open();
    } catch (thrown) {
      if (thrown instanceof EnvironmentError) return undefined;
      throw thrown;
    }
  });
  return (await Promise.all(opened)).filter((provider) => provider !== undefined);
}

/**
 * Returns the message for the user when no matching lab was found. It mentions a stopped Docker Engine, which hides all labs in containers.
 */
export async function noLabFoundMessage(found: readonly FoundTestbed[] = [], cluster = ''): Promise<string> {
  if (found.length > 0) return `no cluster named ${cluster}`;
  return (await findEngine())
    ? 'no lab exists'
    : 'no lab found, but the Docker Engine does not answer: start it to see labs in containers';
}

/** @param note receives a message for each testbed whose record cannot be read */
export async function findTestbeds(
  note: NoteCallback,
  providers?: readonly Provider[],
): Promise<readonly FoundTestbed[]> {
  const perProvider = (providers ?? (await openProviders())).map(async (provider) =>
    (await listReadableTestbeds(provider, note)).map((descriptor) => ({
      descriptor,
      attach: () => provider.attach(descriptor),
    })),
  );
  return (await Promise.all(perProvider)).flat();
}

async function listReadableTestbeds(
  provider: Provider,
  note: NoteCallback,
): Promise<readonly TestbedDescriptor[]> {
  for (const text of (await provider.unreadable?.()) ?? []) note(text);
  return provider.list();
}

async function listAttachedClusters(
  note: NoteCallback,
): Promise<readonly Pick<FoundTestbed, 'descriptor'>[]> {
  const labs = await listReadableTestbeds(new InventoryProvider(), note);
  return labs.filter(({ topology }) => !topology.cluster.isLab).map((descriptor) => ({ descriptor }));
}

export async function isAttached(cluster: string): Promise<boolean> {
  return filterClustersByName(await listAttachedClusters(() => undefined), cluster).length > 0;
}

/** @throws UsageError if no attached cluster has this name; the error lists the attached clusters */
export async function requireAttachedCluster(name: string, note: NoteCallback): Promise<TestbedDescriptor> {
  const attached = await listAttachedClusters(note);
  const [found] = filterClustersByName(attached, name);
  if (found) return found.descriptor;
  if (attached.length > 0)
    throw unknownNameError(
      'attached cluster',
      name,
      attached.map(({ descriptor }) => descriptor.topology.name),
    );
  throw new UsageError(`no attached cluster named ${name}`, {
    unknownName: name,
    hint: 'register it with holdfast attach <inventory>',
  });
}

/**
 * Finds an attached cluster or a lab. The providers of labs are not opened for an attached cluster.
 * @throws UsageError unless exactly one cluster has this name or run ID
 */
export async function findNamedCluster(name: string, note: NoteCallback): Promise<FoundTestbed> {
  const all = await findTestbeds(note, (await isAttached(name)) ? [new InventoryProvider()] : undefined);
  if (filterClustersByName(all, name).length > 0) return pickCluster(all, name);
  if (all.length > 0)
    throw unknownNameError(
      'cluster',
      name,
      all.map(({ descriptor }) => descriptor.topology.name),
    );
  throw new UsageError(`no lab and no attached cluster named ${name}`, {
    unknownName: name,
    hint: 'create it with holdfast up, or register it with holdfast attach <inventory>',
  });
}

/**
 * Returns the clusters with this name or run ID, or all clusters if `cluster` is undefined. If a lab and an attached cluster have the same
 * name, only the attached cluster is returned.
 */
export function filterClustersByName<L extends Pick<FoundTestbed, 'descriptor'>>(
  testbeds: readonly L[],
  cluster: string | undefined,
): readonly L[] {
  if (cluster === undefined) return testbeds;
  const matching = testbeds.filter(({ descriptor: { runId, topology } }) =>
    [runId, topology.name].includes(cluster),
  );
  const attached = matching.filter(({ descriptor }) => !descriptor.topology.cluster.isLab);
  return attached.length > 0 ? attached : matching;
}

/**
 * Returns the cluster with this name or run ID, or the only existing cluster if `cluster` is undefined.
 * @throws UsageError unless exactly one cluster matches
 */
export function pickCluster(testbeds: readonly FoundTestbed[], cluster: string | undefined): FoundTestbed {
  const namesOf = (some: readonly FoundTestbed[]): string =>
    some.map(({ descriptor: { runId, topology } }) => `${runId} (${topology.name})`).join(', ');
  if (testbeds.length === 0) {
    throw new UsageError('no cluster exists', {
      ...(cluster !== undefined && { unknownName: cluster }),
      hint: 'create one with holdfast up, or register one with holdfast attach',
    });
  }
  const matching = filterClustersByName(testbeds, cluster);
  const [testbed, another] = matching;
  if (testbed === undefined) {
    throw new UsageError(`no cluster named ${cluster ?? ''}`, {
      unknownName: cluster ?? '',
      hint: `existing clusters: ${namesOf(testbeds)}`,
    });
  }
  if (another === undefined) return testbed;
  throw new UsageError(`${matching.length} clusters exist`, {
    hint: `choose one with --cluster: ${namesOf(matching)}`,
  });
}

/** Connects to the testbed, runs `work`, and then closes the connections. */
export async function withTestbed<T>(
  { attach }: Pick<FoundTestbed, 'attach'>,
  work: (testbed: Testbed) => Promise<T>,
): Promise<T> {
  const testbed = await attach();
  try {
    return await work(testbed);
  } finally {
    testbed.close?.();
  }
}

/** Imports the Kubernetes client on demand, because it is slow to load. */
export async function connectToCluster(testbed: Testbed): Promise<Cluster> {
  const cluster = await import('../../cluster/cluster.ts');
  return cluster.Cluster.attach(testbed);
}

export async function withCluster<T>(testbed: Testbed, work: (cluster: Cluster) => Promise<T>): Promise<T> {
  const cluster = await connectToCluster(testbed);
  try {
    return await work(cluster);
  } finally {
    cluster.close();
  }
}

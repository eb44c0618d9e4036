// Finds existing testbeds, without installing or starting a Docker Engine.
import type { Cluster } from '../../cluster/cluster.ts';
import type { Testbed, Provider } from '../../hosts/provider.ts';
import { findEngine } from '../../lab/providers/engine/engine.ts';
import { InventoryProvider } from '../../lab/providers/inventory/inventory.ts';
import { PROVIDERS } from '../../lab/providers/providers.ts';
import type { TestbedDescriptor } from '../../domain/description.ts';
import { currentName } from '../../domain/former-names.ts';
import { EnvironmentError, UsageError } from '../../util/errors.ts';
import { unknownName } from '../../util/suggest.ts';

export interface FoundTestbed {
  readonly descriptor: TestbedDescriptor;
  readonly attach: () => Promise<Testbed>;
}

type Note = (text: string) => void;

/** Skips providers whose engine is not running: they have no reachable testbeds. */
export async function openProviders(): Promise<readonly Provider[]> {
  const opened = PROVIDERS.map(async (kind) => {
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
 * For the user, when no lab was found with this name, or none at all: without a Docker Engine, those in containers are out of sight.
 */
export async function noLabText(found: readonly FoundTestbed[] = [], cluster = ''): Promise<string> {
  if (found.length > 0) return `no cluster named ${cluster}`;
  return (await findEngine())
    ? 'no lab exists'
    : 'no lab found, but the Docker Engine does not answer: start it to see labs in containers';
}

/** @param note receives what the user should know about testbeds that are left out */
export async function findTestbeds(
  note: Note,
  providers?: readonly Provider[],
): Promise<readonly FoundTestbed[]> {
  const perProvider = (providers ?? (await openProviders())).map(async (provider) =>
    (await readable(provider, note)).map((descriptor) => ({
      descriptor,
      attach: () => provider.attach(descriptor),
    })),
  );
  return (await Promise.all(perProvider)).flat();
}

async function readable(provider: Provider, note: Note): Promise<readonly TestbedDescriptor[]> {
  for (const text of (await provider.unreadable?.()) ?? []) note(text);
  return provider.list();
}

async function attachedClusters(note: Note): Promise<readonly Pick<FoundTestbed, 'descriptor'>[]> {
  const labs = await readable(new InventoryProvider(), note);
  return labs.filter(({ topology }) => !topology.cluster.isLab).map((descriptor) => ({ descriptor }));
}

export async function isAttached(cluster: string): Promise<boolean> {
  return clustersNamed(await attachedClusters(() => undefined), cluster).length > 0;
}

/** @throws UsageError that lists the attached clusters */
export async function attachedCluster(name: string, note: Note): Promise<TestbedDescriptor> {
  const attached = await attachedClusters(note);
  const [found] = clustersNamed(attached, name);
  if (found) return found.descriptor;
  if (attached.length > 0)
    throw unknownName(
      'attached cluster',
      name,
      attached.map(({ descriptor }) => descriptor.topology.name),
    );
  throw new UsageError(`no attached cluster named ${name}`, {
    hint: 'register it with holdfast attach <inventory>',
  });
}

/**
 * The clusters with this name or run ID, or all if it is undefined. The name of an attached cluster means that cluster, even if a lab
 * has the same topology name.
 */
export function clustersNamed<L extends Pick<FoundTestbed, 'descriptor'>>(
  testbeds: readonly L[],
  cluster: string | undefined,
): readonly L[] {
  if (cluster === undefined) return testbeds;
  const named = (name: string): readonly L[] =>
    testbeds.filter(({ descriptor: { runId, topology } }) => [runId, topology.name].includes(name));
  const exact = named(cluster);
  const matching = exact.length > 0 ? exact : named(currentName(cluster));
  const attached = matching.filter(({ descriptor }) => !descriptor.topology.cluster.isLab);
  return attached.length > 0 ? attached : matching;
}

/**
 * Returns the cluster with this name or run ID, or the only one if it is undefined.
 * @throws UsageError that lists the existing clusters
 */
export function pickCluster(testbeds: readonly FoundTestbed[], cluster: string | undefined): FoundTestbed {
  const namesOf = (some: readonly FoundTestbed[]): string =>
    some.map(({ descriptor: { runId, topology } }) => `${runId} (${topology.name})`).join(', ');
  if (testbeds.length === 0) {
    throw new UsageError('no cluster exists', {
      hint: 'create one with holdfast up, or register one with holdfast attach',
    });
  }
  const matching = clustersNamed(testbeds, cluster);
  const [testbed, another] = matching;
  if (testbed === undefined) {
    throw new UsageError(`no cluster named ${cluster ?? ''}`, {
      hint: `existing clusters: ${namesOf(testbeds)}`,
    });
  }
  if (another === undefined) return testbed;
  throw new UsageError(`${matching.length} clusters exist`, {
    hint: `choose one with --cluster: ${namesOf(matching)}`,
  });
}

/** Closes the connections to the testbed after the work. */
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
export async function attachCluster(testbed: Testbed): Promise<Cluster> {
  const cluster = await import('../../cluster/cluster.ts');
  return cluster.Cluster.attach(testbed);
}

export async function withCluster<T>(testbed: Testbed, work: (cluster: Cluster) => Promise<T>): Promise<T> {
  const cluster = await attachCluster(testbed);
  try {
    return await work(cluster);
  } finally {
    cluster.close();
  }
}

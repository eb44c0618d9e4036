// Registers an existing cluster. Nothing on the cluster is changed, unless the access goes through pods.
import { discoverCluster, type DiscoveredCluster } from '../../cluster/survey/discover.ts';
import type { Inventory } from '../../cluster/survey/inventory.ts';
import type { Host } from '../../hosts/host.ts';
import {
  isAttachedThroughPods,
  makePodAccessPermanent,
  copyKubeconfigToTalosHosts,
  requireNoPodAccessConflict,
  unreachableNodesError,
} from '../../hosts/pod-access/host-access.ts';
import { InventoryProvider } from '../../lab/providers/inventory/inventory.ts';
import { connectToAllHosts, createSshHosts } from '../../lab/providers/inventory/ssh-hosts.ts';
import type { Defect } from '../../domain/finding.ts';
import { newRunId } from '../../record/run-folder.ts';
import { EnvironmentError, UsageError } from '../../util/errors.ts';
import { describeClusterWithDefects } from '../defects.ts';
import { readPodsRecords } from '../pods/records.ts';
import { withTestbed } from './find.ts';
import { recordAttached } from './owners.ts';

/** @param openAccess called before holdfast connects to the hosts, to set up the access through pods */
export async function registerExistingCluster(
  inventory: Inventory,
  openAccess?: () => Promise<void>,
): Promise<{
  readonly discovery: DiscoveredCluster;
  readonly runId: string;
  readonly defects: readonly Defect[] | undefined;
  readonly notChecked: readonly string[];
}> {
  const provider = new InventoryProvider();
  const records = (await provider.list()).filter(({ topology }) => !topology.cluster.isLab);
  const known = records.find(({ topology }) => topology.name === inventory.name);
  requireNoPodAccessConflict(
    records.map(({ topology }) => topology),
    inventory,
  );
  if (readPodsRecords(inventory.name).length > 0) {
    throw new UsageError(`${inventory.name} is attached already, with pods that stay`, {
      hint: `detach it first: holdfast down --cluster ${inventory.name}`,
    });
  }
  await openAccess?.();
  const reached = createSshHosts(inventory);
  await connectToAllHosts(reached).catch((thrown: unknown) => {
    throw isAttachedThroughPods(inventory) ? unreachableNodesError(thrown) : thrown;
  });
  await copyKubeconfigToTalosHosts(inventory, reached.hosts);
  const [discovery] = await Promise.all([
    discoverCluster(inventory, reached.hosts, reached.observer),
    requireNodeJsOnObserver(reached.observer, inventory.name),
  ]);
  const runId = known?.runId ?? newRunId(new Date());
  const descriptor = {
    provider: provider.name,
    runId,
    instance: 0,
    createdAt: new Date().toISOString(),
    topology: discovery.topology,
  };
  recordAttached(runId, provider.name);
  await provider.adopt(descriptor);
  if (isAttachedThroughPods(inventory)) await makePodAccessPermanent(reached.hosts);
  const notChecked: string[] = [];
  // The defects are not stored with the cluster, because each run searches for them again.
  const { cluster } = await withTestbed({ attach: () => provider.attach(descriptor) }, (testbed) =>
    describeClusterWithDefects(testbed, (text) => notChecked.push(text)),
  );
  return { notChecked, discovery, runId, defects: cluster.defects };
}

/** The oldest Node.js version that the prober is built for (harness/util/processes/bundle.ts). */
const MIN_NODEJS_VERSION = 18;

/** The observer needs Node.js to run the prober. */
async function requireNodeJsOnObserver(observer: Host, cluster: string): Promise<void> {
  const hint = `install Node.js ${MIN_NODEJS_VERSION} or newer there, or choose another observer in the inventory, such as "observer: local"`;
  const version = await observer.run(['node', '--version']).catch((cause: unknown) => {
    const message = `${observer.name}: Node.js not found; the observer needs it to measure ${cluster}`;
    throw new EnvironmentError(message, { cause, hint });
  });
  const found = version.stdout.trim();
  if (Number(/^v(\d+)/.exec(found)?.[1]) < MIN_NODEJS_VERSION) {
    throw new EnvironmentError(
      `${observer.name}: Node.js ${found} is too old; ${MIN_NODEJS_VERSION} or newer is required`,
      { hint },
    );
  }
}

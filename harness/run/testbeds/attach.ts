// Registers an existing cluster. Nothing on the cluster is changed, unless the access goes through pods.
import { discover, type Discovery } from '../../cluster/survey/discover.ts';
import type { Inventory } from '../../cluster/survey/inventory.ts';
import type { Host } from '../../hosts/host.ts';
import {
  isThroughPods,
  keepAccess,
  lendKubeconfig,
  requireSameAccess,
  unreachableNodes,
} from '../../hosts/pod-access/host-access.ts';
import { InventoryProvider } from '../../lab/providers/inventory/inventory.ts';
import { connectAll, reach } from '../../lab/providers/inventory/reach.ts';
import type { Defect } from '../../domain/finding.ts';
import { newRunId } from '../../record/run-folder.ts';
import { EnvironmentError, UsageError } from '../../util/errors.ts';
import { withDefects } from '../defects.ts';
import { podsRecords } from '../pods/records.ts';
import { withTestbed } from './find.ts';

/** @param openAccess called before holdfast connects to the hosts, to set up the access through pods */
export async function attach(
  inventory: Inventory,
  openAccess?: () => Promise<void>,
): Promise<{
  readonly discovery: Discovery;
  readonly runId: string;
  readonly defects: readonly Defect[] | undefined;
  readonly notChecked: readonly string[];
}> {
  const provider = new InventoryProvider();
  const records = (await provider.list()).filter(({ topology }) => !topology.cluster.isLab);
  const known = records.find(({ topology }) => topology.name === inventory.name);
  requireSameAccess(
    records.map(({ topology }) => topology),
    inventory,
  );
  if (podsRecords(inventory.name).length > 0) {
    throw new UsageError(`${inventory.name} is attached already, with pods that stay`, {
      hint: `detach it first: holdfast down --cluster ${inventory.name}`,
    });
  }
  await openAccess?.();
  const reached = reach(inventory);
  await connectAll(reached).catch((thrown: unknown) => {
    throw isThroughPods(inventory) ? unreachableNodes(thrown) : thrown;
  });
  await lendKubeconfig(inventory, reached.hosts);
  const [discovery] = await Promise.all([
    discover(inventory, reached.hosts, reached.observer),
    requireNode(reached.observer, inventory.name),
  ]);
  const runId = known?.runId ?? newRunId(new Date());
  const descriptor = {
    provider: provider.name,
    runId,
    instance: 0,
    createdAt: new Date().toISOString(),
    topology: discovery.topology,
  };
  await provider.adopt(descriptor);
  if (isThroughPods(inventory)) await keepAccess(reached.hosts);
  const notChecked: string[] = [];
  // The defects are not stored with the cluster, because each run searches for them again.
  const { cluster } = await withTestbed({ attach: () => provider.attach(descriptor) }, (testbed) =>
    withDefects(testbed, (text) => notChecked.push(text)),
  );
  return { notChecked, discovery, runId, defects: cluster.defects };
}

/** The oldest Node.js version that the prober is built for (harness/util/processes/bundle.ts). */
const NODE_MIN = 18;

/** The observer needs Node.js to run the prober. */
async function requireNode(observer: Host, cluster: string): Promise<void> {
  const hint = `install Node.js ${NODE_MIN} or newer there, or choose another observer in the inventory, such as "observer: local"`;
  const version = await observer.run(['node', '--version']).catch((cause: unknown) => {
    const message = `${observer.name}: Node.js not found; the observer needs it to measure ${cluster}`;
    throw new EnvironmentError(message, { cause, hint });
  });
  const found = version.stdout.trim();
  if (Number(/^v(\d+)/.exec(found)?.[1]) < NODE_MIN) {
    throw new EnvironmentError(
      `${observer.name}: Node.js ${found} is too old; ${NODE_MIN} or newer is required`,
      { hint },
    );
  }
}

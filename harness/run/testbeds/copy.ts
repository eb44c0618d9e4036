// Writes the topology and the files of a lab that copies an attached cluster.
import { join } from 'node:path';
import { loadTopology } from '../../config/read-topology.ts';
import { readApiSettings } from '../../lab/copy/api-settings.ts';
import { type ClusterCopy, copyCluster, requireKubeadmCluster } from '../../lab/copy/copy-cluster.ts';
import { createHostReader } from '../../lab/copy/host-reader.ts';
import { requireRoomForCopy, TOPOLOGY_FILE, writeCopy } from '../../lab/copy/lab-folder.ts';
import { InventoryProvider } from '../../lab/providers/inventory/inventory.ts';
import { UsageError } from '../../util/errors.ts';
import { requireAttachedCluster, withCluster, withTestbed } from './find.ts';

export interface WrittenCopy extends ClusterCopy {
  /** The path of the topology. */
  readonly topology: string;
  /** Why no lab can be built from the copy until the user has edited it. */
  readonly problem?: string;
}

/** The cluster is only read, so it is not locked. */
export async function copyAttachedCluster(
  name: string,
  folder: string,
  note: (text: string) => void,
): Promise<WrittenCopy> {
  const descriptor = await requireAttachedCluster(name, note);
  requireKubeadmCluster(descriptor.topology);
  requireRoomForCopy(folder);
  const copy = await withTestbed(
    { attach: () => new InventoryProvider().attach(descriptor) },
    async (testbed) =>
      copyCluster({
        topology: descriptor.topology,
        api: await withCluster(testbed, (cluster) => readApiSettings(cluster.patient)),
        readerOf: (host) => createHostReader(testbed.host(host)),
      }),
  );
  writeCopy(folder, copy.files);
  const topology = join(folder, TOPOLOGY_FILE);
  try {
    loadTopology(topology, 'lab');
    return { ...copy, topology };
  } catch (thrown) {
    if (thrown instanceof UsageError) return { ...copy, topology, problem: thrown.message };
    throw thrown;
  }
}

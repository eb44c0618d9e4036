// Removes the labs that a part of the tests has left, for example because Vitest ends on SIGTERM without its cleanup.
import { labelFilter, labGroup, RUN_LABEL } from '../../harness/lab/providers/containers/labels.ts';
import { findEngine, releaseEngine } from '../../harness/lab/providers/engine/engine.ts';
import { providerDefinition } from '../../harness/lab/providers/providers.ts';
import { isTestbedBusy } from '../../harness/run/testbeds/leases.ts';

/** Removes only labs of the tests' own group. It keeps older ones, and those that a process is using. @returns the IDs of their runs */
export async function removeLabsSince(start: Date): Promise<readonly string[]> {
  if (labGroup() === '')
    throw new Error("call useOwnLabGroup() first, or the developer's labs would be removed");
  const docker = await findEngine();
  const filters = labelFilter();
  const networks = (await docker?.listNetworks({ filters })) ?? [];
  // Single hosts of tests have no network.
  const containers = (await docker?.listContainers({ all: true, filters })) ?? [];
  const found = [
    ...networks.map(({ Labels, Created }) => ({ runId: Labels?.[RUN_LABEL], atMs: Date.parse(Created) })),
    // The time of a container is rounded down to seconds.
    ...containers.map(({ Labels, Created }) => ({ runId: Labels[RUN_LABEL], atMs: (Created + 1) * 1000 })),
  ];
  const older = found.filter(({ atMs }) => atMs < start.getTime()).map(({ runId }) => runId);
  const removed: string[] = [];
  for (const runId of new Set(found.map((one) => one.runId))) {
    // Containers that only inspect the machine have an empty run ID.
    if (!runId || older.includes(runId) || (await isTestbedBusy(runId))) continue;
    await (await providerDefinition('containers').open()).destroy(runId);
    removed.push(runId);
  }
  await releaseEngine();
  return removed;
}

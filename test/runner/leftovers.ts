// Removes the labs that a part of the tests has left, for example because Vitest ends on SIGTERM without its cleanup.
import { labelFilter, RUN_LABEL } from '../../harness/lab/providers/containers/labels.ts';
import { findEngine, releaseEngine } from '../../harness/lab/providers/engine/engine.ts';
import { providerDefinition } from '../../harness/lab/providers/providers.ts';
import { isTestbedBusy } from '../../harness/run/testbeds/leases.ts';

/** Keeps older labs, and those that a process is using. @returns the names of what was removed */
export async function removeLabsSince(start: Date): Promise<readonly string[]> {
  const docker = await findEngine();
  const networks = (await docker?.listNetworks({ filters: labelFilter() })) ?? [];
  const removed: string[] = [];
  for (const { Created: created, Labels: labels } of networks) {
    const runId = labels?.[RUN_LABEL];
    if (runId === undefined || new Date(created) < start || (await isTestbedBusy(runId))) continue;
    await (await providerDefinition('containers').open()).destroy(runId);
    removed.push(runId);
  }
  // Single hosts of tests belong to no lab.
  const singles =
    (await docker?.listContainers({ all: true, filters: { name: ['^/?holdfast-test-'] } })) ?? [];
  for (const { Id: id, Names: names, Created: createdS } of singles) {
    if ((createdS + 1) * 1000 < start.getTime()) continue;
    await docker?.getContainer(id).remove({ force: true, v: true });
    removed.push(names[0]?.slice(1) ?? id);
  }
  await releaseEngine();
  return removed;
}

// The cluster that `up` left for a run.
import { whoUses } from '../../cluster/lock/cluster-lock.ts';
import type { Testbed, Provider } from '../../hosts/provider.ts';
import { readMarker } from '../../lab/build/marker.ts';
import type { TestbedDescriptor } from '../../domain/description.ts';
import { currentName } from '../../domain/former-names.ts';
import { type Plan, planIn } from '../../domain/topology/topology.ts';
import { isTestbedBusy } from '../testbeds/leases.ts';

/** A complete cluster of the same topology and build that no other command uses. */
export async function findIdleCluster(
  provider: Provider,
  topology: Plan,
  build: string,
): Promise<Testbed | undefined> {
  for (const descriptor of await provider.list()) {
    if (!hasTopology(descriptor, topology) || (await isTestbedBusy(descriptor.runId))) continue;
    // A lab that does not respond counts as incomplete.
    const testbed = await provider.attach(descriptor).catch(() => undefined);
    const made = testbed && (await readMarker(testbed).catch(() => undefined));
    if (testbed && made === build && !(await whoUses(testbed))) return testbed;
    testbed?.close?.();
  }
  return undefined;
}

/** The name alone is not enough: a topology file may have changed. Other instances have shifted addresses. */
function hasTopology({ instance, topology: made }: TestbedDescriptor, topology: Plan): boolean {
  const names = [made.name, currentName(made.name)];
  if (extrasOf(planIn(made)) !== extrasOf(topology)) return false;
  if (!names.includes(topology.name) || made.hosts.length !== topology.hosts.length) return false;
  return topology.hosts.every(({ name, address, zone }, index) => {
    const host = made.hosts[index];
    return host?.name === name && host.zone === zone && (instance !== 0 || host.address === address);
  });
}

/** The content of an application may differ, because each run installs it. */
function extrasOf({ kubeVip, haproxy, application }: Plan): string {
  return JSON.stringify([kubeVip, haproxy, application !== undefined]);
}

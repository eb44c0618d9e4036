// Finds a lab that `holdfast up` created and that a run can reuse.
import { whoUses } from '../../cluster/lock/cluster-lock.ts';
import type { Testbed, Provider } from '../../hosts/provider.ts';
import { readMarker } from '../../lab/build/marker.ts';
import type { TestbedDescriptor } from '../../domain/description.ts';
import { currentName } from '../../domain/former-names.ts';
import { type Plan, planIn } from '../../domain/topology/topology.ts';
import { isTestbedBusy } from '../testbeds/leases.ts';

/** Returns a completely built lab with the same topology and profile, if there is one that no other command uses. */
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

/**
 * Compares the hosts as well as the name, because the topology file may have changed. Addresses are compared only for instance 0, because
 * other instances have shifted addresses.
 */
function hasTopology({ instance, topology: made }: TestbedDescriptor, topology: Plan): boolean {
  const names = [made.name, currentName(made.name)];
  if (extrasOf(planIn(made)) !== extrasOf(topology)) return false;
  if (!names.includes(topology.name) || made.hosts.length !== topology.hosts.length) return false;
  return topology.hosts.every(({ name, address, zone }, index) => {
    const host = made.hosts[index];
    return host?.name === name && host.zone === zone && (instance !== 0 || host.address === address);
  });
}

/** Only the presence of an application is compared, not its content, because each run installs the application again. */
function extrasOf({ kubeVip, haproxy, application }: Plan): string {
  return JSON.stringify([kubeVip, haproxy, application !== undefined]);
}

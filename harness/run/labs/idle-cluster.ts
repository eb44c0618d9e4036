// Finds a lab that `holdfast up` created and that a run can reuse.
import { checkClusterInUse } from '../../cluster/lock/cluster-lock.ts';
import type { Testbed, Provider } from '../../hosts/provider.ts';
import { readCreationMarker } from '../../lab/build/marker.ts';
import type { TestbedDescriptor } from '../../domain/description.ts';
import { resolveFormerName } from '../../domain/former-names.ts';
import { type DescribedTopology, requireDescribedTopology } from '../../domain/topology/topology.ts';
import { isTestbedBusy } from '../testbeds/leases.ts';

/** Returns a completely built lab with the same topology and profile, if there is one that no other command uses. */
export async function findIdleCluster(
  provider: Provider,
  topology: DescribedTopology,
  build: string,
): Promise<Testbed | undefined> {
  for (const descriptor of await provider.list()) {
    if (!hasTopology(descriptor, topology) || (await isTestbedBusy(descriptor.runId))) continue;
    // A lab that does not respond counts as incomplete.
    const testbed = await provider.attach(descriptor).catch(() => undefined);
    const made = testbed && (await readCreationMarker(testbed).catch(() => undefined));
    if (testbed && made === build && !(await checkClusterInUse(testbed))) return testbed;
    testbed?.close?.();
  }
  return undefined;
}

/**
 * Compares the hosts as well as the name, because the topology file may have changed. Addresses are compared only for instance 0, because
 * other instances have shifted addresses.
 */
function hasTopology({ instance, topology: made }: TestbedDescriptor, topology: DescribedTopology): boolean {
  const names = [made.name, resolveFormerName(made.name)];
  if (addOnsFingerprint(requireDescribedTopology(made)) !== addOnsFingerprint(topology)) return false;
  if (!names.includes(topology.name) || made.hosts.length !== topology.hosts.length) return false;
  return topology.hosts.every(({ name, address, zone }, index) => {
    const host = made.hosts[index];
    return host?.name === name && host.zone === zone && (instance !== 0 || host.address === address);
  });
}

/** Only the presence of an application is compared, not its content, because each run installs the application again. */
function addOnsFingerprint({ kubeVip, haproxy, application }: DescribedTopology): string {
  return JSON.stringify([kubeVip, haproxy, application !== undefined]);
}

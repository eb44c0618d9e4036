// Finds a lab that `holdfast up` created and that a run can reuse.
import { isDeepStrictEqual } from 'node:util';
import { checkClusterInUse } from '../../cluster/lock/cluster-lock.ts';
import { withoutKeys } from '../../config/yaml-documents.ts';
import type { Testbed, Provider } from '../../hosts/provider.ts';
import { readCreationMarker } from '../../lab/build/marker.ts';
import { shiftTopologyAddresses } from '../../lab/providers/containers/instances.ts';
import { withScaledTimers } from '../../lab/providers/emulation.ts';
import { isBuiltFrom } from '../../lab/provision/inputs.ts';
import type { HostPlan, TestbedDescriptor } from '../../domain/description.ts';
import { resolveFormerName } from '../../domain/former-names.ts';
import { type DescribedTopology, requireDescribedTopology } from '../../domain/topology/topology.ts';
import { isTestbedBusy } from '../testbeds/leases.ts';

/** The release is compared separately, through the name of the build. */
const KEYS_THAT_BUILD_NOTHING = ['name', 'cluster', 'kubernetesVersion', 'observer', 'slowness'];

/** Returns a completely built lab with the same topology and profile, if there is one that no other command uses. */
export async function findIdleCluster(
  provider: Provider,
  topology: DescribedTopology,
  build: string,
  note: (text: string) => void = () => undefined,
): Promise<Testbed | undefined> {
  for (const descriptor of await provider.list()) {
    if (!hasSameName(descriptor, topology) || (await isTestbedBusy(descriptor.runId))) continue;
    const changed = changedTopologyKeys(descriptor, topology);
    if (changed.length > 0) {
      note(
        `the lab ${descriptor.runId} is not used, because it was built before the change of ${changed.join(', ')}`,
      );
      continue;
    }
    // A lab that does not respond counts as incomplete.
    const testbed = await provider.attach(descriptor).catch(() => undefined);
    const made = testbed && (await readCreationMarker(testbed).catch(() => undefined));
    if (testbed && made === build && !(await checkClusterInUse(testbed))) return testbed;
    testbed?.close?.();
  }
  return undefined;
}

function hasSameName({ topology: made }: TestbedDescriptor, { name }: DescribedTopology): boolean {
  return [made.name, resolveFormerName(made.name)].includes(name);
}

/** Returns the keys in which a lab differs from a topology. A lab is only reused if it was built from exactly what the topology says now. */
export function changedTopologyKeys(
  lab: Pick<TestbedDescriptor, 'runId' | 'instance' | 'topology'>,
  topology: DescribedTopology,
): readonly string[] {
  const { instance, topology: made } = lab;
  // The rest of such a lab's topology follows from what its commands left.
  if (made.provision ?? topology.provision)
    return isBuiltFrom(lab, topology.provision) ? [] : ['provision or the files that it gets'];
  const wanted = made.slowness ? withScaledTimers(topology, made.slowness) : topology;
  const [before, now] = [requireDescribedTopology(made), wanted].map(inputsOfLab);
  const { network, vip, hosts } = shiftTopologyAddresses(requireDescribedTopology(made), 0, instance);
  const built: Readonly<Record<string, unknown>> = {
    ...before,
    network,
    vip,
    hosts: hosts.map(withoutAccess),
  };
  return Object.keys({ ...built, ...now }).filter((key) => !isDeepStrictEqual(built[key], now?.[key]));
}

/**
 * Leaves out what providers add, and the content of the application, which each run installs again. Going through JSON makes a topology
 * comparable with a stored record.
 */
function inputsOfLab(topology: DescribedTopology): Readonly<Record<string, unknown>> {
  const { application, userFiles, hosts } = topology;
  const inputs = {
    ...topology,
    ...Object.fromEntries(KEYS_THAT_BUILD_NOTHING.map((key) => [key, undefined])),
    hosts: hosts.map(withoutAccess),
    application: application !== undefined,
    userFiles: undefined,
    files: userFiles,
  };
  return JSON.parse(JSON.stringify(inputs)) as Readonly<Record<string, unknown>>;
}

function withoutAccess(host: HostPlan): unknown {
  return withoutKeys(host, ['ssh', 'power']);
}

// Adds missing programs and images to machines that boot from a box that holdfast did not build.
import type { Host } from '../../../hosts/host.ts';
import type { ProvisionOptions, Testbed } from '../../../hosts/provider.ts';
import { UsageError } from '../../../util/errors.ts';
import { runSteps } from '../../../util/steps.ts';
import { unmetOsRequirements } from '../inventory/prepare-host.ts';
import {
  type HostMissingSoftware,
  describeMissingSoftware,
  prepareSoftwareCopy,
  findMissingSoftware,
} from '../inventory/missing-software.ts';

/**
 * Copies the programs and images that the machines of a new lab lack.
 * @throws UsageError if the cluster cannot run on the box
 */
export async function copyMissingSoftware(testbed: Testbed, options: ProvisionOptions): Promise<void> {
  const findLacking = async (hosts: readonly Host[]): Promise<readonly HostMissingSoftware[]> =>
    (await Promise.all(hosts.map((host) => findMissingSoftware(host, options)))).filter(
      (one) => one !== undefined,
    );
  const add = async (
    lacking: readonly HostMissingSoftware[],
    receiver: 'host' | 'observer',
  ): Promise<void> => {
    const missing = await prepareSoftwareCopy(lacking, receiver, options);
    await runSteps(missing.steps, testbed, options).finally(missing.close);
  };
  const lacking = await findLacking(testbed.hosts);
  await requireSuitableBox(testbed, lacking[0], options);
  await add(lacking, 'host');
  // If holdfast's own machine is the observer, nothing is copied to it.
  if (!testbed.descriptor.topology.observer.local)
    await add(await findLacking([testbed.observer]), 'observer');
}

/** Only one machine is checked, because all machines boot from the same box. */
async function requireSuitableBox(
  { hosts }: Testbed,
  lacking: HostMissingSoftware | undefined,
  { topology, needs }: ProvisionOptions,
): Promise<void> {
  const host = lacking?.host ?? hosts[0];
  if (!host || !needs) return;
  const problems = await unmetOsRequirements(host, needs, lacking ? describeMissingSoftware(lacking) : '');
  if (problems.length === 0) return;
  throw new UsageError(
    `cannot create a cluster on the machines of ${topology.name}:\n${problems.join('\n')}`,
    { hint: 'choose another box with HOLDFAST_VAGRANT_BOX' },
  );
}

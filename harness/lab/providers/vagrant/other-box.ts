// Adds missing programs and images to machines that boot from a box that holdfast did not build.
import type { Host } from '../../../hosts/host.ts';
import type { ProvisionOptions, Testbed } from '../../../hosts/provider.ts';
import { UsageError } from '../../../util/errors.ts';
import { runSteps } from '../../../util/steps.ts';
import { unfitSystem } from '../inventory/bare.ts';
import { type LackingHost, missingParts, openMissing, whatIsMissing } from '../inventory/missing.ts';

/**
 * Copies the programs and images that the machines of a new lab lack.
 * @throws UsageError if the cluster cannot run on the box
 */
export async function addMissing(testbed: Testbed, options: ProvisionOptions): Promise<void> {
  const look = async (hosts: readonly Host[]): Promise<readonly LackingHost[]> =>
    (await Promise.all(hosts.map((host) => whatIsMissing(host, options)))).filter((one) => one !== undefined);
  const add = async (lacking: readonly LackingHost[], receiver: 'host' | 'observer'): Promise<void> => {
    const missing = await openMissing(lacking, receiver, options);
    await runSteps(missing.steps, testbed, options).finally(missing.close);
  };
  const lacking = await look(testbed.hosts);
  await requireFitBox(testbed, lacking[0], options);
  await add(lacking, 'host');
  // If holdfast's own machine is the observer, nothing is copied to it.
  if (!testbed.descriptor.topology.observer.local) await add(await look([testbed.observer]), 'observer');
}

/** Only one machine is checked, because all machines boot from the same box. */
async function requireFitBox(
  { hosts }: Testbed,
  lacking: LackingHost | undefined,
  { topology, needs }: ProvisionOptions,
): Promise<void> {
  const host = lacking?.host ?? hosts[0];
  if (!host || !needs) return;
  const problems = await unfitSystem(host, needs, lacking ? missingParts(lacking) : '');
  if (problems.length === 0) return;
  throw new UsageError(
    `cannot create a cluster on the machines of ${topology.name}:\n${problems.join('\n')}`,
    { hint: 'choose another box with HOLDFAST_VAGRANT_BOX' },
  );
}

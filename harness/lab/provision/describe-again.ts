// Reads the design of a lab again, after the user's commands have changed it.
import { surveyCluster } from '../../cluster/survey/survey.ts';
import {
  type DescribedTopology,
  describePlan,
  requireDescribedTopology,
} from '../../domain/topology/topology.ts';
import type { Provider, Testbed } from '../../hosts/provider.ts';
import { UsageError } from '../../util/errors.ts';
import { formatNameList } from '../../util/text.ts';
import { labelNodesWithRole } from '../build/steps/control-plane.ts';
import { startGuards } from '../build/steps/guard.ts';
import { linkKubeconfigs } from '../build/steps/hosts.ts';
import { verifyWorkload } from '../build/steps/services.ts';
import { discoverLayout } from './discover.ts';
import { closeHostsToCommands } from './prepare.ts';
import { readBack } from './read-back.ts';

/**
 * @param plan the topology whose commands have run
 * @throws UsageError if the hosts contradict it
 */
export async function describeLabAgain(
  lab: Testbed,
  plan: DescribedTopology,
  provider: Provider,
  signal: AbortSignal,
): Promise<Testbed> {
  const { newHosts = [], ...before } = requireDescribedTopology(lab.descriptor.topology);
  const redescribe = async (topology: DescribedTopology): Promise<Testbed> =>
    (await provider.redescribe?.({ ...lab.descriptor, topology })) ?? lab;
  const isOwn = before.provision?.outcome?.hasLeftCluster === true;
  if (!isOwn && newHosts.length > 0)
    throw new UsageError(
      `the cluster that holdfast supplied to the base cannot gain ${formatNameList(newHosts.map(({ name }) => name))}`,
      { hint: 'test this commit without --base' },
    );
  const grown = { ...before, hosts: [...before.hosts, ...newHosts] };
  const context = {
    lab: await redescribe(grown),
    signal,
    // The files that the topology names are those of the working tree.
    topology: { ...grown, ...(plan.userFiles && { userFiles: plan.userFiles }) },
  };
  await closeHostsToCommands(context);
  const layout = isOwn ? await discoverLayout(context) : undefined;
  const read = describePlan(await readBack({ ...context, topology: layout?.topology ?? context.topology }));
  // A running cluster keeps its pod network, and holdfast may have supplied that.
  const { podNetwork, cluster } = before;
  const topology = {
    ...read,
    podNetwork,
    cluster: { ...read.cluster, ...(cluster.distribution && { distribution: cluster.distribution }) },
  };
  const described = { lab: await redescribe(topology), topology, signal };
  if (newHosts.length > 0) {
    await Promise.all([linkKubeconfigs(described), labelNodesWithRole(described, 'node')]);
    if (cluster.hasWorkload) await verifyWorkload(described);
    if (topology.guard === 'on') await startGuards(described);
  }
  return redescribe({ ...topology, cluster: await surveyCluster(described.lab) });
}

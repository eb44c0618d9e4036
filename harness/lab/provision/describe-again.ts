// Reads the design of a lab again, after the user's commands have changed it.
import { surveyCluster } from '../../cluster/survey/survey.ts';
import {
  type DescribedTopology,
  describePlan,
  requireDescribedTopology,
} from '../../domain/topology/topology.ts';
import type { Provider, Testbed } from '../../hosts/provider.ts';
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
  const before = requireDescribedTopology(lab.descriptor.topology);
  // The files that the topology names are those of the working tree.
  const context = {
    lab,
    signal,
    topology: { ...before, ...(plan.userFiles && { userFiles: plan.userFiles }) },
  };
  await closeHostsToCommands(context);
  const layout = before.provision?.outcome?.hasLeftCluster ? await discoverLayout(context) : undefined;
  const read = describePlan(await readBack({ ...context, topology: layout?.topology ?? context.topology }));
  const redescribe = async (topology: DescribedTopology): Promise<Testbed> =>
    (await provider.redescribe?.({ ...lab.descriptor, topology })) ?? lab;
  // A running cluster keeps its pod network, and holdfast may have supplied that.
  const { podNetwork, cluster } = before;
  const topology = {
    ...read,
    podNetwork,
    cluster: { ...read.cluster, ...(cluster.distribution && { distribution: cluster.distribution }) },
  };
  return redescribe({ ...topology, cluster: await surveyCluster(await redescribe(topology)) });
}

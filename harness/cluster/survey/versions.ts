// Asks the nodes and the members of etcd which versions they run, for the report.
import { hostsWithRole } from '../../domain/description.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { queryEtcdGateway } from '../../kube/etcd.ts';
import type { SurveyedNode } from './kubernetes.ts';

/** Returns each version once, such as "containerd 1.7.24" and "etcd 3.5.16". */
export async function readProgramVersions(
  testbed: Testbed,
  nodes: readonly SurveyedNode[],
): Promise<readonly string[]> {
  const members = hostsWithRole(testbed.descriptor.topology, 'etcd').map(async ({ name }) => {
    const { version } = await queryEtcdGateway<{ version: string }>(testbed, name, 'maintenance/status');
    return `etcd ${version ?? 'of an unknown version'}`;
  });
  const runtimes = nodes.flatMap(({ runtimeVersion }) => runtimeVersion?.replace('://', ' ') || []);
  return [...new Set([...runtimes, ...(await Promise.all(members))])];
}

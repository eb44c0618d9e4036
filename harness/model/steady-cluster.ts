// Builds the model's input for a cluster that was in steady state before its faults. The judge and the waits of a scenario both use it.
import { type Description, hostsWithRole } from '../domain/description.ts';
import {
  type ClusterState,
  type EtcdMember,
  isBroken,
  type SnapshotWithDesign,
  valueIfRead,
} from '../domain/snapshot.ts';

/**
 * Members in the description count as healthy, because the steady state has verified them. Only the snapshot shows votes and additional
 * members.
 * @param before the state before the first fault, if it was read
 */
export function steadyCluster(
  design: Description,
  before: Pick<ClusterState, 'etcd'> | undefined,
): SnapshotWithDesign {
  const hosts = hostsWithRole(design, 'etcd').map(({ name }) => name);
  const members = valueIfRead(before?.etcd) ?? [];
  const own = hosts.map((host) => {
    const here = members.filter((member) => member.host === host);
    return here.find(({ health }) => health === 'healthy') ?? here[0];
  });
  if (hosts.length === 0 || own.includes(undefined)) return { design };
  const etcd = members.map((member): EtcdMember => {
    const isWorking = own.includes(member) || !isBroken(member.health);
    return { ...member, unreached: [], health: isWorking ? 'healthy' : member.health };
  });
  return { design, etcd };
}

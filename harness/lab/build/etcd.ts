// Generates the etcd configuration of the design document (chapter 3.2): named members, and plain HTTP on the lab network.
import { type HostPlan, hostsWithRole } from '../../domain/description.ts';
import { etcdEndpoints } from '../../domain/etcd-shell.ts';
import { ETCD_PEER_PORT, ETCD_PORT } from '../../domain/ports.ts';
import type { DescribedTopology } from '../../domain/topology/topology.ts';

/** The URLs that every apiserver uses (--etcd-servers). */
export function etcdServers(topology: DescribedTopology): readonly string[] {
  return topology.etcdServers === 'local' ? [`http://127.0.0.1:${ETCD_PORT}`] : etcdEndpoints(topology);
}

/** Returns the content of Debian's /etc/default/etcd, with the variables that the design document sets in /etc/etcd/etcd.conf. */
export function etcdEnvironmentFile(topology: DescribedTopology, host: HostPlan): string {
  const members = hostsWithRole(topology, 'etcd')
    .map((member) => `${etcdMemberName(member)}=http://${member.address}:${ETCD_PEER_PORT}`)
    .join(',');
  const { electionTimeoutMs, heartbeatIntervalMs } = topology.etcd ?? {};
  return [
    `ETCD_NAME="${etcdMemberName(host)}"`,
    `ETCD_DATA_DIR="${host.etcdDataDir ?? ''}"`,
    `ETCD_LISTEN_PEER_URLS="http://${host.address}:${ETCD_PEER_PORT}"`,
    `ETCD_LISTEN_CLIENT_URLS="http://${host.address}:${ETCD_PORT},http://127.0.0.1:${ETCD_PORT}"`,
    `ETCD_INITIAL_ADVERTISE_PEER_URLS="http://${host.address}:${ETCD_PEER_PORT}"`,
    `ETCD_ADVERTISE_CLIENT_URLS="http://${host.address}:${ETCD_PORT}"`,
    `ETCD_INITIAL_CLUSTER_STATE="new"`,
    `ETCD_INITIAL_CLUSTER_TOKEN="huan-etcd-cluster"`,
    `ETCD_INITIAL_CLUSTER="${members}"`,
    ...(electionTimeoutMs === undefined ? [] : [`ETCD_ELECTION_TIMEOUT="${electionTimeoutMs}"`]),
    ...(heartbeatIntervalMs === undefined ? [] : [`ETCD_HEARTBEAT_INTERVAL="${heartbeatIntervalMs}"`]),
    '',
  ].join('\n');
}

export function etcdMemberName(host: HostPlan): string {
  if (host.etcdName === undefined) throw new Error(`${host.name} has no etcdName: it is not an etcd host`);
  return host.etcdName;
}

// Plans a lab in which each node reaches the API through a balancer on its own loopback interface.
import {
  type HostPlan,
  kubernetesNodeHosts,
  vipCandidateHosts,
  hostsWithRole,
} from '../../domain/description.ts';
import { hasLoopbackEndpoint, isLoopbackAddress } from '../../domain/endpoint.ts';
import { API_PORT } from '../../domain/ports.ts';
import type { Topology } from '../../domain/topology/topology.ts';
import { UsageError } from '../../util/errors.ts';
import { mergeDocumentsOfKind, userKubeadmDocuments } from './kubeadm-documents.ts';
import { userApiBalancerOn, userKeepalivedConfs, userKubeVipManifest } from './programs.ts';

/** Returns the user's controlPlaneEndpoint if it leads to the loopback. */
function loopbackOfKubeadm(
  topology: Topology,
): { readonly address: string; readonly port: number } | undefined {
  const { controlPlaneEndpoint } = mergeDocumentsOfKind(
    userKubeadmDocuments(topology),
    'ClusterConfiguration',
  );
  if (typeof controlPlaneEndpoint !== 'string') return undefined;
  const [name = '', port = topology.apiPort ?? API_PORT] = controlPlaneEndpoint.split(':');
  const address =
    name === 'localhost' ? '127.0.0.1' : (kubernetesNodeHosts(topology)[0]?.names?.[name] ?? name);
  return isLoopbackAddress(address) ? { address, port: Number(port) } : undefined;
}

/** Replaces the VIP by the loopback if kubeadm's endpoint is there, the balancers listen nowhere else, and no file moves a VIP. */
export function withLoopbackOfUserFiles(topology: Topology): Topology {
  const address = loopbackOfKubeadm(topology)?.address;
  if (address === undefined || topology.kubeVip) return topology;
  const balancers = topology.hosts.flatMap((host) => userApiBalancerOn(topology, host) ?? []);
  const hasVip =
    userKeepalivedConfs(topology).length > 0 ||
    vipCandidateHosts(topology).some((host) => userKubeVipManifest(topology, host));
  if (hasVip || balancers.length === 0 || !balancers.every(({ isLocal }) => isLocal)) return topology;
  return {
    ...topology,
    vip: { address, prefixLength: 32 },
  };
}

/**
 * Checks that something serves the endpoint on every node.
 * @throws UsageError if a node would have nothing on that port
 */
export function requireLoopbackOnEveryNode(topology: Topology): void {
  const { vip, balancer, haproxy, apiPort = API_PORT } = topology;
  const outcome = topology.provision?.outcome;
  // Until the user's commands have run, the balancer may still come. Without commands, the rules of the topology report its absence.
  if (!hasLoopbackEndpoint(topology) || haproxy || (topology.provision ? !outcome : !balancer)) return;
  if (!balancer)
    throw new UsageError(`your commands left no HAProxy or nginx for the API at ${vip.address}`, {
      hint: 'let them configure a balancer on each node, or set vip to the address that clients use',
    });
  const ofKubeadm = loopbackOfKubeadm(topology);
  const port = ofKubeadm?.port ?? balancer.port;
  // As in kubespray, a control-plane node may use its own apiserver, but kubeadm cannot join through that.
  const joins = ofKubeadm && !outcome?.hasLeftCluster && hostsWithRole(topology, 'master').length > 1;
  const mayUseOwn = port === apiPort && !joins;
  const isServed = (host: HostPlan): boolean =>
    (host.roles.includes('master') && mayUseOwn) ||
    (userApiBalancerOn(topology, host)?.ports.includes(port) ?? false);
  const missing = kubernetesNodeHosts(topology).filter((host) => !isServed(host));
  if (missing.length === 0) return;
  throw new UsageError(
    `expected a balancer at ${vip.address}:${port} on every node, found none for ${missing.map(({ name }) => name).join(', ')}`,
    {
      hint: 'give each node its configuration, with the port of controlPlaneEndpoint',
    },
  );
}

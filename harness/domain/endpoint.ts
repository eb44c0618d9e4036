// The designs of a lab in which no VIP moves: `vip` is the address of one host, or the loopback address of every node.
import {
  type ClusterDescription,
  type Description,
  type HostPlan,
  kubernetesNodeHosts,
  vipCandidateHosts,
} from './description.ts';

/** A topology has no `cluster` until it is described. */
type AddressedHosts = Pick<Description, 'vip' | 'hosts'> & {
  readonly cluster?: Pick<ClusterDescription, 'isLab'>;
};

export function isLoopbackAddress(address: string): boolean {
  return /^(127\.[\d.]+|localhost|\[?::1\]?)$/.test(address);
}

/**
 * Returns the host whose own address is the endpoint of a lab. The addresses of an attached cluster prove nothing, because a kubelet may
 * report the VIP as the address of its node.
 */
export function endpointHostOf({ vip, hosts, cluster }: AddressedHosts): HostPlan | undefined {
  return cluster?.isLab === false ? undefined : hosts.find(({ address }) => address === vip.address);
}

/** Whether each node of a lab reaches the API through a balancer on its own loopback interface. */
export function hasLoopbackEndpoint({ vip, cluster }: AddressedHosts): boolean {
  return cluster?.isLab !== false && isLoopbackAddress(vip.address);
}

/** Whether a lab needs keepalived or kube-vip. Ask after the user's files have been read, because they can select the loopback. */
export function hasMovingVip(topology: AddressedHosts): boolean {
  return !endpointHostOf(topology) && !hasLoopbackEndpoint(topology);
}

/**
 * Returns the machine to which the measured clients connect if no VIP moves. With balancers on the loopback, that is the observer, which
 * runs a copy of the nodes' balancer.
 */
export function fixedEndpointMachineOf(description: Description): string | undefined {
  return hasLoopbackEndpoint(description) ? description.observer.name : endpointHostOf(description)?.name;
}

/** Returns the hosts on which a balancer serves the endpoint, if the design has a balancer. */
export function endpointBalancerHosts(topology: AddressedHosts): readonly HostPlan[] {
  if (hasLoopbackEndpoint(topology)) return kubernetesNodeHosts(topology);
  const only = endpointHostOf(topology);
  return only ? [only] : vipCandidateHosts(topology);
}

/** Returns a sentence about how clients reach the API without a VIP, or undefined if the design has one. */
export function describeEndpointWithoutVip(topology: AddressedHosts): string | undefined {
  if (hasLoopbackEndpoint(topology))
    return `no VIP: each node reaches the API through its own balancer at ${topology.vip.address}; clients are measured through a copy of that balancer`;
  const host = endpointHostOf(topology);
  return (
    host &&
    `no VIP: ${host.address} is the own address of ${host.name}, which is a single point of failure for the API`
  );
}

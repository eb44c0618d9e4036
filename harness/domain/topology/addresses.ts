// Derives a lab's network and the observer's address from the hosts' addresses, if the topology sets neither.
import ipaddr from 'ipaddr.js';
import { hostsOfLab } from '../description.ts';
import { isLoopbackAddress } from '../endpoint.ts';
import type { Topology } from './topology.ts';

/** The prefix lengths to try, from the smallest network to the largest. */
const PREFIX_LENGTHS = [24, 23, 22, 21, 20, 19, 18, 17, 16];

/** Whether the network contains the address, or the first address of another network. */
export function networkContains(network: string, other: string): boolean {
  const [address = ''] = other.split('/');
  return ipaddr.IPv4.parse(address).match(ipaddr.IPv4.parseCIDR(network));
}

/** Returns the names of the hosts in the VIP's subnet. Returns no hosts if the VIP is not an IPv4 address. */
export function hostsInNetworkOfVip({ vip, hosts }: Pick<Topology, 'vip' | 'hosts'>): readonly string[] {
  if (!ipaddr.IPv4.isValid(vip.address)) return [];
  return hosts
    .filter(
      ({ address }) =>
        ipaddr.IPv4.isValid(address) && networkContains(`${vip.address}/${vip.prefixLength}`, address),
    )
    .map(({ name }) => name);
}

/** The last usable address of an IPv4 network, which no host of the reference design uses. */
export function gatewayOf(network: string): string {
  return addressBelowBroadcast(network, 1);
}

function addressBelowBroadcast(network: string, distance: number): string {
  const { octets } = ipaddr.IPv4.broadcastAddressFromCIDR(network);
  return octets.with(3, (octets[3] ?? 0) - distance).join('.');
}

/**
 * Gives the topology a network that contains all its hosts. The present network stays if it already does, or if even a /16 is too small.
 * @param others further addresses that a new network must contain
 */
export function withNetworkOfHosts(topology: Topology, others: readonly string[]): Topology {
  const hostAddresses = topology.hosts.map(({ address }) => address);
  if (hostAddresses.every((address) => networkContains(topology.network, address))) return topology;
  const addresses = [...hostAddresses, ...others.filter((address) => !isLoopbackAddress(address))];
  const network = PREFIX_LENGTHS.map(
    (length) =>
      `${ipaddr.IPv4.networkAddressFromCIDR(`${hostAddresses[0] ?? ''}/${length}`).toString()}/${length}`,
  ).find((one) => addresses.every((address) => networkContains(one, address) && address !== gatewayOf(one)));
  return { ...topology, network: network ?? topology.network };
}

/**
 * Keeps the observer's address if it is unused and in the network. Otherwise the observer gets the highest unused address below the
 * gateway.
 */
export function withUnusedObserverAddress(topology: Topology): Topology {
  const { network, observer, hosts, vip } = topology;
  const taken = [vip, ...hosts].map(({ address }) => address);
  const highest = taken.map((_, index) => addressBelowBroadcast(network, 2 + index));
  const address = [observer.address, ...highest, addressBelowBroadcast(network, 2 + taken.length)].find(
    (one) => ipaddr.IPv4.isValid(one) && networkContains(network, one) && !taken.includes(one),
  );
  return { ...topology, observer: { ...observer, address: address ?? observer.address } };
}

/** Returns the addresses of the control machine and of the gateway's own interface: the highest that are unused. */
export function sideMachineAddresses(topology: Topology): Readonly<Record<'control' | 'gateway', string>> {
  const { network, observer, vip } = topology;
  const taken = [vip, observer, ...hostsOfLab(topology)].map(({ address }) => address);
  const [gateway = '', control = ''] = Array.from({ length: taken.length + 2 }, (_, index) =>
    addressBelowBroadcast(network, 2 + index),
  ).filter((address) => !taken.includes(address));
  return { control, gateway };
}

// Gives each lab on a machine its own address range: instance n adds n to the second octet of every address.
import ipaddr from 'ipaddr.js';
import type { DescribedTopology } from '../../../domain/topology/topology.ts';
import { hasLoopbackEndpoint } from '../../../domain/endpoint.ts';
import { UsageError } from '../../../util/errors.ts';

/** A network that is already used on this machine. */
export interface TakenNetwork {
  readonly cidr: string;
  /** The user of the network, for messages. For example: "the Docker network holdfast-x of run x", or "a route of this machine (eth0)". */
  readonly holder: string;
}

/**
 * Adds the instance to the second octet of every address of the lab network. Pod and service networks are unchanged: they exist
 * only inside the hosts.
 * @param from the instance whose addresses the topology has
 * @throws UsageError when an octet would exceed 255
 */
export function shiftTopologyAddresses(
  topology: DescribedTopology,
  instance: number,
  from = 0,
): DescribedTopology {
  const shift = (address: string): string => shiftAddress(address, instance, from);
  const [networkAddress = '', prefixLength = ''] = topology.network.split('/');
  return {
    ...topology,
    network: `${shift(networkAddress)}/${prefixLength}`,
    vip: hasLoopbackEndpoint(topology)
      ? topology.vip
      : { ...topology.vip, address: shift(topology.vip.address) },
    hosts: topology.hosts.map((host) => ({ ...host, address: shift(host.address) })),
    observer: { ...topology.observer, address: shift(topology.observer.address) },
  };
}

function shiftAddress(address: string, instance: number, from: number): string {
  const octets = ipaddr.IPv4.parse(address).octets;
  const second = (octets[1] ?? 0) - from + instance;
  if (!Number.isInteger(instance) || instance < 0 || second > 255) {
    throw new UsageError(
      `instance ${instance} is out of range: the second octet of ${address} would become ${second}`,
      { hint: `valid instances: 0 to ${255 - (octets[1] ?? 0)}` },
    );
  }
  return octets.with(1, second).join('.');
}

export function networksOverlap(one: string, other: string): boolean {
  const [a, aLength] = ipaddr.IPv4.parseCIDR(one);
  const [b, bLength] = ipaddr.IPv4.parseCIDR(other);
  return a.match(b, Math.min(aLength, bLength));
}

/**
 * Returns the instance numbers to try, in order: `fixed` if it is set, and otherwise every instance whose network is free.
 * @throws UsageError if no candidate's network is free
 */
export function instancesToTry(
  topology: DescribedTopology,
  taken: readonly TakenNetwork[],
  fixed: number | undefined,
): readonly number[] {
  if (topology.userFiles && fixed)
    throw new UsageError(
      `--instance ${fixed} would shift the addresses that the files of this topology name`,
      {
        hint: 'leave out --instance',
      },
    );
  const [address] = ipaddr.IPv4.parseCIDR(topology.network);
  const count = topology.userFiles ? 1 : 256 - (address.octets[1] ?? 0);
  const candidates = fixed === undefined ? Array.from({ length: count }, (_, n) => n) : [fixed];
  const holderOf = (instance: number): TakenNetwork | undefined => {
    const { network } = shiftTopologyAddresses(topology, instance);
    return taken.find(({ cidr }) => networksOverlap(network, cidr));
  };
  const free = candidates.filter((instance) => holderOf(instance) === undefined);
  const [first = 0] = candidates;
  const holder = holderOf(first);
  if (free.length === 0 && holder && topology.userFiles)
    throw new UsageError(
      `the files of this topology need the network ${topology.network}, which overlaps ${holder.cidr}, used by ${holder.holder}`,
      { hint: 'remove that network; holdfast down removes those of labs' },
    );
  if (free.length === 0 && holder)
    throw networkInUseError(shiftTopologyAddresses(topology, first).network, fixed, holder);
  return free;
}

function networkInUseError(
  network: string,
  fixed: number | undefined,
  { cidr, holder }: TakenNetwork,
): UsageError {
  return fixed === undefined
    ? new UsageError(
        `no free address range for the lab network: ${network} overlaps ${cidr}, used by ${holder}`,
        { hint: 'set another network in the topology' },
      )
    : new UsageError(`instance ${fixed} needs ${network}, which overlaps ${cidr}, used by ${holder}`, {
        hint: 'leave out --instance to use the first free address range, or free this network',
      });
}

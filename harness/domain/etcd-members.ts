// Adds hosts with etcd members to a design, as in fixtures/topologies/three-etcd.yaml.
import ipaddr from 'ipaddr.js';
import { z } from 'zod';
import { UsageError } from '../util/errors.ts';
import { type Description, type HostPlan, hostsWithRole } from './description.ts';
import { usesOnlyLocalEtcdMember } from './facts.ts';

/** etcd recommends at most seven members, because each write waits for a majority (https://etcd.io/docs/v3.5/faq/). */
const MAX_ETCD_MEMBERS = 7;
const EXPECTED_MEMBER_COUNT_TEXT = `a whole number of up to ${MAX_ETCD_MEMBERS} members, such as 3`;

export const etcdMemberCountSchema = z
  .int(EXPECTED_MEMBER_COUNT_TEXT)
  .min(1, EXPECTED_MEMBER_COUNT_TEXT)
  .max(MAX_ETCD_MEMBERS, EXPECTED_MEMBER_COUNT_TEXT);

type TopologyAddresses = Pick<Description, 'name' | 'hosts' | 'observer' | 'vip'>;

/**
 * Adds etcd hosts until the topology has the given number of members.
 * @param placeholderAddress the address for new hosts that exist only in a prediction. By default, each new host gets a free address.
 * @throws UsageError if the topology already has more members, because the user has to choose which members to remove
 */
export function withEtcdMembers<T extends TopologyAddresses>(
  topology: T,
  members: number,
  placeholderAddress?: string,
): T {
  const present = hostsWithRole(topology, 'etcd').length;
  if (members < present) {
    throw new UsageError(
      `etcd.members: found ${members}, expected more than the ${present} of ${topology.name}`,
      {
        hint: 'to remove members, write a topology with fewer of them (docs/topology.md)',
      },
    );
  }
  return Array.from({ length: members - present }).reduce<T>(
    (one) => withEtcdHost(one, placeholderAddress),
    topology,
  );
}

/**
 * Adds imaginary etcd members to an existing cluster, for a prediction. An apiserver that uses all present members also gets the new
 * members, unless it uses only its local member.
 */
export function withPredictedEtcdMembers(current: Description, members: number): Description {
  const [present, extended] = [
    hostsWithRole(current, 'etcd'),
    withEtcdMembers(current, members, current.observer.address),
  ];
  const all = hostsWithRole(extended, 'etcd').map(({ name }) => name);
  const servers = Object.entries(current.cluster.etcd.servers).map(([master, used]) => {
    const usesAll = used.length === present.length && !usesOnlyLocalEtcdMember(current, master);
    return [master, usesAll ? all : used] as const;
  });
  const etcd = { ...current.cluster.etcd, servers: Object.fromEntries(servers) };
  return { ...extended, cluster: { ...current.cluster, etcd } };
}

function withEtcdHost<T extends TopologyAddresses>(topology: T, placeholderAddress: string | undefined): T {
  const { hosts } = topology;
  const etcdName = unusedEtcdName(hosts);
  const address = placeholderAddress ?? nextUnusedAddress(topology);
  const host: HostPlan = {
    name: `${placeholderAddress === undefined ? address.replaceAll('.', '-') : etcdName}.etcd`,
    address,
    roles: ['etcd'],
    etcdName,
    etcdDataDir: `/var/lib/etcd/${etcdName}`,
  };
  return { ...topology, hosts: [...hosts, host] };
}

function unusedEtcdName(hosts: TopologyAddresses['hosts']): string {
  const taken = hosts.map(({ etcdName }) => etcdName);
  const names = [...hosts, undefined].map((_, index) => `etcd${String(index + 1).padStart(2, '0')}`);
  return names.find((name) => !taken.includes(name)) ?? '';
}

/** Returns the first unused address after the address of the last host. */
function nextUnusedAddress({ hosts, observer, vip }: TopologyAddresses): string {
  const taken = [...hosts, observer, vip].map(({ address }) => address);
  const bytes = ipaddr.IPv4.parse(hosts.at(-1)?.address ?? observer.address).toByteArray();
  const last = bytes.reduce((number, byte) => 256 * number + byte, 0);
  const next = taken.map((_, index) => ipv4FromNumber(last + 1 + index));
  return next.find((address) => !taken.includes(address)) ?? '';
}

function ipv4FromNumber(number: number): string {
  return [24, 16, 8, 0].map((shift) => (number >>> shift) & 255).join('.');
}

// Adds hosts with etcd members to a design, as in fixtures/topologies/three-etcd.yaml.
import ipaddr from 'ipaddr.js';
import { z } from 'zod';
import { UsageError } from '../util/errors.ts';
import { type Description, type HostPlan, hostsWithRole } from './description.ts';
import { asksOwnMemberOnly } from './facts.ts';

/** etcd recommends at most seven members, because each write waits for a majority (https://etcd.io/docs/v3.5/faq/). */
const MEMBERS_MAX = 7;
const EXPECTED = `a whole number of up to ${MEMBERS_MAX} members, such as 3`;

export const etcdMembers = z.int(EXPECTED).min(1, EXPECTED).max(MEMBERS_MAX, EXPECTED);

type Hosts = Pick<Description, 'name' | 'hosts' | 'observer' | 'vip'>;

/**
 * Adds etcd hosts until the topology has the given number of members.
 * @param placeholderAddress the address for new hosts that exist only in a prediction. By default, each new host gets a free address.
 * @throws UsageError if the topology already has more members, because the user has to choose which members to remove
 */
export function withEtcdMembers<T extends Hosts>(topology: T, members: number, standIn?: string): T {
  const present = hostsWithRole(topology, 'etcd').length;
  if (members < present) {
    throw new UsageError(
      `etcd.members: found ${members}, expected more than the ${present} of ${topology.name}`,
      {
        hint: 'to remove members, write a topology with fewer of them (docs/topology.md)',
      },
    );
  }
  return Array.from({ length: members - present }).reduce<T>((one) => withEtcdHost(one, standIn), topology);
}

/**
 * Adds imaginary etcd members to an existing cluster, for a prediction. An apiserver that uses all present members also gets the new
 * members, unless it uses only its local member.
 */
export function withPredictedMembers(now: Description, members: number): Description {
  const [present, then] = [hostsWithRole(now, 'etcd'), withEtcdMembers(now, members, now.observer.address)];
  const all = hostsWithRole(then, 'etcd').map(({ name }) => name);
  const servers = Object.entries(now.cluster.etcd.servers).map(([master, used]) => {
    const usesAll = used.length === present.length && !asksOwnMemberOnly(now, master);
    return [master, usesAll ? all : used] as const;
  });
  const etcd = { ...now.cluster.etcd, servers: Object.fromEntries(servers) };
  return { ...then, cluster: { ...now.cluster, etcd } };
}

function withEtcdHost<T extends Hosts>(topology: T, standIn: string | undefined): T {
  const { hosts } = topology;
  const etcdName = freeName(hosts);
  const address = standIn ?? freeAddress(topology);
  const host: HostPlan = {
    name: `${standIn === undefined ? address.replaceAll('.', '-') : etcdName}.etcd`,
    address,
    roles: ['etcd'],
    etcdName,
    etcdDataDir: `/var/lib/etcd/${etcdName}`,
  };
  return { ...topology, hosts: [...hosts, host] };
}

function freeName(hosts: Hosts['hosts']): string {
  const taken = hosts.map(({ etcdName }) => etcdName);
  const names = [...hosts, undefined].map((_, index) => `etcd${String(index + 1).padStart(2, '0')}`);
  return names.find((name) => !taken.includes(name)) ?? '';
}

/** Returns the first unused address after the address of the last host. */
function freeAddress({ hosts, observer, vip }: Hosts): string {
  const taken = [...hosts, observer, vip].map(({ address }) => address);
  const bytes = ipaddr.IPv4.parse(hosts.at(-1)?.address ?? observer.address).toByteArray();
  const last = bytes.reduce((number, byte) => 256 * number + byte, 0);
  const next = taken.map((_, index) => addressAt(last + 1 + index));
  return next.find((address) => !taken.includes(address)) ?? '';
}

function addressAt(number: number): string {
  return [24, 16, 8, 0].map((shift) => (number >>> shift) & 255).join('.');
}

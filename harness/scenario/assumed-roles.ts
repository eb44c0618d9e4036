// Assigns roles from the topology alone, for a preview without a running cluster. The preferred node holds the VIP, and the first eligible
// host is each leader.
import { type Description, hostsWithRole } from '../domain/description.ts';
import { preferredVipHolder } from '../domain/facts.ts';
import type { RoleLookup } from './targets.ts';

export function assumedRolesFromTopology(topology: Description): RoleLookup {
  const first = (role: 'master' | 'etcd'): Promise<string | undefined> =>
    Promise.resolve(hostsWithRole(topology, role)[0]?.name);
  return {
    topology,
    vipHolders: () => Promise.resolve([preferredVipHolder(topology).name]),
    etcdLeader: () => first('etcd'),
    leaseHolder: () => first('master'),
  };
}

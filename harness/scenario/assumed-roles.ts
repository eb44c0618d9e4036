// Assigns roles from the topology alone, for a preview without a running cluster. The preferred node holds the VIP, and the first eligible
// host is each leader. Pods with different labels run on different workers.
import { type Description, hostsWithRole } from '../domain/description.ts';
import { preferredVipHolder } from '../domain/facts.ts';
import type { RoleLookup } from './targets.ts';

export function assumedRolesFromTopology(topology: Description): RoleLookup {
  const first = (role: 'master' | 'etcd'): Promise<string | undefined> =>
    Promise.resolve(hostsWithRole(topology, role)[0]?.name);
  const podTargets = new Set<string>();
  return {
    topology,
    vipHolders: () => Promise.resolve([preferredVipHolder(topology).name]),
    etcdLeader: () => first('etcd'),
    leaseHolder: () => first('master'),
    nodesOfPods: (...target) => {
      const hosts = hostsForPods(topology);
      const index = [...podTargets.add(target.join())].indexOf(target.join()) % hosts.length;
      return Promise.resolve(hosts.slice(index, index + 1));
    },
  };
}

export function hostsForPods(topology: Description): readonly string[] {
  const workers = hostsWithRole(topology, 'node');
  return (workers.length > 0 ? workers : hostsWithRole(topology, 'master')).map(({ name }) => name);
}

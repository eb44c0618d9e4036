// Resolves the hosts in fault parameters, which can be given by name, by position (master1, node2, etcd01) or by role.
import { unknownNameError } from '../../util/suggest.ts';
import { type Description, type HostRole, hostsWithRole } from '../description.ts';
import { hostAliases } from './host-names.ts';

export const ROLE_BY_GROUP_NAME: ReadonlyMap<string, HostRole> = new Map([
  ['masters', 'master'],
  ['nodes', 'node'],
  ['etcd', 'etcd'],
  ['balancers', 'balancer'],
]);
const ALL_HOSTS_KEYWORD = 'all';

/**
 * @param text comma-separated names, roles or "all" (which excludes the observer)
 * @returns host names without duplicates
 * @throws UsageError for an unknown name
 */
export function resolveHostList(topology: Description, text: string): readonly string[] {
  const aliases = hostAliases(topology);
  const hosts = text.split(',').flatMap((part) => {
    const name = part.trim();
    if (name === ALL_HOSTS_KEYWORD) return topology.hosts.map((host) => host.name);
    const role = ROLE_BY_GROUP_NAME.get(name);
    if (role !== undefined) return hostsWithRole(topology, role).map((host) => host.name);
    const host = aliases.get(name);
    if (host === undefined)
      throw unknownNameError('host', name, [
        ...aliases.keys(),
        ...ROLE_BY_GROUP_NAME.keys(),
        ALL_HOSTS_KEYWORD,
      ]);
    return [host];
  });
  return [...new Set(hosts)];
}

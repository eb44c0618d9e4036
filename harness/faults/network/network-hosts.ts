// Resolves the hosts named in fault parameters: by name, by place (master1, node2, etcd01) or by role.
import { type Description, type HostRole, hostsWithRole } from '../../model/description.ts';
import { hostAliases } from '../../model/topology/host-names.ts';
import { UsageError } from '../../util/errors.ts';
import { unknownName } from '../../util/suggest.ts';
import type { FaultPlan } from '../fault.ts';

const ROLES: Readonly<Record<string, HostRole>> = { masters: 'master', nodes: 'node', etcd: 'etcd' };
const ALL = 'all';

/**
 * @param text comma-separated names, roles or "all" (which excludes the observer)
 * @returns host names without duplicates
 * @throws UsageError for an unknown name
 */
export function hostsMeant(topology: Description, text: string): readonly string[] {
  const aliases = hostAliases(topology);
  const hosts = text.split(',').flatMap((part) => {
    const name = part.trim();
    if (name === ALL) return topology.hosts.map((host) => host.name);
    const role = ROLES[name];
    if (role !== undefined) return hostsWithRole(topology, role).map((host) => host.name);
    const host = aliases.get(name);
    if (host === undefined) throw unknownName('host', name, [...aliases.keys(), ...Object.keys(ROLES), ALL]);
    return [host];
  });
  return [...new Set(hosts)];
}

/** All hosts and the observer, because an isolated host is cut off from the observer too. */
export function machinesOf({ hosts, observer }: Description): readonly string[] {
  return [...hosts, observer].map(({ name }) => name);
}

export function addressOf({ hosts, observer }: Description, name: string): string {
  const machine = [...hosts, observer].find((one) => one.name === name);
  if (!machine) throw new UsageError(`unknown host ${name}: it is not in the topology`);
  return machine.address;
}

/**
 * The targets of a fault that the hosts inject themselves.
 * @throws UsageError for the observer, where nothing would undo the fault if holdfast ended
 */
export function ownTargets({ targets, topology }: FaultPlan): readonly string[] {
  if (targets.includes(topology.observer.name)) {
    throw new UsageError('the observer cannot be the target of a network fault', {
      hint: 'Target the hosts that it should lose, for example with isolate-host',
    });
  }
  return targets;
}

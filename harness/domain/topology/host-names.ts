// The names users can give a host: its own name, its position (master1, node2), its etcd member or its address.
import { UsageError } from '../../util/errors.ts';
import { nearestName } from '../../util/suggest.ts';
import { type Description, hostsWithRole } from '../description.ts';

/** Maps each alias to its host's name. A host's own name takes precedence over another host's alias. */
export function hostAliases(topology: Description): ReadonlyMap<string, string> {
  const aliases = new Map<string, string>();
  const add = (alias: string | undefined, name: string): void => {
    if (alias !== undefined && !aliases.has(alias)) aliases.set(alias, name);
  };
  const machines = [...topology.hosts, topology.observer];
  for (const { name } of machines) add(name, name);
  for (const role of ['master', 'node'] as const) {
    for (const [index, host] of hostsWithRole(topology, role).entries())
      add(`${role}${index + 1}`, host.name);
  }
  for (const host of hostsWithRole(topology, 'etcd')) add(host.etcdName, host.name);
  add('observer', topology.observer.name);
  for (const { name, address } of machines) add(address, name);
  return aliases;
}

/** @throws UsageError if the name is unknown. The error lists the valid names. */
export function resolveHostName(topology: Description, typed: string): string {
  const aliases = hostAliases(topology);
  const name = aliases.get(typed);
  if (name !== undefined) return name;
  const meant = nearestName(typed, [...aliases.keys()]);
  const known = machinesWithAliases(aliases).join(', ');
  throw new UsageError(`unknown host ${typed}`, {
    hint: `${meant === undefined ? '' : `did you mean ${meant}? `}hosts: ${known}`,
  });
}

/** Returns a text for each machine, such as "10-10-102-91.master (master1)". */
function machinesWithAliases(aliases: ReadonlyMap<string, string>): string[] {
  return [...new Set(aliases.values())].map((name) => {
    const others = [...aliases]
      .filter(([alias, host]) => host === name && alias !== name && !/^[\d.]+$/.test(alias))
      .map(([alias]) => alias);
    return others.length === 0 ? name : `${name} (${others.join(', ')})`;
  });
}

// A topology with commands may leave out the roles and the VIP. Until the hosts show them, the plan has placeholders.
import type { HostPlan } from '../../domain/description.ts';
import { gatewayOf } from '../../domain/topology/addresses.ts';
import type { ProvisionPlan } from '../../domain/topology/provision.ts';
import type { Topology } from '../../domain/topology/topology.ts';
import { isMapping } from '../yaml-documents.ts';

type Open = ProvisionPlan['open'];

/** With every role, a host rules out no scenario and no limit. */
const PLACEHOLDER_ROLES = ['master', 'etcd', 'node'];

/** @param file the keys of a topology, before they are validated */
export function withPlaceholderRoles(file: unknown): { readonly design: unknown; readonly open: Open } {
  if (!isMapping(file) || !('provision' in file || 'os' in file) || !Array.isArray(file['hosts']))
    return { design: file, open: undefined };
  const written: readonly unknown[] = file['hosts'];
  const lacking = written.filter(isMapping).filter((host) => !('roles' in host));
  const hosts = written.map((host) => (isMapping(host) ? { roles: PLACEHOLDER_ROLES, ...host } : host));
  const open = { vip: !('vip' in file), rolesOf: lacking.map(({ name }) => String(name).toLowerCase()) };
  return { design: { ...file, hosts }, open: open.vip || lacking.length > 0 ? open : undefined };
}

/** No machine of a lab has this address. */
export function withPlaceholderVip(topology: Topology, open: Open): Topology {
  return open?.vip
    ? { ...topology, vip: { address: gatewayOf(topology.network), prefixLength: 32 } }
    : topology;
}

/** Returns the hosts with only the roles that are known, so that no command selects its hosts by a placeholder. */
export function withoutPlaceholderRoles({
  hosts,
  provision,
}: {
  readonly hosts: readonly HostPlan[];
  readonly provision?: { readonly open?: Open; readonly outcome?: unknown } | undefined;
}): { readonly hosts: readonly HostPlan[] } {
  const open = provision?.outcome ? [] : (provision?.open?.rolesOf ?? []);
  return { hosts: hosts.map((host) => (open.includes(host.name) ? { ...host, roles: [] } : host)) };
}

// Derives the hosts of a lab, and their roles, from an inventory or a Vagrantfile.
import { isIPv4 } from 'node:net';
import { FILL_IN } from '../../config/open-values.ts';
import type { AnsibleInventory, InventoryHost } from '../../config/repository/inventory.ts';
import type { VagrantMachine } from '../../config/repository/vagrantfile.ts';
import type { HostRole } from '../../domain/description.ts';

export interface ProposedHost {
  readonly name: string;
  readonly address: string;
  /** Empty if no name reveals a role. */
  readonly roles: readonly HostRole[];
  /** A name in DNS by which Ansible reaches the host. */
  readonly dnsName?: string | undefined;
  readonly comments: readonly string[];
}

/** The first pattern that matches decides, so that etcd_nodes and control_nodes are no workers. */
const ROLE_PATTERNS: readonly (readonly [HostRole, RegExp])[] = [
  ['balancer', /\b(e?lbs?|haproxy|keepalived)\b|balancer/],
  ['master', /master|control ?plane|\b(control|controllers?|ctrl|cps?)\b/],
  ['etcd', /etcd/],
  ['node', /worker|minion|\b(agents?|compute)\b|^(kube |k8s |kubernetes )?nodes?$/],
];
const VIP_NAME_PATTERN = /^(\w+ )?(vip|(floating|virtual) ?ip)$/;
const DNS_NAME_PATTERN = /^(?=.{1,63}$)[a-z\d]([-a-z\d.]*[a-z\d])?$/i;

function wordsOf(name: string): string {
  return name
    .toLowerCase()
    .replaceAll('k8s', 'kube ')
    .replaceAll(/[^a-z]+/g, ' ')
    .trim();
}

function roleByName(name: string): HostRole | undefined {
  const words = wordsOf(name);
  if (/\b(not|non|ingress|ansible)\b/.test(words.replace('non primary', ''))) return undefined;
  return ROLE_PATTERNS.find(([, pattern]) => pattern.test(words))?.[0];
}

/** Some inventories list the VIP as a host of a group of its own. */
export function isVipEntry({ groups }: InventoryHost): boolean {
  return groups.length > 0 && groups.every(({ name }) => VIP_NAME_PATTERN.test(wordsOf(name)));
}

function rolesInInventory({ name, groups }: InventoryHost): readonly HostRole[] {
  // A group such as nodes, whose children are masters and workers, says nothing about the role of one host.
  const telling = groups.filter((group) =>
    group.children.every((child) => [undefined, roleByName(group.name)].includes(roleByName(child))),
  );
  const roles = telling.flatMap((group) => roleByName(group.name) ?? []);
  return roles.length > 0 ? roles : [roleByName(name.split('.')[0] ?? '') ?? []].flat();
}

export function isLabAddress(value: unknown): value is string {
  return typeof value === 'string' && isIPv4(value) && !/^(127|0)\./.test(value);
}

/**
 * @param machines those of a Vagrantfile, which often has the addresses that its inventory lacks
 * @param resolve replaces the references to variables in a value of this host
 */
export function hostsOfInventory(
  { hosts }: AnsibleInventory,
  machines: readonly VagrantMachine[] = [],
  resolve: (text: string, host: InventoryHost) => string = (text) => text,
): readonly ProposedHost[] {
  const real = hosts.filter(
    (host) =>
      !isVipEntry(host) &&
      !(/^(localhost|127\.0\.0\.1)$/.test(host.name) && rolesInInventory(host).length === 0),
  );
  return withDesignRoles(
    real.map((host, index) => {
      const { name, variables } = host;
      const given = variables['ansible_host'] ?? variables['ansible_ssh_host'];
      const target = typeof given === 'string' ? resolve(given, host) : name;
      const machine = machines.find((one) => one.name === name || one.hostname === name);
      const address = [target, machine?.addresses[0], variables['ip']].find(isLabAddress);
      const roles = rolesInInventory(host);
      const isNamed = DNS_NAME_PATTERN.test(name) && !isIPv4(name);
      // Vagrant gives a machine only the first label of its name.
      const nodeName = machine ? (name.split('.')[0] ?? name) : name;
      const isLocal = /^(localhost$|127\.)/.test(target) || variables['ansible_connection'] === 'local';
      return {
        name: isNamed ? nodeName : `${roles[0] ?? 'host'}-${index + 1}`,
        address: address ?? FILL_IN,
        roles,
        dnsName:
          DNS_NAME_PATTERN.test(target) && !isIPv4(target) && !isLocal && target !== nodeName
            ? target
            : undefined,
        comments: [
          ...(isNamed ? [] : [`the inventory calls it ${name}, so holdfast chose the name`]),
          ...(isLocal
            ? [`Ansible would take the control machine for it; give it its address in a second inventory`]
            : []),
          ...(address === undefined && !isLocal ? ['the inventory has no address for it'] : []),
        ],
      };
    }),
  );
}

export function hostsOfVagrantfile(machines: readonly VagrantMachine[]): readonly ProposedHost[] {
  return withDesignRoles(
    machines.map((machine) => {
      const {
        name,
        hostname = name,
        addresses: [address, ...more],
      } = machine;
      // On Debian and Ubuntu, Vagrant sets only the first label as the host name.
      const [short = ''] = typeof hostname === 'string' ? hostname.split('.') : [];
      const roles = [name, short, ...ansibleGroupsOf(machine)].flatMap(
        (one) => (typeof one === 'string' && roleByName(one)) || [],
      );
      return {
        name: DNS_NAME_PATTERN.test(short) ? short : FILL_IN,
        address: isLabAddress(address) ? address : FILL_IN,
        roles: roles.some((role) => role !== 'node') ? roles.filter((role) => role !== 'node') : roles,
        comments: [
          ...(DNS_NAME_PATTERN.test(short) ? [] : ['its name is unknown, or is no DNS name']),
          ...(isLabAddress(address) ? [] : ['the Vagrantfile has no fixed address for it']),
          ...(more.length > 0 ? ['a lab has one network, so this is the first of its addresses'] : []),
        ],
      };
    }),
  );
}

function ansibleGroupsOf({ name, provisioners }: VagrantMachine): readonly unknown[] {
  return provisioners.flatMap(({ options }) => {
    const groups = options.get('groups');
    return groups instanceof Map
      ? [...groups].flatMap(([group, names]) => (Array.isArray(names) && names.includes(name) ? [group] : []))
      : [];
  });
}

/** The role balancer means a separate host, and without hosts of its own, etcd runs on the control-plane nodes. */
function withDesignRoles(hosts: readonly ProposedHost[]): readonly ProposedHost[] {
  const isStacked = hosts.every(({ roles }) => !roles.includes('etcd'));
  return hosts.map((host) => {
    const isMaster = host.roles.includes('master');
    const roles = (['master', 'node', 'etcd', 'balancer'] as const).filter((role) =>
      isMaster && role !== 'node'
        ? role === 'master' || (role === 'etcd' && (isStacked || host.roles.includes(role)))
        : host.roles.includes(role),
    );
    const unknown =
      roles.length === 0 ? ['master, node, etcd or balancer? If it is none of them, remove it'] : [];
    return { ...host, roles, comments: [...host.comments, ...unknown] };
  });
}

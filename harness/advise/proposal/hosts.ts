// Derives the hosts of a lab from what Ansible or Vagrant has listed.
import { isIPv4 } from 'node:net';
import { FILL_IN } from '../../config/open-values.ts';
import { networkContains } from '../../domain/topology/addresses.ts';
import type { Inventory } from './inventory.ts';
import { type Part, partOfHost } from './parts.ts';
import type { VagrantMachine } from './vagrantfile.ts';

export interface ProposedHost {
  readonly name: string;
  readonly address: string;
  readonly parts: readonly Part[];
  /** Further names by which the installer reaches the host. */
  readonly aliases: readonly string[];
  readonly comments: readonly string[];
}

const NO_ADDRESS = 'the inventory has no address for it';
const DNS_NAME_PATTERN = /^(?=.{1,63}$)[a-z\d]([-a-z\d.]*[a-z\d])?$/i;
const isName = (text: string): boolean =>
  DNS_NAME_PATTERN.test(text) && !isIPv4(text) && text !== 'localhost';

export function isLabAddress(value: unknown): value is string {
  return typeof value === 'string' && isIPv4(value) && !/^(127|0)\./.test(value);
}

export interface InventoryHosts {
  readonly hosts: readonly ProposedHost[];
  /** The hosts that are no part of a cluster, by their names in the inventory. */
  readonly leftOut: readonly string[];
  /** Some inventories list the VIP as a host. */
  readonly vips: readonly string[];
}

/** @param machines those of a Vagrantfile, which often has the addresses that its inventory lacks */
export function hostsOfInventory(
  inventory: Inventory,
  machines: readonly VagrantMachine[] = [],
): InventoryHosts {
  const all = inventory.hosts.map((host, index) => {
    const { name, variables, groups } = host;
    const parts = partOfHost(host);
    const given = variables['ansible_host'] ?? variables['ansible_ssh_host'];
    // SSH takes a user before the host.
    const target = (typeof given === 'string' ? given : name).replace(/^[\w.-]+@/, '');
    const machine = machines.find(
      (one) => one.name === name || one.hostname === name || one.addresses.includes(target),
    );
    const address = [target, machine?.addresses[0], variables['ip']].find(isLabAddress);
    const isLocal = /^(localhost$|127\.)/.test(target) || variables['ansible_connection'] === 'local';
    // Vagrant gives a machine only the first label of its name.
    const own = (machine?.hostname ?? (machine && name))?.split('.')[0] ?? name;
    return {
      listedAs: name,
      name: isName(own) ? own : `${parts[0] ?? 'host'}-${index + 1}`,
      address: isLocal ? FILL_IN : (address ?? FILL_IN),
      parts: isLocal && parts.length === 0 ? (['control machine'] as const) : parts,
      aliases: [target, name].filter((one) => isName(one) && one !== own && (one === target || isName(own))),
      comments: [
        ...(groups.length > 0 ? [groups.slice(0, 4).join(', ')] : []),
        ...(isName(own) ? [] : [`the inventory calls it ${name}, so holdfast chose the name`]),
        ...(isLocal
          ? ['Ansible would take the control machine for it; give it an address in the inventory too']
          : []),
        ...(address === undefined && !isLocal
          ? [isName(target) ? NO_ADDRESS : 'its address in the inventory is no IPv4 address']
          : []),
      ],
    };
  });
  const isOnly =
    (part: Part) =>
    (host: ProposedHost): boolean =>
      host.parts.length === 1 && host.parts[0] === part;
  const members = all.filter(
    (host) => !(['other', 'vip', 'control machine'] as const).some((part) => isOnly(part)(host)),
  );
  return {
    hosts: inOneNetwork(withoutAliases(members)),
    leftOut: all
      .filter(
        (host) =>
          (isOnly('other')(host) || isOnly('vip')(host)) &&
          !members.some(({ address }) => isLabAddress(address) && address === host.address),
      )
      .map(({ listedAs }) => listedAs),
    vips: all
      .filter(isOnly('vip'))
      .map(({ address }) => address)
      .filter(isLabAddress),
  };
}

/** An inventory may list one machine under several names. */
function withoutAliases(hosts: readonly ProposedHost[]): readonly ProposedHost[] {
  const isNode = ({ parts }: ProposedHost): boolean => parts.includes('master') || parts.includes('node');
  return hosts.flatMap((host) => {
    const same = hosts.filter(
      (one) => one === host || (isLabAddress(one.address) && one.address === host.address),
    );
    if (host !== (same.find(isNode) ?? same[0])) return [];
    const others = same.filter((one) => one !== host).map(({ name }) => name);
    return {
      ...host,
      parts: [...new Set(same.flatMap(({ parts }) => parts))],
      aliases: [...same.flatMap(({ aliases }) => aliases), ...others],
      comments: [...host.comments, ...(others.length > 0 ? [`also listed as ${others.join(', ')}`] : [])],
    };
  });
}

function inOneNetwork(hosts: readonly ProposedHost[]): readonly ProposedHost[] {
  const first = hosts.map(({ address }) => address).find(isLabAddress);
  return hosts.map((host, index) => {
    const { address, comments } = host;
    if (!isLabAddress(address)) return host;
    const problem = !networkContains(`${first}/16`, address)
      ? `${address} is too far from ${first} for the one network of a lab; give it a near address, here and for the installer`
      : hosts.findIndex((one) => one.address === address) < index &&
        `another host has its address ${address}`;
    return problem ? { ...host, address: FILL_IN, comments: [...comments, problem] } : host;
  });
}

/** Matches an address that may be a host's. Those of networks, of Services and of public name servers are none. */
const HOST_ADDRESS_PATTERN =
  /(?<![\d.])(?!127\.|0\.|10\.96\.|169\.254\.|(\d+)\.\1\.)\d+(?:\.\d+){2}\.(?!0\b)\d+(?![\d./])/g;

/**
 * An installer that knows its hosts only by name works with any addresses, so holdfast chooses them beside the VIP.
 * @param text the installer with its variables
 */
export function withFreeAddresses(
  hosts: readonly ProposedHost[],
  text: string,
  vip = '10.10.102.10',
): readonly ProposedHost[] {
  const isFree =
    hosts.every(({ comments }) => comments.includes(NO_ADDRESS)) &&
    (text.match(HOST_ADDRESS_PATTERN) ?? []).every((one) => one === vip);
  const addresses = Array.from({ length: hosts.length + 1 }, (_, index) =>
    vip.replace(/\d+$/, String(11 + index)),
  ).filter((one) => one !== vip);
  const chosen = 'the installer has only its name, so holdfast chose the address';
  return isFree
    ? hosts.map((host, index) => ({
        ...host,
        address: addresses[index] ?? FILL_IN,
        comments: host.comments.map((one) => (one === NO_ADDRESS ? chosen : one)),
      }))
    : hosts;
}

export function hostsOfVagrantfile(machines: readonly VagrantMachine[]): readonly ProposedHost[] {
  return inOneNetwork(
    machines.map(({ name, hostname, addresses: [address, ...more] }) => {
      // On Debian and Ubuntu, Vagrant sets only the first label as the host name.
      const [short = ''] = (hostname ?? name).split('.');
      return {
        name: isName(short) ? short : FILL_IN,
        address: isLabAddress(address) ? address : FILL_IN,
        parts: partOfHost({ name: short, groups: [name] }),
        aliases: hostname && hostname !== short && isName(hostname) ? [hostname] : [],
        comments: [
          ...(isName(short) ? [] : ['its name in the Vagrantfile is no DNS name']),
          ...(isLabAddress(address) ? [] : ['the Vagrantfile has no fixed IPv4 address for it']),
          ...(more.length > 0 ? ['a lab has one network, so this is the first of its addresses'] : []),
        ],
      };
    }),
  );
}

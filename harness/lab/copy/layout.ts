// Chooses the hosts, the network and the VIP of a cluster's copy.
import { isIP } from 'node:net';
import type { V1Node } from '@kubernetes/client-node';
import ipaddr from 'ipaddr.js';
import type { Description, HostPlan } from '../../domain/description.ts';
import { endpointPort } from '../../domain/facts.ts';
import { gatewayOf, networkContains } from '../../domain/topology/addresses.ts';
import { ZONE_LABEL } from '../../domain/zones.ts';
import { UsageError } from '../../util/errors.ts';
import { formatNameList, pluralize } from '../../util/text.ts';
import type { CopyNotes } from './notes.ts';

export interface CopiedHost extends Pick<HostPlan, 'name' | 'address' | 'roles' | 'zone'> {
  /** The host's name in the attached cluster. It is absent if holdfast has no access to the host. */
  readonly original?: string;
}

export interface CopyLayout {
  readonly hosts: readonly CopiedHost[];
  readonly network: string;
  /** The address differs from the original only if that is far outside the hosts' network. */
  readonly vip: { readonly address: string; readonly original: string };
  /** The value of controlPlaneEndpoint. */
  readonly endpoint: string;
  readonly endpointName: string | undefined;
}

export interface LayoutSource {
  readonly topology: Description;
  readonly nodes: readonly V1Node[];
  readonly controlPlaneEndpoint: string | undefined;
  /** The addresses of the members of an external etcd. */
  readonly etcdAddresses: readonly string[];
}

const MAX_WORKERS = 2;
/** A smaller network has no room for the observer, the gateway and a balancer. */
const LONGEST_PREFIX = 27;
const SHORTEST_PREFIX = 8;

/** @throws UsageError if a lab cannot have this cluster's layout */
export function layoutOfCopy(source: LayoutSource, notes: CopyNotes): CopyLayout {
  const { topology } = source;
  const chosen = [...chooseHosts(source, notes), ...unattachedEtcdHosts(source, notes)];
  const original = topology.vip.address;
  const addresses = chosen.map(({ address }) => address);
  const notIpv4 = [...addresses, original].find((address) => isIP(address) !== 4);
  if (notIpv4 !== undefined)
    throw new UsageError(
      `cannot copy ${topology.name}: found the address ${notIpv4}, but a lab has only IPv4`,
    );
  const holder = chosen.find(({ address }) => address === original);
  if (holder && holder.roles.join() !== 'balancer') {
    throw new UsageError(
      `cannot copy ${topology.name}: its clients use ${holder.name}, but a lab needs a VIP`,
      {
        hint: 'if the cluster has a VIP or a load balancer, set endpoint in the inventory, and attach it again',
      },
    );
  }
  const isExternal = hasExternalBalancer(topology);
  const isNear = !isExternal || networkContains(`${addresses[0] ?? ''}/16`, original);
  const network = networkAround(topology, isNear ? [...addresses, original] : addresses, notes);
  const [first = '', second = ''] = freeAddresses(network, [...addresses, original]);
  const vip = { address: isNear ? original : second, original };
  if (!isNear)
    notes.changed(`the API has the address ${vip.address}, because ${original} is in another network`);
  // A single balancer whose own address is the endpoint gives that address to the VIP.
  const hosts = chosen.map((host) => (host === holder ? { ...host, address: first } : host));
  if (holder) notes.changed(`${holder.name} has the address ${first}, and holds ${original} as the VIP`);
  else if (isExternal && !hosts.some(({ roles }) => roles.includes('balancer'))) {
    const what = topology.cluster.vip.bgp ? 'the routes of BGP' : 'the load balancer';
    notes.leftOut(
      `${what} at ${original}; the host load-balancer replaces it, with holdfast's HAProxy and health checks`,
    );
    hosts.push({ name: 'load-balancer', address: first, roles: ['balancer'] });
  }
  return { hosts, network, vip, ...endpointOfCopy(source, hosts, vip.address, notes) };
}

export function hasExternalBalancer({ cluster }: Description): boolean {
  return cluster.vip.by === 'other';
}

function chooseHosts({ topology, nodes }: LayoutSource, notes: CopyNotes): readonly CopiedHost[] {
  const unattached = nodes.filter(
    ({ metadata }) => !topology.hosts.some(({ name }) => name === metadata?.name),
  );
  const missing = unattached.filter(({ metadata }) =>
    Object.keys(metadata?.labels ?? {}).some(isControlPlaneKey),
  );
  if (missing.length > 0) {
    const names = formatNameList(missing.map(({ metadata }) => metadata?.name ?? ''));
    throw new UsageError(
      `cannot copy ${topology.name}: its inventory lacks the control-plane node ${names}`,
      {
        hint: 'add every control-plane node to the inventory, and attach the cluster again',
      },
    );
  }
  const all: readonly CopiedHost[] = [
    // A worker with its own way to the API comes first, because it behaves differently in a failure.
    ...topology.hosts
      .toSorted(
        (one, other) => Number(other.kubeletAccess !== undefined) - Number(one.kubeletAccess !== undefined),
      )
      .map((host) =>
        copyOfHost(
          host,
          nodes.find(({ metadata }) => metadata?.name === host.name),
        ),
      ),
    ...unattached.flatMap(copyOfUnattachedWorker),
  ];
  const workers = all.filter(({ roles }) => roles.join() === 'node');
  const kept = all.filter(
    ({ roles }) => roles.includes('node') && roles.join() !== 'node' && !roles.includes('master'),
  );
  while (kept.length < MAX_WORKERS && workers.length > 0) {
    const inNewZone = workers.findIndex(({ zone }) => kept.every((one) => one.zone !== zone));
    kept.push(...workers.splice(Math.max(0, inNewZone), 1));
  }
  if (workers.length > 0)
    notes.leftOut(
      `${pluralize(workers.length, 'worker')}: ${formatNameList(workers.map(({ name }) => name))}`,
    );
  for (const { name } of kept.filter(({ original }) => original === undefined))
    notes.leftOut(`the files of ${name}, which is not in the inventory`);
  const position = ({ original }: CopiedHost): number =>
    original === undefined
      ? topology.hosts.length
      : topology.hosts.findIndex(({ name }) => name === original);
  return all.filter((host) => !workers.includes(host)).sort((one, other) => position(one) - position(other));
}

function copyOfUnattachedWorker(node: V1Node): readonly CopiedHost[] {
  const found = node.status?.addresses?.find(
    ({ type, address }) => type === 'InternalIP' && isIP(address) === 4,
  );
  return found
    ? [{ name: node.metadata?.name ?? '', address: found.address, roles: ['node'], ...zoneOf(node) }]
    : [];
}

function isControlPlaneKey(key: string): boolean {
  return /^node-role\.kubernetes\.io\/(?:control-plane|master)$/.test(key);
}

function zoneOf(node: V1Node | undefined): Pick<CopiedHost, 'zone'> {
  const zone = node?.metadata?.labels?.[ZONE_LABEL];
  return zone ? { zone } : {};
}

function copyOfHost({ name, address, roles }: HostPlan, node: V1Node | undefined): CopiedHost {
  const takesPods =
    roles.includes('master') &&
    !roles.includes('node') &&
    node &&
    !node.spec?.taints?.some(({ key }) => isControlPlaneKey(key));
  return {
    // A host that is no node has the name of its ssh_config, which need not be a DNS name.
    name: name.toLowerCase().replaceAll(/[^a-z\d.-]/g, '-'),
    address,
    roles: takesPods ? [...roles, 'node'] : roles,
    ...zoneOf(node),
    original: name,
  };
}

function unattachedEtcdHosts(
  { topology, etcdAddresses }: LayoutSource,
  notes: CopyNotes,
): readonly CopiedHost[] {
  if (topology.hosts.some(({ roles }) => roles.includes('etcd'))) return [];
  if (etcdAddresses.length > 0)
    notes.leftOut('the names and settings of the etcd hosts, which are not in the inventory');
  return etcdAddresses.map((address, index) => ({ name: `etcd-${index + 1}`, address, roles: ['etcd'] }));
}

/** Returns the cluster's network, or else the smallest network that has all addresses and leaves its last address to the gateway. */
function networkAround(
  { name, network: given = '' }: Description,
  addresses: readonly string[],
  notes: CopyNotes,
): string {
  const own = Number(given.split('/')[1]) || 24;
  for (let length = Math.min(own, LONGEST_PREFIX); length >= SHORTEST_PREFIX; length -= 1) {
    const start = ipaddr.IPv4.networkAddressFromCIDR(`${addresses[0] ?? ''}/${length}`).toString();
    const network = `${start}/${length}`;
    const reserved = [start, gatewayOf(network), ipaddr.IPv4.broadcastAddressFromCIDR(network).toString()];
    if (!addresses.every((one) => networkContains(network, one) && !reserved.includes(one))) continue;
    if (network !== given)
      notes.changed(`all hosts share the network ${network}, without a router between them`);
    return network;
  }
  throw new UsageError(`cannot copy ${name}: no network of a lab can hold ${formatNameList(addresses)}`, {
    hint: 'write a topology with other addresses, and give it your files: see docs/your-files.md',
  });
}

/** Returns unused addresses from the start of the network, because the gateway and the observer take theirs from its end. */
function freeAddresses(network: string, taken: readonly string[]): readonly string[] {
  const { octets } = ipaddr.IPv4.networkAddressFromCIDR(network);
  const candidates = Array.from({ length: taken.length + 2 }, (_, index) =>
    octets.with(3, (octets[3] ?? 0) + 2 + index).join('.'),
  );
  return candidates.filter((address) => !taken.includes(address));
}

function endpointOfCopy(
  { topology, controlPlaneEndpoint = '' }: LayoutSource,
  hosts: readonly CopiedHost[],
  vip: string,
  notes: CopyNotes,
): Pick<CopyLayout, 'endpoint' | 'endpointName'> {
  const [name = ''] = controlPlaneEndpoint.split(':');
  const ofHosts = ['localhost', '127.0.0.1', ...hosts.flatMap((host) => [host.name, host.address])];
  if (name === vip || ofHosts.includes(name))
    return { endpoint: controlPlaneEndpoint, endpointName: undefined };
  if (/^[a-z]/i.test(name)) return { endpoint: controlPlaneEndpoint, endpointName: name };
  const endpoint = `${vip}:${endpointPort(topology)}`;
  notes.changed(`controlPlaneEndpoint is ${endpoint} instead of ${controlPlaneEndpoint || 'unset'}`);
  return { endpoint, endpointName: undefined };
}

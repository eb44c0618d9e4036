// The nodes of a cluster as hosts that holdfast reaches with a key of its own.
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type Inventory, inventoryFrom } from '../../cluster/survey/inventory.ts';
import { ACCESS_PORT } from '../../hosts/pod-access/host-access.ts';
import { listNodes } from '../../kube/calls.ts';
import type { KubeClient } from '../../kube/client.ts';
import type { ApiAccess } from '../../kube/login/access.ts';
import type { SshSettings } from '../../domain/description.ts';
import { EnvironmentError, UsageError } from '../../util/errors.ts';
import { unknownName } from '../../util/suggest.ts';

/** The file of holdfast's private key. */
export const KEY = 'id_ed25519';
export const POD_OBSERVER = 'holdfast-pod';

interface Node {
  readonly name: string;
  readonly addresses: readonly string[];
  readonly isTalos: boolean;
}

/** @throws EnvironmentError */
export async function readyNodes({ server }: ApiAccess, client: KubeClient): Promise<readonly Node[]> {
  const nodes = await listNodes(client, 'kubernetes.io/os=linux').catch((cause: unknown) => {
    throw new EnvironmentError(`context ${server.context}: cannot read the nodes from ${server.url}`, {
      cause,
      hint: 'check with: kubectl get nodes',
    });
  });
  const ready = nodes.filter(({ status }) =>
    status?.conditions?.some((one) => one.type === 'Ready' && one.status === 'True'),
  );
  if (ready.length === 0) throw new EnvironmentError(`context ${server.context}: no Linux node is Ready`);
  return ready.map(({ metadata, status }) => ({
    name: metadata?.name ?? '',
    isTalos: (status?.nodeInfo?.osImage ?? '').startsWith('Talos'),
    addresses: (status?.addresses ?? [])
      .filter(({ type }) => type === 'InternalIP')
      .map(({ address }) => address),
  }));
}

type InventoryHost = Inventory['hosts'][number];

export function nodeOf(
  { name, address }: Pick<InventoryHost, 'name' | 'address'>,
  nodes: readonly Node[],
): Node | undefined {
  return (
    nodes.find((node) => node.name === name) ??
    nodes.find(({ addresses }) => address !== undefined && addresses.includes(address))
  );
}

interface Places {
  readonly inventory: Inventory | undefined;
  /** Its name. */
  readonly cluster: string;
  readonly nodes: readonly Node[];
  /** Where holdfast runs, for the key and the host keys. */
  readonly folder: string;
}

/**
 * Of an inventory, keeps the way to the hosts, such as a jump host, but not the login.
 * @throws UsageError if one of its hosts is no node
 */
export function throughPods({ inventory, cluster, nodes, folder }: Places): Inventory {
  if (!inventory) return inventoryFrom({ hosts: nodes.map((node) => hostOf(node, folder)) }, cluster, folder);
  const others = inventory.hosts.filter((host) => !nodeOf(host, nodes)).map(({ name }) => name);
  if (others.length > 0) {
    throw new UsageError(`no Linux node is Ready that has the name or address of ${others.join(', ')}`, {
      hint: `remove them from the hosts of the inventory; ready nodes: ${nodes.map(({ name }) => name).join(', ')}`,
    });
  }
  const hosts = inventory.hosts.map((host) => {
    const node = nodeOf(host, nodes) ?? { name: '', addresses: [], isTalos: false };
    const { address, ssh } = hostOf(node, folder);
    return { address, ...host, ssh: { ...host.ssh, ...ssh } };
  });
  return { ...inventory, name: cluster, hosts };
}

/**
 * The same hosts for holdfast on one of them, which it protects. It needs no jump host there, and is its own observer.
 * @throws UsageError if that node is not among them
 */
export function fromNodeItself(
  inventory: Inventory,
  name: string,
  { nodes, folder }: Pick<Places, 'nodes' | 'folder'>,
): Inventory {
  const pairs = inventory.hosts.flatMap((host) =>
    [nodeOf(host, nodes) ?? []].flat().map((node) => ({ host, node })),
  );
  const own = pairs.find(({ node }) => node.name === name);
  if (!own)
    throw unknownName(
      'node',
      name,
      pairs.map(({ node }) => node.name),
    );
  return {
    ...inventory,
    hosts: pairs.map(({ host, node }) => ({ ...host, ...hostOf(node, folder), name: host.name })),
    observer: { name: POD_OBSERVER, address: '127.0.0.1', local: true },
    protect: [...new Set([...(inventory.protect ?? []), own.host.name])],
  };
}

function hostOf({ name, addresses }: Node, folder: string): InventoryHost & { readonly address: string } {
  const ssh: SshSettings = {
    port: ACCESS_PORT,
    user: 'root',
    sudo: false,
    identityFile: join(folder, KEY),
    knownHosts: knownHostsOf(folder, name),
    fromPod: true,
  };
  return { name, address: addresses.find((one) => !one.includes(':')) ?? addresses[0] ?? name, ssh };
}

/** Each host has its own file, so its key is valid for every name and address of the host. */
export function knownHostsOf(folder: string, node: string): string {
  return join(folder, `${node}.known_hosts`);
}

/** Made once for each cluster. ssh2 can make keys too, but one in 300 is invalid. */
export async function publicKeyIn(folder: string): Promise<string> {
  const file = join(folder, KEY);
  if (!existsSync(file)) {
    await mkdir(folder, { recursive: true, mode: 0o700 });
    await promisify(execFile)('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-C', 'holdfast', '-f', file]);
  }
  return (await readFile(`${file}.pub`, 'utf8')).trim();
}

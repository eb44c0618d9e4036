// Converts the nodes of a cluster to inventory hosts, which holdfast reaches over SSH with its own key.
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type Inventory, inventoryFromFileData } from '../../cluster/survey/inventory.ts';
import { ACCESS_PORT } from '../../hosts/pod-access/host-access.ts';
import { listNodes } from '../../kube/calls.ts';
import type { KubeClient } from '../../kube/client.ts';
import type { KubeconfigConnection } from '../../kube/login/access.ts';
import type { SshSettings } from '../../domain/description.ts';
import { EnvironmentError, UsageError } from '../../util/errors.ts';
import { unknownNameError } from '../../util/suggest.ts';

export const PRIVATE_KEY_FILE = 'id_ed25519';
export const POD_OBSERVER_NAME = 'holdfast-pod';

interface ReadyLinuxNode {
  readonly name: string;
  readonly addresses: readonly string[];
  readonly isTalos: boolean;
}

/**
 * Returns the Linux nodes that are Ready.
 * @throws EnvironmentError if the nodes cannot be listed, or if none is Ready
 */
export async function listReadyLinuxNodes(
  { server }: KubeconfigConnection,
  client: KubeClient,
): Promise<readonly ReadyLinuxNode[]> {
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

export function findNodeOfHost(
  { name, address }: Pick<InventoryHost, 'name' | 'address'>,
  nodes: readonly ReadyLinuxNode[],
): ReadyLinuxNode | undefined {
  return (
    nodes.find((node) => node.name === name) ??
    nodes.find(({ addresses }) => address !== undefined && addresses.includes(address))
  );
}

interface PodInventoryInput {
  readonly inventory: Inventory | undefined;
  /** The name of the cluster. */
  readonly cluster: string;
  readonly nodes: readonly ReadyLinuxNode[];
  /** The folder that contains the private key and the host keys, on the machine where holdfast runs. */
  readonly folder: string;
}

/**
 * Returns an inventory that logs in with holdfast's key. From the user's inventory, it keeps the route to each host, such as a jump host,
 * but replaces the login.
 * @throws UsageError if a host of the inventory is not a Ready node
 */
export function inventoryForPodAccess({ inventory, cluster, nodes, folder }: PodInventoryInput): Inventory {
  if (!inventory)
    return inventoryFromFileData(
      { hosts: nodes.map((node) => inventoryHostForNode(node, folder)) },
      cluster,
      folder,
    );
  const others = inventory.hosts.filter((host) => !findNodeOfHost(host, nodes)).map(({ name }) => name);
  if (others.length > 0) {
    throw new UsageError(`no Linux node is Ready that has the name or address of ${others.join(', ')}`, {
      hint: `remove them from the hosts of the inventory; ready nodes: ${nodes.map(({ name }) => name).join(', ')}`,
    });
  }
  const hosts = inventory.hosts.map((host) => {
    const node = findNodeOfHost(host, nodes) ?? { name: '', addresses: [], isTalos: false };
    const { address, ssh } = inventoryHostForNode(node, folder);
    return { address, ...host, ssh: { ...host.ssh, ...ssh } };
  });
  return { ...inventory, name: cluster, hosts };
}

/**
 * Adapts the inventory for a holdfast that runs on one of the nodes. That node is protected from faults, needs no jump host, and serves as
 * the observer.
 * @throws UsageError if the node is not in the inventory
 */
export function inventoryFromInsideNode(
  inventory: Inventory,
  name: string,
  { nodes, folder }: Pick<PodInventoryInput, 'nodes' | 'folder'>,
): Inventory {
  const pairs = inventory.hosts.flatMap((host) =>
    [findNodeOfHost(host, nodes) ?? []].flat().map((node) => ({ host, node })),
  );
  const own = pairs.find(({ node }) => node.name === name);
  if (!own)
    throw unknownNameError(
      'node',
      name,
      pairs.map(({ node }) => node.name),
    );
  return {
    ...inventory,
    hosts: pairs.map(({ host, node }) => ({
      ...host,
      ...inventoryHostForNode(node, folder),
      name: host.name,
    })),
    observer: { name: POD_OBSERVER_NAME, address: '127.0.0.1', local: true },
    protect: [...new Set([...(inventory.protect ?? []), own.host.name])],
  };
}

function inventoryHostForNode(
  { name, addresses }: ReadyLinuxNode,
  folder: string,
): InventoryHost & { readonly address: string } {
  const ssh: SshSettings = {
    port: ACCESS_PORT,
    user: 'root',
    sudo: false,
    identityFile: join(folder, PRIVATE_KEY_FILE),
    knownHosts: knownHostsPath(folder, name),
    fromPod: true,
  };
  return { name, address: addresses.find((one) => !one.includes(':')) ?? addresses[0] ?? name, ssh };
}

/** Each node has its own known_hosts file, so that its key can be valid for every name and address of the node. */
export function knownHostsPath(folder: string, node: string): string {
  return join(folder, `${node}.known_hosts`);
}

/**
 * Returns holdfast's public key for a cluster, and creates the key pair if needed. It uses ssh-keygen, because one in 300 keys that the
 * package ssh2 generates is invalid.
 */
export async function ensureSshPublicKey(folder: string): Promise<string> {
  const file = join(folder, PRIVATE_KEY_FILE);
  if (!existsSync(file)) {
    await mkdir(folder, { recursive: true, mode: 0o700 });
    await promisify(execFile)('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-C', 'holdfast', '-f', file]);
  }
  return (await readFile(`${file}.pub`, 'utf8')).trim();
}

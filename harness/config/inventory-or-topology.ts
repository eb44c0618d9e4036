// Lets one YAML file serve as both inventory and topology. `attach` reads the keys that say how to reach the hosts, `predict` and `lint`
// read the design, and each ignores the other keys.
import { isIPv4 } from 'node:net';
import { topologySchema } from '../domain/topology/schema.ts';
import { UsageError } from '../util/errors.ts';
import { isMapping, withoutKeys } from './yaml-documents.ts';

const KEYS_SHARED_WITH_INVENTORY = ['name', 'ssh', 'hosts', 'observer', 'protect', 'upgrade', 'endpoint'];
export const DESIGN_ONLY_KEYS = Object.keys(topologySchema.shape).filter(
  (key) => !KEYS_SHARED_WITH_INVENTORY.includes(key),
);
const DESIGN_ONLY_HOST_KEYS = ['roles', 'priority', 'zone', 'etcdName', 'etcdDataDir'];

/**
 * Removes the design keys, which `attach` does not need because it discovers the design on the hosts.
 * @throws UsageError if the file has a design but no hosts
 */
export function extractInventoryKeys(file: unknown, fileName: string): unknown {
  if (!isMapping(file)) return file;
  const { hosts, observer, upgrade } = file;
  if (hosts === undefined && DESIGN_ONLY_KEYS.some((key) => key in file))
    throw new UsageError(
      `${fileName} lacks hosts: add the name and address of each host of your cluster (docs/attach.md)`,
    );
  const isForLabs =
    isMapping(upgrade) && Object.keys(upgrade).join() === 'to' && DESIGN_ONLY_KEYS.some((key) => key in file);
  const plain = {
    ...file,
    ...(Array.isArray(hosts) && { hosts: hosts.map((host) => withoutKeys(host, DESIGN_ONLY_HOST_KEYS)) }),
    ...(isMapping(observer) && observer['local'] === true && { observer: 'local' }),
  };
  return withoutKeys(plain, [...DESIGN_ONLY_KEYS, ...(isForLabs ? ['upgrade'] : [])]);
}

/**
 * Removes the keys that only `attach` uses.
 * @throws UsageError if the file is only an inventory and describes no design
 */
export function extractTopologyKeys(file: unknown, fileName: string, name: string): unknown {
  if (!isMapping(file)) return file;
  const { hosts, observer, upgrade } = file;
  const listed = Array.isArray(hosts) ? hosts.filter(isMapping) : [];
  // The hosts of a lab with commands show the design once the commands have run.
  const hasCommands = 'provision' in file || 'os' in file;
  if (
    !hasCommands &&
    listed.length > 0 &&
    listed.every((host) =>
      Object.keys(host).every((key) => ['name', 'address', 'ssh', 'power'].includes(key)),
    )
  ) {
    const hasAddresses = listed.every(({ address }) => typeof address === 'string' && isIPv4(address));
    const lacking = `${'vip' in file ? '' : 'the vip and '}the roles${hasAddresses ? '' : ' and IPv4 addresses'} of its hosts`;
    const cluster = typeof file['name'] === 'string' ? file['name'] : name;
    throw new UsageError(
      `${fileName} lacks ${lacking}: add them (docs/topology.md), or run holdfast attach ${fileName} and use --cluster ${cluster}`,
    );
  }
  const plain = {
    ...file,
    ...(observer === 'local' && { observer: { local: true } }),
    ...(upgrade !== undefined && { upgrade: withoutKeys(upgrade, ['kubeadm', 'kubelet', 'flags']) }),
  };
  return withoutKeys(plain, hasCommands ? [] : ['endpoint']);
}

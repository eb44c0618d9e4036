// Reads the inventory of an existing cluster: a short YAML file, or an ssh_config.
import { isIPv4 } from 'node:net';
import { basename, dirname, resolve } from 'node:path';
import { z } from 'zod';
import { LocatedYaml } from '../../config/located-yaml.ts';
import { extractInventoryKeys } from '../../config/inventory-or-topology.ts';
import { resolveSshPaths } from '../../config/read-topology.ts';
import { readUserFile } from '../../config/user-file.ts';
import { listSshConfigHosts } from '../../hosts/ssh/openssh.ts';
import type { ObserverPlan, PowerCommands, SshSettings, UpgradePlan } from '../../domain/description.ts';
import { checkProtectedHosts, type TopologyProblem } from '../../domain/topology/rules.ts';
import {
  clusterNameSchema,
  inventoryNameSchema,
  powerCommandsSchema,
  sshSchema,
  upgradeSchema,
} from '../../domain/topology/schema.ts';
import { UsageError } from '../../util/errors.ts';

export interface Inventory {
  /** The name that `--yes-break` expects. */
  readonly name: string;
  readonly hosts: readonly {
    readonly name: string;
    /** By default, the address comes from the ssh_config. */
    readonly address?: string;
    readonly ssh: SshSettings;
    readonly power?: PowerCommands;
  }[];
  readonly observer: Omit<ObserverPlan, 'address'> & { readonly address?: string };
  readonly protect?: readonly string[];
  /** The "host" or "host:port" that clients use for the API. The default is the server in the administrator's kubeconfig. */
  readonly endpoint?: string;
  readonly upgrade?: UpgradePlan;
}

const EXPECTED_ADDRESS_MESSAGE = 'an IPv4 address or a DNS name, such as 10.0.0.11';
const hostAddressSchema = z
  .string(EXPECTED_ADDRESS_MESSAGE)
  .refine((value) => isIPv4(value) || /^(?![\d.]+$)[a-z\d][\w.-]*$/i.test(value), EXPECTED_ADDRESS_MESSAGE);

const inventoryHostSchema = z.strictObject(
  {
    name: inventoryNameSchema,
    address: hostAddressSchema.exactOptional(),
    ssh: sshSchema.exactOptional(),
    power: powerCommandsSchema.exactOptional(),
  },
  { error: 'a host, such as { name: cp-a, address: 10.0.0.11 }' },
);

const inventoryObserverSchema = z.strictObject(
  { name: inventoryNameSchema, address: hostAddressSchema.exactOptional(), ssh: sshSchema.exactOptional() },
  { error: 'a host, such as { name: jump, address: 10.0.0.5 }, or local' },
);

export const inventorySchema = z.strictObject(
  {
    name: clusterNameSchema.exactOptional(),
    ssh: sshSchema.exactOptional(),
    hosts: z.array(inventoryHostSchema, { error: 'a list of hosts' }).min(1, { error: 'at least one host' }),
    observer: z
      .union([z.literal('local'), inventoryObserverSchema], {
        error: 'local, or a host, such as { name: jump, address: 10.0.0.5 }',
      })
      .exactOptional(),
    protect: z.array(inventoryNameSchema, { error: 'a list of host names' }).exactOptional(),
    endpoint: z
      .string()
      .regex(/^([A-Za-z0-9][\w.-]*|\[[\da-f:]+\])(:\d{1,5})?$/i, {
        error: 'a name or address with an optional port, such as 10.0.0.10:6443',
      })
      .exactOptional(),
    upgrade: upgradeSchema.exactOptional(),
  },
  { error: 'a mapping with the key hosts' },
);

/** The default observer is this machine. */
const LOCAL_OBSERVER: Inventory['observer'] = { name: 'this-machine', address: '127.0.0.1', local: true };

/**
 * @param path a YAML or JSON inventory, or an ssh_config whose hosts are all used
 * @throws UsageError that lists every problem with its file:line:column
 */
export function loadInventory(path: string): Inventory {
  const text = readUserFile(path, 'inventory');
  const isYaml = /\.(ya?ml|json)$/i.test(path) || /^[ \t]*(\{|hosts:)/m.test(text);
  return isYaml ? parseInventory(text, path) : inventoryOfSshConfig(path);
}

export function parseInventory(text: string, fileName: string): Inventory {
  const file = new LocatedYaml(text, fileName, {
    what: 'inventory',
    hint: 'see docs/attach.md for an example; an ssh_config works too',
  });
  const data = file.parse(inventorySchema, extractInventoryKeys(file.value, fileName));
  const problems = inventoryProblems(data);
  if (problems.length > 0) throw file.unusable(problems);
  return inventoryFromFileData(
    data,
    basename(fileName).replace(/\.(ya?ml|json)$/i, ''),
    dirname(resolve(fileName)),
  );
}

type InventoryFile = z.infer<typeof inventorySchema>;

export function inventoryProblems(data: InventoryFile): readonly TopologyProblem[] {
  const problems: TopologyProblem[] = [];
  const names = data.hosts.map(({ name }) => name);
  for (const [index, name] of names.entries()) {
    if (names.indexOf(name) === index) continue;
    problems.push({
      path: ['hosts', index, 'name'],
      text: `found ${name} twice; host names must be unique`,
    });
  }
  checkProtectedHosts(data.protect, data.hosts, (path, text) => problems.push({ path, text }));
  return problems;
}

/** @param folder the folder of the inventory file, against which relative paths are resolved */
export function inventoryFromFileData(data: InventoryFile, name: string, folder: string): Inventory {
  const { ssh: common, observer: observedFrom = 'local', ...rest } = data;
  const sshOf = (own: SshSettings | undefined): SshSettings => resolveSshPaths({ ...common, ...own }, folder);
  return {
    name,
    ...rest,
    hosts: data.hosts.map((one) => moveDnsNameToSsh({ ...one, ssh: sshOf(one.ssh) })),
    // The observer needs no root, so the common sudo setting does not apply to it.
    observer:
      observedFrom === 'local'
        ? LOCAL_OBSERVER
        : moveDnsNameToSsh({ ...observedFrom, ssh: sshOf({ sudo: false, ...observedFrom.ssh }) }),
  };
}

/** Moves a DNS name from `address` to the SSH settings. Faults need an IP address, which the survey finds later. */
function moveDnsNameToSsh(host: Inventory['hosts'][number]): Inventory['hosts'][number] {
  const { address: name, ...rest } = host;
  return name === undefined || isIPv4(name) ? host : { ...rest, ssh: { host: name, ...host.ssh } };
}

function inventoryOfSshConfig(path: string): Inventory {
  const names = listSshConfigHosts(resolve(path));
  if (names.length === 0) {
    throw new UsageError(`no hosts found in ${path}`, {
      hint: 'add lines such as "Host cp-a", or use a .yaml inventory (docs/attach.md)',
    });
  }
  return {
    name: basename(path).replaceAll(/[^a-z0-9.-]/g, '-'),
    hosts: names.map((name) => ({ name, ssh: { config: resolve(path) } })),
    observer: LOCAL_OBSERVER,
  };
}

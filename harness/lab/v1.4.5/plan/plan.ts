// Expands the steps of the design document into the actions for each host of a topology.
import { clusterMembers, type HostPlan, hostsWithRole } from '../../../domain/description.ts';
import { preferredHolder } from '../../../domain/facts.ts';
import type { Plan } from '../../../domain/topology/topology.ts';
import { etcdServers } from '../../build/etcd.ts';
import { INTERFACE, type Manifests, seedFile } from './files.ts';
import { BUNDLE_FILES } from './names.ts';
import {
  type Action,
  CHOICES,
  type Choices,
  type CommandAction,
  type HostSet,
  type Row,
  type SeedEdit,
} from './row.ts';
import { ROWS } from './rows.ts';

export type PlannedAction =
  | PlannedCommand
  | { readonly kind: 'write'; readonly path: string; readonly content: string }
  | { readonly kind: 'edit'; readonly path: string; readonly edit: SeedEdit }
  /** This action copies files of the bundle to a folder on the host, keeping their paths in the bundle. */
  | { readonly kind: 'bring'; readonly files: string; readonly to: string; readonly optional: boolean }
  | { readonly kind: 'hand-over'; readonly from: string; readonly path: string };

/** A command in which all placeholders are replaced except the join token, which is known only after kubeadm init. */
export type PlannedCommand = Omit<CommandAction, 'forEach'>;

export interface PlannedRow {
  readonly row: Row;
  readonly hosts: readonly { readonly name: string; readonly actions: readonly PlannedAction[] }[];
}

export interface SeedPlan {
  /** The installation steps in order. Each step is finished on all its hosts before the next step starts. */
  readonly rows: readonly PlannedRow[];
  /** These steps are performed only if one of the design document's known errors occurs. */
  readonly repairs: readonly PlannedRow[];
}

export interface PlanOptions {
  readonly topology: Plan;
  readonly choices?: Partial<Choices>;
  readonly manifests: Manifests;
  /** Maps each host name to its network interface. The default is eth0, as in the design document. */
  readonly devices?: ReadonlyMap<string, string>;
}

const TOKEN = '{{token}}';

export function planSeed(options: PlanOptions): SeedPlan {
  const choices = chosen(options.topology, options.choices);
  const planned = ROWS.filter(({ when = {} }) =>
    Object.entries(when).every(([choice, value]) => choices[choice as keyof Choices] === value),
  ).map((row) => planRow(row, options));
  return {
    rows: planned.filter(({ row }) => row.fate !== 'repair' && row.actions.length > 0),
    repairs: planned.filter(({ row }) => row.fate === 'repair'),
  };
}

/** Completes the user's choices with the design document's recommendations. The topology can select the variant of kube-dns. */
function chosen({ dns = 'none' }: Plan, requested: Partial<Choices> = {}): Choices {
  const defaults = Object.entries(CHOICES).map(([choice, [first]]) => [choice, first]);
  return { ...(Object.fromEntries(defaults) as Choices), ...(dns !== 'none' && { dns }), ...requested };
}

/**
 * Returns the repairs for the known errors that appear in `output`.
 * @param during the id of the step that printed the output
 */
export function repairsFor({ repairs }: SeedPlan, during: string, output: string): readonly PlannedRow[] {
  return repairs.filter(({ row: { error } }) => error?.during === during && error.message.test(output));
}

/** @returns the token from the `kubeadm join` line that kubeadm init prints */
export function tokenIn(output: string): string | undefined {
  return /^kubeadm join --token=([0-9a-f]{6}\.[0-9a-f]{16}) /m.exec(output)?.[1];
}

export function withToken(text: string, token: string): string {
  return text.replaceAll(TOKEN, token);
}

function planRow(row: Row, options: PlanOptions): PlannedRow {
  const hosts = HOST_SETS[row.on](options.topology).map((host) => ({
    name: host.name,
    actions: row.actions.flatMap((action) => planAction(action, host, options)),
  }));
  return { row, hosts };
}

function planAction(action: Action, host: HostPlan, options: PlanOptions): readonly PlannedAction[] {
  const { topology, manifests } = options;
  switch (action.kind) {
    case 'command':
      return planCommand(action, host, options);
    case 'write': {
      const content = seedFile(action.file, { topology, host, manifests, device: deviceOf(host, options) });
      return [{ kind: 'write', path: action.path, content }];
    }
    case 'edit':
      return [action];
    case 'bring': {
      const file: { readonly pattern: string; readonly optional?: true } = BUNDLE_FILES[action.from];
      return [{ kind: 'bring', files: file.pattern, to: action.to, optional: file.optional === true }];
    }
    case 'hand-over':
      return [{ kind: 'hand-over', from: preferredHolder(topology).name, path: action.path }];
  }
}

function planCommand(
  { forEach, ...action }: CommandAction,
  host: HostPlan,
  options: PlanOptions,
): readonly PlannedCommand[] {
  const values = placeholders(host, options);
  const turns = forEach ? HOST_SETS[forEach](options.topology).map(({ name }) => name) : [undefined];
  return turns.map((each) => {
    const fill = (text: string): string => filled(text, { ...values, ...(each !== undefined && { each }) });
    return {
      ...action,
      command: fill(action.command),
      ...(action.unless !== undefined && { unless: fill(action.unless) }),
      ...(action.expect !== undefined && { expect: fill(action.expect) }),
    };
  });
}

function deviceOf({ name }: HostPlan, { devices }: PlanOptions): string {
  return devices?.get(name) ?? INTERFACE;
}

function placeholders(host: HostPlan, options: PlanOptions): Readonly<Record<string, string>> {
  const { topology } = options;
  const { vip } = topology;
  const etcd = hostsWithRole(topology, 'etcd');
  return {
    token: TOKEN,
    host: host.name,
    address: host.address,
    interface: deviceOf(host, options),
    vip: vip.address,
    vipCidr: `${vip.address}/${vip.prefixLength}`,
    vipNetmask: netmask(vip.prefixLength),
    etcdEndpoints: etcdServers(topology).join(','),
    hostsLines: topology.hosts.map(({ address, name }) => `${address} ${name}`).join('\n'),
    masterCount: String(hostsWithRole(topology, 'master').length),
    etcdMembers: all(
      etcd.map(({ etcdName = '', address }) => `name=${etcdName} peerURLs=http://${address}:2380`),
    ),
    everyoneReady: all(clusterMembers(topology).map(({ name }) => `${name} +Ready `)),
    podOnEachNode: all(hostsWithRole(topology, 'node').map(({ name }) => `1/1 +Running [^\\n]*${name}`)),
  };
}

/** Returns a regular expression that matches a text only if the text matches all the patterns. */
function all(patterns: readonly string[]): string {
  return patterns.map((pattern) => `(?=[\\s\\S]*${pattern.replaceAll('.', '\\.')})`).join('');
}

function filled(text: string, values: Readonly<Record<string, string>>): string {
  return text.replace(/\{\{(\w+)\}\}/g, (_, name: string) => {
    const value = values[name];
    if (value === undefined) throw new Error(`no value for the placeholder {{${name}}} in: ${text}`);
    return value;
  });
}

function netmask(prefixLength: number): string {
  const bits = (0xffffffff << (32 - prefixLength)) >>> 0;
  return [24, 16, 8, 0].map((shift) => (bits >>> shift) & 255).join('.');
}

const HOST_SETS: Readonly<Record<HostSet, (topology: Plan) => readonly HostPlan[]>> = {
  'every host': ({ hosts }) => hosts,
  'first master': (topology) => [preferredHolder(topology)],
  'other masters': (topology) =>
    hostsWithRole(topology, 'master').filter((host) => host !== preferredHolder(topology)),
  masters: (topology) => hostsWithRole(topology, 'master'),
  nodes: (topology) => hostsWithRole(topology, 'node'),
  'etcd hosts': (topology) => hostsWithRole(topology, 'etcd'),
  'first etcd host': (topology) => hostsWithRole(topology, 'etcd').slice(0, 1),
};

// Expands the steps of the design document into the actions for each host of a topology.
import { kubernetesNodeHosts, type HostPlan, hostsWithRole } from '../../../domain/description.ts';
import { preferredVipHolder } from '../../../domain/facts.ts';
import type { DescribedTopology } from '../../../domain/topology/topology.ts';
import { etcdServers } from '../../build/etcd.ts';
import { DEFAULT_INTERFACE, type V14Manifests, generateConfigFile } from './files.ts';
import { BUNDLE_FILES } from './names.ts';
import {
  type InstallAction,
  INSTALL_CHOICES,
  type InstallChoices,
  type CommandAction,
  type InstallHostGroup,
  type InstallStep,
  type FileEditName,
} from './row.ts';
import { INSTALL_STEPS } from './rows.ts';

export type PlannedInstallAction =
  | PlannedCommand
  | { readonly kind: 'write'; readonly path: string; readonly content: string }
  | { readonly kind: 'edit'; readonly path: string; readonly edit: FileEditName }
  /** This action copies files of the bundle to a folder on the host, keeping their paths in the bundle. */
  | { readonly kind: 'bring'; readonly files: string; readonly to: string; readonly optional: boolean }
  | { readonly kind: 'hand-over'; readonly from: string; readonly path: string };

/** A command in which all placeholders are replaced except the join token, which is known only after kubeadm init. */
export type PlannedCommand = Omit<CommandAction, 'forEach'>;

export interface PlannedInstallStep {
  readonly row: InstallStep;
  readonly hosts: readonly { readonly name: string; readonly actions: readonly PlannedInstallAction[] }[];
}

export interface V145InstallPlan {
  /** The installation steps in order. Each step is finished on all its hosts before the next step starts. */
  readonly rows: readonly PlannedInstallStep[];
  /** These steps are performed only if one of the design document's known errors occurs. */
  readonly repairs: readonly PlannedInstallStep[];
}

export interface InstallPlanOptions {
  readonly topology: DescribedTopology;
  readonly choices?: Partial<InstallChoices>;
  readonly manifests: V14Manifests;
  /** Maps each host name to its network interface. The default is eth0, as in the design document. */
  readonly devices?: ReadonlyMap<string, string>;
}

const TOKEN_PLACEHOLDER = '{{token}}';

export function planV145Install(options: InstallPlanOptions): V145InstallPlan {
  const choices = withDefaultChoices(options.topology, options.choices);
  const planned = INSTALL_STEPS.filter(({ when = {} }) =>
    Object.entries(when).every(([choice, value]) => choices[choice as keyof InstallChoices] === value),
  ).map((row) => planInstallStep(row, options));
  return {
    rows: planned.filter(({ row }) => row.fate !== 'repair' && row.actions.length > 0),
    repairs: planned.filter(({ row }) => row.fate === 'repair'),
  };
}

/** Completes the user's choices with the design document's recommendations. The topology can select the variant of kube-dns. */
function withDefaultChoices(
  { dns = 'none' }: DescribedTopology,
  requested: Partial<InstallChoices> = {},
): InstallChoices {
  const defaults = Object.entries(INSTALL_CHOICES).map(([choice, [first]]) => [choice, first]);
  return {
    ...(Object.fromEntries(defaults) as InstallChoices),
    ...(dns !== 'none' && { dns }),
    ...requested,
  };
}

/**
 * Returns the repairs for the known errors that appear in `output`.
 * @param during the id of the step that printed the output
 */
export function repairsForOutput(
  { repairs }: V145InstallPlan,
  during: string,
  output: string,
): readonly PlannedInstallStep[] {
  return repairs.filter(({ row: { error } }) => error?.during === during && error.message.test(output));
}

/** @returns the token from the `kubeadm join` line that kubeadm init prints */
export function parseJoinToken(output: string): string | undefined {
  return /^kubeadm join --token=([0-9a-f]{6}\.[0-9a-f]{16}) /m.exec(output)?.[1];
}

export function withJoinToken(text: string, token: string): string {
  return text.replaceAll(TOKEN_PLACEHOLDER, token);
}

function planInstallStep(row: InstallStep, options: InstallPlanOptions): PlannedInstallStep {
  const hosts = HOST_GROUP_SELECTORS[row.on](options.topology).map((host) => ({
    name: host.name,
    actions: row.actions.flatMap((action) => planAction(action, host, options)),
  }));
  return { row, hosts };
}

function planAction(
  action: InstallAction,
  host: HostPlan,
  options: InstallPlanOptions,
): readonly PlannedInstallAction[] {
  const { topology, manifests } = options;
  switch (action.kind) {
    case 'command':
      return planCommand(action, host, options);
    case 'write': {
      const content = generateConfigFile(action.file, {
        topology,
        host,
        manifests,
        device: networkInterfaceOf(host, options),
      });
      return [{ kind: 'write', path: action.path, content }];
    }
    case 'edit':
      return [action];
    case 'bring': {
      const file: { readonly pattern: string; readonly optional?: true } = BUNDLE_FILES[action.from];
      return [{ kind: 'bring', files: file.pattern, to: action.to, optional: file.optional === true }];
    }
    case 'hand-over':
      return [{ kind: 'hand-over', from: preferredVipHolder(topology).name, path: action.path }];
  }
}

function planCommand(
  { forEach, ...action }: CommandAction,
  host: HostPlan,
  options: InstallPlanOptions,
): readonly PlannedCommand[] {
  const values = placeholderValues(host, options);
  const turns = forEach
    ? HOST_GROUP_SELECTORS[forEach](options.topology).map(({ name }) => name)
    : [undefined];
  return turns.map((each) => {
    const fill = (text: string): string =>
      fillPlaceholders(text, { ...values, ...(each !== undefined && { each }) });
    return {
      ...action,
      command: fill(action.command),
      ...(action.unless !== undefined && { unless: fill(action.unless) }),
      ...(action.expect !== undefined && { expect: fill(action.expect) }),
    };
  });
}

function networkInterfaceOf({ name }: HostPlan, { devices }: InstallPlanOptions): string {
  return devices?.get(name) ?? DEFAULT_INTERFACE;
}

function placeholderValues(host: HostPlan, options: InstallPlanOptions): Readonly<Record<string, string>> {
  const { topology } = options;
  const { vip } = topology;
  const etcd = hostsWithRole(topology, 'etcd');
  return {
    token: TOKEN_PLACEHOLDER,
    host: host.name,
    address: host.address,
    interface: networkInterfaceOf(host, options),
    vip: vip.address,
    vipCidr: `${vip.address}/${vip.prefixLength}`,
    vipNetmask: netmaskFromPrefixLength(vip.prefixLength),
    etcdEndpoints: etcdServers(topology).join(','),
    hostsLines: topology.hosts.map(({ address, name }) => `${address} ${name}`).join('\n'),
    masterCount: String(hostsWithRole(topology, 'master').length),
    etcdMembers: patternMatchingAll(
      etcd.map(({ etcdName = '', address }) => `name=${etcdName} peerURLs=http://${address}:2380`),
    ),
    everyoneReady: patternMatchingAll(kubernetesNodeHosts(topology).map(({ name }) => `${name} +Ready `)),
    podOnEachNode: patternMatchingAll(
      hostsWithRole(topology, 'node').map(({ name }) => `1/1 +Running [^\\n]*${name}`),
    ),
  };
}

/** Returns a regular expression that matches a text only if the text matches all the patterns. */
function patternMatchingAll(patterns: readonly string[]): string {
  return patterns.map((pattern) => `(?=[\\s\\S]*${pattern.replaceAll('.', '\\.')})`).join('');
}

function fillPlaceholders(text: string, values: Readonly<Record<string, string>>): string {
  return text.replace(/\{\{(\w+)\}\}/g, (_, name: string) => {
    const value = values[name];
    if (value === undefined) throw new Error(`no value for the placeholder {{${name}}} in: ${text}`);
    return value;
  });
}

function netmaskFromPrefixLength(prefixLength: number): string {
  const bits = (0xffffffff << (32 - prefixLength)) >>> 0;
  return [24, 16, 8, 0].map((shift) => (bits >>> shift) & 255).join('.');
}

const HOST_GROUP_SELECTORS: Readonly<
  Record<InstallHostGroup, (topology: DescribedTopology) => readonly HostPlan[]>
> = {
  'every host': ({ hosts }) => hosts,
  'first master': (topology) => [preferredVipHolder(topology)],
  'other masters': (topology) =>
    hostsWithRole(topology, 'master').filter((host) => host !== preferredVipHolder(topology)),
  masters: (topology) => hostsWithRole(topology, 'master'),
  nodes: (topology) => hostsWithRole(topology, 'node'),
  'etcd hosts': (topology) => hostsWithRole(topology, 'etcd'),
  'first etcd host': (topology) => hostsWithRole(topology, 'etcd').slice(0, 1),
};

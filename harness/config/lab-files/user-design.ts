// Applies the keys of a topology that bring the user's own design: `files`, `kubeadm`, `provision`, `image`, `interface` and `names`.
import { resolve } from 'node:path';
import type { HostPlan } from '../../domain/description.ts';
import type { ProvisionPlan } from '../../domain/topology/provision.ts';
import type { TopologyProblem } from '../../domain/topology/rules.ts';
import type { Topology } from '../../domain/topology/topology.ts';
import { UsageError } from '../../util/errors.ts';
import type { LocatedYaml } from '../located-yaml.ts';
import { readProvision, type WrittenCommand } from './commands.ts';
import { describeUserFile } from './folders.ts';
import { withoutPlaceholderRoles } from './placeholders.ts';
import { withSettingsOfUserFiles } from './plan.ts';
import { readUserFiles, type UserFileKeys } from './read.ts';
import { requireAllowedSupplies } from './supplies.ts';

interface UserDesignKeys extends UserFileKeys {
  readonly provision: readonly WrittenCommand[] | undefined;
  readonly image: string | undefined;
  readonly open: ProvisionPlan['open'];
  readonly expected: NonNullable<ProvisionPlan['expected']>;
}

interface CommonHostKeys {
  readonly hosts: readonly { readonly name: string }[];
  readonly protect?: readonly string[];
  readonly interface?: string;
  readonly names?: Readonly<Record<string, string>>;
}

type WithHostKeys<Keys extends CommonHostKeys> = Omit<Keys, 'hosts' | 'interface' | 'names'> & {
  readonly hosts: (Keys['hosts'][number] & Pick<HostPlan, 'interface' | 'names'>)[];
};

/** Gives each host the common keys, and its name in lower case, as kubelet names the node. */
export function withCommonHostKeys<Keys extends CommonHostKeys>(keys: Keys): WithHostKeys<Keys> {
  const { interface: device, names, hosts, ...others } = keys;
  const common = { ...(device !== undefined && { interface: device }), ...(names && { names }) };
  return {
    ...others,
    ...(keys.protect && { protect: keys.protect.map((name) => name.toLowerCase()) }),
    hosts: hosts.map((host) => ({ ...host, ...common, name: host.name.toLowerCase() })),
  };
}

/** @throws UsageError that lists every problem with its place in the topology */
export function withUserDesign(
  planned: Topology,
  keys: UserDesignKeys,
  source: {
    readonly file: LocatedYaml;
    readonly folder: string;
    readonly name: string;
    readonly text: string;
  },
): Topology {
  const { file, folder } = source;
  const { userFiles, problems: ofFiles } = readUserFiles(planned, keys, folder);
  const { provision, problems: ofCommands = [] } = keys.provision
    ? readProvision(withoutPlaceholderRoles({ ...planned, provision: keys }), keys.provision, source)
    : {};
  const { image, problems: ofImage } = readImageKey(keys.image, folder);
  const problems = [...ofFiles, ...ofCommands, ...ofImage, ...problemsOfInstallerKeys(planned, keys)];
  if (provision && Object.keys(keys.files).length > 0)
    problems.push({
      path: ['files'],
      text: 'found files beside provision, expected one of them; a command can copy files to the hosts',
    });
  if (problems.length > 0) throw file.unusable(problems);
  const topology = { ...planned, ...(image && { image }) };
  if (provision) {
    // The rest of the plan is derived when the commands have run.
    return withSettingsOfUserFiles({
      ...topology,
      provision: {
        ...provision,
        ...(keys.open && { open: keys.open }),
        ...(Object.values(keys.expected).some(Boolean) && { expected: keys.expected }),
      },
      userFiles: userFiles ?? { folder, hosts: {}, kubeadm: [] },
    });
  }
  if (!userFiles) return topology;
  const withFiles = withSettingsOfUserFiles({ ...topology, userFiles });
  requireAllowedSupplies(withFiles);
  return withFiles;
}

function problemsOfInstallerKeys(
  { os, supply = [] }: Topology,
  keys: UserDesignKeys,
): readonly TopologyProblem[] {
  const { provision, expected, open } = keys;
  if (!provision)
    return Object.entries({ os, ...expected }).flatMap(([key, value]) =>
      value === undefined
        ? []
        : { path: [key], text: `found ${key} without provision; add the commands that install the cluster` },
    );
  const impossible = supply.find((part) => part !== 'pod-network' && part !== 'dns' && (os ?? open));
  if (impossible === undefined) return [];
  const text =
    os === undefined
      ? `found ${impossible}, for which holdfast needs the vip and the roles of all hosts; add them`
      : `found ${impossible}, expected only pod-network or dns: with os, the hosts have no Kubernetes for holdfast to set up`;
  return [{ path: ['supply'], text }];
}

function readImageKey(
  written: string | undefined,
  folder: string,
): Pick<Topology, 'image'> & { readonly problems: readonly TopologyProblem[] } {
  if (written === undefined) return { problems: [] };
  const path = resolve(folder, written);
  try {
    return { image: { path, digest: describeUserFile(path, folder).digest }, problems: [] };
  } catch (thrown) {
    if (!(thrown instanceof UsageError)) throw thrown;
    return { problems: [{ path: ['image'], text: `${thrown.message}; expected a Dockerfile` }] };
  }
}

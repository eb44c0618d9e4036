// Proposes the topology of a lab that runs a repository's own installer. It only reads files, and runs none of them.
import { basename, dirname } from 'node:path';
import { FILL_IN } from '../../config/open-values.ts';
import {
  type AnsibleInventory,
  type InventoryHost,
  readInventory,
} from '../../config/repository/inventory.ts';
import type { SourceTree } from '../../config/repository/source-tree.ts';
import { readVagrantfile, type Vagrantfile } from '../../config/repository/vagrantfile.ts';
import { UsageError } from '../../util/errors.ts';
import { findEndpoint } from './endpoint.ts';
import {
  hostsOfInventory,
  hostsOfVagrantfile,
  isLabAddress,
  isVipEntry,
  type ProposedHost,
} from './hosts.ts';
import {
  choosePlaybook,
  pathInAnsibleConfig,
  type PlaybookChoice,
  playbookCommand,
  runsKubeadm,
} from './playbook.ts';
import type { Proposal, ProposedCommand } from './render.ts';
import { vagrantCommands } from './vagrant-commands.ts';
import { flatten, Variables, variablesOfFiles } from './variables.ts';

const INVENTORY_PATH_PATTERN = /(^|\/)(inventor(y|ies)|hosts)|\.ini$|^(production|staging)(\.ya?ml)?$/i;
const NO_INVENTORY_PATTERN = /(^|\/)(roles|group_vars|host_vars)\/|\.(j2|tm?pl|tftpl|py|sh|toml|tf)$/;
const SUBJECT_PATTERN = /kubeadm|kubespray|keepalived|kube-vip/;

const countMasters = (hosts: readonly ProposedHost[]): number =>
  hosts.filter(({ roles }) => roles.includes('master')).length;
const isVagrantfile = (path: string): boolean => /^Vagrantfile/i.test(basename(path));

/** Returns the inventories with control-plane nodes, the most likely one first. */
function findInventories(tree: SourceTree, playbookFolder: string | undefined): readonly AnsibleInventory[] {
  const configured = tree.paths.flatMap(
    (path) => (basename(path) === 'ansible.cfg' && pathInAnsibleConfig(tree, path, 'inventory')) || [],
  );
  const others = tree.paths.filter(
    (path) => INVENTORY_PATH_PATTERN.test(path) && !NO_INVENTORY_PATTERN.test(path),
  );
  const rank = (inventory: AnsibleInventory): number =>
    [
      countMasters(hostsOfInventory(inventory)) > 1,
      /prod/i.test(inventory.path),
      configured.includes(inventory.path),
      !/example|sample/i.test(inventory.path),
    ].reduce((sum, isTrue) => 2 * sum + Number(isTrue), 0);
  return [...new Set([...configured, ...others])]
    .flatMap((path) => readInventory(tree, path, playbookFolder) ?? [])
    .filter((inventory) => countMasters(hostsOfInventory(inventory)) > 0)
    .toSorted((one, other) => rank(other) - rank(one));
}

/**
 * Returns undefined unless the folder has an inventory, a Vagrantfile or a playbook, and is about a Kubernetes control plane.
 * @param named the inventory or Vagrantfile that the user chose
 * @throws UsageError if that file has no hosts that holdfast can read
 */
export function proposeLab(tree: SourceTree, named?: string): Proposal | undefined {
  if (named === undefined && !tree.paths.some((path) => SUBJECT_PATTERN.test(tree.code(path))))
    return undefined;
  const playbooks = choosePlaybook(tree);
  const playbookFolder = playbooks.chosen && dirname(playbooks.chosen.path);
  const vagrantPath =
    named !== undefined && isVagrantfile(named)
      ? named
      : tree.paths.find((path) => basename(path) === 'Vagrantfile');
  const vagrant =
    vagrantPath === undefined || tree.text(vagrantPath) === undefined
      ? undefined
      : readVagrantfile(tree, vagrantPath);
  if (named !== undefined) {
    if (vagrant?.path === named) return proposeFromVagrantfile(tree, vagrant, playbooks);
    const inventory = readInventory(tree, named, playbookFolder);
    if (inventory) return proposeFromInventory(tree, inventory, playbooks, vagrant);
    throw new UsageError(
      `--inventory: found no hosts in ${named}; expected a static inventory in INI or YAML, or a Vagrantfile, in this folder`,
      {
        hint: 'holdfast runs no dynamic inventory; save its hosts with ansible-inventory --list --yaml',
      },
    );
  }
  const inventories = findInventories(tree, playbookFolder);
  const [inventory] = inventories;
  const provisions = vagrant?.machines.some(({ provisioners }) =>
    provisioners.some(({ type }) => type === 'shell' || type === 'ansible'),
  );
  const isVagrant =
    vagrant !== undefined && (!inventory || (provisions === true && playbooks.candidates.length === 0));
  if (!isVagrant && !inventory && playbooks.candidates.length === 0) return undefined;
  const proposal = isVagrant
    ? proposeFromVagrantfile(tree, vagrant, playbooks)
    : proposeFromInventory(tree, inventory, playbooks, vagrant);
  const { source = '', notes } = proposal;
  const paths = [...inventories.map(({ path }) => path), ...tree.paths.filter(isVagrantfile)].filter(
    (path) => !`${path}/`.startsWith(`${source}/`),
  );
  return {
    ...proposal,
    notes: [
      ...notes,
      ...(paths.length > 0 ? [`Other choices for holdfast init --inventory: ${paths.join(', ')}`] : []),
    ],
  };
}

function proposeFromInventory(
  tree: SourceTree,
  inventory: AnsibleInventory | undefined,
  playbooks: PlaybookChoice,
  vagrant: Vagrantfile | undefined,
): Proposal {
  const source = inventory?.path;
  const ofHost = ({ name, variables }: InventoryHost): ReturnType<typeof flatten> =>
    flatten({ ...variables, inventory_hostname: name }, `the variables of ${source ?? ''}`);
  const resolve = (text: string, host: InventoryHost): string =>
    new Variables(ofHost(host)).resolve(text)[0] ?? text;
  const hosts = inventory ? hostsOfInventory(inventory, vagrant?.machines, resolve) : [];
  // The variables of other inventories describe other clusters.
  const paths = tree.paths.filter(
    (path) => !inventory || !/(^|\/)(group_vars|host_vars|inventor(y|ies))\//.test(path),
  );
  const used = playbooks.chosen?.files ?? [];
  const [near, far] = [variablesOfFiles(tree, used), variablesOfFiles(tree, paths)];
  const variables = new Variables(
    near.set,
    inventory?.hosts.flatMap(ofHost) ?? [],
    near.defaults,
    far.set,
    far.defaults,
  );
  const addresses = hosts.map(({ address }) => address);
  const endpoint = findEndpoint(tree, used.length > 0 ? used : paths, variables, addresses);
  const scripts =
    source === undefined ? [] : tree.below(source).filter((path) => tree.text(path)?.startsWith('#!'));
  const listed = (inventory?.hosts ?? [])
    .filter(isVipEntry)
    .flatMap(({ name, variables: own }) => [own['ansible_host'] ?? name].filter(isLabAddress))
    .map((value) => ({ value, source: source ?? '' }));
  return {
    source,
    hosts,
    hostGaps:
      countMasters(hosts) > 0
        ? []
        : [inventory ? 'no group or host has the name of a control-plane node' : 'one line for each host'],
    endpoint: listed.length > 0 ? { ...endpoint, addresses: listed } : endpoint,
    commands: [playbookCommand(tree, playbooks, source, inventory?.variableFiles)],
    notes:
      scripts.length > 0
        ? [`holdfast did not read the hosts of ${scripts.join(', ')}, which Ansible will run in the lab.`]
        : [],
  };
}

function proposeFromVagrantfile(tree: SourceTree, file: Vagrantfile, playbooks: PlaybookChoice): Proposal {
  const hosts = hostsOfVagrantfile(file.machines);
  const { set, defaults } = variablesOfFiles(tree, tree.paths);
  const passed = file.machines.flatMap(({ provisioners }) =>
    provisioners.flatMap(({ options }) =>
      ['env', 'extra_vars'].flatMap((key) => flatten(options.get(key), file.path)),
    ),
  );
  const variables = new Variables(passed, flatten(file.variables, file.path), set, defaults);
  const open = (comment: string): ProposedCommand => ({ run: FILL_IN, comments: [comment] });
  const own = [...vagrantCommands({ tree, file, hosts }), ...file.gaps.provision.map(open)];
  const runsAnsible = own.some(({ run }) => run.includes('ansible-playbook'));
  const commands = [
    ...own,
    ...(playbooks.candidates.length > 0 && !runsAnsible ? [playbookCommand(tree, playbooks, undefined)] : []),
  ];
  const unused = tree.paths.filter(
    (path) =>
      path.endsWith('.sh') &&
      runsKubeadm(tree.code(path)) &&
      !tree.paths.some(
        (other) =>
          /Vagrantfile|\.(sh|ya?ml)$/.test(other) &&
          other !== path &&
          tree.code(other).includes(basename(path)),
      ),
  );
  const missing =
    file.machines.length === 0 ? [`${file.path} defines no machine; one line for each host`] : [];
  return {
    source: file.path,
    hosts,
    hostGaps: file.gaps.hosts.length > 0 ? file.gaps.hosts : missing,
    endpoint: findEndpoint(
      tree,
      tree.paths,
      variables,
      hosts.map(({ address }) => address),
    ),
    commands:
      commands.length > 0 ? commands : [open('the commands that install the cluster or its balancer')],
    notes: [
      ...(unused.length > 0
        ? [`Vagrant does not run ${unused.join(', ')}. If no command runs kubeadm, holdfast does.`]
        : []),
      ...(file.path.includes('/')
        ? [`If the scripts use /vagrant, run holdfast init in ${dirname(file.path)} instead.`]
        : []),
    ],
  };
}

// Proposes the topology of a lab that runs a repository's own installer.
import { basename, dirname } from 'node:path';
import { FILL_IN } from '../../config/open-values.ts';
import { findEndpoint } from './endpoint.ts';
import { hostsOfInventory, hostsOfVagrantfile, withFreeAddresses } from './hosts.ts';
import {
  chooseOs,
  CREATES_CLUSTER_PATTERN,
  findMachineMaker,
  mentions,
  SERVES_ENDPOINT_PATTERN,
} from './installer.ts';
import {
  chooseInventory,
  findInventoryPaths,
  type InventoryChoice,
  isSample,
  nameOfInventory,
} from './inventory.ts';
import {
  choosePlaybooks,
  placeOf,
  type PlaybookChoice,
  playbookCommand,
  readPlaybook,
  requirementCommands,
} from './playbook.ts';
import type { Reader } from './reader.ts';
import type { Proposal, ProposedCommand } from './render.ts';
import type { SourceTree } from './source-tree.ts';
import { vagrantCommands } from './vagrant-commands.ts';
import { loadVagrantfile, type Vagrantfile } from './vagrantfile.ts';
import { flatten, Variables, variablesOfFiles } from './variables.ts';

const MAX_NAMED = 12;
const MAX_PROBLEMS = 3;

const isVagrantfile = (path: string): boolean => /^Vagrantfile/i.test(basename(path));
const textOf = (tree: SourceTree, files: readonly string[]): string =>
  files.map((file) => tree.code(file)).join('\n');
const list = (names: readonly string[]): string =>
  `${names.slice(0, MAX_NAMED).join(', ')}${names.length > MAX_NAMED ? ', …' : ''}`;
const chooseAmong = (names: readonly string[]): string =>
  `found ${list(names)}; delete this file, and choose with holdfast init --inventory`;

/** Whether Ansible or Vagrant has anything to read. */
export function needsReader(tree: SourceTree): boolean {
  return (
    findInventoryPaths(tree).length > 0 ||
    tree.paths.some((path) => isVagrantfile(path) || basename(path) === 'ansible.cfg')
  );
}

/**
 * @param named the inventory or Vagrantfile that the user chose
 * @throws UsageError if that file has no hosts, or if a file is too large or does not end
 */
export async function proposeLab(tree: SourceTree, reader: Reader, named?: string): Promise<Proposal> {
  const playbooks = choosePlaybooks(tree);
  if (named !== undefined && isVagrantfile(named))
    return fromVagrantfile(tree, await loadVagrantfile(tree, reader, named));
  const inventories = await chooseInventory(tree, reader, placeOf(tree, playbooks), named);
  const paths = tree.paths.filter((path) => basename(path) === 'Vagrantfile');
  const [path] = paths[0] === 'Vagrantfile' || paths.length === 1 ? paths : [];
  const { chosen, candidates } = inventories;
  // A playbook with an inventory that has all addresses needs no Vagrantfile.
  const isComplete =
    chosen &&
    playbooks.chosen.length > 0 &&
    hostsOfInventory(chosen).hosts.every(({ address }) => address !== FILL_IN);
  const vagrant = path === undefined || isComplete ? undefined : await loadVagrantfile(tree, reader, path);
  const fromVagrant = vagrant && fromVagrantfile(tree, vagrant);
  const isVagrant =
    named === undefined &&
    (!fromVagrant?.isIncomplete || candidates.length === 0 || playbooks.candidates.length === 0);
  const proposal =
    fromVagrant && isVagrant
      ? fromVagrant
      : candidates.length > 0 && playbooks.candidates.length > 0
        ? fromInventory(tree, inventories, playbooks, vagrant)
        : chosen
          ? {
              ...proposeSkeleton(tree, ''),
              source: nameOfInventory(chosen),
              hosts: hostsOfInventory(chosen).hosts,
              hostGap: undefined,
            }
          : proposeSkeleton(
              tree,
              paths.length + candidates.length > 1
                ? chooseAmong([...candidates.map(nameOfInventory), ...paths])
                : 'found neither an inventory with hosts nor a Vagrantfile',
            );
  const others = [...candidates.map(nameOfInventory), ...paths].filter((one) => one !== proposal.source);
  const choices =
    others.length > 0 && proposal.source !== undefined
      ? [`Other choices for holdfast init --inventory: ${list(others)}`]
      : [];
  return {
    ...proposal,
    notes: [
      ...proposal.notes,
      ...(proposal === fromVagrant && proposal.source ? [] : inventories.problems.slice(0, MAX_PROBLEMS)).map(
        (text) => `Ansible cannot read ${text}`,
      ),
      ...choices,
    ],
  };
}

/** @param why the reason why the hosts are unknown */
export function proposeSkeleton(tree: SourceTree, why: string): Proposal {
  const playbooks = choosePlaybooks(tree);
  const scripts = tree.paths.filter(
    (path) => /\.(sh|bash|py)$/.test(path) || tree.text(path)?.startsWith('#!'),
  );
  const relevant = scripts.filter((path) =>
    [CREATES_CLUSTER_PATTERN, SERVES_ENDPOINT_PATTERN].some((one) => one.test(tree.code(path))),
  );
  const files =
    playbooks.candidates.length > 0 ? playbooks.candidates.flatMap((one) => one.files) : tree.paths;
  const { set, defaults } = variablesOfFiles(tree, files);
  const maker = findMachineMaker(tree, tree.paths);
  const found =
    relevant.length > 0
      ? `found ${mentions(tree, relevant, /kubeadm/) ? 'kubeadm' : 'parts of a cluster'} in ${list(relevant)}`
      : 'found no script that installs a cluster';
  const ofScripts: ProposedCommand = {
    hosts: FILL_IN,
    run: FILL_IN,
    comments: [`one line for each command, in order; ${found}`],
  };
  const text = textOf(tree, files);
  return {
    source: undefined,
    os: chooseOs(text),
    createsCluster: true,
    hosts: [],
    hostGap: `one line for each host; ${why}`,
    endpoint: findEndpoint(tree, files, new Variables(set, defaults)),
    commands:
      playbooks.candidates.length > 0
        ? [
            ...requirementCommands(tree, placeOf(tree, playbooks)),
            playbookCommand(tree, playbooks, 'name an inventory with the hosts above'),
          ]
        : [ofScripts],
    notes:
      maker === undefined
        ? []
        : [
            `${maker} creates machines. A lab brings its own hosts, so name only the commands that install on them.`,
          ],
  };
}

function fromInventory(
  tree: SourceTree,
  { chosen: inventory, candidates }: InventoryChoice,
  playbooks: PlaybookChoice,
  vagrant: Vagrantfile | undefined,
): Proposal {
  if (!inventory) return proposeSkeleton(tree, chooseAmong(candidates.map(nameOfInventory)));
  const source = nameOfInventory(inventory);
  const { hosts, leftOut, vips } = hostsOfInventory(inventory, vagrant?.machines);
  const files = [
    ...new Set(
      (playbooks.chosen.length > 0 ? playbooks.chosen : playbooks.candidates).flatMap((one) => one.files),
    ),
  ].filter((file) => !tree.entry(file).isIgnored);
  const { set, defaults } = variablesOfFiles(tree, files);
  const listed = inventory.hosts.flatMap(({ variables }) => flatten(variables, source));
  const endpoint = findEndpoint(tree, files, new Variables(set, listed, defaults));
  const text = textOf(tree, files);
  const commands = requirementCommands(tree, placeOf(tree, playbooks));
  const maker = findMachineMaker(
    tree,
    tree.paths.filter((path) => path.endsWith('.tf')),
  );
  // What the roles from Galaxy do is unknown here, so the lab is left to find out.
  const hasOtherRoles =
    commands.some(({ run }) => run.includes('ansible-galaxy')) && !CREATES_CLUSTER_PATTERN.test(text);
  return {
    source,
    os: hasOtherRoles
      ? {
          value: 'debian:12',
          source: 'assumed; delete this line if your roles expect hosts that have Kubernetes',
        }
      : chooseOs(text),
    createsCluster: hasOtherRoles || CREATES_CLUSTER_PATTERN.test(text),
    hosts: withFreeAddresses(
      hosts,
      `${text} ${listed.map(({ value }) => value).join(' ')}`,
      vips[0] ?? endpoint.addresses[0]?.value,
    ),
    endpoint:
      vips.length > 0 ? { ...endpoint, addresses: vips.map((value) => ({ value, source })) } : endpoint,
    commands: [...commands, playbookCommand(tree, playbooks, inventory, leftOut)],
    notes: [
      ...(isSample(inventory)
        ? [`${source} is only a sample. For your own inventory, use holdfast init --inventory.`]
        : []),
      ...(leftOut.length > 0
        ? [`Left out, because their groups are no part of a cluster: ${list(leftOut)}`]
        : []),
      ...inventory.warnings.map((warning) => `Ansible warns about ${warning}`),
      ...(maker === undefined
        ? []
        : [`${maker} creates machines. A lab brings its own hosts, so it is not run.`]),
    ],
  };
}

/** Returns the files that the commands name, directly or through a script or a playbook. */
function filesRunBy(tree: SourceTree, commands: readonly ProposedCommand[]): readonly string[] {
  const texts = commands.map(({ run }) => run);
  const files = new Set<string>();
  for (const text of texts)
    for (const path of tree.paths) {
      if (
        files.has(path) ||
        !/\.\w+$/.test(path) ||
        !text.includes(text.includes('ansible-playbook') ? path : basename(path))
      )
        continue;
      for (const one of text.includes('ansible-playbook') ? readPlaybook(tree, path).files : [path])
        files.add(one);
      if (path.endsWith('.sh')) texts.push(tree.code(path));
    }
  return [...files].filter((file) => !tree.entry(file).isIgnored);
}

function asAfterVagrant(command: ProposedCommand): ProposedCommand {
  const comments = ['vagrant up creates no cluster, so add what you run afterwards', ...command.comments];
  return command.run.includes(FILL_IN) ? { ...command, comments } : command;
}

function fromVagrantfile(
  tree: SourceTree,
  file: Vagrantfile,
): Proposal & { readonly isIncomplete?: boolean } {
  const { path, machines, error, notStarted } = file;
  if (machines.length === 0)
    return {
      ...proposeSkeleton(
        tree,
        error === undefined ? `${path} starts no machine` : `Vagrant cannot load ${path}: ${error}`,
      ),
      isIncomplete: true,
    };
  const hosts = hostsOfVagrantfile(machines);
  const own = vagrantCommands({ tree, file, hosts });
  const files = filesRunBy(tree, own);
  const inline = own.map(({ run }) => run).join('\n');
  const text = `${inline}\n${textOf(tree, files)}`;
  const passed = machines.flatMap(({ provisioners }) =>
    provisioners.flatMap(({ options }) =>
      ['env', 'extra_vars'].flatMap((key) => flatten(options[key], path)),
    ),
  );
  const { set, defaults } = variablesOfFiles(tree, files);
  const isIncomplete = !CREATES_CLUSTER_PATTERN.test(text);
  const rest = isIncomplete ? proposeSkeleton(tree, '') : undefined;
  const ansible = own.map(({ run }) => /^(?:\S+ )?ansible-playbook .* (\S+)$/.exec(run)?.[1]).find(Boolean);
  const endpoint = findEndpoint(
    tree,
    rest ? tree.paths : files,
    new Variables(passed, set, defaults),
    inline,
  );
  const isOfApi = (name: string): boolean => endpoint.names.some(({ value }) => value === name);
  const all = `${text}\n${rest ? textOf(tree, tree.paths) : ''}`;
  return {
    source: path,
    isIncomplete,
    os: chooseOs(
      `${all}\n${isIncomplete ? 'kubeadm init' : ''}`,
      machines.flatMap(({ box }) => box ?? []),
    ),
    createsCluster: true,
    // Under Vagrant, only a machine itself knows its full name.
    hosts: hosts.map((host) => ({ ...host, aliases: host.aliases.filter(isOfApi) })),
    endpoint,
    commands: [
      ...(ansible === undefined
        ? []
        : requirementCommands(tree, { folder: dirname(path), playbookFolder: dirname(ansible) }).filter(
            ({ run }) => !inline.includes(run),
          )),
      ...own,
      ...(rest?.commands ?? []).map(asAfterVagrant),
    ],
    notes:
      notStarted.length > 0 ? [`Left out, because vagrant up does not start them: ${list(notStarted)}`] : [],
  };
}

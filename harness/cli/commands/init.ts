// holdfast init: proposes lab.yaml for a repository, or creates example scenarios, or the files of a lab that copies an attached cluster.
import { constants, existsSync } from 'node:fs';
import { copyFile, mkdir, readdir, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type Command, Option } from 'commander';
import { proposeLab } from '../../advise/proposal/propose.ts';
import { type Proposal, renderProposal } from '../../advise/proposal/render.ts';
import { FILL_IN } from '../../config/open-values.ts';
import { parseTopology } from '../../config/read-topology.ts';
import { ignoredPathsIn, listRepository } from '../../config/lab-files/repository.ts';
import { readSourceTree } from '../../config/repository/source-tree.ts';
import { pasteableCommand } from '../../hosts/host.ts';
import { findSettingsFile, SETTINGS_FILE } from '../../config/project.ts';
import { UsageError } from '../../util/errors.ts';
import { pluralize } from '../../util/text.ts';
import { CLUSTER_FLAG } from '../flags/options.ts';
import { createNotePrinter, printText } from '../terminal/outputs.ts';

const EXAMPLES_FOLDER = fileURLToPath(new URL('../../../fixtures/init/', import.meta.url));

const LAB_FILE = 'lab.yaml';

const INIT_HELP = `
In a repository that installs a cluster with Ansible or Vagrant, holdfast proposes lab.yaml from the inventory or the Vagrantfile. It runs
none of your files, and writes ${FILL_IN} where it cannot tell (see docs/provision.md). Elsewhere, or with a folder, it creates example scenarios.

With --cluster, holdfast writes lab.yaml, kubeadm.yaml and the files of keepalived, kube-vip, HAProxy and nginx for a lab that copies an
attached kubeadm cluster, with at most two workers. It only reads the cluster, replaces passwords and tokens by placeholders, and writes
${FILL_IN} for each line that it cannot show to be harmless. It lists what it left out or changed (see docs/your-files.md).

Examples:
  holdfast init
  holdfast init --inventory inventories/staging
  holdfast init chaos
  holdfast run chaos/*.scenario.yaml --dry-run
  holdfast init --cluster prod
  holdfast run --topology lab/lab.yaml`;

interface InitFlags {
  readonly cluster?: string;
  /** The former name of --cluster. */
  readonly from?: string;
  readonly inventory?: string;
}

export function defineCommand(command: Command): void {
  command
    .argument(
      '[folder]',
      'where to create the examples (default: chaos), or the copy with --cluster (default: lab)',
    )
    .option(
      '--inventory <path>',
      'Ansible inventory or Vagrantfile for lab.yaml, if the repository has several',
    )
    .option(CLUSTER_FLAG, 'attached cluster to copy into the files of a lab')
    .addOption(new Option('--from <cluster>').hideHelp())
    .addHelpText('after', INIT_HELP)
    .action(initAction);
}

async function initAction(folder: string | undefined, flags: InitFlags): Promise<void> {
  const { inventory, cluster: from = flags.from } = flags;
  if (inventory !== undefined && (from ?? folder) !== undefined)
    throw new UsageError(
      `--inventory cannot be combined with ${from === undefined ? 'a folder' : '--cluster'}`,
      {
        hint: `run holdfast init --inventory <path> in the folder that is to have ${LAB_FILE}`,
      },
    );
  if (from !== undefined) return createCopy(from, folder ?? 'lab');
  const named = inventory === undefined ? undefined : relative('.', inventory) || '.';
  const proposal = folder === undefined ? proposeLab(readSourceTree('.'), named) : undefined;
  return proposal ? createLab(withIgnoredPaths(proposal)) : createExamples(folder ?? 'chaos');
}

/** The lab gets a file that Git ignores, such as an inventory, only if its command names it. */
function withIgnoredPaths(proposal: Proposal): Proposal {
  const [folder, copied] = [process.cwd(), listRepository(process.cwd())];
  const commands = proposal.commands.map((command) => {
    const paths = [...new Set([...(command.with ?? []), ...ignoredPathsIn(command.run, folder, copied)])];
    return paths.length > 0 ? { ...command, with: paths } : command;
  });
  return { ...proposal, commands };
}

async function createLab(proposal: Proposal): Promise<void> {
  const text = renderProposal(proposal);
  await writeFile(LAB_FILE, text, { flag: 'wx' }).catch((cause: unknown) => {
    throw (cause as NodeJS.ErrnoException).code === 'EEXIST'
      ? new UsageError(`${LAB_FILE} already exists`, {
          hint: 'rename it to get a new proposal; holdfast init chaos creates example scenarios',
        })
      : new UsageError(`cannot write ${LAB_FILE}`, { cause });
  });
  const open = text
    .split('\n')
    .flatMap((line, index) => (line.includes(FILL_IN) ? `  ${LAB_FILE}:${index + 1}: ${line.trim()}` : []));
  const { source, hosts, commands, notes } = proposal;
  const lines = [
    `created ${LAB_FILE}${source === undefined ? '' : ` from ${source}`}, with ${pluralize(hosts.length, 'host')} and ${pluralize(commands.length, 'command')}`,
    ...notes,
    ...(open.length > 0
      ? [`Replace ${FILL_IN} in ${pluralize(open.length, 'line')}:`, ...open]
      : problemsOfLab(text)),
    `→ ${pasteableCommand(['holdfast', 'run', '--topology', LAB_FILE, '--dry-run'])}`,
  ];
  printText(lines.join('\n'));
}

function problemsOfLab(text: string): readonly string[] {
  try {
    parseTopology(text, LAB_FILE, 'lab');
    return [];
  } catch (thrown) {
    if (!(thrown instanceof UsageError)) throw thrown;
    return ['Edit the file before you run it:', thrown.message];
  }
}

async function createExamples(folder: string): Promise<void> {
  const examples = (await readdir(EXAMPLES_FOLDER)).sort().filter((name) => name !== SETTINGS_FILE);
  const scenarios = examples.map((name) => join(folder, name));
  const existing = scenarios.find((path) => existsSync(path));
  if (existing !== undefined) {
    throw new UsageError(`${existing} already exists`, {
      hint: 'choose another folder: holdfast init <folder>',
    });
  }
  await mkdir(folder, { recursive: true });
  const created = findSettingsFile() !== undefined ? scenarios : [SETTINGS_FILE, ...scenarios];
  for (const path of created) {
    await copyFile(join(EXAMPLES_FOLDER, path.split('/').at(-1) ?? ''), path, constants.COPYFILE_EXCL);
  }
  const lines = created.map((path) => `created ${path}\n`).join('');
  printText(`${lines}→ ${pasteableCommand(['holdfast', 'run', ...scenarios, '--dry-run'])}\n`);
}

async function createCopy(cluster: string, folder: string): Promise<void> {
  const { copyAttachedCluster } = await import('../../run/testbeds/copy.ts');
  const { files, notes, topology, problem } = await copyAttachedCluster(
    cluster,
    folder,
    createNotePrinter(false),
  );
  const lines = [
    `created ${topology} and ${pluralize(files.length - 1, 'more file')}`,
    '',
    ...notes,
    '',
    ...(problem === undefined ? [] : ['Edit the copy before you run it:', problem, '']),
    `→ ${pasteableCommand(['holdfast', 'run', '--topology', topology])}`,
  ];
  printText(lines.join('\n'));
}

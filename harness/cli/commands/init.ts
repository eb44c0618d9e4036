// holdfast init: proposes lab.yaml for a repository, or creates example scenarios, or the files of a lab that copies an attached cluster.
import { constants, existsSync } from 'node:fs';
import { copyFile, mkdir, readdir, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Command } from 'commander';
import { proposeForRepository } from '../../advise/proposal/init.ts';
import { renderProposal } from '../../advise/proposal/render.ts';
import { FILL_IN } from '../../config/open-values.ts';
import { parseTopology } from '../../config/read-topology.ts';
import { pasteableCommand } from '../../hosts/host.ts';
import { findSettingsFile, LAB_FILE, SETTINGS_FILE } from '../../config/project.ts';
import { UsageError } from '../../util/errors.ts';
import { runInterruptibly } from '../../util/processes/interruptible.ts';
import { TerminalProgress } from '../../util/terminal-progress.ts';
import { pluralize } from '../../util/text.ts';
import { CLUSTER_FLAG } from '../flags/options.ts';
import { createNotePrinter, printText } from '../terminal/outputs.ts';
import { terminalProgressHooks } from '../terminal/terminal-view.ts';
import { withDefaultHooks } from '../../run/caller.ts';

const EXAMPLES_FOLDER = fileURLToPath(new URL('../../../fixtures/init/', import.meta.url));

const INIT_HELP = `
holdfast writes lab.yaml and holdfast.yaml for the repository in this folder. It asks Ansible about the inventory and Vagrant about the
Vagrantfile, in a container without a network, and writes ${FILL_IN} where it cannot tell (see docs/provision.md). With a folder, it creates
example scenarios instead.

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
  readonly inventory?: string;
}

export function defineCommand(command: Command): void {
  command
    .argument('[folder]', 'where to create example scenarios, or the copy with --cluster (default: lab)')
    .option(
      '--inventory <path>',
      'Ansible inventory or Vagrantfile for lab.yaml, if the repository has several',
    )
    .option(CLUSTER_FLAG, 'attached cluster to copy into the files of a lab')
    .addHelpText('after', INIT_HELP)
    .action(initAction);
}

async function initAction(folder: string | undefined, flags: InitFlags): Promise<void> {
  const { inventory, cluster: from } = flags;
  if (inventory !== undefined && (from ?? folder) !== undefined)
    throw new UsageError(
      `--inventory cannot be combined with ${from === undefined ? 'a folder' : '--cluster'}`,
      {
        hint: `run holdfast init --inventory <path> in the folder that is to have ${LAB_FILE}`,
      },
    );
  if (from !== undefined) return createCopy(from, folder ?? 'lab');
  if (folder !== undefined) return createExamples(folder);
  return createLab(inventory === undefined ? undefined : relative('.', inventory) || '.');
}

async function createLab(named: string | undefined): Promise<void> {
  if (existsSync(LAB_FILE))
    throw new UsageError(`${LAB_FILE} already exists`, {
      hint: 'rename it to get a new proposal; holdfast init chaos creates example scenarios',
    });
  const progress = new TerminalProgress({ isBrief: true });
  const proposal = await runInterruptibly(progress, (signal) =>
    proposeForRepository(named, withDefaultHooks(terminalProgressHooks(progress, signal))),
  );
  const text = renderProposal(proposal);
  await writeFile(LAB_FILE, text, { flag: 'wx' }).catch((cause: unknown) => {
    throw new UsageError(`cannot write ${LAB_FILE}`, { cause });
  });
  const open = text
    .split('\n')
    .flatMap((line, index) => (line.includes(FILL_IN) ? `  ${LAB_FILE}:${index + 1}: ${line.trim()}` : []));
  const { source, hosts, commands, notes } = proposal;
  const variables = [...new Set(commands.flatMap((one) => one.with ?? []))].filter(
    (name) => /^[A-Z\d_]+$/.test(name) && name !== FILL_IN,
  );
  const lines = [
    source === undefined
      ? `created a skeleton of ${LAB_FILE}`
      : `created ${LAB_FILE} from ${source}, with ${pluralize(hosts.length, 'host')} and ${pluralize(commands.length, 'command')}`,
    ...(await createSettings()),
    ...notes,
    ...(variables.length > 0
      ? [
          `Set these variables for a run, because their values stay out of ${LAB_FILE}: ${variables.join(', ')}`,
        ]
      : []),
    ...(open.length > 0
      ? [`Replace ${FILL_IN} in ${pluralize(open.length, 'line')}:`, ...open]
      : problemsOfLab(text)),
    '→ holdfast run',
  ];
  printText(lines.join('\n'));
}

/** Returns the line that tells the user, unless the project has its settings already. */
async function createSettings(): Promise<readonly string[]> {
  if (findSettingsFile() !== undefined) return [];
  await copyFile(join(EXAMPLES_FOLDER, SETTINGS_FILE), SETTINGS_FILE, constants.COPYFILE_EXCL);
  return [`created ${SETTINGS_FILE}`];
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
  for (const name of examples)
    await copyFile(join(EXAMPLES_FOLDER, name), join(folder, name), constants.COPYFILE_EXCL);
  const lines = [...(await createSettings()), ...scenarios.map((path) => `created ${path}`)];
  printText([...lines, `→ ${pasteableCommand(['holdfast', 'run', ...scenarios, '--dry-run'])}`].join('\n'));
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

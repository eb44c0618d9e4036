// holdfast init: creates example scenarios and an example holdfast.yaml, or the files of a lab that copies an attached cluster.
import { constants, existsSync } from 'node:fs';
import { copyFile, mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Command } from 'commander';
import { pasteableCommand } from '../../hosts/host.ts';
import { SETTINGS_FILE, findSettingsFile } from '../../run/options/settings-file.ts';
import { UsageError } from '../../util/errors.ts';
import { pluralize } from '../../util/text.ts';
import { createNotePrinter } from '../terminal/outputs.ts';

const EXAMPLES_FOLDER = fileURLToPath(new URL('../../../fixtures/init/', import.meta.url));

const INIT_HELP = `
With --from, holdfast writes lab.yaml, kubeadm.yaml and the files of keepalived, kube-vip, HAProxy and nginx for a lab that copies an
attached kubeadm cluster, with at most two workers. It only reads the cluster, replaces passwords and tokens by placeholders, and lists
the lines to review and what it left out or changed (see docs/copy.md). Read the files before you commit them.

Examples:
  holdfast init
  holdfast run chaos/*.scenario.yaml --dry-run
  holdfast init --from prod
  holdfast run --topology lab/lab.yaml`;

export function defineCommand(command: Command): void {
  command
    .argument('[folder]', 'where to create the files (default: chaos, or lab with --from)')
    .option('--from <cluster>', 'attached cluster to copy into the files of a lab')
    .addHelpText('after', INIT_HELP)
    .action((folder: string | undefined, { from }: { readonly from?: string }) =>
      from === undefined ? createExamples(folder ?? 'chaos') : createCopy(from, folder ?? 'lab'),
    );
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
  process.stdout.write(`${lines}→ ${pasteableCommand(['holdfast', 'run', ...scenarios, '--dry-run'])}\n`);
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
    'Read the files before you commit them: they contain your names, addresses and paths.',
    `→ ${pasteableCommand(['holdfast', 'run', '--topology', topology])}`,
  ];
  process.stdout.write(`${lines.join('\n')}\n`);
}

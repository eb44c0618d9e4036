// holdfast init: creates example scenarios and an example holdfast.yaml.
import { constants, existsSync } from 'node:fs';
import { copyFile, mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Command } from 'commander';
import { pasteableCommand } from '../../hosts/host.ts';
import { SETTINGS_FILE, findSettingsFile } from '../../run/options/settings-file.ts';
import { UsageError } from '../../util/errors.ts';

const EXAMPLES_FOLDER = fileURLToPath(new URL('../../../fixtures/init/', import.meta.url));

export function defineCommand(command: Command): void {
  command
    .argument('[folder]', 'where to create the scenarios', 'chaos')
    .addHelpText('after', '\nExamples:\n  holdfast init\n  holdfast run chaos/*.scenario.yaml --dry-run')
    .action(async (folder: string) => {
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
    });
}

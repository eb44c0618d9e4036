// The commands with which a topology installs a part of its application, such as helm install.
import { createHash, type Hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { isFolder, listFilesRecursively, isFile } from '../../config/folders.ts';
import type { ApplicationPlan } from '../../domain/description.ts';
import type { ShellCommand } from '../../util/processes/shell-command.ts';

const COMMAND_TIMEOUT_MS = 15 * 60_000;

export interface InstallCommand extends ShellCommand {
  /** Such as "application.commands[0] (helm)". The arguments are left out, because they may be secret. */
  readonly name: string;
  /** A digest of the command, and of the files, folders and variables that it names. */
  readonly version: string;
}

export function readInstallCommands({
  commands = [],
  folder = '.',
}: ApplicationPlan): readonly InstallCommand[] {
  return commands.map((command, index) => {
    const [, program] = /^\s*([\w./-]+)(?:\s|$)/.exec(command) ?? [];
    const name = `application.commands[${index}]${program ? ` (${basename(program)})` : ''}`;
    const hash = createHash('sha256');
    try {
      addScriptWithInputs(hash, command, folder, new Set());
    } catch {
      // An input that is unreadable or too large may have changed.
      hash.update(String(process.hrtime.bigint()));
    }
    return { command, folder, timeoutMs: COMMAND_TIMEOUT_MS, name, version: hash.digest('hex') };
  });
}

function addScriptWithInputs(hash: Hash, script: string, folder: string, seen: Set<string>): void {
  const expanded = script.replaceAll(/\$\{?(\w+)\}?/g, (_, name: string) =>
    name === 'PWD' ? folder : (process.env[name] ?? ''),
  );
  hash.update(script).update(expanded);
  const quoted = [...expanded.matchAll(/(["'])(.+?)\1/g)].map(([, , text = '']) => text);
  // A pattern such as deploy/*.yaml stands for its folder.
  const words = expanded.split(/[\s"'=,;|&<>()]+/).map((word) => word.replace(/[^/]*\*.*/, '.'));
  for (const word of [...words, ...quoted, ...(words.includes('make') ? ['Makefile'] : [])]) {
    if (word === '') continue;
    const path = resolve(folder, word);
    for (const file of isFolder(path) ? listFilesRecursively(path) : [path]) {
      if (seen.has(file) || !isFile(file)) continue;
      seen.add(file);
      const content = readFileSync(file);
      hash.update(file).update(content);
      const isScript = /\.sh$|\/Makefile$/.test(file) || content.subarray(0, 2).toString() === '#!';
      if (isScript) addScriptWithInputs(hash, content.toString(), folder, seen);
      if (/\/(kustomization|helmfile)\.ya?ml$/.test(file))
        addScriptWithInputs(hash, content.toString(), resolve(file, '..'), seen);
    }
  }
}

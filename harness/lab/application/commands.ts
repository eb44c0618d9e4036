// The commands with which a topology installs a part of its application, such as helm install.
import { createHash, type Hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { basename, dirname, resolve, sep } from 'node:path';
import { isFolder, listFilesRecursively, isFile } from '../../config/folders.ts';
import type { ApplicationPlan } from '../../domain/description.ts';
import type { ShellCommand } from '../../util/processes/shell-command.ts';

const COMMAND_TIMEOUT_MS = 15 * 60_000;
/** Matches the ways in which a script names its own folder, such as $(dirname "$0") and ${0%/*}. */
const OWN_FOLDER_PATTERN =
  /\$\(dirname (?:[^()]|\([^()]*\))*\)|`dirname [^`]*`|\$\{(?:0|BASH_SOURCE[^}%]*)%\/\*\}/g;
const CHANGE_FOLDER_PATTERN = /\b(?:cd|pushd) +(?:-- +)?((?:"[^"\n]*"|'[^'\n]*'|[^\s;&|)"'])*)/g;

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
      addScriptWithInputs(hash, command, [folder], new Set());
    } catch {
      // An input that is unreadable or too large may have changed.
      hash.update(String(process.hrtime.bigint()));
    }
    return { command, folder, timeoutMs: COMMAND_TIMEOUT_MS, name, version: hash.digest('hex') };
  });
}

/** @param folders the folders from which the script may run; the first is the working folder of the command */
function addScriptWithInputs(
  hash: Hash,
  script: string,
  folders: readonly string[],
  seen: Set<string>,
): void {
  const [folder = '.'] = folders;
  // An unknown folder in front of a path is taken to be one of `folders`.
  const unknown = (text: string, end: number): string => (/^"?\//.test(text.slice(end)) ? '.' : '');
  const expanded = script
    .replaceAll(OWN_FOLDER_PATTERN, (found, at: number, text: string) => unknown(text, at + found.length))
    .replaceAll(/\$\{?(\w+)\}?/g, (found, name: string, at: number, text: string) =>
      name === 'PWD' ? folder : (process.env[name] ?? unknown(text, at + found.length)),
    );
  hash.update(script).update(expanded);
  const bases = new Set(folders);
  const rest = expanded.replaceAll('."/', './').replaceAll(CHANGE_FOLDER_PATTERN, (_, target: string) => {
    const path = target.replaceAll(/["']/g, '');
    for (const base of [...bases]) if (isFolder(resolve(base, path))) bases.add(resolve(base, path));
    return '';
  });
  const quoted = [...rest.matchAll(/(["'])(.+?)\1/g)].map(([, , text = '']) => text);
  // A pattern such as deploy/*.yaml stands for its folder.
  const words = rest.split(/[\s"'=,;|&<>()]+/).map((word) => word.replace(/[^/]*\*.*/, '.'));
  const names = [...words, ...quoted, ...(words.includes('make') ? ['Makefile'] : [])].filter(Boolean);
  for (const path of names.flatMap((name) => [...bases].map((base) => resolve(base, name)))) {
    for (const file of isFolder(path) ? withoutReports(listFilesRecursively(path), path) : [path]) {
      if (seen.has(file) || !isFile(file)) continue;
      seen.add(file);
      const content = readFileSync(file);
      hash.update(file).update(content);
      const isScript = /\.sh$|\/Makefile$/.test(file) || content.subarray(0, 2).toString() === '#!';
      if (isScript) addScriptWithInputs(hash, content.toString(), [...bases, dirname(file)], seen);
      if (/\/(kustomization|helmfile)\.ya?ml$/.test(file))
        addScriptWithInputs(hash, content.toString(), [dirname(file)], seen);
    }
  }
}

/** Leaves out holdfast's own reports, which change with every run: each folder of a run, and the folder that collects them. */
function withoutReports(files: readonly string[], root: string): readonly string[] {
  const runs = files.filter((file) => basename(file) === 'journal.jsonl').map((file) => dirname(file));
  const reports = runs.map((run) => (dirname(run).startsWith(root + sep) ? dirname(run) : run));
  return files.filter((file) => !reports.some((one) => file.startsWith(one + sep)));
}

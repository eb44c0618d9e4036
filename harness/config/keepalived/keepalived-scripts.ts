// Finds the script files that the checks of a keepalived.conf run. A script's content determines what the check detects.
import { existsSync, statSync } from 'node:fs';
import { basename, dirname, extname, join } from 'node:path';
import { readUserFile } from '../user-file.ts';
import type { ConfSource } from './keepalived-conf.ts';
import { includesOf } from './keepalived-includes.ts';

/** A larger file is assumed to be a binary program and not a script. */
export const MOST_SCRIPT_BYTES = 20_000;

const TEMPLATE_ENDINGS = ['j2', 'tpl', 'tmpl', 'template', 'erb'];

export function withoutTemplateEnding(name: string): string {
  return TEMPLATE_ENDINGS.includes(extname(name).slice(1)) ? name.slice(0, -extname(name).length) : name;
}

/**
 * Returns the program that a command runs, skipping sudo, timeout and shells. For "/usr/bin/timeout 1.9 bash /etc/keepalived/check.sh
 * 6443", this is /etc/keepalived/check.sh.
 */
export function programOf(command: string): string {
  const [path = ''] = command
    .replace(/^["']?(\S*\bsudo +)?(\S*\btimeout +[\d.]+s? +)?((\S*\/)?(ba|da)?sh +(?=[^-]))?/, '')
    .split(/[\s"']/);
  return path;
}

/** Returns true if the command runs a standard tool such as curl, so that the command line itself shows what is checked. */
export function isPlainCommand(command: string): boolean {
  return (
    /^(curl|wget|nc|ncat|killall|pidof|pgrep|pkill|lsof|ss|netstat|echo|true|systemctl|(ba|da)?sh)$/.test(
      basename(programOf(command)),
    ) || command.includes('/dev/tcp/')
  );
}

/**
 * Finds the local copy of the script that a command runs: next to keepalived.conf, in the same subfolder as on the host, or among the given
 * files.
 */
export function scriptFileOf(command: string, conf: string, given: readonly string[]): string | undefined {
  const program = programOf(command);
  const beside = [program.replace(/^.*\/keepalived\//, ''), basename(program)].map((path) =>
    join(dirname(conf), path),
  );
  const templates = beside.flatMap((path) => TEMPLATE_ENDINGS.map((ending) => `${path}.${ending}`));
  const named = given.filter((file) => withoutTemplateEnding(basename(file)) === basename(program));
  return [...beside, ...templates, ...named].find(
    (path) => existsSync(path) && statSync(path).isFile() && statSync(path).size < MOST_SCRIPT_BYTES,
  );
}

/** Returns the functions that read the includes and check scripts of a keepalived.conf on this machine. */
export function filesAround(
  conf: string,
  scripts: readonly { readonly file: string }[],
): Required<Pick<ConfSource, 'readInclude' | 'readScript'>> {
  const readScript = (command: string): string | undefined => {
    const path = scriptFileOf(
      command,
      conf,
      scripts.map(({ file }) => file),
    );
    return path && readUserFile(path);
  };
  return { readInclude: includesOf(conf), readScript };
}

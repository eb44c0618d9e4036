// Finds the script files that the checks of a keepalived.conf run. A script's content determines what the check detects.
import { existsSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, extname, join } from 'node:path';
import type { CheckScriptFile, ScriptStartProblem } from '../../domain/vrrp.ts';
import { BYTE_ORDER_MARK, readUserFile } from '../user-file.ts';
import type { KeepalivedConfSource } from './keepalived-conf.ts';
import { createIncludeReader } from './keepalived-includes.ts';

/** A larger file is assumed to be a binary program and not a script. */
export const MAX_SCRIPT_BYTES = 20_000;

const TEMPLATE_EXTENSIONS = ['j2', 'jinja', 'jinja2', 'tftpl', 'tpl', 'tmpl', 'template', 'erb'];

export function stripTemplateExtension(name: string): string {
  return TEMPLATE_EXTENSIONS.includes(extname(name).slice(1)) ? name.slice(0, -extname(name).length) : name;
}

/**
 * Returns the program that a command runs, skipping sudo, timeout and shells. For "/usr/bin/timeout 1.9 bash /etc/keepalived/check.sh
 * 6443", this is /etc/keepalived/check.sh.
 */
export function programOfCommand(command: string): string {
  const [path = ''] = command
    .replace(/^["']?(\S*\bsudo +)?(\S*\btimeout +[\d.]+s? +)?((\S*\/)?(ba|da)?sh +(?=[^-]))?/, '')
    .split(/[\s"']/);
  return path;
}

/** Returns true if the command runs a standard tool such as curl, so that the command line itself shows what is checked. */
export function isStandardToolCommand(command: string): boolean {
  return (
    /^(curl|wget|nc|ncat|killall|pidof|pgrep|pkill|lsof|ss|netstat|echo|true|systemctl|(ba|da)?sh)$/.test(
      basename(programOfCommand(command)),
    ) || command.includes('/dev/tcp/')
  );
}

interface ScriptOnDisk {
  /** The file as it is, with its byte order mark and its line ends. */
  readonly raw: string;
  /** Undefined if the mode on the host is unknown. */
  readonly isExecutable?: boolean | undefined;
  /** Whether keepalived passes a file without "#!" to the kernel, as Debian's does. Builds with libmagic pass it to a shell. */
  readonly needsInterpreter?: boolean | undefined;
}

/** Returns the reason why keepalived cannot start a script. A script that the command passes to a shell needs neither a mode nor "#!". */
export function findStartProblem(
  command: string,
  { raw, isExecutable, needsInterpreter }: ScriptOnDisk,
): Pick<CheckScriptFile, 'cannotStart'> {
  const [first] = command.replace(/^["']/, '').split(/[\s"']/);
  if (first !== programOfCommand(command)) return {};
  const problems: readonly (readonly [ScriptStartProblem, boolean | undefined])[] = [
    ['not executable', isExecutable === false],
    ['byte order mark', raw.startsWith(BYTE_ORDER_MARK)],
    ['carriage return', /^#!\s*\S+\r\n/.test(raw)],
    ['carriage return in argument', /^#!.*\S\r\n/.test(raw)],
    ['no interpreter', needsInterpreter && !raw.startsWith('#!') && !raw.includes('\0')],
  ];
  const [cannotStart] = problems.find(([, applies]) => applies) ?? [];
  return cannotStart ? { cannotStart } : {};
}

/**
 * Finds the local copy of the script that a command runs: next to keepalived.conf, in the same subfolder as on the host, or among the given
 * files.
 */
export function findLocalCheckScript(
  command: string,
  conf: string,
  given: readonly string[],
): string | undefined {
  const program = programOfCommand(command);
  const beside = [program.replace(/^.*\/keepalived\//, ''), basename(program)].map((path) =>
    join(dirname(conf), path),
  );
  const templates = beside.flatMap((path) => TEMPLATE_EXTENSIONS.map((ending) => `${path}.${ending}`));
  const named = given.filter((file) => stripTemplateExtension(basename(file)) === basename(program));
  return [...beside, ...templates, ...named].find(
    (path) => existsSync(path) && statSync(path).isFile() && statSync(path).size < MAX_SCRIPT_BYTES,
  );
}

/** Returns the functions that read the includes and check scripts of a keepalived.conf on this machine. */
export function createLocalFileReaders(
  conf: string,
  scripts: readonly { readonly file: string }[],
): Required<Pick<KeepalivedConfSource, 'readInclude' | 'readScript'>> {
  const readScript = (command: string): CheckScriptFile | undefined => {
    const path = findLocalCheckScript(
      command,
      conf,
      scripts.map(({ file }) => file),
    );
    if (path === undefined) return undefined;
    const content = readUserFile(path);
    // Rendering a template can change its line ends.
    if (stripTemplateExtension(path) !== path) return { content };
    return { content, ...findStartProblem(command, { raw: readFileSync(path, 'utf8') }) };
  };
  return { readInclude: createIncludeReader(conf), readScript };
}

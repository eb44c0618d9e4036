// Runs one of the user's commands inside the lab: on the control machine, or as root on hosts.
import { appendFileSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import type { ProvisionCommand } from '../../domain/topology/provision.ts';
import { type Host, shellQuote } from '../../hosts/host.ts';
import type { DrillCommandEnded } from '../../record/events.ts';
import { UsageError } from '../../util/errors.ts';
import { createSecretMasker } from '../../util/secrets.ts';
import { lastWordsOf } from '../build/user-files/rejections.ts';
import { REPOSITORY_FOLDER } from './prepare.ts';

export interface CommandOptions {
  /** Such as "provision[0] (ansible-playbook)". */
  readonly name: string;
  /** The file on this machine that gets all output. */
  readonly log: string;
  readonly onLine: (line: string) => void;
  /** Returns the addresses that the lab could not answer. */
  readonly refused: () => readonly string[];
  readonly signal: AbortSignal;
}

export interface CommandEnd extends Pick<DrillCommandEnded, 'end' | 'exitCode'> {
  /** The last lines of the output. */
  readonly lines: readonly string[];
}

const LAST_LINES = 15;
const MAX_LINE_LENGTH = 600;
const RED_HAT_PATTERN =
  /\b(yum|dnf|rpm|setenforce|firewall-cmd|firewalld|selinux)\b|\/etc\/(yum\.repos\.d|sysconfig)/i;
const MANUAL = 'docs/provision.md';

/** The arguments are left out, because they may be secret. */
export function nameOfCommand({ run }: ProvisionCommand, index: number, key = 'provision'): string {
  const words = run
    .replace(/^\s*cd \S+ +&&/, '')
    .trim()
    .split(/\s+/);
  return `${key}[${index}] (${words.find((word) => !/^(sudo|bash|sh|-.*)$|=/.test(word)) ?? words[0] ?? ''})`;
}

/** @throws UsageError if a variable that a command names is not set */
export function requireVariables(commands: readonly ProvisionCommand[], nameOf = nameOfCommand): void {
  for (const [index, command] of commands.entries()) {
    const missing = command.variables.filter((name) => process.env[name] === undefined);
    if (missing.length === 0) continue;
    throw new UsageError(`${nameOf(command, index)} needs ${missing.join(', ')}, which is not set`, {
      hint: 'set the variable, or remove it from the key with',
    });
  }
}

/** The script comes through standard input, so that the values of variables are in no command line. As in Vagrant, a script needs no executable bit. */
function scriptOf({ run, variables, timeoutMs }: ProvisionCommand): string {
  const limit =
    timeoutMs === undefined ? '' : `timeout --kill-after 5 ${Math.max(1, Math.ceil(timeoutMs / 1000))} `;
  const first = shellQuote([run.trim().split(/\s+/)[0] ?? '']);
  return [
    'export HOME=/root USER=root LOGNAME=root LANG=C.UTF-8 DEBIAN_FRONTEND=noninteractive',
    'export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:.',
    ...variables.map((name) => `export ${name}=${shellQuote([process.env[name] ?? ''])}`),
    `cd ${REPOSITORY_FOLDER}`,
    `[ ! -f ${first} ] || chmod +x ${first}`,
    // A daemon that the command starts must not keep its output open, so the output goes through a file.
    'log=$(mktemp)',
    `${limit}bash -e -c ${shellQuote([run])} < /dev/null >> "$log" 2>&1 &`,
    'tail --follow --lines +1 --sleep-interval 0.1 --pid $! "$log"; rm "$log"; wait $!; exit',
    '',
  ].join('\n');
}

/** Runs a command to its end, and writes its output to the log, without secrets. */
export async function streamCommand(
  command: ProvisionCommand,
  host: Host,
  { name, log, onLine, signal }: Omit<CommandOptions, 'refused'>,
): Promise<CommandEnd> {
  const untilMs = performance.now() + (command.timeoutMs ?? Infinity);
  const values = command.variables.flatMap((one) => (process.env[one] ?? '').split('\n')).filter(Boolean);
  const mask = createSecretMasker();
  const place = command.hosts ? ` on ${host.name}` : '';
  mkdirSync(dirname(log), { recursive: true });
  appendFileSync(log, `== ${name}${place}\n`, { mode: 0o600 });
  const stream = await host.stream(['bash', '-s'], { signal });
  stream.write(scriptOf(command));
  const last: string[] = [];
  for await (const raw of stream.lines) {
    const line = mask(
      values.reduce((text, value) => text.replaceAll(value, '***'), stripVTControlCharacters(raw)),
    );
    appendFileSync(log, `${line}\n`);
    if (line.trim() === '') continue;
    last.push(line);
    if (last.length > 20 * LAST_LINES) last.shift();
    onLine(line.slice(0, MAX_LINE_LENGTH));
  }
  const { exitCode } = await stream.done;
  signal.throwIfAborted();
  // Without an exit code, the command has rebooted its own host.
  const hasRebooted =
    command.hosts && /^\s*(sudo +)?(reboot|systemctl reboot|shutdown -r)/m.test(command.run);
  if (exitCode === 0 || hasRebooted) return { end: 'succeeded', exitCode, lines: last };
  const end = performance.now() >= untilMs ? 'timed out' : exitCode === undefined ? 'host lost' : 'failed';
  return { end, exitCode, lines: last };
}

/** @throws UsageError with the command's last lines if it fails */
export async function runCommand(
  command: ProvisionCommand,
  host: Host,
  options: CommandOptions,
): Promise<void> {
  const { end, exitCode, lines } = await streamCommand(command, host, options);
  if (end === 'succeeded') return;
  const how = {
    failed: `failed with exit code ${exitCode ?? ''}`,
    'host lost': 'lost its host',
    'timed out': 'ran into its timeout',
  };
  throw commandError(`${options.name}${command.hosts ? ` on ${host.name}` : ''} ${how[end]}`, lines, options);
}

/** Ansible goes on with the other hosts, which may then fail for want of the first. A failure that was ignored or rescued stops no host. */
function firstFatalIndex(lines: readonly string[]): number {
  const lastByHost = new Map<string, number>();
  for (const [index, line] of lines.entries()) {
    const [, host] = /^(?:fatal|failed): \[([^\]\s]+)/.exec(line) ?? [];
    if (host !== undefined && !/ignoring/.test(lines[index + 1] ?? '')) lastByHost.set(host, index);
    lastByHost.delete(/^(\S+) +: ok=.*unreachable=0 +failed=0/.exec(line)?.[1] ?? '');
  }
  return lastByHost.size === 0 ? -1 : Math.min(...lastByHost.values());
}

/** Returns the task at which a playbook failed, or else the last lines. */
export function quoteOutput(lines: readonly string[]): readonly string[] {
  const fatal = firstFatalIndex(lines);
  const task = lines.slice(0, Math.max(fatal, 0)).findLast((line) => /^(TASK|RUNNING HANDLER) \[/.test(line));
  const quoted =
    task === undefined
      ? lines.slice(-LAST_LINES)
      : [task.replace(/ \*+$/, ''), ...lines.slice(fatal, fatal + LAST_LINES)];
  return quoted.map((line) =>
    line.length > MAX_LINE_LENGTH
      ? `${line.slice(0, MAX_LINE_LENGTH / 2)} … ${line.slice(-MAX_LINE_LENGTH / 2)}`
      : line,
  );
}

export function commandError(
  what: string,
  lines: readonly string[],
  { log, refused }: Pick<CommandOptions, 'log' | 'refused'>,
): UsageError {
  const shown = quoteOutput(lines);
  const addresses = refused().slice(-3);
  const hints = [
    ...(RED_HAT_PATTERN.test(shown.join('\n'))
      ? [
          'the hosts of a lab run Debian 12, and this step is for the family of RHEL: run only the plays that configure, give their result with the key files, or run the installer on your own machines and use holdfast attach',
        ]
      : []),
    ...(addresses.length > 0
      ? [
          `the lab has no route to ${addresses.join(', ')}: add such a download with the key image, or a name of yours with the key names`,
        ]
      : []),
    `the whole output is in ${log}; ${MANUAL} says what the commands can use`,
  ];
  return new UsageError(`${what}:\n${shown.map((line) => `  ${line}`).join('\n')}`, {
    hint: hints.join('\n→ '),
  });
}

/** systemctl only says where to look, and the lab is removed before the user can. */
export async function withLogOfFailedUnit(
  thrown: unknown,
  hosts: readonly Host[],
  signal: AbortSignal,
): Promise<unknown> {
  const unit =
    thrown instanceof UsageError ? /Job for ([\w@.-]+)\.service failed/.exec(thrown.message)?.[1] : undefined;
  if (!(thrown instanceof UsageError) || unit === undefined) return thrown;
  const host = hosts.find(({ name }) => thrown.message.toLowerCase().includes(name)) ?? hosts[0];
  const words = host ? await lastWordsOf(host, unit, signal).catch(() => '') : '';
  if (words === '') return thrown;
  const quoted = words.replaceAll(/^/gm, '  ');
  return new UsageError(`${thrown.message}\nThe log of ${unit} on ${host?.name} ends with:\n${quoted}`, {
    hint: thrown.hint ?? '',
  });
}

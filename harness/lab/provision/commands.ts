// Runs one of the user's commands inside the lab: on the control machine, or as root on hosts.
import { appendFileSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import type { ProvisionCommand } from '../../domain/topology/provision.ts';
import { type Host, shellQuote } from '../../hosts/host.ts';
import type { DrillCommandEnded } from '../../record/events.ts';
import { UsageError } from '../../util/errors.ts';
import { stripControlCharacters } from '../../util/escape.ts';
import { keepVariablesSecret } from '../../util/passed-secrets.ts';
import { createSecretMasker } from '../../util/secrets.ts';
import { lastWordsOf } from '../build/user-files/rejections.ts';
import { AUTHORITY_VARIABLES, REPOSITORY_FOLDER } from './prepare.ts';
import { quoteLogs } from './readiness.ts';
import { hasEndedByReboot, isBootMark, PRINT_BOOT_MARK } from './reboot.ts';

export interface CommandOptions {
  /** Such as "provision[0] (ansible-playbook)". */
  readonly name: string;
  /** The file on this machine that gets all output. */
  readonly log: string;
  readonly onLine: (line: string) => void;
  /** Gets the name of each task and handler of Ansible as it starts. */
  readonly onTask?: (name: string) => void;
  readonly signal: AbortSignal;
}

export interface CommandEnd extends Pick<DrillCommandEnded, 'end' | 'exitCode'> {
  /** The last lines of the output. */
  readonly lines: readonly string[];
}

const LAST_LINES = 15;
const MAX_LINE_LENGTH = 600;
const TASK_PATTERN = /^(TASK|RUNNING HANDLER) \[/;
const MANUAL = 'docs/provision.md';

/** The arguments are left out, because they may be secret. */
export function nameOfCommand({ run }: ProvisionCommand, index: number, key = 'provision'): string {
  const words = run
    .replace(/^\s*cd \S+ +&&( set \+e;?)?/, '')
    .replace(/^\s*sudo -Hu vagrant env|~-\//g, '')
    .replaceAll(/=(\$\([^)]*\)|"[^"]*"|'[^']*')/g, '=')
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
    PRINT_BOOT_MARK,
    'export HOME=/root USER=root LOGNAME=root LANG=C.UTF-8 DEBIAN_FRONTEND=noninteractive',
    'export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:.',
    `export ${AUTHORITY_VARIABLES.join(' ')}`,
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
  { name, log, onLine, onTask, signal }: CommandOptions,
): Promise<CommandEnd> {
  const untilMs = performance.now() + (command.timeoutMs ?? Infinity);
  keepVariablesSecret(command.variables);
  const mask = createSecretMasker();
  const place = command.hosts ? ` on ${host.name}` : '';
  mkdirSync(dirname(log), { recursive: true });
  appendFileSync(log, `== ${name}${place}\n`, { mode: 0o600 });
  const stream = await host.stream(['bash', '-s'], { signal });
  stream.write(scriptOf(command));
  const last: string[] = [];
  let task: string | undefined;
  let mark: string | undefined;
  for await (const raw of stream.lines) {
    if (mark === undefined && isBootMark(raw)) {
      mark = raw;
      continue;
    }
    const line = mask(stripControlCharacters(raw));
    appendFileSync(log, `${line}\n`);
    if (line.trim() === '') continue;
    last.push(line);
    if (last.length > 20 * LAST_LINES) last.shift();
    // While a task of Ansible runs, the latest line is about another host, and does not name the task.
    if (TASK_PATTERN.test(line)) {
      task = line.replace(/ \*+$/, '');
      onTask?.(task.replace(TASK_PATTERN, '').slice(0, -1).slice(0, MAX_LINE_LENGTH));
    }
    onLine(
      (task === undefined || TASK_PATTERN.test(line) ? line : `${task} ${line}`).slice(0, MAX_LINE_LENGTH),
    );
  }
  const { exitCode } = await stream.done;
  signal.throwIfAborted();
  const isLate = performance.now() >= untilMs;
  const hasSucceeded =
    exitCode === 0 ||
    (command.hosts && !isLate && (await hasEndedByReboot(host, { mark, exitCode }, signal)));
  if (hasSucceeded) return { end: 'succeeded', exitCode, lines: last };
  const end = isLate ? 'timed out' : exitCode === undefined ? 'host lost' : 'failed';
  return { end, exitCode, lines: last };
}

/**
 * @param hosts all hosts of the lab, whose logs may explain a failure
 * @throws UsageError with the command's last lines if it fails
 */
export async function runCommand(
  command: ProvisionCommand,
  host: Host,
  hosts: readonly Host[],
  options: CommandOptions,
): Promise<void> {
  const { end, exitCode, lines } = await streamCommand(command, host, options);
  if (end === 'succeeded') return;
  const how = {
    failed: `failed with exit code ${exitCode ?? ''}`,
    'host lost': 'lost its host',
    'timed out': 'ran into its timeout',
  };
  const quoted = quoteOutput(lines)
    .map((line) => `  ${line}`)
    .join('\n');
  const failed = command.hosts
    ? host
    : hosts.find(({ name, address }) =>
        [name, address].some((one) => quoted.toLowerCase().includes(`[${one}]`)),
      );
  const logs = await logsBehind(quoted, failed ?? hosts[0], options.signal).catch(() => []);
  throw new UsageError(
    [`${options.name}${command.hosts ? ` on ${host.name}` : ''} ${how[end]}:`, quoted, ...logs].join('\n'),
    {
      hint: `the whole output is in ${options.log}; ${MANUAL} says what the commands can use`,
    },
  );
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
  const task = lines.slice(0, Math.max(fatal, 0)).findLast((line) => TASK_PATTERN.test(line));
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

/** systemctl and kubeadm only say where to look, and the lab is removed before the user can. */
async function logsBehind(
  output: string,
  host: Host | undefined,
  signal: AbortSignal,
): Promise<readonly string[]> {
  if (!host) return [];
  const unit = /Job for ([\w@.-]+)\.service failed/.exec(output)?.[1];
  if (unit === undefined)
    return /wait-control-plane|kubelet-check|timed out waiting|Timed out/.test(output)
      ? quoteLogs(host, signal, ['kube-*', 'etcd-*'])
      : [];
  const words = await lastWordsOf(host, unit, signal);
  return words === '' ? [] : [`The log of ${unit} on ${host.name} ends with:`, words.replaceAll(/^/gm, '  ')];
}

// Reads SSH settings with `ssh -G`, so that holdfast interprets every setting exactly as ssh(1) does.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { EnvironmentError, UsageError } from '../../util/errors.ts';
import { shellQuote } from '../host.ts';

/** The timeout is long because "Match exec" in an ssh_config can run slow commands. */
const SSH_CONFIG_TIMEOUT_MS = 30_000;

export interface SshConfigQuery {
  /** The host name as the user would type it in `ssh <name>`. */
  readonly name: string;
  /** The path of an ssh_config. By default, ssh reads the user's and the system's files. */
  readonly config?: string | undefined;
  /** Settings that override the ssh_config, such as { Port: 2222 }. */
  readonly options?: Readonly<Record<string, string | number | undefined>>;
}

/** Looks up a setting by its lower-case keyword. Returns one value for each line that `ssh -G` prints with that keyword. */
export type SshConfigLookup = (keyword: string) => readonly string[];

/** @throws UsageError with OpenSSH's message if it rejects a setting; EnvironmentError if OpenSSH is not installed */
export function queryOpenSshConfig(question: SshConfigQuery): SshConfigLookup {
  const lines = runSshConfigDump(question, []).stdout.split('\n');
  return (keyword) =>
    lines.filter((line) => line.startsWith(`${keyword} `)).map((line) => line.slice(keyword.length + 1));
}

/** Names of all hosts in an ssh_config and the files that it includes, without patterns such as "*". */
export function listSshConfigHosts(config: string): readonly string[] {
  // With -v, OpenSSH lists the files that it reads.
  const { stderr } = runSshConfigDump({ name: 'localhost', config }, ['-v']);
  const read = [...stderr.matchAll(/^debug1: Reading configuration data (.+?)\r?$/gm)].map(
    ([, path = '']) => path,
  );
  const files = new Set([config, ...read.filter((path) => existsSync(path))]);
  const names = [...files].flatMap((path) =>
    [...readFileSync(path, 'utf8').matchAll(/^[ \t]*Host(?:\s*=\s*|\s+)(.*)$/gim)].flatMap(
      ([, patterns = '']) => patterns.replace(/\s#.*/, '').split(/[\s"]+/),
    ),
  );
  return [...new Set(names)].filter((name) => /^[A-Za-z0-9][\w.-]*$/.test(name));
}

function runSshConfigDump(
  { name, config, options = {} }: SshConfigQuery,
  flags: readonly string[],
): { readonly stdout: string; readonly stderr: string } {
  const settings = Object.entries(options).flatMap(([keyword, value]) =>
    value === undefined ? [] : ['-o', `${keyword}=${value}`],
  );
  const file = config === undefined ? [] : ['-F', config];
  const args = ['-G', '-T', ...flags, ...file, ...settings, '--', name];
  const { status, stdout, stderr, error } = spawnSync('ssh', args, {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'pipe'],
    timeout: SSH_CONFIG_TIMEOUT_MS,
    // Relative paths in an explicitly given ssh_config, such as Vagrant's, are resolved against the folder of that file.
    ...(config !== undefined && existsSync(dirname(config)) && { cwd: dirname(config) }),
  });
  if (status === 0) return { stdout, stderr };
  if ((error as NodeJS.ErrnoException | undefined)?.code === 'ENOENT') {
    throw new EnvironmentError('ssh not found: holdfast reads SSH settings with the OpenSSH client', {
      hint: 'install OpenSSH (Debian and Ubuntu: apt install openssh-client)',
    });
  }
  const command = shellQuote(['ssh', ...args]);
  if (status === null) {
    throw new UsageError(
      `${name}: OpenSSH did not print its settings within ${SSH_CONFIG_TIMEOUT_MS / 1000} s`,
      {
        cause: error,
        hint: `check the commands of "Match exec" in your ssh_config, then try: ${command}`,
      },
    );
  }
  throw new UsageError(
    `${name}: OpenSSH rejects the SSH settings:\n${stderr.replaceAll(/^(debug\d:|OpenSSH_).*\s*/gm, '').trim()}`,
    {
      hint: `correct them, then try: ${command}`,
    },
  );
}

// The errors of SSH connections. Each error has a hint on how to fix it.
import { EnvironmentError, UsageError } from '../../util/errors.ts';
import { shellQuote } from '../host.ts';
import { hintForLocked } from './credentials.ts';
import { fingerprintOf, type KeyStanding, keyType, knownHostsLine, lookupName } from './known-hosts.ts';
import { describeTarget, sshCommand, type SshTarget } from './target.ts';

/** The server's host key is not trusted. No credentials or commands were sent. */
export class HostKeyError extends UsageError {}

export class SshConnectError extends EnvironmentError {}

/** The login works, but the user cannot run commands as root. */
export class SudoError extends EnvironmentError {}

export function hostKeyError(
  target: SshTarget,
  key: Buffer,
  standing: Exclude<KeyStanding, { kind: 'known' }>,
): HostKeyError {
  const name = lookupName(target);
  const offered = `${keyType(key)} ${fingerprintOf(key)}`;
  const [file = '~/.ssh/known_hosts'] = target.hostKeys.files;
  if (standing.kind === 'unknown') {
    const { authority } = standing;
    return new HostKeyError(`${whereOf(target)}: unknown SSH host key: ${offered}`, {
      hint:
        (authority
          ? `holdfast does not support host certificates, which ${authority.where} trusts, and needs the key itself: `
          : '') +
        'run "cat /etc/ssh/ssh_host_*_key.pub | ssh-keygen -lf -" on the console of the host; ' +
        `if it prints the same key, accept it: echo '${knownHostsLine(name, key)}' >> ${shellQuote([file])}`,
    });
  }
  const { where } = standing.known;
  if (standing.kind === 'revoked') {
    return new HostKeyError(`${whereOf(target)}: the SSH host key is revoked in ${where}: ${offered}`, {
      hint: 'give the host a new key: the revoked one can be used to impersonate it',
    });
  }
  return new HostKeyError(
    `${whereOf(target)}: the SSH host key differs from the one in ${where}: ${offered}. ` +
      'The host was reinstalled or replaced, or the connection is being intercepted.',
    {
      hint:
        'if you know that the host was reinstalled or replaced: ' +
        `${shellQuote(['ssh-keygen', '-R', name, '-f', where.replace(/:\d+$/, '')])}, then accept the new key`,
    },
  );
}

export function connectError(target: SshTarget, error: Error & { readonly level?: string }): SshConnectError {
  const tooMany = /too many authentication failures/i.test(error.message);
  if (error.level === 'client-authentication' || tooMany) {
    if (target.hasCertificate) {
      return new SshConnectError(
        `${whereOf(target)}: all SSH credentials except the certificate were rejected`,
        {
          cause: error,
          hint: `holdfast does not support CertificateFile: add a key to authorized_keys of ${target.user}, or set passwordFrom`,
        },
      );
    }
    return new SshConnectError(`${whereOf(target)}: all configured SSH credentials were rejected`, {
      cause: error,
      hint: tooMany
        ? 'the SSH agent offers more keys than the host allows attempts: set identityFile, or IdentitiesOnly in your ssh_config'
        : (hintForLocked(target) ?? `test the login with: ${shellQuote([...sshCommand(target), 'true'])}`),
    });
  }
  return new SshConnectError(`${whereOf(target)}: SSH connection failed: ${error.message}`, {
    cause: error,
    hint: 'check that the host is up, that sshd is running there, and that the address is correct',
  });
}

const REFUSALS =
  /^sudo: (a password is required|a terminal is required|sorry, you must have a tty|.*sudoers)|is not in the sudoers file|is not allowed to (execute|run)/im;

/** Distinguishes a refusal by sudo from a failure of the command itself. */
export function isSudoRefusal(stderr: string): boolean {
  return REFUSALS.test(stderr);
}

export function sudoError(target: SshTarget, stderr: string): SudoError {
  const { name, user } = target;
  const reason = stderr.trim().split('\n').at(-1) ?? '';
  const needsTerminal = /must have a tty/.test(reason);
  const rule = needsTerminal ? `Defaults:${user} !requiretty` : `${user} ALL=(ALL) NOPASSWD: ALL`;
  const isMissing = /not found/.test(reason);
  return new SudoError(
    `${whereOf(target)}: ${user} cannot run commands as root without a password: ${reason}`,
    {
      hint: isMissing
        ? `install sudo on ${name}, or log in as root`
        : `on ${name}, as root: echo '${rule}' | EDITOR='tee' visudo -f /etc/sudoers.d/holdfast`,
    },
  );
}

function whereOf(target: SshTarget): string {
  return `${target.name} (${describeTarget(target)})`;
}

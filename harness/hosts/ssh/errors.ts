// The errors of SSH connections. Each error has a hint on how to fix it.
import { EnvironmentError, UsageError } from '../../util/errors.ts';
import { shellQuote } from '../host.ts';
import { passphraseHint } from './credentials.ts';
import {
  fingerprintOf,
  type HostKeyStatus,
  keyType,
  knownHostsLine,
  knownHostsLookupName,
} from './known-hosts.ts';
import { describeSshTarget, sshCommand, type SshTarget } from './target.ts';

/** The server's host key is not trusted. No credentials or commands were sent. */
export class HostKeyError extends UsageError {}

export class SshConnectError extends EnvironmentError {}

/** The login works, but the user cannot run commands as root. */
export class SudoError extends EnvironmentError {}

export function hostKeyError(
  target: SshTarget,
  key: Buffer,
  keyStatus: Exclude<HostKeyStatus, { kind: 'known' }>,
): HostKeyError {
  const name = knownHostsLookupName(target);
  const offered = `${keyType(key)} ${fingerprintOf(key)}`;
  const [file = '~/.ssh/known_hosts'] = target.hostKeys.files;
  if (keyStatus.kind === 'unknown') {
    const { authority } = keyStatus;
    return new HostKeyError(`${nameWithSshAddress(target)}: unknown SSH host key: ${offered}`, {
      hint:
        (authority
          ? `holdfast does not support host certificates, which ${authority.where} trusts, and needs the key itself: `
          : '') +
        'run "cat /etc/ssh/ssh_host_*_key.pub | ssh-keygen -lf -" on the console of the host; ' +
        `if it prints the same key, accept it: echo '${knownHostsLine(name, key)}' >> ${shellQuote([file])}`,
    });
  }
  const { where } = keyStatus.known;
  if (keyStatus.kind === 'revoked') {
    return new HostKeyError(
      `${nameWithSshAddress(target)}: the SSH host key is revoked in ${where}: ${offered}`,
      {
        hint: 'give the host a new key: the revoked one can be used to impersonate it',
      },
    );
  }
  return new HostKeyError(
    `${nameWithSshAddress(target)}: the SSH host key differs from the one in ${where}: ${offered}. ` +
      'The host was reinstalled or replaced, or the connection is being intercepted.',
    {
      hint:
        'if you know that the host was reinstalled or replaced: ' +
        `${shellQuote(['ssh-keygen', '-R', name, '-f', where.replace(/:\d+$/, '')])}, then accept the new key`,
    },
  );
}

export function sshConnectError(
  target: SshTarget,
  error: Error & { readonly level?: string },
): SshConnectError {
  const tooMany = /too many authentication failures/i.test(error.message);
  if (error.level === 'client-authentication' || tooMany) {
    if (target.hasCertificate) {
      return new SshConnectError(
        `${nameWithSshAddress(target)}: all SSH credentials except the certificate were rejected`,
        {
          cause: error,
          hint: `holdfast does not support CertificateFile: add a key to authorized_keys of ${target.user}, or set passwordFrom`,
        },
      );
    }
    return new SshConnectError(
      `${nameWithSshAddress(target)}: all configured SSH credentials were rejected`,
      {
        cause: error,
        hint: tooMany
          ? 'the SSH agent offers more keys than the host allows attempts: set identityFile, or IdentitiesOnly in your ssh_config'
          : (passphraseHint(target) ?? `test the login with: ${shellQuote([...sshCommand(target), 'true'])}`),
      },
    );
  }
  return new SshConnectError(`${nameWithSshAddress(target)}: SSH connection failed: ${error.message}`, {
    cause: error,
    hint: 'check that the host is up, that sshd is running there, and that the address is correct',
  });
}

const SUDO_REFUSAL_PATTERN =
  /^sudo: (a password is required|a terminal is required|sorry, you must have a tty|.*sudoers)|is not in the sudoers file|is not allowed to (execute|run)/im;

/** Distinguishes a refusal by sudo from a failure of the command itself. */
export function isSudoRefusal(stderr: string): boolean {
  return SUDO_REFUSAL_PATTERN.test(stderr);
}

export function sudoError(target: SshTarget, stderr: string): SudoError {
  const { name, user } = target;
  const reason = stderr.trim().split('\n').at(-1) ?? '';
  const needsTerminal = /must have a tty/.test(reason);
  const rule = needsTerminal ? `Defaults:${user} !requiretty` : `${user} ALL=(ALL) NOPASSWD: ALL`;
  const isMissing = /not found/.test(reason);
  return new SudoError(
    `${nameWithSshAddress(target)}: ${user} cannot run commands as root without a password: ${reason}`,
    {
      hint: isMissing
        ? `install sudo on ${name}, or log in as root`
        : `on ${name}, as root: echo '${rule}' | EDITOR='tee' visudo -f /etc/sudoers.d/holdfast`,
    },
  );
}

function nameWithSshAddress(target: SshTarget): string {
  return `${target.name} (${describeSshTarget(target)})`;
}

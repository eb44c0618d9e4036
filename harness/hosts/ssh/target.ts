// The resolved SSH settings of one host, after configuration files and defaults were applied.
import { hostname, userInfo } from 'node:os';
import { expandEnvVariables } from '../../util/environment.ts';

export interface SshTarget {
  /** The host's name in the topology and in messages. */
  readonly name: string;
  readonly host: string;
  readonly port: number;
  readonly user: string;
  /** The paths of key files, which are tried in order. A public key, or a private key with a passphrase, selects a key in the SSH agent. */
  readonly identityFiles: readonly string[];
  /** Path of the agent's socket. */
  readonly agent?: string;
  /** Set by IdentitiesOnly: a key in the agent is tried only if `identityFiles` names it. */
  readonly identitiesOnly?: true;
  /** True if CertificateFile is set. ssh2 does not support certificates. */
  readonly hasCertificate?: true;
  /** Name of the environment variable that holds the password. The password itself is never stored. */
  readonly passwordFrom?: string;
  readonly sudo: boolean;
  readonly hostKeys: HostKeyPolicy;
  readonly jump?: SshTarget;
  /** ProxyCommand of ssh_config(5), with its %-tokens not yet replaced. */
  readonly proxyCommand?: string;
}

export interface HostKeyPolicy {
  /** Paths of known_hosts files. Missing files are ignored. */
  readonly files: readonly string[];
  /** HostKeyAlias: the name to look up instead of the address. */
  readonly alias?: string;
  /** True for `StrictHostKeyChecking no`, which Vagrant sets for its machines. */
  readonly unchecked: boolean;
  /** `StrictHostKeyChecking accept-new`: unknown keys are accepted and added to the file. */
  readonly newKeys?: { readonly file?: string; readonly hashed: boolean };
}

/** Replaces the %-tokens of ssh_config(5). `name` is the host as given to ssh. */
export function expandSshTokens(
  text: string,
  target: Pick<SshTarget, 'name' | 'host' | 'port' | 'user'>,
): string {
  const { username, homedir, uid } = userInfo();
  const tokens: Readonly<Record<string, string>> = {
    '%%': '%',
    '%d': homedir,
    '%h': target.host,
    '%i': String(uid),
    '%L': hostname().replace(/\..*/, ''),
    '%l': hostname(),
    '%n': target.name,
    '%p': String(target.port),
    '%r': target.user,
    '%u': username,
  };
  return text.replaceAll(/%[%a-zA-Z]/g, (token) => tokens[token] ?? token);
}

/** Replaces "~" and references such as ${HOME}, as OpenSSH does in paths. */
export function expandSshPath(path: string): string {
  return expandEnvVariables(path.replace(/^~(?=\/|$)/, userInfo().homedir));
}

/** Returns a text such as "admin@10.10.102.91:2222 through gate@bastion". */
export function describeSshTarget(target: SshTarget): string {
  const through = target.jump ? ` through ${describeSshTarget(target.jump)}` : '';
  return `${formatUserAtHost(target)}${through}`;
}

/** Returns the equivalent ssh command, such as "ssh -p 2222 -J gate@bastion admin@10.10.102.91". */
export function sshCommand(target: SshTarget): readonly string[] {
  const { user, host, port, jump, proxyCommand } = target;
  return [
    'ssh',
    ...(port === 22 ? [] : ['-p', String(port)]),
    ...(jump ? ['-J', jumpChain(jump).map(formatUserAtHost).join(',')] : []),
    ...(proxyCommand === undefined ? [] : ['-o', `ProxyCommand=${proxyCommand}`]),
    `${user}@${host}`,
  ];
}

/** Returns the chain of hops that ends at `target`, with the first hop first, as `ssh -J` expects. */
function jumpChain(target: SshTarget): readonly SshTarget[] {
  return [...(target.jump ? jumpChain(target.jump) : []), target];
}

function formatUserAtHost({ user, host, port }: SshTarget): string {
  return `${user}@${host}${port === 22 ? '' : `:${port}`}`;
}

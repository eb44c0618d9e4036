// Resolves the SSH settings of a host: the topology takes precedence over ssh_config(5), which OpenSSH itself reads.
import { userInfo } from 'node:os';
import { dirname, resolve } from 'node:path';
import type { SshSettings } from '../../domain/description.ts';
import { UsageError } from '../../util/errors.ts';
import { queryOpenSshConfig, type SshConfigLookup } from './openssh.ts';
import { expandSshPath, type HostKeyPolicy, type SshTarget, expandSshTokens } from './target.ts';

const MAX_JUMP_HOSTS = 8;

/**
 * @param address used when neither the topology nor the ssh_config sets one
 * @throws UsageError when OpenSSH rejects the configuration; EnvironmentError when it is not installed
 */
export function resolveSshTarget(name: string, address: string, settings: SshSettings = {}): SshTarget {
  const { config } = settings;
  const named = config === undefined ? settings : { ...settings, config: resolve(expandSshPath(config)) };
  return buildSshTarget({ name, address, settings: named, depth: 0 });
}

interface SshTargetRequest {
  readonly name: string;
  readonly address: string;
  readonly settings: SshSettings;
  /** How many jump hosts have been followed to get to this host. It is used to detect loops. */
  readonly depth: number;
}

function buildSshTarget({ name, address, settings, depth }: SshTargetRequest): SshTarget {
  if (depth > MAX_JUMP_HOSTS) throw new UsageError(`the jump hosts of ${name} form a loop`);
  const { config, alias: known = name, passwordFrom, sudo = false } = settings;
  const answers = readEffectiveSshConfig(known, address, settings);
  const firstValue = (keyword: string): string | undefined =>
    answers(keyword).find((value) => value !== 'none');
  const [host = address, user = userInfo().username] = [firstValue('hostname'), firstValue('user')];
  const port = Number(firstValue('port') ?? 22);
  const folder = config === undefined ? '.' : dirname(config);
  const path = (text: string): string =>
    resolve(folder, expandSshPath(expandSshTokens(text, { name: known, host, port, user })));
  const jump = resolveJumpHost(firstValue('proxyjump'), settings, depth);
  const proxyCommand = firstValue('proxycommand');
  const agent = agentSocketPath(answers('identityagent')[0]);
  const identities = settings.identityFile === undefined ? answers('identityfile') : [settings.identityFile];
  return {
    name,
    host,
    port,
    user,
    identityFiles: identities.filter((text) => text !== 'none').map(path),
    ...(agent !== undefined && { agent: path(agent) }),
    ...(firstValue('identitiesonly') === 'yes' && { identitiesOnly: true }),
    ...(firstValue('certificatefile') !== undefined && { hasCertificate: true }),
    ...(passwordFrom !== undefined && { passwordFrom }),
    sudo,
    hostKeys: hostKeyPolicyOf(answers, path),
    ...(jump && { jump }),
    ...(!jump && proxyCommand !== undefined && { proxyCommand }),
  };
}

/**
 * Reads the SSH settings of a host. If the ssh_config has no HostName for the host, it runs `ssh -G` again with the address from the
 * topology, because other settings may depend on the address.
 */
function readEffectiveSshConfig(name: string, address: string, settings: SshSettings): SshConfigLookup {
  const { config, host, port, user, jump, proxyCommand, knownHosts } = settings;
  const ask = (HostName: string | undefined): SshConfigLookup =>
    queryOpenSshConfig({
      name,
      config,
      options: {
        HostName,
        Port: port,
        User: user,
        ProxyJump: jump,
        ProxyCommand: proxyCommand,
        UserKnownHostsFile: knownHosts === undefined ? undefined : `"${knownHosts}"`,
      },
    });
  const answers = ask(host);
  const isUnset = host === undefined && answers('hostname')[0]?.toLowerCase() === name.toLowerCase();
  return isUnset && address !== name ? ask(address) : answers;
}

/**
 * Resolves a ProxyJump value such as "user@bastion:2222,[10.0.0.9]" to its last hop, which connects to the host. Each hop may be a Host of
 * the ssh_config.
 */
function resolveJumpHost(
  text: string | undefined,
  { config }: SshSettings,
  depth: number,
): SshTarget | undefined {
  if (text === undefined) return undefined;
  const hops = text.split(',');
  const [, user, bracketed, plain, port] =
    /^(?:(.+)@)?(?:\[(.+)\]|([^:]+))(?::(\d+))?$/.exec(hops.at(-1) ?? '') ?? [];
  const host = bracketed ?? plain;
  if (host === undefined) throw new UsageError(`invalid jump host "${text}": expected [user@]host[:port]`);
  const before = hops.slice(0, -1).join(',');
  const settings: SshSettings = {
    ...(config !== undefined && { config }),
    ...(user !== undefined && { user }),
    ...(port !== undefined && { port: Number(port) }),
    ...(before !== '' && { jump: before }),
  };
  return buildSshTarget({ name: host, address: host, settings, depth: depth + 1 });
}

function hostKeyPolicyOf(answers: SshConfigLookup, path: (text: string) => string): HostKeyPolicy {
  // OpenSSH prints the paths of a list without quotes, although they may contain spaces.
  const listed = (keyword: string): readonly string[] =>
    answers(keyword)
      .flatMap((line) => line.split(/ (?=[/~])/))
      .filter((file) => file !== 'none')
      .map(path);
  const [own, common] = [listed('userknownhostsfile'), listed('globalknownhostsfile')];
  const [alias] = answers('hostkeyalias');
  const checking = answers('stricthostkeychecking')[0] ?? 'ask';
  const [file] = own;
  return {
    files: [...own, ...common],
    ...(alias !== undefined && { alias }),
    unchecked: ['no', 'off', 'false'].includes(checking),
    ...(checking === 'accept-new' && {
      newKeys: { hashed: answers('hashknownhosts')[0] === 'yes', ...(file !== undefined && { file }) },
    }),
  };
}

/** @param configured a path, "SSH_AUTH_SOCK", "none", or the name of a variable, such as "$WORK_AGENT" */
function agentSocketPath(configured = 'SSH_AUTH_SOCK'): string | undefined {
  if (configured === 'none') return undefined;
  const variable = configured === 'SSH_AUTH_SOCK' ? configured : /^\$(\w+)$/.exec(configured)?.[1];
  const socket = variable === undefined ? configured : process.env[variable];
  return socket === '' ? undefined : socket;
}

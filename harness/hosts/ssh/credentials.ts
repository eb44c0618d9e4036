// SSH authentication methods of a target, in the order in which they are tried: keys, agent, password.
import { readFileSync } from 'node:fs';
// The default import is needed: Node does not detect `utils` as a named export of this CommonJS module.
import ssh2, { type AnyAuthMethod } from 'ssh2';
import { asError, UsageError } from '../../util/errors.ts';
import { publicKeyOfIdentityFile, agentWithSelectedKeys } from './agent-keys.ts';
import type { SshTarget } from './target.ts';

/** The result of reading one IdentityFile. */
interface SshIdentityFile {
  readonly path: string;
  /** The private key, if it has no passphrase. */
  readonly key?: Buffer;
  /** The public key in SSH wire format, which identifies the key in an agent. */
  readonly publicKey?: Buffer | undefined;
  readonly isLocked?: boolean;
  readonly problem?: string;
}

/**
 * Returns the authentication methods to try. Keys with a passphrase work only through an agent.
 * @throws UsageError if no credentials are available
 */
export function authMethods(target: SshTarget, environment: NodeJS.ProcessEnv): AnyAuthMethod[] {
  const { name, user: username, agent, identitiesOnly = false, identityFiles, passwordFrom } = target;
  const identities = identityFiles.map(readIdentityFile);
  const usable = identities.flatMap(({ key }) =>
    key ? [{ type: 'publickey', username, key } as const] : [],
  );
  const inAgent = identities.flatMap(({ key, publicKey }) => (!key && publicKey ? [publicKey] : []));
  const tried = identities.flatMap(({ key, publicKey }) => (key && publicKey ? [publicKey] : []));
  const asksAgent = agent !== undefined && (!identitiesOnly || inAgent.length > 0);
  const methods: AnyAuthMethod[] = [
    ...usable,
    ...(asksAgent
      ? [
          {
            type: 'agent',
            username,
            agent: agentWithSelectedKeys(agent, {
              preferredKeys: inAgent,
              only: identitiesOnly,
              alreadyTried: tried,
            }),
          } as const,
        ]
      : []),
    ...passwordMethods(target, environment),
  ];
  if (methods.length > 0) return methods;

  const problems = identities.flatMap(({ path, problem }) =>
    problem === undefined ? [] : [`${path} ${problem}`],
  );
  const missing = identities.filter(({ problem }) => problem === undefined).map(({ path }) => path);
  if (missing.length > 0) problems.push(`${missing.join(', ')} not found`);
  const password = passwordFrom === undefined ? 'no password' : `${passwordFrom} is not set`;
  const hint =
    passphraseHint(target) ??
    'set identityFile, start an SSH agent (SSH_AUTH_SOCK), or set passwordFrom to the name of the variable that holds the password';
  throw new UsageError(`no SSH credentials for ${name}: ${[...problems, 'no agent', password].join(', ')}`, {
    hint: passwordFrom === undefined ? hint : `set ${passwordFrom}`,
  });
}

/** Returns a hint to run ssh-add if one of the keys has a passphrase, and undefined otherwise. */
export function passphraseHint({ identityFiles }: SshTarget): string | undefined {
  const locked = identityFiles.map(readIdentityFile).find(({ isLocked }) => isLocked);
  return locked && `run ssh-add ${locked.path}: holdfast does not ask for passphrases`;
}

function readIdentityFile(path: string): SshIdentityFile {
  const publicKey = publicKeyOfIdentityFile(path);
  try {
    const content = readFileSync(path);
    const parsed = ssh2.utils.parseKey(content);
    if (parsed instanceof Error) {
      const isLocked = /encrypted|passphrase/i.test(parsed.message);
      return { path, publicKey, isLocked, problem: `is unusable (${parsed.message})` };
    }
    const [key] = [parsed].flat();
    if (key?.isPrivateKey()) return { path, publicKey, key: content };
    return { path, publicKey, problem: 'is a public key' };
  } catch (thrown) {
    const isMissing = (thrown as NodeJS.ErrnoException).code === 'ENOENT';
    return { path, publicKey, ...(!isMissing && { problem: `is unusable (${asError(thrown).message})` }) };
  }
}

function passwordMethods(
  { user: username, passwordFrom }: SshTarget,
  environment: NodeJS.ProcessEnv,
): AnyAuthMethod[] {
  const password = passwordFrom === undefined ? undefined : environment[passwordFrom];
  if (password === undefined || password === '') return [];
  return [
    { type: 'password', username, password },
    // Servers that use PAM often ask for the password through keyboard-interactive authentication.
    {
      type: 'keyboard-interactive',
      username,
      prompt: (_name, _instructions, _language, prompts, finish) => finish(prompts.map(() => password)),
    },
  ];
}

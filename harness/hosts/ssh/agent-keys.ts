// Selects keys of an SSH agent as OpenSSH does: the keys named by IdentityFile come first, and with IdentitiesOnly no other keys are
// offered.
import { readFileSync } from 'node:fs';
import ssh2, { type BaseAgent, type IdentityCallback, type ParsedKey } from 'ssh2';

interface AgentKeySelection {
  /** The public keys to offer first, in SSH wire format. */
  readonly preferredKeys: readonly Buffer[];
  /** If true, only the preferred keys are offered. */
  readonly only: boolean;
  /** Keys that were already offered to the server from files. */
  readonly alreadyTried: readonly Buffer[];
}

/** Returns an SSH agent that offers only the selected keys, because servers allow few login attempts. */
export function agentWithSelectedKeys(
  socket: string,
  { preferredKeys: first, only, alreadyTried: tried }: AgentKeySelection,
): BaseAgent {
  class SelectedKeys extends ssh2.OpenSSHAgent {
    override getIdentities(callback: IdentityCallback<ParsedKey>): void {
      super.getIdentities((error, keys = []) => {
        if (error) {
          callback(error);
          return;
        }
        const isIn = (list: readonly Buffer[], key: (typeof keys)[number]): boolean =>
          'getPublicSSH' in key && list.some((one) => one.equals(key.getPublicSSH()));
        const named = keys.filter((key) => isIn(first, key));
        const others = only ? [] : keys.filter((key) => !isIn(first, key) && !isIn(tried, key));
        callback(undefined, [...named, ...others]);
      });
    }
  }
  return new SelectedKeys(socket);
}

/** Returns the public key of an IdentityFile, in SSH wire format. Like ssh(1), it also tries the ".pub" file beside it. */
export function publicKeyOfIdentityFile(path: string): Buffer | undefined {
  return readPublicKey(path) ?? readPublicKey(`${path}.pub`);
}

function readPublicKey(path: string): Buffer | undefined {
  try {
    const content = readFileSync(path);
    const parsed = ssh2.utils.parseKey(content);
    const [key] = parsed instanceof Error ? [] : [parsed].flat();
    return key?.getPublicSSH() ?? publicKeyOfEncryptedKey(content.toString('latin1'));
  } catch {
    // An unreadable file is reported later by `authMethods`, if there are no other credentials.
    return undefined;
  }
}

const OPENSSH_KEY_MAGIC = 'openssh-key-v1\0';

/**
 * Extracts the public key from a private key file. OpenSSH's format leaves the public key unencrypted even if the private key has a
 * passphrase (PROTOCOL.key).
 */
function publicKeyOfEncryptedKey(text: string): Buffer | undefined {
  const [, base64 = ''] = /BEGIN OPENSSH PRIVATE KEY-----([^-]+)-----END/.exec(text) ?? [];
  const data = Buffer.from(base64, 'base64');
  if (!data.toString('latin1').startsWith(OPENSSH_KEY_MAGIC)) return undefined;
  const skipField = (at: number): number => at + 4 + data.readUInt32BE(at);
  // Skip the cipher name, the key derivation function, its options, and the number of keys.
  const start = skipField(skipField(skipField(OPENSSH_KEY_MAGIC.length))) + 4;
  return data.subarray(start + 4, skipField(start));
}

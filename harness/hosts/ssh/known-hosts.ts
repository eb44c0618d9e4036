// Reads known_hosts files (sshd(8), "SSH_KNOWN_HOSTS FILE FORMAT").
import { createHash, createHmac, randomBytes } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { HostKeyPolicy, SshTarget } from './target.ts';

export interface KnownHostKey {
  /** The key type, such as "ssh-ed25519". */
  readonly type: string;
  readonly base64: string;
  readonly marker?: '@revoked' | '@cert-authority';
  /** The file and line of the entry, such as "~/.ssh/known_hosts:12". */
  readonly where: string;
}

export type HostKeyStatus =
  | { readonly kind: 'known' }
  /**
   * `authority` is set if a certificate authority signs this host's keys. ssh2 does not support host certificates, so the key is still
   * unknown.
   */
  | { readonly kind: 'unknown'; readonly authority?: KnownHostKey }
  | { readonly kind: 'changed'; readonly known: KnownHostKey }
  | { readonly kind: 'revoked'; readonly known: KnownHostKey };

type KnownHostsTarget = Pick<SshTarget, 'host' | 'port' | 'hostKeys'>;

/** Returns the keys that the known_hosts files list for the target. */
export function knownKeysOfTarget(target: KnownHostsTarget): readonly KnownHostKey[] {
  return readKnownHostKeys(target.hostKeys, knownHostsLookupName(target));
}

/**
 * Looks up a host key in the known_hosts files. Like ssh(1), it accepts a key on any port if the key is known for the host name without a
 * port.
 */
export function hostKeyStatusForTarget(target: KnownHostsTarget, key: Buffer): HostKeyStatus {
  const standing = classifyHostKey(key, knownKeysOfTarget(target));
  if (standing.kind !== 'unknown' || target.hostKeys.alias !== undefined) return standing;
  const onDefaultPort = classifyHostKey(key, readKnownHostKeys(target.hostKeys, target.host));
  return onDefaultPort.kind === 'known' ? onDefaultPort : standing;
}

/** Appends a host key to the known_hosts file. Like ssh(1), it ignores a file that cannot be written. */
export function addToKnownHosts(target: KnownHostsTarget, key: Buffer): void {
  const { file, hashed = false } = target.hostKeys.newKeys ?? {};
  if (file === undefined) return;
  const name = knownHostsLookupName(target);
  try {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    const line = knownHostsLine(hashed ? hashHostName(name, randomBytes(20)) : name, key);
    appendFileSync(file, `${line}\n`, { mode: 0o600 });
  } catch {
    // The key is not stored, so the next connection accepts it as a new key again.
  }
}

export function knownHostsLine(name: string, key: Buffer): string {
  return `${name} ${keyType(key)} ${key.toString('base64')}`;
}

/** The name of a target in known_hosts. */
export function knownHostsLookupName({ host, port, hostKeys }: KnownHostsTarget): string {
  return hostKeys.alias ?? knownHostsName(host, port);
}

function readKnownHostKeys({ files }: HostKeyPolicy, name: string): readonly KnownHostKey[] {
  return files
    .filter((file) => existsSync(file))
    .flatMap((file) => parseKnownHosts(readFileSync(file, 'utf8'), name, file));
}

export function parseKnownHosts(text: string, name: string, file: string): readonly KnownHostKey[] {
  return text.split('\n').flatMap((line, index): KnownHostKey[] => {
    const words = line.trim().split(/\s+/);
    const marker = words[0]?.startsWith('@') ? words.shift() : undefined;
    const [patterns, type, base64] = words;
    if (patterns === undefined || patterns.startsWith('#') || type === undefined || base64 === undefined)
      return [];
    if (!hostPatternsMatch(patterns, name)) return [];
    const key = { type, base64, where: `${file}:${index + 1}` };
    if (marker === undefined) return [key];
    return marker === '@revoked' || marker === '@cert-authority' ? [{ ...key, marker }] : [];
  });
}

/** Compares a host key with the known keys. Like ssh(1), it treats a key of a new type as unknown, not as changed. */
export function classifyHostKey(key: Buffer, known: readonly KnownHostKey[]): HostKeyStatus {
  const base64 = key.toString('base64');
  const revoked = known.find((one) => one.base64 === base64 && one.marker === '@revoked');
  if (revoked) return { kind: 'revoked', known: revoked };
  const plain = known.filter(({ marker }) => marker === undefined);
  if (plain.some((one) => one.base64 === base64)) return { kind: 'known' };
  const other = plain.find(({ type }) => type === keyType(key));
  if (other) return { kind: 'changed', known: other };
  const authority = known.find(({ marker }) => marker === '@cert-authority');
  return { kind: 'unknown', ...(authority && { authority }) };
}

/** The type of a key in wire format (RFC 4253, section 6.6). */
export function keyType(key: Buffer): string {
  return key.subarray(4, 4 + key.readUInt32BE(0)).toString('ascii');
}

/** The fingerprint in the format of ssh-keygen -l. */
export function fingerprintOf(key: Buffer): string {
  return `SHA256:${createHash('sha256').update(key).digest('base64').replace(/=+$/, '')}`;
}

/** The name of a host in known_hosts, which includes a non-default port. */
export function knownHostsName(host: string, port: number): string {
  return port === 22 ? host : `[${host}]:${port}`;
}

function hostPatternsMatch(patterns: string, name: string): boolean {
  if (patterns.startsWith('|1|')) {
    return hashHostName(name, Buffer.from(patterns.split('|')[2] ?? '', 'base64')) === patterns;
  }
  const matching = patterns.split(',').filter((pattern) => globMatches(pattern.replace(/^!/, ''), name));
  return matching.length > 0 && !matching.some((pattern) => pattern.startsWith('!'));
}

/** Hashes a host name for known_hosts, in the format "|1|<salt>|<HMAC-SHA1 of the name>". */
function hashHostName(name: string, salt: Buffer): string {
  return `|1|${salt.toString('base64')}|${createHmac('sha1', salt).update(name).digest('base64')}`;
}

function globMatches(pattern: string, name: string): boolean {
  const source = pattern
    .replaceAll(/[.+^${}()|[\]\\]/g, String.raw`\$&`)
    .replaceAll('*', '.*')
    .replaceAll('?', '.');
  return new RegExp(`^${source}$`, 'i').test(name);
}

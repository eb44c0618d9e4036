// One SSH connection, with host key verification and keep-alives.
import type { Duplex } from 'node:stream';
import { Client, type ClientChannel } from 'ssh2';
import { asError } from '../../util/errors.ts';
import { scaleTimeout } from '../../util/timeout-scale.ts';
import { authMethods } from './credentials.ts';
import { sshConnectError, hostKeyError, type HostKeyError } from './errors.ts';
import {
  keyType,
  type KnownHostKey,
  knownKeysOfTarget,
  addToKnownHosts,
  hostKeyStatusForTarget,
} from './known-hosts.ts';
import type { SshTarget } from './target.ts';

const READY_TIMEOUT_MS = 15_000;
/** A silent host is detected at the fourth keep-alive, after 8 s. */
const KEEPALIVE_INTERVAL_MS = 2_000;
const MAX_MISSED_KEEPALIVES = 3;

export interface SshConnection {
  /** Runs a command line in the user's shell. Rejects if the server refuses the channel or the connection is lost. */
  exec(line: string): Promise<ClientChannel>;
  forwardOut(address: string, port: number): Promise<Duplex>;
  readonly closed: Promise<void>;
  close(): void;
}

/** Whether the connection was already closed, so that nothing was sent. */
export function isNotConnectedError(thrown: unknown): boolean {
  return asError(thrown).message === 'Not connected';
}

/**
 * @param openTransport opens the byte stream to the server; undefined means a direct TCP connection
 * @throws HostKeyError, SshConnectError, or UsageError when no credentials are available
 */
export async function connect(
  target: SshTarget,
  openTransport: () => Promise<Duplex | undefined>,
): Promise<SshConnection> {
  const client = new Client();
  const authHandler = authMethods(target, process.env);
  const { unchecked, newKeys } = target.hostKeys;
  const known = unchecked ? [] : knownKeysOfTarget(target);
  let refusal: HostKeyError | undefined;
  let lost: Error | undefined;
  const transport = await openTransport();
  const closed = new Promise<void>((resolve) => client.once('close', () => resolve()));
  await new Promise<void>((resolve, reject) => {
    const fail = (error: Error & { readonly level?: string }): void => {
      // If the agent fails, the other authentication methods are still tried.
      if (error.level === 'agent') return;
      lost ??= error;
      client.destroy();
      reject(refusal ?? sshConnectError(target, error));
    };
    client.on('error', fail);
    client.once('close', () => fail(new Error('the server closed the connection')));
    client.once('ready', () => resolve());
    client.connect({
      host: target.host,
      port: target.port,
      username: target.user,
      ...(transport && { sock: transport }),
      authHandler,
      readyTimeout: scaleTimeout(READY_TIMEOUT_MS),
      keepaliveInterval: scaleTimeout(KEEPALIVE_INTERVAL_MS),
      keepaliveCountMax: MAX_MISSED_KEEPALIVES,
      algorithms: { serverHostKey: preferredHostKeyAlgorithms(known) },
      hostVerifier: (key: Buffer) => {
        if (unchecked) return true;
        const keyStatus = hostKeyStatusForTarget(target, key);
        if (keyStatus.kind === 'known') return true;
        if (keyStatus.kind === 'unknown' && newKeys) {
          addToKnownHosts(target, key);
          return true;
        }
        refusal = hostKeyError(target, key, keyStatus);
        return false;
      },
    });
    // Nagle's algorithm would delay small commands.
    client.setNoDelay(true);
  });
  return wrapSshClient(client, closed, () => lost);
}

function wrapSshClient(client: Client, closed: Promise<void>, lost: () => Error | undefined): SshConnection {
  type Callback<T> = (error: Error | undefined, value: T) => void;
  const callClient = <T>(operation: (callback: Callback<T>) => void): Promise<T> =>
    new Promise((resolve, reject) =>
      operation((error, value) => {
        const why = lost();
        if (!error) resolve(value);
        else reject(why ? new Error(`connection lost: ${why.message}`, { cause: error }) : error);
      }),
    );
  return {
    closed,
    close: () => void client.destroy(),
    exec: (line) => callClient((callback) => client.exec(line, callback)),
    forwardOut: (address, port) =>
      callClient((callback) => client.forwardOut('127.0.0.1', 0, address, port, callback)),
  };
}

/** All host key algorithms that ssh2 supports, except ssh-dss. The SHA-1 algorithm comes last. */
const KEY_ALGORITHMS = [
  'ssh-ed25519',
  'ecdsa-sha2-nistp256',
  'ecdsa-sha2-nistp384',
  'ecdsa-sha2-nistp521',
  'rsa-sha2-512',
  'rsa-sha2-256',
  'ssh-rsa',
] as const;
type KeyAlgorithm = (typeof KEY_ALGORITHMS)[number];

/**
 * Puts the algorithms of known host keys first, so that the server presents a known key. An RSA key works with three algorithms (RFC 8332).
 */
export function preferredHostKeyAlgorithms(known: readonly KnownHostKey[]): KeyAlgorithm[] {
  const usable = known.filter(({ marker }) => marker === undefined);
  const types = new Set(usable.map(({ base64 }) => keyType(Buffer.from(base64, 'base64'))));
  const isKnown = (algorithm: KeyAlgorithm): boolean =>
    types.has(algorithm.startsWith('rsa-') ? 'ssh-rsa' : algorithm);
  return [...KEY_ALGORITHMS.filter(isKnown), ...KEY_ALGORITHMS.filter((algorithm) => !isKnown(algorithm))];
}

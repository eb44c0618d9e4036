// Parses the certificates of the configuration and identifies servers by their certificate.
import { createSecureContext, rootCertificates, type SecureContext, type TLSSocket } from 'node:tls';
import type { ApiConnect, ClientIdentity } from '../../../kube/client.ts';
import type { ProberConfig } from '../../probes/protocol.ts';

/** The host with the certificate of a connection, or "unknown" for as long as no host is known to have it. */
export type Answerer = () => string;

/** The certificates of the configuration, parsed once because that is slow. */
export interface TlsMaterial {
  /**
   * @param as the client certificate to present: none, for the API, or for etcd, which also has its own trusted certificates. own: none,
   * and the public certificate authorities are trusted as well
   * @param ca trusted as well, for `own`
   */
  contextFor(as: 'anonymous' | 'client' | 'etcd' | 'own', ca?: string): SecureContext;
  /**
   * Call it once per connection, after the handshake. undefined if the configuration names no servers.
   * @param owner the host whose apiserver was dialled directly. A new certificate is then known as its own: k0s makes one at every boot.
   */
  answererOf(socket: TLSSocket, owner?: string): Answerer | undefined;
  /** Of authenticated requests. */
  readonly client: ClientIdentity;
  /** Replaces the identity of later requests. Connections with the former certificate are outdated. */
  renew(client: ClientIdentity): void;
  /** For connections of authenticated requests. */
  readonly connect: ApiConnect;
}

/** @throws Error for an invalid certificate or key */
export function tlsMaterial({ caPem, client, etcd, servers, connect = {} }: ProberConfig): TlsMaterial {
  const trust = caPem === undefined ? {} : { ca: caPem };
  let anonymous: SecureContext | undefined;
  const contextOf = ({ certPem: cert, keyPem: key }: ClientIdentity): SecureContext =>
    createSecureContext({ ...trust, ...(cert !== undefined && { cert, key }) });
  let identity = client ?? {};
  let withClient = client && contextOf(client);
  const withEtcd = etcd && createSecureContext({ ca: etcd.caPem, cert: etcd.certPem, key: etcd.keyPem });
  const hosts = servers && new Map(Object.entries(servers).map(([hex, host]) => [toNodeFormat(hex), host]));
  return {
    get client() {
      return identity;
    },
    renew: (next) => {
      if (next.certPem !== identity.certPem) withClient = contextOf(next);
      identity = next;
    },
    connect,
    contextFor: (as, ca) => {
      if (as === 'anonymous') return (anonymous ??= createSecureContext(trust));
      if (as === 'own') {
        return createSecureContext({
          ca: [...rootCertificates, ...[caPem, ca].filter((one) => one !== undefined)],
        });
      }
      if (as === 'etcd') {
        if (!withEtcd) throw new Error('probing etcd over TLS requires an etcd client certificate');
        return withEtcd;
      }
      if (!withClient) throw new Error('authenticated probes require credentials');
      return withClient;
    },
    answererOf: (socket, owner) => {
      if (!hosts) return undefined;
      const fingerprint = socket.getPeerX509Certificate()?.fingerprint256 ?? '';
      if (owner !== undefined && fingerprint !== '' && !hosts.has(fingerprint)) hosts.set(fingerprint, owner);
      return () => hosts.get(fingerprint) ?? 'unknown';
    },
  };
}

/** Converts "ab01…" to "AB:01:…". */
function toNodeFormat(fingerprint: string): string {
  return (fingerprint.toUpperCase().match(/../g) ?? []).join(':');
}

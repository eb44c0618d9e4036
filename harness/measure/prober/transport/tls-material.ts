// Parses the certificates of the configuration and identifies servers by their certificate.
import { createSecureContext, rootCertificates, type SecureContext, type TLSSocket } from 'node:tls';
import type { TlsConnectOptions, ClientIdentity } from '../../../kube/client.ts';
import type { ProberConfig } from '../../probes/protocol.ts';

/** Returns the name of the host that owns the connection's server certificate, or "unknown" while no host is known to own it. */
export type AnsweringHostLookup = () => string;

/** The certificates of the configuration, parsed once because that is slow. */
export interface TlsMaterial {
  /**
   * @param as selects the client certificate: "anonymous" presents none, "client" presents the certificate for the API, and "etcd" presents
   * the certificate for etcd and trusts etcd's CA. "own" is for user-defined probes: it presents none, and also trusts the public CAs.
   * @param ca an additional CA certificate to trust, only for "own"
   */
  contextFor(as: 'anonymous' | 'client' | 'etcd' | 'own', ca?: string): SecureContext;
  /**
   * Identifies the host behind a connection. Call it once per connection, after the handshake. Returns undefined if the configuration names
   * no servers.
   * @param owner the host whose apiserver was dialled directly. An unknown certificate is then assigned to this host, because k0s creates a
   * new certificate at every boot.
   */
  answererOf(socket: TLSSocket, owner?: string): AnsweringHostLookup | undefined;
  /** The credentials of authenticated requests. */
  readonly client: ClientIdentity;
  /** Replaces the identity of later requests. Connections with the former certificate are outdated. */
  renew(client: ClientIdentity): void;
  /** The connection options of authenticated requests. */
  readonly connect: TlsConnectOptions;
}

/** @throws Error for an invalid certificate or key */
export function parseTlsMaterial({ caPem, client, etcd, servers, connect = {} }: ProberConfig): TlsMaterial {
  const trust = caPem === undefined ? {} : { ca: caPem };
  let anonymous: SecureContext | undefined;
  const contextOf = ({ certPem: cert, keyPem: key }: ClientIdentity): SecureContext =>
    createSecureContext({ ...trust, ...(cert !== undefined && { cert, key }) });
  let identity = client ?? {};
  let withClient = client && contextOf(client);
  const withEtcd = etcd && createSecureContext({ ca: etcd.caPem, cert: etcd.certPem, key: etcd.keyPem });
  const hosts =
    servers && new Map(Object.entries(servers).map(([hex, host]) => [toColonFingerprint(hex), host]));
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
function toColonFingerprint(fingerprint: string): string {
  return (fingerprint.toUpperCase().match(/../g) ?? []).join(':');
}

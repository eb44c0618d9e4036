// Opens TLS sockets that verify the peer's certificate with less CPU time than tls.connect does.
import type { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import tls, { type ConnectionOptions, type PeerCertificate, type TLSSocket } from 'node:tls';

/**
 * Like tls.connect, including the verification of certificate and name.
 *
 * Node converts the whole certificate chain to objects before it calls checkServerIdentity, which takes more than 0.4 ms, a
 * third of the handshake. This avoids the conversion and lets OpenSSL check the name. Node 20 returns the certificate only
 * once, so it is cached.
 */
export function connectSecurely(options: ConnectionOptions & { readonly host: string }): TLSSocket {
  // The certificate may have to match a server name instead of the address.
  const { servername: name = options.host, ...rest } = options;
  const socket: TLSSocket = tls.connect({
    ...rest,
    // SNI does not allow IP addresses (RFC 6066 §3).
    ...(isIP(name) === 0 && { servername: name }),
    checkServerIdentity: () => certificateNameError(socket.getPeerX509Certificate(), name),
  });
  const read = socket.getPeerX509Certificate.bind(socket);
  let certificate: X509Certificate | undefined;
  socket.getPeerX509Certificate = () => (certificate ??= read());
  socket.getPeerCertificate = () => PLACEHOLDER_CERTIFICATE;
  return socket;
}

/** Node passes this placeholder to checkServerIdentity, which ignores it. */
const PLACEHOLDER_CERTIFICATE = {} as PeerCertificate & tls.DetailedPeerCertificate;

function certificateNameError(certificate: X509Certificate | undefined, host: string): Error | undefined {
  if (!certificate) return new Error('the server presented no certificate');
  const matches = isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host);
  if (matches !== undefined) return undefined;
  return new Error(
    `the certificate is not valid for ${host}, only for ${certificate.subjectAltName ?? 'no names'}`,
  );
}

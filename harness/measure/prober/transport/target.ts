// Derives the connection and the request of a series from its definition.
import net, { type Socket } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import type { ClientIdentity } from '../../../kube/client.ts';
import type { ProbeDefinition } from '../../../record/events.ts';
import { hostnameOfUrl } from '../../../util/host-of-url.ts';
import { USER_AGENT } from '../../../util/user-agent.ts';
import type { SeriesProgramInputs } from '../series.ts';
import type { RequestTarget } from './exchange.ts';
import { connectSecurely } from './secure-socket.ts';
import type { TlsMaterial } from './tls-material.ts';

/** Returns the target for an HTTP/1.1 GET of the definition's URL. */
export function requestTargetOf({
  definition,
  tls,
}: Pick<SeriesProgramInputs, 'definition' | 'tls'>): RequestTarget {
  const { pathname, search } = new URL(definition.url);
  const openSocket = createSocketFactory(definition, tls);
  const owner = definition.capability === 'apiserver' ? definition.host : undefined;
  return {
    // With latin1, each character is one byte.
    open: () => ({ socket: openSocket().setEncoding('latin1'), certPem: tls.client.certPem }),
    isOutdated: ({ certPem }) => definition.authenticated === true && certPem !== tls.client.certPem,
    get request() {
      return formatHttpRequest(withCredentials(definition, tls), `${pathname}${search}`);
    },
    timeoutMs: definition.timeoutMs,
    repeats: definition.loginExpires === true,
    ...(definition.expect !== undefined && { expects: definition.expect }),
    // The certificate of an etcd member does not identify an apiserver.
    answererOf: (socket) => (definition.capability === 'etcd' ? undefined : tls.answererOf(socket, owner)),
  };
}

type HttpRequestSettings = Pick<ProbeDefinition, 'url' | 'connection'> & Pick<ClientIdentity, 'headers'>;

/** Adds the current authentication headers to a definition. Call it for each request, because credentials can be renewed. */
export function withCredentials(definition: ProbeDefinition, { client }: TlsMaterial): HttpRequestSettings {
  if (!definition.authenticated || !client.headers) return definition;
  return { ...definition, headers: { ...definition.headers, ...client.headers } };
}

/**
 * Formats an HTTP/1.1 request (RFC 9112) to the server of a series.
 * @param path the path, including the query string
 * @param json the request body
 * @param method defaults to POST if there is a body, and to GET otherwise
 */
export function formatHttpRequest(
  { url, connection, headers = {} }: HttpRequestSettings,
  path: string,
  json?: string,
  method = json === undefined ? 'GET' : 'POST',
): string {
  const lines = [
    `${method} ${path} HTTP/1.1`,
    `Host: ${new URL(url).host}`,
    `User-Agent: ${USER_AGENT}`,
    `Connection: ${connection === 'new' ? 'close' : 'keep-alive'}`,
    ...Object.entries(headers).flatMap(([name, values]) =>
      [values].flat().map((value) => `${name}: ${value}`),
    ),
  ];
  if (json !== undefined) {
    lines.push('Content-Type: application/json', `Content-Length: ${Buffer.byteLength(json)}`);
  }
  return `${lines.join('\r\n')}\r\n\r\n${json ?? ''}`;
}

/** Returns a function that starts a new connection. TLS sessions are never resumed, so every handshake is complete. */
export function createSocketFactory(
  {
    kind,
    url,
    authenticated,
    capability,
    ca,
    serverName,
  }: Partial<ProbeDefinition> & Pick<ProbeDefinition, 'url'>,
  material: TlsMaterial,
  more: Pick<ConnectionOptions, 'ALPNProtocols'> = {},
): () => Socket {
  const server = new URL(url);
  const host = hostnameOfUrl(server);
  const port = Number(server.port === '' ? (kind === 'https' ? 443 : 80) : server.port);
  // Errors after the end of a sample are ignored.
  const ignoreErrors = <T extends Socket>(socket: T): T => socket.on('error', () => undefined);
  if (kind !== 'https') return () => ignoreErrors(net.connect({ host, port }));
  const name = serverName === undefined ? {} : { servername: serverName };
  const options = { host, port, ...name, ...more };
  if (authenticated) {
    const connect = { ...options, ...material.connect };
    return () => ignoreErrors(connectSecurely({ ...connect, secureContext: material.contextFor('client') }));
  }
  const as = capability === 'etcd' || capability === 'own' ? capability : 'anonymous';
  const secureContext = material.contextFor(as, ca);
  return () => ignoreErrors(connectSecurely({ ...options, secureContext }));
}

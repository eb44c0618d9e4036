// The HTTP client for all API requests other than measurements; calls.ts runs the typed calls of @kubernetes/client-node over it. That
// library's own transport is not used, because it has no timeout, does not retry on a busy server, cannot reach a lab's network, and cannot
// open a new proxy connection for each request.
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { isIP } from 'node:net';
import type { Duplex } from 'node:stream';
import { text } from 'node:stream/consumers';
import { finished } from 'node:stream/promises';
import {
  checkServerIdentity,
  connect,
  type ConnectionOptions,
  createSecureContext,
  type SecureContext,
} from 'node:tls';
import type { Host } from '../hosts/host.ts';
import { bracketIfIpv6 } from '../domain/facts.ts';
import { backOffDelayMs, retryAfterMs } from '../util/back-off.ts';
import { asError, HoldfastError } from '../util/errors.ts';
import { hostnameOfUrl } from '../util/host-of-url.ts';
import { formatVerdictTime } from '../util/text.ts';
import { scaleTimeout } from '../util/timeout-scale.ts';
import { USER_AGENT } from '../util/user-agent.ts';
import { sleepFor } from '../util/wait.ts';

const DEFAULT_REQUEST_TIMEOUT_MS = 10_000;
/** The back-off between retries of a request that a busy apiserver rejected. */
const BUSY_RETRY_BACKOFF = { baseMs: 250, maxMs: 4_000 };
/** After this time, retries stop and the busy response is returned. */
const BUSY_RETRY_TIMEOUT_MS = 15_000;
/**
 * Idle connections are closed after this time, which is longer than the usual pause between requests. A fault can silently kill an idle
 * connection, and the next request on it would time out.
 */
const IDLE_SOCKET_TIMEOUT_MS = 4_000;

/** @internal */
export interface KubeApi {
  /** Sends a request and returns the response, whatever its status. Retries while the apiserver is busy. */
  request(method: string, path: string, body?: object): Promise<KubeApiResponse>;
}

export interface KubeApiResponse {
  readonly status: number;
  readonly body: string;
  /** The host that responded, if the request could go to several apiservers. */
  readonly host?: string;
}

/** The credentials that a client sends with its requests. */
export interface ClientIdentity {
  readonly certPem?: string | undefined;
  readonly keyPem?: string | undefined;
  /** Extra request headers, such as Authorization. */
  readonly headers?: Readonly<Record<string, string | string[]>>;
}

/** Extra options for tls.connect. */
export interface TlsConnectOptions {
  /** The path of a Unix socket that is tunnelled to the API. */
  readonly path?: string;
  readonly rejectUnauthorized?: false;
}

/**
 * A client certificate, its private key and the trusted CA, all in PEM format.
 * @internal
 */
export interface KubeCredentials {
  readonly caPem: string;
  readonly certPem: string;
  readonly keyPem: string;
}

export interface ApiConnection {
  /** The server's URL, which may include a path prefix. */
  readonly url: string;
  /** The name to verify in the server's certificate instead of the URL's host. */
  readonly serverName?: string | undefined;
  /** The trusted CA. By default, the public certificate authorities are trusted. */
  readonly caPem?: string | undefined;
  readonly client: ClientIdentity;
  readonly connect?: TlsConnectOptions | undefined;
  /** The host from which connections are opened. The default is this machine. */
  readonly from?: Pick<Host, 'dial'>;
  readonly timeoutMs?: number;
  /** The number of keep-alive connections for concurrent requests. */
  readonly sockets?: number;
  /** If set, response bodies are read to the end but discarded, because they may be arbitrarily large. */
  readonly dropsBodies?: true;
}

/** @internal */
export class KubeClient implements KubeApi {
  readonly agent: Agent;
  /** The credentials for future requests. They can be replaced, because credentials expire. */
  identity: ClientIdentity;
  /** Parsing the certificates takes longer than a handshake. */
  #parsed: { readonly of: ClientIdentity; readonly context: SecureContext } | undefined;
  readonly #connection: ApiConnection;
  readonly #server: { readonly host: string; readonly port: number };

  constructor(connection: ApiConnection) {
    const url = new URL(connection.url);
    this.#connection = connection;
    this.#server = { host: hostnameOfUrl(url), port: Number(url.port || 443) };
    this.identity = connection.client;
    // Connections through another host always use keep-alive, because they are slow to open.
    const { sockets: maxSockets = connection.from && 2 } = connection;
    this.agent = new Agent(
      maxSockets === undefined ? {} : { keepAlive: true, maxSockets, timeout: IDLE_SOCKET_TIMEOUT_MS },
    );
    this.agent.createConnection = (_, callback) => {
      const { host, port } = this.#server;
      // A direct socket is returned synchronously, because only then does the agent count it towards maxSockets while it connects.
      if (!connection.from) return this.#connectTls({ port, ...connection.connect });
      connection.from
        .dial(host, port)
        .then((socket) => this.#connectTls({ socket }))
        .then(
          (socket) => callback?.(null, socket),
          (error: unknown) => callback?.(asError(error), undefined as never),
        );
      return null;
    };
  }

  async request(method: string, path: string, body?: object): Promise<KubeApiResponse> {
    const untilMs = performance.now() + BUSY_RETRY_TIMEOUT_MS;
    for (let failures = 1; ; failures += 1) {
      const [answer, retryAfter] = await this.#send(method, path, body);
      const pauseMs = backOffDelayMs(BUSY_RETRY_BACKOFF, failures, retryAfterMs(retryAfter));
      // A retry is safe, because HTTP 429 and 503 mean that the request had no effect.
      const isBusy = answer.status === 429 || answer.status === 503;
      if (!isBusy || performance.now() + pauseMs > untilMs) return answer;
      await sleepFor(pauseMs);
    }
  }

  /** Sends the request without retries, so the result may be a busy apiserver's HTTP 429 or 503. */
  async requestOnce(method: string, path: string, body?: object, accept?: string): Promise<KubeApiResponse> {
    const [answer] = await this.#send(method, path, body, accept);
    return answer;
  }

  close(): void {
    this.agent.destroy();
  }

  #connectTls(socketOptions: ConnectionOptions): Duplex {
    const { host } = this.#server;
    const { caPem: ca, serverName: name = host } = this.#connection;
    const { certPem: cert, keyPem: key } = this.identity;
    if (this.#parsed?.of !== this.identity)
      this.#parsed = { of: this.identity, context: createSecureContext({ ca, cert, key }) };
    const secureContext = this.#parsed.context;
    // SNI does not allow IP addresses (RFC 6066 §3).
    const expected: ConnectionOptions = {
      ...(isIP(name) === 0 && { servername: name }),
      checkServerIdentity: (_, found) => checkServerIdentity(name, found),
    };
    // Errors are ignored here, because an idle connection has no request that would handle them.
    return connect({ host, secureContext, ...expected, ...socketOptions }).on('error', () => undefined);
  }

  async #send(
    method: string,
    path: string,
    body?: object,
    accept = 'application/json',
  ): Promise<[KubeApiResponse, retryAfter: string | undefined]> {
    const { url, dropsBodies } = this.#connection;
    const timeoutMs = scaleTimeout(this.#connection.timeoutMs ?? DEFAULT_REQUEST_TIMEOUT_MS);
    const signal = AbortSignal.timeout(timeoutMs);
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
    const json = body && JSON.stringify(body);
    const headers = {
      'user-agent': USER_AGENT,
      ...this.identity.headers,
      accept,
      // Node.js sends no Content-Length with DELETE, so the server would mistake the body for the next request.
      ...(json && { 'content-type': type, 'content-length': Buffer.byteLength(json) }),
    };
    const whole = `${new URL(url).pathname.replace(/\/$/, '')}${path}`;
    const outgoing = request({ ...this.#server, agent: this.agent, method, path: whole, headers, signal });
    outgoing.end(json);
    try {
      // The wait has its own signal, because a request that has no connection yet ignores the request's signal.
      outgoing.on('error', () => undefined);
      const [response] = (await once(outgoing, 'response', { signal })) as [IncomingMessage];
      const content = dropsBodies ? await finished(response.resume()).then(() => '') : await text(response);
      return [{ status: response.statusCode ?? 0, body: content }, response.headers['retry-after']];
    } catch (cause) {
      if (!signal.aborted) throw cause;
      throw new HoldfastError(
        `${method} ${path}: no answer from ${this.#server.host} within ${formatVerdictTime(timeoutMs)}`,
        { cause },
      );
    }
  }
}

/** Creates a client for one apiserver, with the administrator's credentials. */
export function createApiserverClient(
  { address, port }: { readonly address: string; readonly port: number },
  { caPem, ...client }: KubeCredentials,
  more: Pick<ApiConnection, 'from' | 'serverName' | 'timeoutMs' | 'sockets'>,
): KubeClient {
  return new KubeClient({ url: `https://${bracketIfIpv6(address)}:${port}`, caPem, client, ...more });
}

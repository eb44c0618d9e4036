// The connection to an API server, for everything that is no measurement. calls.ts makes the typed calls of @kubernetes/client-node
// over it. That library's own transport falls short of kubectl: it has no timeout, does not wait for a busy server, and can reach
// neither a lab's network nor, for every request anew, a proxy.
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { isIP } from 'node:net';
import type { Duplex } from 'node:stream';
import { text } from 'node:stream/consumers';
import { finished } from 'node:stream/promises';
import { checkServerIdentity, connect, type ConnectionOptions } from 'node:tls';
import type { Host } from '../hosts/host.ts';
import { inUrl } from '../domain/facts.ts';
import { backOffMs, retryAfterMs } from '../util/back-off.ts';
import { asError, HoldfastError } from '../util/errors.ts';
import { hostOf } from '../util/host-of-url.ts';
import { stretched } from '../util/patience.ts';
import { USER_AGENT } from '../util/user-agent.ts';
import { letTimePass } from '../util/wait.ts';

const TIMEOUT_MS = 10_000;
/** Pauses before a request is repeated that a busy apiserver did not accept. */
const BUSY = { baseMs: 250, maxMs: 4_000 };
/** Then its answer counts. */
const BUSY_LIMIT_MS = 15_000;
/** A fault can leave an idle connection dead, on which the next request would only time out. Longer than the pauses between requests. */
const IDLE_MS = 4_000;

export interface Api {
  /** Sends any request; returns the body regardless of the status. Waits while the apiserver is busy. */
  request(method: string, path: string, body?: object): Promise<ApiAnswer>;
}

export interface ApiAnswer {
  readonly status: number;
  readonly body: string;
  /** The host that answered, if there was a choice. */
  readonly host?: string;
}

/** How authenticated requests identify their client. */
export interface ClientIdentity {
  readonly certPem?: string | undefined;
  readonly keyPem?: string | undefined;
  /** Such as Authorization. */
  readonly headers?: Readonly<Record<string, string | string[]>>;
}

/** Options of tls.connect. */
export interface ApiConnect {
  /** A Unix socket that leads to the API. */
  readonly path?: string;
  readonly rejectUnauthorized?: false;
}

/** Client certificate, its key and the trusted CA. */
export interface KubeCredentials {
  readonly caPem: string;
  readonly certPem: string;
  readonly keyPem: string;
}

export interface ApiConnection {
  /** May have a path. */
  readonly url: string;
  /** Checked in the certificate instead of the host in the URL. */
  readonly serverName?: string | undefined;
  /** Default: public certificate authorities. */
  readonly caPem?: string | undefined;
  readonly client: ClientIdentity;
  readonly connect?: ApiConnect | undefined;
  /** The host from which connections are opened. Default: this machine. */
  readonly from?: Pick<Host, 'dial'>;
  readonly timeoutMs?: number;
  /** How many connections are kept for requests at the same time. */
  readonly sockets?: number;
  /** Answers are read to their end, but their bodies are not kept: they may be endless. */
  readonly dropsBodies?: true;
}

export class KubeClient implements Api {
  readonly agent: Agent;
  /** Of later requests; credentials expire. */
  identity: ClientIdentity;
  readonly #connection: ApiConnection;
  readonly #server: { readonly host: string; readonly port: number };

  constructor(connection: ApiConnection) {
    const url = new URL(connection.url);
    this.#connection = connection;
    this.#server = { host: hostOf(url), port: Number(url.port || 443) };
    this.identity = connection.client;
    // Connections through a host are always kept, because they are slow to open.
    const { sockets: maxSockets = connection.from && 2 } = connection;
    this.agent = new Agent(maxSockets === undefined ? {} : { keepAlive: true, maxSockets, timeout: IDLE_MS });
    this.agent.createConnection = (_, callback) => {
      const { host, port } = this.#server;
      // Only a connection that is returned counts for the limit while it opens.
      if (!connection.from) return this.#secure({ port, ...connection.connect });
      connection.from
        .dial(host, port)
        .then((socket) => this.#secure({ socket }))
        .then(
          (socket) => callback?.(null, socket),
          (error: unknown) => callback?.(asError(error), undefined as never),
        );
      return null;
    };
  }

  async request(method: string, path: string, body?: object): Promise<ApiAnswer> {
    const untilMs = performance.now() + BUSY_LIMIT_MS;
    for (let failures = 1; ; failures += 1) {
      const [answer, retryAfter] = await this.#send(method, path, body);
      const pauseMs = backOffMs(BUSY, failures, retryAfterMs(retryAfter));
      // Neither status means that the request had an effect.
      const isBusy = answer.status === 429 || answer.status === 503;
      if (!isBusy || performance.now() + pauseMs > untilMs) return answer;
      await letTimePass(pauseMs);
    }
  }

  /** Also returns the answer of a busy apiserver. */
  async requestOnce(method: string, path: string, body?: object, accept?: string): Promise<ApiAnswer> {
    const [answer] = await this.#send(method, path, body, accept);
    return answer;
  }

  close(): void {
    this.agent.destroy();
  }

  #secure(way: ConnectionOptions): Duplex {
    const { host } = this.#server;
    const { caPem: ca, serverName: name = host } = this.#connection;
    const { certPem: cert, keyPem: key } = this.identity;
    // SNI does not allow IP addresses (RFC 6066 §3).
    const expected: ConnectionOptions = {
      ...(isIP(name) === 0 && { servername: name }),
      checkServerIdentity: (_, found) => checkServerIdentity(name, found),
    };
    // An idle connection has no request that would handle its errors.
    return connect({ host, ca, cert, key, ...expected, ...way }).on('error', () => undefined);
  }

  async #send(
    method: string,
    path: string,
    body?: object,
    accept = 'application/json',
  ): Promise<[ApiAnswer, retryAfter: string | undefined]> {
    const { url, dropsBodies } = this.#connection;
    const timeoutMs = stretched(this.#connection.timeoutMs ?? TIMEOUT_MS);
    const signal = AbortSignal.timeout(timeoutMs);
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
    const json = body && JSON.stringify(body);
    const headers = {
      'user-agent': USER_AGENT,
      ...this.identity.headers,
      accept,
      // Node.js sends no length with DELETE, so the server would take the body for the next request.
      ...(json && { 'content-type': type, 'content-length': Buffer.byteLength(json) }),
    };
    const whole = `${new URL(url).pathname.replace(/\/$/, '')}${path}`;
    const outgoing = request({ ...this.#server, agent: this.agent, method, path: whole, headers, signal });
    outgoing.end(json);
    try {
      // A request that has no connection yet ignores its signal.
      outgoing.on('error', () => undefined);
      const [response] = (await once(outgoing, 'response', { signal })) as [IncomingMessage];
      const content = dropsBodies ? await finished(response.resume()).then(() => '') : await text(response);
      return [{ status: response.statusCode ?? 0, body: content }, response.headers['retry-after']];
    } catch (cause) {
      if (!signal.aborted) throw cause;
      throw new HoldfastError(
        `${method} ${path}: no answer from ${this.#server.host} within ${timeoutMs} ms`,
        { cause },
      );
    }
  }
}

/** A client of one apiserver, with the credentials of its administrator. */
export function clientOn(
  { address, port }: { readonly address: string; readonly port: number },
  { caPem, ...client }: KubeCredentials,
  more: Pick<ApiConnection, 'from' | 'serverName' | 'timeoutMs' | 'sockets'>,
): KubeClient {
  return new KubeClient({ url: `https://${inUrl(address)}:${port}`, caPem, client, ...more });
}

// API client of the harness. It connects directly to the masters, because the VIP is under test, and through the observer,
// because the lab network is not reachable from the harness's machine.
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { text } from 'node:stream/consumers';
import { connect } from 'node:tls';
import { parse } from 'yaml';
import { KUBECONFIG } from '../design/facts.ts';
import { type Page, readPages } from '../design/pages.ts';
import type { Host } from '../hosts/host.ts';
import { backOffMs, retryAfterMs } from '../util/back-off.ts';
import { asError, HoldfastError } from '../util/errors.ts';
import { letTimePass } from '../util/wait.ts';

const READ_TIMEOUT_MS = 10_000;
/** Pauses before a request is repeated that a busy apiserver did not accept. */
const BUSY = { baseMs: 250, maxMs: 4_000 };
/** Then its answer counts. */
const BUSY_LIMIT_MS = 15_000;
const PAGE = 250;
/** A fault can leave an idle connection dead, on which the next request would only time out. Longer than the pauses between requests. */
const IDLE_MS = 4_000;

/** Client certificate, its key and the trusted CA. */
export interface KubeCredentials {
  readonly caPem: string;
  readonly certPem: string;
  readonly keyPem: string;
}

export interface KubeClient {
  /** Sends any request; returns the body regardless of the status. Waits while the apiserver is busy. */
  request(method: string, path: string, body?: object): Promise<ApiAnswer>;
  close(): void;
}

export interface ApiAnswer {
  readonly status: number;
  readonly body: string;
}

/** What holdfast needs of a kubeconfig. Keys of credentials end with "-data" if the value is not a path. */
interface KubeConfig {
  readonly 'current-context'?: string;
  readonly contexts?: readonly { name: string; context: { cluster: string; user: string } }[];
  readonly clusters?: readonly { name: string; cluster: Credentials }[];
  readonly users?: readonly { name: string; user: Credentials }[];
}

type Credentials = Readonly<Record<string, string | undefined>>;

/** Reads the credentials from a master's kubeconfig, or the files it refers to. They stay in memory. */
export async function readCredentials(master: Host): Promise<KubeCredentials> {
  const { stdout } = await master.run(['sh', '-c', `cat "${KUBECONFIG}"`], { timeoutMs: READ_TIMEOUT_MS });
  const config = (parse(stdout) ?? {}) as KubeConfig;
  const context = config.contexts?.find(({ name }) => name === config['current-context'])?.context;
  const cluster = config.clusters?.find(({ name }) => name === context?.cluster)?.cluster;
  const user = config.users?.find(({ name }) => name === context?.user)?.user;
  const pem = async (credentials: Credentials | undefined, key: string): Promise<string> => {
    const { [`${key}-data`]: data, [key]: path } = credentials ?? {};
    if (data) return Buffer.from(data, 'base64').toString();
    if (path) return (await master.download(path)).toString();
    throw new Error(`${master.name}: no ${key} in its kubeconfig`);
  };
  const [caPem, certPem, keyPem] = await Promise.all([
    pem(cluster, 'certificate-authority'),
    pem(user, 'client-certificate'),
    pem(user, 'client-key'),
  ]);
  return { caPem, certPem, keyPem };
}

/** Reads the credentials from the first master that answers. @throws HoldfastError with one master's error */
export async function readAnyCredentials(masters: readonly Host[]): Promise<KubeCredentials> {
  try {
    return await Promise.any(masters.map(readCredentials));
  } catch (thrown) {
    const [first] = thrown instanceof AggregateError ? (thrown.errors as readonly unknown[]) : [thrown];
    throw new HoldfastError(`cannot read API credentials from any master: ${asError(first).message}`, {
      cause: thrown,
    });
  }
}

export interface KubeClientOptions {
  /** The host from which connections are opened. */
  readonly observer: Host;
  /** Address of the apiserver. */
  readonly address: string;
  readonly port: number;
  readonly credentials: KubeCredentials;
  readonly requestTimeoutMs: number;
  /** Checked in the certificate instead of the address. */
  readonly serverName?: string | undefined;
}

/** A client of one apiserver. */
export function kubeClient(options: KubeClientOptions): KubeClient {
  return clientThrough(dialAgent(options), { ...options, host: options.address });
}

export interface ApiAddress {
  readonly host: string;
  readonly port: number;
  readonly requestTimeoutMs: number;
  /** Such as Authorization. */
  readonly headers?: () => Readonly<Record<string, string>> | undefined;
}

/** @param agent opens the connections */
export function clientThrough(
  agent: Agent,
  { host, port, requestTimeoutMs, headers: credentials }: ApiAddress,
): KubeClient {
  const ask = async (method: string, path: string, body?: object): Promise<ApiAnswer & RetryAfter> => {
    const signal = AbortSignal.timeout(requestTimeoutMs);
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
    const headers = {
      ...credentials?.(),
      accept: 'application/json',
      ...(body && { 'content-type': type }),
    };
    const outgoing = request({ agent, host, port, method, path, headers, signal });
    outgoing.end(body && JSON.stringify(body));
    try {
      const [response] = (await once(outgoing, 'response')) as [IncomingMessage];
      const { statusCode: status = 0, headers: answered } = response;
      return { status, body: await text(response), retryAfter: answered['retry-after'] };
    } catch (cause) {
      if (!signal.aborted) throw cause;
      throw new HoldfastError(`${method} ${path}: no answer from ${host} within ${requestTimeoutMs} ms`, {
        cause,
      });
    }
  };
  return {
    request: async (...asked) => {
      const untilMs = performance.now() + BUSY_LIMIT_MS;
      for (let failures = 1; ; failures += 1) {
        const { retryAfter, ...answer } = await ask(...asked);
        const pauseMs = backOffMs(BUSY, failures, retryAfterMs(retryAfter));
        // Neither status means that the request had an effect.
        const isBusy = answer.status === 429 || answer.status === 503;
        if (!isBusy || performance.now() + pauseMs > untilMs) return answer;
        await letTimePass(pauseMs);
      }
    },
    close: () => agent.destroy(),
  };
}

interface RetryAfter {
  readonly retryAfter: string | undefined;
}

/** The object at a path; undefined if it does not exist. @throws HoldfastError for any other failure */
export async function findObject<T>(api: Pick<KubeClient, 'request'>, path: string): Promise<T | undefined> {
  const answer = await api.request('GET', path);
  return answer.status === 404 ? undefined : (parsed(path, answer) as T);
}

/** All objects of a collection that can be large. @throws HoldfastError if it cannot be read completely */
export async function listObjects<T>(api: Pick<KubeClient, 'request'>, path: string): Promise<readonly T[]> {
  const { items } = await readPages<T>(path, PAGE, async (page) => {
    const answer = await api.request('GET', page);
    return answer.status === 410 ? 'expired' : (parsed(page, answer) as Page<T>);
  });
  return items;
}

function parsed(path: string, { status, body }: ApiAnswer): unknown {
  if (status === 200) return JSON.parse(body) as unknown;
  throw new HoldfastError(`GET ${path} failed with HTTP ${status}: ${body.slice(0, 300)}`);
}

/** Opens TLS connections through the observer and keeps them for later requests. */
function dialAgent({ observer, credentials, serverName }: KubeClientOptions): Agent {
  const { caPem, certPem, keyPem } = credentials;
  const agent = new Agent({ keepAlive: true, maxSockets: 2, timeout: IDLE_MS });
  agent.createConnection = ({ host, port }, callback) => {
    observer.dial(String(host), Number(port)).then(
      (socket) => {
        const name = serverName === undefined ? { host: String(host) } : { servername: serverName };
        const tls = connect({ socket, ca: caPem, cert: certPem, key: keyPem, ...name });
        // An idle connection has no request that would handle its errors.
        tls.on('error', () => undefined);
        callback?.(null, tls);
      },
      (error: unknown) => callback?.(asError(error), undefined as never),
    );
    return null;
  };
  return agent;
}

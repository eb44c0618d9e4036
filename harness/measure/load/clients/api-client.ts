// Requests over persistent connections, as clients of Kubernetes keep them.
import { Agent, request } from 'node:https';
import type { IncomingMessage } from 'node:http';
import { hostOf } from '../../../util/host-of-url.ts';
import { opener } from '../../prober/transport/target.ts';
import { tlsMaterial } from '../../prober/transport/tls-material.ts';
import type { LoadConfig } from '../levels.ts';

const TIMEOUT_MS = 5_000;
const CONNECTIONS = 50;

export class ApiClient {
  readonly #options: { readonly agent: Agent; readonly host: string; readonly port: number };
  readonly #open: Agent['createConnection'];
  readonly #prefix: string;
  readonly #headers: Readonly<Record<string, string>>;

  constructor({ url, serverName, caPem, client, connect }: LoadConfig) {
    const address = new URL(url);
    const tls = tlsMaterial({ caPem, client, connect, probes: [], maxDurationMs: 0 });
    this.#open = opener({ kind: 'https', url, authenticated: true, serverName }, tls);
    const agent = new Agent({ keepAlive: true, maxSockets: CONNECTIONS });
    agent.createConnection = this.#open;
    this.#options = { agent, host: hostOf(address), port: Number(address.port || 443) };
    this.#prefix = address.pathname.replace(/\/$/, '');
    this.#headers = { accept: 'application/json', 'user-agent': 'holdfast-load', ...client.headers };
  }

  /** Reads the answer to its end. @returns its HTTP status; 0 without an answer */
  send(method: string, path: string, body?: object): Promise<number> {
    return new Promise((resolve) => {
      const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
      const headers = { ...this.#headers, ...(body && { 'content-type': type }) };
      const signal = AbortSignal.timeout(TIMEOUT_MS);
      const outgoing = request({ ...this.#options, method, path: `${this.#prefix}${path}`, headers, signal });
      outgoing.on('error', () => resolve(0));
      outgoing.on('response', (response: IncomingMessage) => {
        response.on('error', () => resolve(0));
        response.on('end', () => resolve(response.statusCode ?? 0)).resume();
      });
      outgoing.end(body && JSON.stringify(body));
    });
  }

  /** Reads an endless answer. Resolves when it ends, whatever the reason. */
  follow(path: string): Promise<void> {
    return new Promise((resolve) => {
      // Watches have connections of their own, so that they do not take those of requests.
      const options = { ...this.#options, agent: this.#watches, path: `${this.#prefix}${path}` };
      const outgoing = request({ ...options, headers: this.#headers });
      outgoing.on('error', () => resolve()).end();
      outgoing.on('response', (response: IncomingMessage) => {
        response.on('error', () => resolve()).on('close', () => resolve());
        response.resume();
      });
    });
  }

  get #watches(): Agent {
    const agent = new Agent({ keepAlive: false });
    agent.createConnection = this.#open;
    return agent;
  }
}

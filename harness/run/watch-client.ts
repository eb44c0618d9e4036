// Requests of a watch beside its probes, on the same way and with the same credentials.
import { Agent } from 'node:https';
import { clientThrough, type KubeClient } from '../cluster/kube-client.ts';
import type { ClientIdentity } from '../probes/protocol.ts';
import { opener } from '../probes/prober/target.ts';
import { type TlsMaterial, tlsMaterial } from '../probes/prober/tls-material.ts';
import type { WatchAccess } from './watch-access.ts';
import { hostOf } from '../util/host-of-url.ts';

const REQUEST_TIMEOUT_MS = 10_000;

export interface WatchClient extends KubeClient {
  /** Replaces the credentials of later requests. */
  renew(client: ClientIdentity): void;
}

type Access = Pick<WatchAccess, 'server' | 'config'>;

/** Opens connections to the API. Each request has its own: one that was kept may have died in an outage. */
export function agentFor({ server, config }: Access): { readonly agent: Agent; readonly tls: TlsMaterial } {
  const { url, serverName } = server;
  const tls = tlsMaterial({ ...config, probes: [], maxDurationMs: 0 });
  const agent = new Agent({ keepAlive: false });
  agent.createConnection = opener({ kind: 'https', url, authenticated: true, serverName }, tls);
  return { agent, tls };
}

export function watchClient(access: Access): WatchClient {
  const { agent, tls } = agentFor(access);
  const address = new URL(access.server.url);
  const { port, pathname } = address;
  const client = clientThrough(agent, {
    host: hostOf(address),
    port: Number(port || 443),
    requestTimeoutMs: REQUEST_TIMEOUT_MS,
    headers: () => tls.client.headers,
  });
  const prefix = pathname.replace(/\/$/, '');
  return {
    request: (method, path, body) => client.request(method, `${prefix}${path}`, body),
    renew: (identity) => tls.renew(identity),
    close: () => client.close(),
  };
}

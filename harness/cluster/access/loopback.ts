// What programs on this machine need to reach a cluster's API through its observer.
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { type Duplex, pipeline } from 'node:stream';
import { stringify } from 'yaml';
import type { Description } from '../../domain/description.ts';
import { tlsServerNameOf } from '../../domain/facts.ts';
import type { KubeCredentials } from '../../kube/client.ts';
import { KUBERNETES_SERVICE_NAME } from '../survey/certified-name.ts';

export const LOOPBACK_ADDRESS = '127.0.0.1';

export function renderKubeconfig(
  topology: Description,
  credentials: KubeCredentials,
  route: { readonly server: string; readonly 'proxy-url'?: string },
): string {
  const name = `holdfast-${topology.name}`;
  const data = (pem: string): string => Buffer.from(pem).toString('base64');
  // The user's documents for kubeadm need not put the VIP into the certificate, and the loopback address is not there either.
  const needsName = topology.userFiles !== undefined || route['proxy-url'] === undefined;
  const cluster = {
    ...route,
    'tls-server-name': tlsServerNameOf(topology) ?? (needsName ? KUBERNETES_SERVICE_NAME : undefined),
    'certificate-authority-data': data(credentials.caPem),
  };
  const user = {
    'client-certificate-data': data(credentials.certPem),
    'client-key-data': data(credentials.keyPem),
  };
  return stringify({
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': name,
    contexts: [{ name, context: { cluster: name, user: name } }],
    clusters: [{ name, cluster }],
    users: [{ name, user }],
  });
}

export function pipeClientToApiserver(client: Duplex, apiserver: Duplex): void {
  // The connection to the apiserver is destroyed here, because a host that has lost power never closes its side.
  client.on('end', () => apiserver.destroy());
  pipeline(client, apiserver, client, () => {
    client.destroy();
    apiserver.destroy();
  });
}

export interface Relay {
  readonly port: number;
  close(): void;
}

/** Listens on a free port of the loopback interface, and connects each client with a new connection from `dial`. */
export async function startRelay(dial: () => Promise<Duplex>): Promise<Relay> {
  const clients = new Set<Socket>();
  const server = createServer({ noDelay: true }, (client) => {
    clients.add(client.on('error', () => undefined).on('close', () => clients.delete(client)));
    dial().then(
      (target) => pipeClientToApiserver(client, target),
      () => client.destroy(),
    );
  });
  await once(server.listen(0, LOOPBACK_ADDRESS), 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    close: () => {
      server.close();
      for (const client of clients) client.destroy();
    },
  };
}

// An HTTP proxy on the loopback interface that connects only to the API of one lab. TLS and authentication stay end-to-end between the
// client and the apiserver.
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { Duplex } from 'node:stream';
import { LOOPBACK_ADDRESS, pipeClientToApiserver } from '../../../cluster/access/loopback.ts';
import type { Host } from '../../../hosts/host.ts';
import { type Description, hostsWithRole } from '../../../domain/description.ts';
import { endpointPort } from '../../../domain/facts.ts';

/** @param observer the host that opens the connections, so that they take the same network path as any other client of the lab */
export async function startApiProxy(topology: Description, observer: Pick<Host, 'dial'>): Promise<Server> {
  // The address of each apiserver is allowed too, because lint and watch also query the apiservers directly.
  const allowed = [
    { address: topology.vip.address, port: endpointPort(topology) },
    ...hostsWithRole(topology, 'master').map(({ address }) => ({ address, port: topology.cluster.apiPort })),
  ];
  const server = createServer((_, response) => response.writeHead(405).end());
  server.on('connect', ({ url }, client: Duplex, head: Buffer) => {
    client.on('error', () => undefined);
    const refuse = (status: string): void => void client.resume().end(`HTTP/1.1 ${status}\r\n\r\n`);
    const target = allowed.find(({ address, port }) => url === `${address}:${port}`);
    if (!target) {
      refuse('403 Not the API of this lab');
      return;
    }
    observer.dial(target.address, target.port).then(
      (apiserver) => {
        client.write('HTTP/1.1 200 Connection established\r\n\r\n');
        if (head.length > 0) apiserver.write(head);
        pipeClientToApiserver(client, apiserver);
      },
      () => refuse('502 The API of the lab does not answer'),
    );
  });
  await once(server.listen(0, LOOPBACK_ADDRESS), 'listening');
  return server;
}

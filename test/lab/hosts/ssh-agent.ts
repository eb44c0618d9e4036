// An SSH agent on its own socket.
import { once } from 'node:events';
import { createServer } from 'node:net';
import { AgentProtocol, type ParsedKey } from 'ssh2';

export interface TestAgent {
  /** Number of signatures. */
  readonly signed: () => number;
  close(): void;
}

export async function startAgent(socketPath: string, ...keys: readonly ParsedKey[]): Promise<TestAgent> {
  let signed = 0;
  const server = createServer((socket) => {
    const protocol = new AgentProtocol(false);
    protocol.on('identities', (request) => protocol.getIdentitiesReply(request, [...keys]));
    protocol.on('sign', (request, publicKey, data) => {
      signed += 1;
      const key = keys.find((one) => one.getPublicSSH().equals(publicKey.getPublicSSH()));
      if (key) protocol.signReply(request, key.sign(data));
      else protocol.failureReply(request);
    });
    socket.on('error', () => undefined);
    socket.pipe(protocol).pipe(socket);
  }).listen(socketPath);
  await once(server, 'listening');
  return { signed: () => signed, close: () => void server.close() };
}

// Requests as received by a real server.
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { formatHttpRequest } from './target.ts';

/** The received method, path, content type and body. */
async function receivedBy(path: string, json?: string): Promise<readonly unknown[]> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  const socket = connect(port, '127.0.0.1');
  onTestFinished(() => void socket.destroy());
  socket.write(formatHttpRequest({ url: `http://127.0.0.1:${port}/`, connection: 'new' }, path, json));
  const [request, response] = (await once(server, 'request')) as [IncomingMessage, ServerResponse];
  const body = await text(request);
  response.end();
  const { host, connection, 'content-type': contentType } = request.headers;
  expect([host, connection]).toEqual([`127.0.0.1:${port}`, 'close']);
  return [request.method, request.url, contentType, body];
}

it('a GET has no body', async () => {
  expect(await receivedBy('/readyz?verbose')).toEqual(['GET', '/readyz?verbose', undefined, '']);
});

it('a body with non-ASCII characters is sent completely', async () => {
  const body = JSON.stringify({ name: 'müde' });
  expect(await receivedBy('/a', body)).toEqual(['POST', '/a', 'application/json', body]);
});

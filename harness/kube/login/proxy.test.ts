// Proxies on loopback that lead to a server of the test.
import { once } from 'node:events';
import { createServer as createProxy, type IncomingMessage } from 'node:http';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { proxyUrlFor } from '../../util/proxy.ts';
import { openApiProxyTunnel } from './proxy.ts';

test.each([
  ['api.example.com', '', true],
  ['api.example.com', 'example.com', false],
  ['example.com', '.example.com', true],
  ['api.example.com', 'other.org, .example.com', false],
  ['myexample.com', 'example.com', true],
  ['10.1.2.3', '10.0.0.0/8', false],
  ['11.1.2.3', '10.0.0.0/8', true],
  ['api.example.com', 'api.example.com:6443', false],
  ['api.example.com', 'api.example.com:443', true],
  ['api.example.com', '*', false],
  ['127.0.0.1', '', false],
])('%s with NO_PROXY=%s uses the proxy: %s', (host, exceptions, isUsed) => {
  const env = { HTTPS_PROXY: 'proxy:3128', NO_PROXY: exceptions };
  expect(proxyUrlFor(new URL(`https://${host}:6443`), env)).toBe(isUsed ? 'http://proxy:3128' : undefined);
});

async function listening(server: Server): Promise<number> {
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

/** Repeats what it receives. */
function startEcho(): Promise<number> {
  return listening(createServer((socket) => void socket.on('error', () => undefined).pipe(socket)));
}

async function echoed(path: string): Promise<string> {
  const socket = connect({ path });
  onTestFinished(() => void socket.destroy());
  socket.write('hello');
  return String(((await once(socket, 'data')) as Buffer[])[0]);
}

function join(one: Socket, other: Socket): void {
  for (const socket of [one, other]) socket.on('error', () => undefined);
  one.pipe(other).pipe(one);
}

test('an HTTP proxy with a password', async () => {
  const port = await startEcho();
  const logins: unknown[] = [];
  const proxy = createProxy().on('connect', (request: IncomingMessage, client: Socket) => {
    logins.push(request.headers['proxy-authorization']);
    const upstream = connect(Number(request.url?.split(':')[1]), '127.0.0.1', () => {
      client.write('HTTP/1.1 200 OK\r\n\r\n');
      join(client, upstream);
    });
  });
  const tunnel = await openApiProxyTunnel(
    `http://me:secret@127.0.0.1:${await listening(proxy)}`,
    new URL(`https://127.0.0.1:${port}`),
  );
  expect(await echoed(tunnel.path)).toBe('hello');
  expect(new Set(logins)).toEqual(new Set([`Basic ${Buffer.from('me:secret').toString('base64')}`]));
  tunnel.close();
  await expect(echoed(tunnel.path)).rejects.toThrow('ENOENT');
});

test('a proxy that refuses is named', async () => {
  const proxy = createProxy().on('connect', (_, client: Socket) =>
    client.end('HTTP/1.1 403 Forbidden\r\n\r\n'),
  );
  const port = await listening(proxy);
  await expect(
    openApiProxyTunnel(`http://127.0.0.1:${port}`, new URL('https://127.0.0.1:1')),
  ).rejects.toThrow(`the proxy 127.0.0.1:${port} does not connect to 127.0.0.1:1: HTTP status 403`);
});

test('a SOCKS proxy', async () => {
  const port = await startEcho();
  // RFC 1928: a greeting, then a request with an IPv4 address and a port.
  const proxy = createServer((client) => {
    client
      .on('error', () => undefined)
      .once('data', () => {
        client.write(Buffer.from([5, 0]));
        client.once('data', (request) => {
          const upstream = connect(request.readUInt16BE(8), '127.0.0.1', () => {
            client.write(Buffer.from([5, 0, 0, 1, 127, 0, 0, 1, 0, 0]));
            join(client, upstream);
          });
        });
      });
  });
  const tunnel = await openApiProxyTunnel(
    `socks5://127.0.0.1:${await listening(proxy)}`,
    new URL(`https://127.0.0.1:${port}`),
  );
  expect(await echoed(tunnel.path)).toBe('hello');
  tunnel.close();
});

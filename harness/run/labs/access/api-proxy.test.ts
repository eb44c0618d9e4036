import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { loadTopology } from '../../../config/read-topology.ts';
import { startApiProxy } from './api-proxy.ts';

const { topology } = loadTopology();

/** An echo server on loopback stands for every apiserver. */
async function proxyToEcho() {
  const sockets: Socket[] = [];
  const echo = createServer({ allowHalfOpen: true }, (socket) =>
    socket.on('error', vi.fn()).pipe(socket, { end: false }),
  );
  await once(echo.listen(0, '127.0.0.1'), 'listening');
  const dial = vi.fn(async () => {
    const socket = connect((echo.address() as AddressInfo).port, '127.0.0.1');
    sockets.push(socket);
    await once(socket, 'connect');
    return socket;
  });
  const proxy = await startApiProxy(topology, { dial });
  onTestFinished(() => [proxy, echo].forEach((server) => server.close()));
  const { address, port } = proxy.address() as AddressInfo;
  const ask = async (request: string): Promise<[answer: string, Socket]> => {
    const client = connect(port, address).setEncoding('utf8');
    onTestFinished(() => void client.destroy());
    client.write(`${request} HTTP/1.1\r\nHost: lab\r\n\r\n`);
    return [(await once(client, 'data'))[0], client];
  };
  return { address, dial, ask, sockets };
}

test('clients on loopback reach the VIP and each apiserver, and their end closes the connection', async () => {
  const { address, dial, ask, sockets } = await proxyToEcho();
  expect(address).toBe('127.0.0.1');
  for (const target of ['10.10.102.21', '10.10.102.93']) {
    const [answer, client] = await ask(`CONNECT ${target}:6443`);
    expect(answer).toMatch(/^HTTP\/1.1 200/);
    expect(dial).toHaveBeenLastCalledWith(target, 6443);
    client.write('hello');
    expect(await once(client, 'data')).toEqual(['hello']);
    client.end();
    await vi.waitFor(() => expect(sockets.at(-1)?.closed).toBe(true), { timeout: 30_000 });
  }
});

test.each([
  ['CONNECT 10.10.103.96:2379', 403],
  ['CONNECT 10.10.102.91:22', 403],
  ['GET http://10.10.102.21:6443/', 405],
])('%s is refused with %i', async (request, status) => {
  const { dial, ask } = await proxyToEcho();
  expect((await ask(request))[0]).toContain(`HTTP/1.1 ${status}`);
  expect(dial).not.toHaveBeenCalled();
});

test('an API that does not answer fails only that connection', async () => {
  const { dial, ask } = await proxyToEcho();
  dial.mockRejectedValueOnce(new Error('timed out'));
  expect((await ask('CONNECT 10.10.102.21:6443'))[0]).toContain('502');
  expect((await ask('CONNECT 10.10.102.21:6443'))[0]).toContain('200');
});

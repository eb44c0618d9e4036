import { createSocket } from 'node:dgram';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import * as fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import { answerQuery } from './names.ts';

const SETTINGS = { address: '10.1.0.250', names: { 'cp-1': '10.1.0.11' }, listed: ['nexus.local'] };

test('a resolver gets the hosts of the lab, the gateway for sites, and no address for local names', async () => {
  const socket = createSocket('udp4').bind(0, '127.0.0.1');
  onTestFinished(() => void socket.close());
  socket.on('message', (query, { port, address }) =>
    socket.send(answerQuery(query, SETTINGS).answer, port, address),
  );
  await once(socket, 'listening');
  const resolver = new Resolver();
  resolver.setServers([`127.0.0.1:${socket.address().port}`]);
  const ask = (name: string) => resolver.resolve4(name).then(String, ({ code }) => code);
  const names = ['CP-1', 'github.com', 'nexus.local', 'cp-9', 'constructor', 'github.com.cluster.local'];
  expect(await Promise.all(names.map(ask))).toEqual([
    ...['10.1.0.11', '10.1.0.250', '10.1.0.250'],
    ...['ENOTFOUND', 'ENOTFOUND', 'ENOTFOUND'],
  ]);
  await expect(resolver.resolve6('github.com')).rejects.toMatchObject({ code: 'ENODATA' });
});

test.each([
  'web.shop.svc.cluster.local.corp.example',
  'web.shop.svc.own.corp.example',
  'api.k8s.test.corp.example',
])('a name of the cluster does not exist below a search domain, as in %s', (name) => {
  const labels = name.split('.').flatMap((label) => [label.length, ...Buffer.from(label)]);
  const query = Buffer.concat([Buffer.alloc(12), Buffer.from([...labels, 0, 0, 1, 0, 1])]);
  const { answer } = answerQuery(query, { ...SETTINGS, names: { 'api.k8s.test': '10.1.0.10' } });
  expect(answer.readUInt8(3) & 0xf).toBe(3);
});

test('any packet gets an answer', async () => {
  await fc.assert(
    fc.property(fc.uint8Array(), (bytes) => answerQuery(Buffer.from(bytes), SETTINGS).answer.length > 0),
  );
});

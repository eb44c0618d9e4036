import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { defineUserProbe } from '../../probes/user-probes.ts';
import { parseTlsMaterial } from '../transport/tls-material.ts';
import { createCommandSampler, createTcpSampler } from './tcp-and-command.ts';

const command = (line: string, timeoutMs = 5_000) =>
  createCommandSampler(defineUserProbe({ name: 'db', url: `exec:${line}`, timeoutMs }))(
    process.hrtime.bigint(),
  );

test('a port works while it accepts connections', async () => {
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const definition = defineUserProbe({
    name: 'db',
    url: `tcp://127.0.0.1:${(server.address() as AddressInfo).port}`,
  });
  const ask = createTcpSampler({ definition, tls: parseTlsMaterial({ probes: [], maxDurationMs: 0 }) });
  expect(await ask(process.hrtime.bigint())).not.toHaveProperty('failure');
  await once(server.close(), 'close');
  expect(await ask(process.hrtime.bigint())).toHaveProperty('failure', 'refused');
});

test('a command works with exit code 0', async () => {
  expect(await command('test a = a')).not.toHaveProperty('failure');
  expect(await command('echo secret; exit 3')).toMatchObject({ failure: 'other', detail: 'exit code 3' });
});

test('a command that hangs is ended with its children', async () => {
  const folder = mkdtempSync(`${tmpdir()}/holdfast-`);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  expect(await command(`(sleep 1; touch ${folder}/alive) & wait`, 100)).toHaveProperty('failure', 'timeout');
  await sleep(1_300);
  expect(existsSync(`${folder}/alive`)).toBe(false);
});

test.each(['tcp://db', 'exec: ', 'udp://db:53'])('%s is refused', (url) => {
  expect(() => defineUserProbe({ name: 'db', url })).toThrow('tcp://<host>:<port> or exec:<command>');
});

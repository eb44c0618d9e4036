import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { Writable } from 'node:stream';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Tunnel, TUNNEL_ARGV } from './tunnel.ts';

test('connections end with the process, although its input is never closed', async () => {
  const server = createServer((socket) => socket.on('error', () => undefined)).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const child = spawn(process.execPath, TUNNEL_ARGV.slice(1));
  onTestFinished(() => void child.kill('SIGKILL'));
  child.stdin.on('error', () => undefined);
  // Like the engine's connection to a container that is off.
  const stdin = new Writable({
    write: (chunk: Buffer, _, done) => void child.stdin.write(chunk, () => done()),
    final: () => undefined,
  });
  const { stdout, stderr } = child;
  const onEnd = vi.fn();
  const ended = new Promise<never>(() => undefined);
  const tunnel = new Tunnel({ stdin, stdout, stderr, ended, disconnect: () => undefined }, onEnd);
  const connection = await tunnel.dial('127.0.0.1', (server.address() as AddressInfo).port);

  child.kill('SIGKILL');
  await expect.poll(() => connection.destroyed, { timeout: 10_000 }).toBe(true);
  expect(onEnd).toHaveBeenCalled();
});

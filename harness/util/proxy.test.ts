// With a real proxy on loopback, which passes every request on to a server of the test.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { ensurePackages } from '../../test/support/debian-packages.ts';
import { fetchThroughProxy, proxyEnvVariables } from './proxy.ts';

beforeAll(() => ensurePackages(['tinyproxy-bin']), 600_000);

test('requests go through the proxy of their scheme, except to this machine', async () => {
  const tunnels: (string | undefined)[] = [];
  const server = createServer(({ url, headers }, response) =>
    response.end(`${url ?? ''} ${headers.via ?? ''}`),
  );
  server.on('connect', ({ url }, socket) => [
    tunnels.push(url),
    socket.end('HTTP/1.1 403 Forbidden\r\n\r\n'),
  ]);
  const spare = createServer();
  await Promise.all([server, spare].map((one) => once(one.listen(0, '127.0.0.1'), 'listening')));
  const [port = 0, proxyPort = 0] = [server, spare].map((one) => (one.address() as AddressInfo).port);
  await once(spare.close(), 'close');
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-proxy-'));
  writeFileSync(
    join(folder, 'conf'),
    `Listen 127.0.0.1\nPort ${proxyPort}\nConnectPort 443\nUpstream http 127.0.0.1:${port}\n`,
  );
  const proxy = spawn('tinyproxy', ['-d', '-c', join(folder, 'conf')], { stdio: 'ignore' });
  onTestFinished(() => {
    vi.unstubAllEnvs();
    proxy.kill('SIGKILL');
    server.close().closeAllConnections();
    rmSync(folder, { recursive: true });
  });
  for (const name of ['HTTP_PROXY', 'HTTPS_PROXY']) vi.stubEnv(name, `127.0.0.1:${proxyPort}`);
  for (const name of ['NO_PROXY', 'no_proxy']) vi.stubEnv(name, '');
  const get = async (url: string): Promise<string> => (await fetchThroughProxy(url, { headers: {} })).text();

  await expect
    .poll(() => get('http://mirror.test/a'), { timeout: 20_000 })
    .toMatch(/mirror\.test(:80)?\/a .*tinyproxy/);
  await expect(get('https://mirror.test/a')).rejects.toThrow();
  expect(tunnels).toContain('mirror.test:443');
  expect(await get(`http://127.0.0.1:${port}/b`)).toBe('/b ');
});

test('other programs get each variable in both spellings', () => {
  expect(proxyEnvVariables({ HTTP_PROXY: 'a', no_proxy: 'b', HOME: '/' })).toEqual({
    HTTP_PROXY: 'a',
    http_proxy: 'a',
    NO_PROXY: 'b',
    no_proxy: 'b',
  });
});

// The rules about private addresses. Names are resolved from a table, and the only connection is to a proxy on loopback.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { Upstream } from './upstream.ts';

const resolve = (name: string) => Promise.resolve([name === 'intranet.test' ? '10.0.0.1' : '192.0.2.1']);

async function follow(location: string, listed: readonly string[] = []): Promise<string> {
  const proxy = createServer(({ url, headers }, response) =>
    url === 'http://github.com/moved'
      ? response.writeHead(302, { location }).end()
      : response.end(`${url} ${headers['proxy-authorization']}`),
  ).listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  const env = { HTTP_PROXY: `http://ann:p%40ss@127.0.0.1:${(proxy.address() as AddressInfo).port}` };
  const upstream = new Upstream({ listed, env, resolve });
  onTestFinished(() => {
    upstream.close();
    proxy.close();
  });
  const download = { method: 'GET', url: new URL('http://github.com/moved'), target: '/moved', headers: [] };
  return text((await upstream.fetch(download, { waitMs: 60_000 })).body);
}

test('a redirect leads to a site with a private address only if the user has listed it', async () => {
  const location = 'http://intranet.test/file?sig=a';
  await expect(follow(location)).rejects.toThrow('the private address 10.0.0.1');
  expect(await follow(location, ['intranet.test'])).toBe(`${location} Basic ${btoa('ann:p@ss')}`);
});

test('a redirect to a private IP address is refused', async () => {
  await expect(follow('http://10.0.0.1/file')).rejects.toThrow('the private address 10.0.0.1');
});

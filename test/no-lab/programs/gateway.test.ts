// The gateway's part on this machine, between real clients and the stand-in for the internet. Names are resolved from a table.
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { afterAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { DownloadCache } from '../../../harness/lab/gateway/cache.ts';
import { Downloader } from '../../../harness/lab/gateway/downloader.ts';
import { URL_HEADER } from '../../../harness/lab/gateway/inside/protocol.ts';
import type { DownloadRecord } from '../../../harness/lab/gateway/record.ts';
import { Relay } from '../../../harness/lab/gateway/relay.ts';
import { Upstream } from '../../../harness/lab/gateway/upstream.ts';
import { Internet } from '../../support/internet/internet.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-gateway-'));
const internet = await Internet.start(join(folder, 'internet'));
const sha256Of = (text: string): string => createHash('sha256').update(text).digest('hex');
const shell = (script: string) =>
  promisify(execFile)('sh', ['-ec', script], { cwd: folder, env: { PATH: process.env.PATH } });
const resolve = (name: string) => Promise.resolve([name === 'intranet.test' ? '10.0.0.1' : '192.0.2.1']);
const RELEASE = 'github.com/maker/tool/releases/download/v1/tool';

beforeEach(() => {
  internet.isAway = false;
  internet.requests.length = 0;
});
afterAll(async () => {
  await internet.close();
  rmSync(folder, { recursive: true });
});

/** Each call stands for another lab. Its address is http://127.0.0.1:port/<site>/<path>. */
async function startGateway(
  cacheName = expect.getState().currentTestName ?? '',
  listed: readonly string[] = [],
) {
  const records: DownloadRecord[] = [];
  const upstream = new Upstream({ listed, env: { ...internet.env, NO_PROXY: '' }, resolve });
  const cache = await DownloadCache.open({ folder: join(folder, sha256Of(cacheName)), maxBytes: 2 ** 30 });
  const relay = new Relay({
    listed,
    secrets: [],
    downloader: new Downloader(upstream, cache),
    record: (one) => records.push(one),
  });
  const server = createServer((request, response) => {
    request.headers[URL_HEADER] = `https:/${request.url}`;
    void relay.serve(request, response);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => {
    server.close().closeAllConnections();
    return upstream.close();
  });
  const base = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const get = (address: string, init?: RequestInit) =>
    fetch(`${base}/${address}`, { ...init, redirect: 'manual' });
  return { base, records, get, read: async (address: string) => (await get(address)).text() };
}

test('five hosts share one download, which is recorded with its digest and sends no credentials', async () => {
  const content = 'program'.repeat(500_000);
  internet.publish(RELEASE, content);
  const { get, records } = await startGateway();
  const headers = { authorization: 'token open-sesame', cookie: 'a=open-sesame' };
  const answers = await Promise.all(
    [1, 2, 3, 4, 5].map(async () => (await get(`${RELEASE}?token=open-sesame`, { headers })).text()),
  );
  expect(answers.map(sha256Of)).toEqual(answers.map(() => sha256Of(content)));
  expect(internet.requests.map(({ url }) => new URL(url).host)).toEqual([
    'github.com',
    'release-assets.githubusercontent.com',
  ]);
  expect(JSON.stringify(internet.requests)).not.toContain('open-sesame');
  expect(records).toEqual([
    {
      url: `https://${RELEASE}`,
      outcome: 'downloaded',
      status: 200,
      sha256: sha256Of(content),
      bytes: content.length,
    },
  ]);
});

test('a download is whole if the site closes its idle connection before a busy machine has read it all', async () => {
  const content = Buffer.alloc(1_000_000);
  internet.handlers.set('github.com/large', ({ socket }, response) =>
    response.writeHead(200, { 'content-length': content.length }).end(content, () => socket.end()),
  );
  const upstream = new Upstream({ listed: [], env: { ...internet.env, NO_PROXY: '' }, resolve });
  onTestFinished(() => upstream.close());
  const { body } = await upstream.fetch({ url: new URL('https://github.com/large'), headers: {} });
  let bytes = 0;
  for await (const chunk of body) bytes += await sleep(20, chunk.length);
  expect(bytes).toBe(content.length);
});

test('a later lab gets a changed file, and the cached one while the site is away', async () => {
  const read = async () => (await startGateway()).read('get.k0s.sh/');
  internet.publish('get.k0s.sh/', 'old');
  expect(await read()).toBe('old');
  internet.publish('get.k0s.sh/', 'newer');
  expect(await read()).toBe('newer');
  internet.isAway = true;
  expect(await read()).toBe('newer');
});

test('a download that is cut off fails for the client, and is not cached', async () => {
  internet.handlers.set(
    'get.helm.sh/cut',
    (_, response) => void response.write('half', () => response.destroy()),
  );
  await expect((await startGateway()).read('get.helm.sh/cut')).rejects.toThrow(/terminated|fetch failed/);
  internet.isAway = true;
  expect((await (await startGateway()).get('get.helm.sh/cut')).status).toBe(502);
});

test('a refused script fails the shell that it is piped into, and nothing is sent', async () => {
  const { base, get, records } = await startGateway();
  await expect(shell(`curl -s ${base}/get.tool.test/ | sh`)).rejects.toThrow('not among the download sites');
  expect((await get('github.com/hooks/secret-path', { method: 'POST' })).status).toBe(403);
  expect(records).toMatchObject([
    { site: 'get.tool.test' },
    { url: 'https://github.com/', outcome: 'refused' },
  ]);
  expect(internet.requests).toEqual([]);
});

test('a redirect leads to a site with a private address only if the user has listed it', async () => {
  internet.handlers.set(
    'github.com/moved',
    (_, response) => void response.writeHead(302, { location: 'https://intranet.test/file?a' }).end(),
  );
  internet.publish('intranet.test/file', 'private');
  expect(await (await startGateway()).read('github.com/moved')).toContain('the private address 10.0.0.1');
  expect(internet.requests).toHaveLength(1);
  expect(await (await startGateway('listed', ['intranet.test'])).read('github.com/moved')).toBe('private');
});

test('Git clones, also from the cache, and cannot push', async () => {
  const origin = internet.pathOf('github.com/maker/role.git');
  const commit = 'git -c user.name=test -c user.email=test@example.com commit -q --allow-empty -m Start';
  await shell(`git init -q ${origin}; cd ${origin}; git config http.receivepack true; ${commit}`);
  const clone = async (name: string) =>
    shell(
      `git clone -q ${(await startGateway()).base}/github.com/maker/role.git ${name}; git -C ${name} log --format=%s`,
    );
  expect((await clone('first')).stdout).toBe('Start\n');
  await expect(shell(`cd first; ${commit}; git push origin HEAD:pushed`)).rejects.toThrow('403');
  internet.isAway = true;
  expect((await clone('second')).stdout).toBe('Start\n');
});

test('an image comes from a registry with tokens and redirects, without a login of the client', async () => {
  writeFileSync(join(folder, 'layer'), 'files');
  await (await internet.registry()).push('library/tool:1', { layer: join(folder, 'layer') });
  const pull = async () => {
    const { get, read } = await startGateway();
    const repository = 'registry-1.docker.io/v2/library/tool';
    const headers = { accept: 'application/vnd.oci.image.manifest.v1+json' };
    const { layers } = (await (await get(`${repository}/manifests/1`, { headers })).json()) as {
      layers: { digest: string }[];
    };
    return read(`${repository}/blobs/${layers[0]?.digest}`);
  };
  expect(await pull()).toBe('files');
  expect(new Set(internet.requests.map(({ url }) => new URL(url).host)).size).toBe(3);
  // The token is for the registry alone.
  expect(internet.requests.at(-1)?.headers.authorization).toBeUndefined();
  internet.isAway = true;
  expect(await pull()).toBe('files');
});

// When the gateway uses its cache, through both of its processes.
import { createHash } from 'node:crypto';
import { readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import cacache from 'cacache';
import { expect, test, vi } from 'vitest';
import { GatewayLab, SITE } from './gateway-lab.ts';

const lab = await GatewayLab.forTests(82);
const { internet, run, attempt, answer, records, problems } = lab;
const get = (...paths: readonly string[]): Promise<string> =>
  run(`curl -s -w ' %{http_code};' ${paths.map((path) => `https://${SITE}${path}`).join(' ')}`);
const cached = async () => Object.values(await cacache.ls(lab.pathOf('cache')));
const bytesInCache = (): number =>
  readdirSync(lab.pathOf('cache'), { recursive: true, withFileTypes: true })
    .filter((one) => one.isFile())
    .reduce(
      (sum, one) => sum + (statSync(join(one.parentPath, one.name), { throwIfNoEntry: false })?.size ?? 0),
      0,
    );

/** A file is stored a moment after its client has it. */
async function startLaterLab(entries: number): Promise<void> {
  await expect.poll(cached).toHaveLength(entries);
  await lab.restart();
}

test('a later lab asks the site, and gets an old file only while the site is away', async () => {
  internet.publish(`${SITE}/same`, 'same');
  answer('/changes', (response) => response.writeHead(200, { 'cache-control': 'max-age=9999' }).end('first'));
  expect(await get('/same', '/changes')).toBe('same 200;first 200;');
  await startLaterLab(2);
  answer('/changes', (response) => response.end('second'));
  expect(await get('/same', '/changes', '/changes')).toBe('same 200;second 200;second 200;');
  expect(records().map(({ outcome }) => outcome)).toEqual(['cached', 'downloaded']);
  expect(problems()).toEqual([]);
  await startLaterLab(2);
  internet.isAway = true;
  expect(await get('/same', '/changes')).toBe('same 200;second 200;');
  expect(problems()).toEqual([
    `the lab got an earlier copy of https://${SITE}/same and 1 more of that site, because the site does not answer`,
  ]);
  internet.isAway = false;
  answer('/changes', (response) => response.end('third'));
  expect(await get('/changes')).toBe('third 200;');
});

test('a site that refuses, has removed a file or has gone back to an older one is believed', async () => {
  const paths = ['/private', '/pool/a.deb', '/busy', '/broken', '/stable', '/plain'];
  const serveVersion = (name: string, date: string): void => {
    answer('/stable', (response) => response.writeHead(302, { location: `/${name}?expires=1` }).end());
    for (const path of [`/${name}`, '/plain'])
      answer(path, (response, { headers }) =>
        Date.parse(headers['if-modified-since'] ?? '') >= Date.parse(date)
          ? response.writeHead(304).end()
          : response.writeHead(200, { 'last-modified': date }).end(name),
      );
  };
  for (const path of paths) internet.publish(`${SITE}${path}`, 'old');
  serveVersion('v2', 'Tue, 01 Sep 2026 00:00:00 GMT');
  await get(...paths);
  await startLaterLab(paths.length);
  for (const [path, status] of Object.entries({
    '/private': 403,
    '/pool/a.deb': 404,
    '/busy': 429,
    '/broken': 500,
  }))
    answer(path, (response) => response.writeHead(status).end());
  serveVersion('v1', 'Mon, 01 Jun 2026 00:00:00 GMT');
  expect(await get(...paths)).toBe(' 403; 404; 429; 500;v1 200;v1 200;');
  internet.handlers.delete(`${SITE}/pool/a.deb`);
  expect(await get('/pool/a.deb')).toBe('old 200;');
  internet.isAway = true;
  expect(await get('/private')).toMatch(/ 502;$/);
});

test('content that is cut off or lacks its digest fails for the client, and is not kept', async () => {
  const blob = `/v2/tool/blobs/sha256:${createHash('sha256').update('right').digest('hex')}`;
  answer(blob, (response) => response.writeHead(200, { 'content-length': 5 }).end('wrong'));
  answer('/cut', (response) => response.write('half', () => response.destroy()));
  answer('/reset', async (_, { socket }) => {
    socket.write('HTTP/1.1 200 OK\r\nConnection: close\r\n\r\nhalf');
    await sleep(500);
    socket.resetAndDestroy();
  });
  for (const path of [blob, '/cut', '/reset'])
    expect((await attempt(`curl -fsS http://${SITE}${path}`)).exitCode, path).toBe(18);
  expect(records().map(({ outcome }) => outcome)).toEqual(['failed', 'failed', 'failed']);
  expect(await cached()).toEqual([]);
});

test('a damaged file is downloaded again', async () => {
  internet.publish(`${SITE}/tool`, 'content');
  await get('/tool');
  await startLaterLab(1);
  for (const { path } of await cached()) writeFileSync(path, Buffer.alloc('content'.length));
  expect(await get('/tool')).toBe('content 200;');
  await startLaterLab(1);
  expect([await get('/tool'), records()[0]?.outcome]).toEqual(['content 200;', 'cached']);
});

test('files that are larger than the cache arrive whole, and stay within its bound meanwhile', async () => {
  const MIB = 2 ** 20;
  vi.stubEnv('HOLDFAST_DOWNLOAD_CACHE_GIB', String(4 / 1024));
  await lab.restart();
  let most = 0;
  answer('/image', async (response, { method, url }) => {
    response.writeHead(200, url?.endsWith('length') ? { 'content-length': 12 * MIB } : {});
    for (let count = 0; count < 12 && method === 'GET'; count += 1) {
      await new Promise((done) => response.write(Buffer.alloc(MIB), done));
      most = Math.max(most, bytesInCache());
    }
    response.end();
  });
  const size = (query: string) => `curl -fsS 'https://${SITE}/image?${query}' | wc -c`;
  expect(await run(`curl -fsSI https://${SITE}/image > head; ${size('length')}; ${size('chunks')}`)).toBe(
    `${12 * MIB}\n`.repeat(2),
  );
  expect(internet.requests.map(({ method }) => method)).toEqual(['HEAD', 'GET', 'GET']);
  expect(most).toBeLessThan(4.1 * MIB);
  await expect.poll(bytesInCache).toBeLessThan(MIB);
});

test('an image comes from a registry with tokens and redirects, also while that is away', async () => {
  writeFileSync(lab.pathOf('layer'), 'files');
  await (await internet.registry()).push('library/tool:1', { layer: lab.pathOf('layer') });
  const pull = `at=https://registry-1.docker.io/v2; curl -fsS $at/
digest=$(curl -fsS -H 'Accept: application/vnd.oci.image.manifest.v1+json' $at/library/tool/manifests/1 | grep -oE 'sha256:\\w+' | tail -n 1)
curl -fsS $at/library/tool/blobs/$digest`;
  expect(await run(pull)).toBe('files');
  // The token is for the registry alone.
  expect(internet.requests.at(-1)).toMatchObject({ url: expect.stringContaining('cloudflare') });
  expect(internet.requests.at(-1)?.headers.authorization).toBeUndefined();
  await startLaterLab(3);
  internet.isAway = true;
  expect(await run(pull)).toBe('files');
});

test('Git clones, also from the cache, and cannot push', async () => {
  const origin = internet.pathOf('github.com/maker/role.git');
  const commit = 'git -c user.name=test -c user.email=test@example.com commit -q --allow-empty -m Start';
  await run(`git init -q ${origin}; cd ${origin}; git config http.receivepack true; ${commit}`);
  const clone = (name: string) =>
    run(`git clone -q https://github.com/maker/role.git ${name}; git -C ${name} log --format=%s`);
  expect(await clone('first')).toBe('Start\n');
  await startLaterLab(internet.requests.length);
  await expect(run(`cd first; ${commit}; git push origin HEAD:pushed`)).rejects.toThrow('403');
  internet.isAway = true;
  expect(await clone('second')).toBe('Start\n');
});

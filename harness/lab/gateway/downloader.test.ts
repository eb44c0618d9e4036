// What the cache must not keep. The site is a function, so these tests open no connection.
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { DownloadCache } from './cache.ts';
import { Downloader } from './downloader.ts';
import type { Upstream } from './upstream.ts';

const DIGEST = createHash('sha256').update('right').digest('hex');

/** Returns a function that requests the path while the site answers with the given status and content. */
async function clientFor(path: string): Promise<(status: number, content: string) => Promise<string>> {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-downloader-'));
  onTestFinished(() => rmSync(folder, { recursive: true, maxRetries: 3 }));
  const cache = await DownloadCache.open({ folder, maxBytes: 2 ** 20 });
  const url = new URL(`https://mirror.test${path}`);
  let served = { status: 0, content: '' };
  const fetch = (): Promise<unknown> => {
    const { status, content } = served;
    const head = { status, message: '', headers: [['Content-Length', String(content.length)]] };
    return Promise.resolve({ url, head, body: Readable.from([Buffer.from(content)]) });
  };
  const downloader = new Downloader({ fetch } as unknown as Upstream, cache);
  return async (status, content) => {
    served = { status, content };
    const client = new AbortController();
    try {
      const answer = await downloader.get({ method: 'GET', url, target: path, headers: [] }, client.signal);
      return `${answer.head.status} ${await text(answer.chunks)}`;
    } finally {
      client.abort();
    }
  };
}

test.each([
  [200, '200 first'],
  [404, '404 first'],
  [401, '503 away'],
  [403, '503 away'],
  [429, '503 away'],
  [500, '503 away'],
])('after the status %i, a client gets "%s" while the site is away', async (status, expected) => {
  const get = await clientFor('/tool');
  expect(await get(status, 'first')).toBe(`${status} first`);
  expect(await get(503, 'away')).toBe(expected);
});

test.each([
  `/v2/tool/blobs/sha256:${DIGEST}`,
  `/v2/tool/manifests/sha256:${DIGEST}`,
  `/dists/stable/by-hash/SHA256/${DIGEST}`,
])('content without the digest of %s fails, and only the right content is kept', async (path) => {
  const get = await clientFor(path);
  await expect(get(200, 'wrong')).rejects.toThrow('does not have the digest');
  expect(await get(200, 'right')).toBe('200 right');
  expect(await get(200, 'wrong')).toBe('200 right');
});

// The only connection is to a proxy on loopback, which plays the sites.
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { describeChangedDownload, expectDownloads } from './recheck.ts';
import type { DownloadRecord } from './record.ts';

const SITE = 'http://mirror.test';
const LARGE = 'a'.repeat(2 ** 21);

/** A text is the content, and a number the status. With 0, the site drops the connection. */
type Answer = string | number;

/** @param answers what the lab got, and what the site answers right after the build and before the next boot */
async function recheck(path: string, [got, ...answers]: readonly [string, Answer, Answer]) {
  let answer = answers[0];
  const requests: string[] = [];
  const proxy = createServer(({ method, url = '', socket }, response) => {
    requests.push(`${method} ${url.replace(SITE, '')}`);
    if (answer === 0) socket.destroy();
    else if (typeof answer === 'number') response.writeHead(answer).end();
    else response.end(answer);
  }).listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  onTestFinished(() => void proxy.close());
  const env = { HTTP_PROXY: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}` };
  const options = { listed: ['mirror.test'], env, signal: AbortSignal.any([]) };
  const content = { sha256: hash('sha256', got), bytes: got.length };
  const records: DownloadRecord[] = [
    { url: `${SITE}${path}`, outcome: 'downloaded', status: 200, ...content },
    { url: `${SITE}/refused`, outcome: 'refused' },
  ];
  const expected = await expectDownloads(records, options);
  answer = answers[1];
  return { change: await describeChangedDownload(expected, options), requests };
}

test.each<[string, string, readonly [string, Answer, Answer], string]>([
  ['a lost file', '/agent.conf', ['v1', 'v1', 404], 'now answers with 404'],
  ['a lost package', '/pool/a.deb', ['v1', 'v1', 404], 'now answers with 404'],
  ['a lost repository', '/dists/a/InRelease', ['v1', 'v1', 410], 'now answers with 410'],
  ['a lost image', '/v2/a/manifests/1', ['', '', 404], 'now answers with 404'],
  ['a lost site', '/agent.conf', ['v1', 'v1', 0], 'cannot be downloaded'],
  ['a changed script', '/install.sh', ['v1', 'v1', 'v2'], 'has changed'],
  ['a large file of another size', '/k3s', [LARGE, LARGE, `${LARGE}a`], 'has changed'],
  ['a lost page that differs each time', '/latest', ['1', '2', 403], 'now answers with 403'],
])('%s is noticed', async (_, path, answers, expected) => {
  expect((await recheck(path, answers)).change).toContain(`${SITE}${path} ${expected}`);
});

test.each<[string, string, readonly [string, Answer, Answer]]>([
  ['the same file', '/agent.conf', ['v1', 'v1', 'v1']],
  ['the same large file', '/k3s', [LARGE, LARGE, LARGE]],
  ['a newer index', '/dists/a/InRelease', ['v1', 'v1', 'v22']],
  ['a page that differs each time', '/latest', ['1', '22', '333']],
  ['an address that needs its query', '/get', ['v1', 400, 400]],
  ['a site that was away at the build too', '/agent.conf', ['v1', 0, 0]],
])('%s keeps the saved lab', async (_, path, answers) => {
  expect((await recheck(path, answers)).change).toBeUndefined();
});

test.each([
  ['/a.git/info/refs', 'GET /a.git/info/refs?service=git-upload-pack'],
  ['/v2/a/manifests/1', 'HEAD /v2/a/manifests/1'],
])('%s is requested as by its client', async (path, request) => {
  expect((await recheck(path, ['', '', ''])).requests).toEqual([request, request]);
});

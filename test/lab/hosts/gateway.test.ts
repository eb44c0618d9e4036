// What the gateway passes on, refuses and survives, through both of its processes.
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { GatewayEndedError, requireGateway } from '../../../harness/lab/gateway/start.ts';
import { GatewayLab, SITE } from './gateway-lab.ts';

const lab = await GatewayLab.forTests(81);
const { internet, run, attempt, answer, records, problems } = lab;
const sha256Of = (content: string): string => createHash('sha256').update(content).digest('hex');

test('a request leaves as it was written, without its credentials', async () => {
  const targets = ['/get?key=k8s/v1&design=ha&author=me', "/a/../b%2fc//d?q='x'&&token=", '//other.test/x'];
  const seen: string[] = [];
  for (const path of ['/get', '/b%2fc//d', '//other.test/x', '/x'])
    answer(path, (response, { url = '' }) =>
      response.end(String(seen.push(url.replace(`http://${SITE}`, '')))),
    );
  const headers =
    "-H 'Authorization: Basic open-sesame' -b a=open-sesame -H 'Private-Token: open-sesame' -A own/1 -H 'X-Own: 1'";
  for (const scheme of ['http', 'https'])
    await run(
      `curl -fsS --path-as-is ${headers} ${targets.map((one) => `"${scheme}://${SITE}${one}"`).join(' ')}`,
    );
  expect(seen).toEqual([...targets, ...targets]);
  expect(internet.requests[0]?.headers).toMatchObject({ 'user-agent': 'own/1', 'x-own': '1' });
  expect(JSON.stringify(internet.requests)).not.toContain('open-sesame');
  expect(problems()).toEqual([]);
});

test('an answer arrives byte for byte, also with a file name that is not ASCII', async () => {
  const head =
    'HTTP/1.1 418 No Coffee\r\nContent-Disposition: attachment; filename="отчёт é.txt"\r\nX-Twice: 1\r\nx-twice: 2\r\nETag: a\r\nETag: b\r\n';
  answer('/named', (_, { socket }) =>
    socket.end(`${head.replace('\r\n', '\r\nContent-Length: 2\r\n')}Connection: close\r\n\r\nok`),
  );
  for (const flag of ['--include', '--head'])
    expect(await run(`curl -sS ${flag} https://${SITE}/named`)).toContain(`${head}Content-Length: 2\r\n`);
});

test('ranges, conditions, redirects and errors are those of the site', async () => {
  answer('/file', (response, { headers }) => {
    if (headers['if-none-match'] === '"mine"') return response.writeHead(304).end();
    if (headers.range !== 'bytes=2-') return response.end('whole');
    return response.writeHead(206, { 'content-range': 'bytes 2-4/5' }).end('ole');
  });
  answer('/latest', (response) => response.writeHead(302, { location: 'file?version=2' }).end());
  answer('/busy', (response) => response.writeHead(503, { 'retry-after': '7' }).end('later'));
  const show = `curl -s -w ' %{http_code} %header{content-range}%header{location}%header{retry-after}\\n' https://${SITE}`;
  expect(
    await run(
      `${show}/file; ${show}/file -r 2-; ${show}/file -H 'If-None-Match: "mine"'; ${show}/latest; ${show}/busy`,
    ),
  ).toBe('whole 200 \nole 206 bytes 2-4/5\n 304 \n 302 file?version=2\nlater 503 7\n');
});

test('five hosts share one download, which one of them may leave', async () => {
  const piece = 'program\n'.repeat(100_000);
  const joined = Promise.withResolvers<boolean>();
  answer('/tool', async (response) => {
    response.writeHead(200, { 'content-length': 2 * piece.length }).write(piece);
    await joined.promise;
    response.end(piece);
  });
  const clients = run(`for host in 1 2 3 4; do curl -fsSo $host https://${SITE}/tool & done
until [ -s 1 -a -s 2 -a -s 3 -a -s 4 ]; do sleep 0.05; done
curl -s https://${SITE}/tool | head -n 1 > left; touch joined; wait`);
  await expect.poll(() => existsSync(lab.pathOf('joined'))).toBe(true);
  joined.resolve(true);
  await clients;
  const sha256 = sha256Of(piece + piece);
  expect([1, 2, 3, 4].map((host) => sha256Of(readFileSync(lab.pathOf(String(host)), 'utf8')))).toEqual(
    Array(4).fill(sha256),
  );
  expect(internet.requests).toHaveLength(1);
  expect(records()).toContainEqual({
    url: `https://${SITE}/tool`,
    outcome: 'downloaded',
    status: 200,
    sha256,
    bytes: 2 * piece.length,
  });
});

test('a download ends with its last client, and no number of such clients ends the gateway', async () => {
  let open = 0;
  answer('/endless', async (response) => {
    open += 1;
    while (!response.destroyed) await sleep(5, response.write('line\n'.repeat(10_000)));
    open -= 1;
  });
  answer('/large', (response) => response.writeHead(200, { 'content-length': 9_999 }).write('start'));
  internet.publish(`${SITE}/next`, 'whole');
  await run(`curl -s https://${SITE}/endless | head -n 1`);
  await expect.poll(() => open).toBe(0);
  // HTTP/2 allows 1,000 cancelled streams by default.
  await attempt(`curl -s --parallel --max-filesize 1 'http://${SITE}/large?[1-1500]'`);
  expect(await run(`curl -fsS https://${SITE}/next`)).toBe('whole');
  expect(problems()).toEqual([]);
});

test('no answer and no request ends the gateway', async () => {
  const answers = [
    'HTTP/1.1 099 Low\r\n\r\n',
    'HTTP/1.1 101 Switching\r\nUpgrade: x\r\nConnection: upgrade\r\n\r\n',
    'HTTP/1.1 200 OK\r\nBad Name: 1\r\n\r\n',
    'HTTP/1.1 200 OK\r\nContent-Length: 5\r\nContent-Length: 6\r\n\r\nabcde',
    'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n',
    `HTTP/1.1 200 OK\r\nX-Long: ${'é'.repeat(40_000)}\r\n\r\n`,
    'no HTTP',
  ];
  for (const [index, text] of answers.entries()) answer(`/bad${index}`, (_, { socket }) => socket.end(text));
  answer('/moved', (response) => response.writeHead(302, { location: 'http://[' }).end());
  internet.publish(`${SITE}/next`, 'whole');
  const requests = [
    'GET / HTTP/1.0',
    'GET * HTTP/1.1\\r\\nHost: a',
    'GET /%zz HTTP/1.1\\r\\nHost: a b',
    'PRI * HTTP/2.0',
    'CONNECT a:443 HTTP/1.1',
    '\\x16\\x03',
  ];
  const output =
    await run(`for index in $(seq 0 ${answers.length - 1}); do ! curl -fs -m 20 https://${SITE}/bad$index || echo "bad$index passed"; done
curl -s https://${SITE}/moved
for request in ${requests.map((one) => `'${one}'`).join(' ')}; do printf '%b\\r\\n\\r\\n' "$request" > /dev/tcp/${SITE}/80; done
printf x > /dev/udp/${SITE}/53
head -c 9000000 /dev/zero | curl -s -m 20 -T - https://${SITE}/upload > refusal
curl -fsS https://${SITE}/next`);
  expect(output).toBe('whole');
  expect(problems().join()).not.toContain('the gateway had an error');
});

test('a refused script fails the shell that it is piped into, and nothing is sent', async () => {
  const { exitCode, stderr } = await attempt(
    `curl -s -d x https://github.com/hooks/secret-path; curl -s https://baltocdn.com/ | sh`,
  );
  expect([exitCode, stderr]).toEqual([1, expect.stringContaining('not among the download sites')]);
  expect(records()).toMatchObject([
    { url: 'https://github.com/', outcome: 'refused' },
    { site: 'baltocdn.com' },
  ]);
  expect(internet.requests).toEqual([]);
});

test('no value of the key with enters the record or the cache, whatever its name', async () => {
  await lab.restart({
    ENTITLEMENT: 'Zq8vLm2xTr4KpW9a',
    PHRASE: 'open sesame/now?ok',
    API_TOKEN: 'hunter2hunter2',
  });
  internet.publish(`${SITE}/Zq8vLm2xTr4KpW9a/agent`, 'licensed');
  const addresses = [
    `${SITE}/Zq8vLm2xTr4KpW9a/agent`,
    'Zq8vLm2xTr4KpW9a.other.test/',
    `${SITE}/open%20sesame/now?ok`,
    `${SITE}/hunter2hunter2`,
  ];
  expect(await run(`curl -s ${addresses.map((one) => `'https://${one}'`).join(' ')}`)).toMatch(/^licensed/);
  expect(records().map(({ outcome }) => outcome)).toEqual(['downloaded', 'refused', 'failed', 'refused']);
  expect(JSON.stringify(records())).not.toMatch(/Zq8v|sesame|hunter2/i);
  expect(await run("grep -rliE 'licensed|Zq8v' cache || true")).toBe('');
});

test('a gateway that has ended is named', async () => {
  await requireGateway(lab.descriptor, lab.provider);
  const { host } = await lab.provider.openGatewayMachine(lab.descriptor);
  await host.run(['pkill', '-KILL', '-x', 'node']);
  await expect
    .poll(() => requireGateway(lab.descriptor, lab.provider).catch((thrown: unknown) => thrown))
    .toBeInstanceOf(GatewayEndedError);
});

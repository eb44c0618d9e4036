// Credentials that are replaced while the prober runs, on new and persistent connections of both HTTP versions.
import { once } from 'node:events';
import { createSecureServer, type Http2ServerRequest } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { TLSSocket } from 'node:tls';
import { expect, it, onTestFinished } from 'vitest';
import { waitFor } from '../../util/wait.ts';
import { makeCertificate } from '../../../test/support/probes/scripted-servers.ts';
import { ProbeBench, series } from '../../../test/support/probes/probe-bench.ts';

it('uses a new token and a new certificate without a failed sample', async () => {
  const bench = await ProbeBench.make();
  const [first, second] = [
    await makeCertificate(bench.folder, 'first'),
    await makeCertificate(bench.folder, 'second'),
  ];
  /** Certificate and token of each request. */
  const seen = new Set<string>();
  let valid = 'Bearer one';
  const options = {
    ...bench.certificate,
    allowHTTP1: true,
    requestCert: true,
    ca: [first.cert, second.cert],
  };
  const server = createSecureServer(options, (request, response) => {
    const authorization = request.headers.authorization ?? '';
    const { CN } = socketOf(request).getPeerCertificate().subject;
    seen.add(`${String(CN)} ${authorization} HTTP/${request.httpVersion}`);
    response.writeHead(authorization === valid ? 200 : 401).end('ok');
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const https = { kind: 'https', authenticated: true, timeoutMs: 3000 } as const;
  const probes = await bench.start(
    [
      series('new', { port }, https),
      series('reused', { port }, { ...https, connection: 'reused' }),
      series('new-h2', { port }, { ...https, httpVersion: '2' }),
      series('reused-h2', { port }, { ...https, httpVersion: '2', connection: 'reused' }),
    ],
    { client: { certPem: first.cert, keyPem: first.key, headers: { Authorization: 'Bearer one' } } },
  );
  expect(seen).toEqual(new Set(['first Bearer one HTTP/1.1', 'first Bearer one HTTP/2.0']));
  valid = 'Bearer two';
  const headers = { Authorization: valid };
  probes.renew({ certPem: second.cert, keyPem: second.key, headers });
  const versions = ['1.1', '2.0'].map((version) => `second Bearer two HTTP/${version}`);
  await waitFor('the new credentials', { timeoutMs: 15_000 }, () =>
    Promise.resolve(versions.every((one) => seen.has(one)) ? { done: true } : { missing: 'not used yet' }),
  );
  await bench.sampled(2);
  seen.clear();
  const renewedMs = bench.clock.now();
  await bench.sampled(3);
  await probes.stop();
  expect(seen).toEqual(new Set(versions));
  const later = bench.samples().filter(({ atMs }) => atMs > renewedMs);
  expect(later.filter(({ ok }) => !ok)).toEqual([]);
  expect(new Set(later.map(({ probe }) => probe)).size).toBe(4);
});

function socketOf(request: Http2ServerRequest): TLSSocket {
  // Over HTTP/1.1 it is the socket itself.
  const socket = request.httpVersion === '2.0' ? request.stream.session?.socket : request.socket;
  if (socket instanceof TLSSocket) return socket;
  throw new Error('no TLS');
}

// The real prober against HTTP/2 servers on loopback with scripted failures.
import type { AddressInfo } from 'node:net';
import { createServer } from 'node:tls';
import { describe, expect, it } from 'vitest';
import { IMPATIENT, ProbeBench, series, TIMEOUT_MS } from '../../../../test/support/probes/probe-bench.ts';
import {
  makeCertificate,
  type ScriptedServer,
  SLOW_MS,
} from '../../../../test/support/probes/scripted-servers.ts';
import type { ProbeDefinition } from '../../../record/events.ts';

const h2 = (
  name: string,
  server: Pick<ScriptedServer, 'port'>,
  more: Partial<ProbeDefinition> = {},
): ProbeDefinition => series(name, server, { kind: 'https', httpVersion: '2', ...more });

describe('a healthy HTTP/2 server', () => {
  it('succeeds on new connections and on a persistent one', async () => {
    const bench = await ProbeBench.make();
    const fresh = await bench.server(bench.certificate, { http2: true });
    const kept = await bench.server(bench.certificate, { http2: true });
    const probes = await bench.start([h2('new', fresh), h2('reused', kept, { connection: 'reused' })]);
    await bench.sampled(6);
    await probes.stop();
    expect(bench.kinds('new')).toEqual(new Set(['good']));
    expect(bench.kinds('reused')).toEqual(new Set(['good']));
    // One more than there are samples, because of the warm-up request.
    expect(fresh.connections).toBe(bench.samples('new').length + 1);
    expect(fresh.resumed).toBe(0);
    expect(kept.connections).toBe(1);
    expect(kept.requests).toBe(bench.samples('reused').length + 1);
  });

  it('that is slow answers samples on a persistent connection concurrently', async () => {
    const bench = await ProbeBench.make();
    const server = await bench.server(bench.certificate, { http2: true });
    const probes = await bench.start([h2('reused', server, { connection: 'reused' })]);
    server.behaviour = 'slow';
    const slowMs = bench.clock.now();
    await bench.sampled(20);
    await probes.stop();
    expect(bench.kinds('reused')).toEqual(new Set(['good']));
    // Sequentially, three would become due for each answered one, and the last ones would wait for seconds.
    const slow = bench.samples('reused').filter(({ atMs }) => atMs > slowMs);
    for (const { durationMs } of slow) {
      expect(durationMs).toBeGreaterThanOrEqual(SLOW_MS - 2);
      expect(durationMs).toBeLessThan(1000 + bench.stallMs());
    }
    expect(server.connections).toBe(1);
  });

  it('that sends GOAWAY loses no samples', async () => {
    const bench = await ProbeBench.make();
    const server = await bench.server(bench.certificate, { http2: true });
    const probes = await bench.start([h2('reused', server, { connection: 'reused' })]);
    server.behaviour = 'slow';
    await bench.sampled(3);
    const before = server.connections;
    server.goAway();
    await bench.sampled(3);
    await probes.stop();
    expect(bench.kinds('reused')).toEqual(new Set(['good']));
    expect(server.connections).toBe(before + 1);
  });
});

it('repeats a request that GOAWAY refused on a new connection', async () => {
  const bench = await ProbeBench.make();
  const server = await bench.server(bench.certificate, { http2: true });
  server.behaviour = 'going away';
  const probes = await bench.start([h2('reused', server, { connection: 'reused' })]);
  await bench.sampled(6);
  await probes.stop();
  expect(bench.kinds('reused')).toEqual(new Set(['good']));
  expect(server.connections).toBe(bench.samples('reused').length + 1);
});

describe('a failing HTTP/2 server', () => {
  it.each([
    ['failing', 'status'],
    ['reset', 'reset'],
    ['truncated', 'reset'],
    ['hanging', 'timeout'],
    ['chunked', 'good'],
    ['slow', 'good'],
  ] as const)('that is %s is seen as %s, on new and kept connections', async (behaviour, kind) => {
    const bench = await ProbeBench.make();
    // Separate servers, so that closing connections affects only one series.
    const fresh = await bench.server(bench.certificate, { http2: true });
    const kept = await bench.server(bench.certificate, { http2: true });
    fresh.behaviour = kept.behaviour = behaviour;
    const more = { intervalMs: 200, ...(kind === 'timeout' && IMPATIENT) };
    const probes = await bench.start([
      h2('new', fresh, more),
      h2('reused', kept, { ...more, connection: 'reused' }),
    ]);
    await probes.stop();
    expect(bench.kinds('new')).toEqual(new Set([kind]));
    expect(bench.kinds('reused')).toEqual(new Set([kind]));
    if (kind !== 'status') return;
    for (const { status, detail } of bench.samples()) {
      expect([status, detail]).toEqual([500, '[-]etcd failed: reason withheld']);
    }
  });

  it('that supports only HTTP/1.1 counts as failed', async () => {
    const bench = await ProbeBench.make();
    const refusing = await bench.server(bench.certificate);
    const { cert, key } = bench.certificate;
    // Selects no protocol with ALPN and continues.
    const silent = createServer({ cert, key }, (socket) =>
      socket.end('HTTP/1.1 200 OK\r\n\r\n').destroySoon(),
    );
    await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
    bench.scope.push({
      name: 'TLS server',
      timeoutMs: 1000,
      undo: () => new Promise((resolve) => void silent.close(() => resolve())),
    });
    const impostor = await bench.server(await makeCertificate(bench.folder, 'impostor'), { http2: true });
    const probes = await bench.start([
      h2('refusing', refusing),
      h2('silent', silent.address() as AddressInfo),
      h2('impostor', impostor, { connection: 'reused' }),
    ]);
    await probes.stop();
    for (const name of ['refusing', 'silent', 'impostor']) {
      expect(bench.kinds(name), name).toEqual(new Set(['tls']));
    }
    expect(bench.samples('silent')[0]?.detail).toBe('the server did not agree to HTTP/2 (ALPN)');
    expect([refusing.requests, impostor.requests]).toEqual([0, 0]);
  });

  it('counts as refused while its port is closed, then succeeds on a new connection', async () => {
    const bench = await ProbeBench.make();
    const server = await bench.server(bench.certificate, { http2: true });
    const probes = await bench.start([h2('reused', server, { connection: 'reused' })]);
    await server.close();
    const closedMs = bench.clock.now();
    await bench.sampled(3);
    const openedMs = bench.clock.now();
    await server.open();
    await bench.sampled(3);
    await probes.stop();
    const between = bench
      .samples('reused')
      .filter(({ atMs, durationMs }) => atMs > closedMs && atMs + durationMs < openedMs)
      // The first may not have noticed yet that its connection is closed.
      .slice(1);
    expect(new Set(between.map(({ failure }) => failure))).toEqual(new Set(['refused']));
    expect(bench.samples('reused').at(-1)?.ok).toBe(true);
    expect(server.connections).toBe(2);
  });

  it('that hangs loses its connection at the first timeout, and succeeds again within another one', async () => {
    const bench = await ProbeBench.make();
    const server = await bench.server(bench.certificate, { http2: true });
    const probes = await bench.start([h2('reused', server, { ...IMPATIENT, connection: 'reused' })]);
    server.behaviour = 'hanging';
    await expect.poll(() => server.connections).toBeGreaterThan(2);
    server.behaviour = 'slow';
    await bench.expectRecovery(probes);
    const failed = bench.samples('reused').filter(({ ok }) => !ok);
    expect(new Set(failed.map(({ failure }) => failure))).toEqual(new Set(['timeout']));
    for (const { durationMs } of failed) expect(durationMs).toBeLessThan(TIMEOUT_MS + 100 + bench.stallMs());
    expect(failed.some(({ detail }) => detail?.includes('timed out with an earlier request'))).toBe(true);
  });

  it('that answers only some requests keeps its connection, and only the others fail', async () => {
    const bench = await ProbeBench.make();
    const server = await bench.server(bench.certificate, { http2: true });
    // A stall of a whole timeout would rightly cost the connection.
    const timeoutMs = 1_500;
    const probes = await bench.start([h2('reused', server, { timeoutMs, connection: 'reused' })]);
    server.behaviour = 'half hanging';
    await expect.poll(() => bench.samples().filter(({ ok }) => !ok).length).toBeGreaterThan(4);
    await probes.stop();
    const failed = bench.samples('reused').filter(({ ok }) => !ok);
    for (const { failure, durationMs } of failed) {
      expect(failure).toBe('timeout');
      expect(durationMs).toBeGreaterThanOrEqual(timeoutMs - 2);
    }
    expect(server.connections).toBe(1);
  });
});

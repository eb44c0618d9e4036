// The reference server, tested with clients that share no code with the prober, because the prober is later measured against it.
import { once } from 'node:events';
import { connect as connectHttp2, constants } from 'node:http2';
import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import { describe, expect, it } from 'vitest';
import { ProbeBench } from './probe-bench.ts';
import type { OutageKind, Protocol } from './reference-server-lines.ts';
import { type ReferenceServer, startReferenceServer } from './reference-server.ts';

// Long enough that requests fit into each phase, even if the machine stalls.
const SLOW_MS = 1_500;
const LEAD_MS = 250;
const LENGTH_MS = 2_000;
const PATIENCE_MS = 700;
/** For a request that must be answered, however busy the machine is. */
const LONG_PATIENCE_MS = 10_000;

async function serverWith(
  bench: ProbeBench,
  kind: OutageKind,
  protocol: Protocol = 'http',
): Promise<{ server: ReferenceServer; port: number }> {
  const server = await startReferenceServer(bench.host, {
    listeners: [
      { name: 'a', protocol, outages: [{ kind, atMs: LEAD_MS, lengthMs: LENGTH_MS }] },
      { name: 'always', protocol, outages: [] },
    ],
    slowMs: SLOW_MS,
    maxDurationMs: 15_000,
  });
  bench.scope.push({ name: 'reference server', timeoutMs: 5000, undo: () => server.stop() });
  return { server, port: server.ports.get('a') ?? 0 };
}

/** The outcome of one request on a new connection. */
async function askOnce(port: number, patienceMs = LONG_PATIENCE_MS): Promise<string> {
  const socket = connect({ host: '127.0.0.1', port });
  return askOn(socket, patienceMs);
}

async function askOn(socket: Socket, patienceMs = LONG_PATIENCE_MS): Promise<string> {
  try {
    return await new Promise<string>((resolve) => {
      setTimeout(() => resolve('no answer'), patienceMs).unref();
      socket.once('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
      socket.once('close', () => resolve('closed'));
      socket.once('data', (chunk: Buffer) => resolve(chunk.toString().slice(9, 12)));
      socket.write('GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n');
    });
  } finally {
    socket.destroy();
  }
}

const OUTCOMES: readonly (readonly [OutageKind, string])[] = [
  ['refused', 'ECONNREFUSED'],
  ['hanging', 'no answer'],
  ['reset', 'ECONNRESET'],
  ['slow', 'no answer'],
  ['status', '503'],
];

describe('the reference server', () => {
  it.each(OUTCOMES)('performs an outage of kind %s and reports its time', async (kind, outcome) => {
    const bench = await ProbeBench.make();
    const { server, port } = await serverWith(bench, kind);
    expect(await askOnce(port)).toBe('200');
    const performed = server.perform(bench.clock);
    const asked: { readonly fromMs: number; readonly toMs: number; readonly outcome: string }[] = [];
    const ask = async (patienceMs: number): Promise<void> => {
      const fromMs = bench.clock.now();
      const answer = await askOnce(port, patienceMs);
      asked.push({ fromMs, toMs: bench.clock.now(), outcome: answer });
    };
    const asking = setInterval(() => void ask(PATIENCE_MS), 25);
    const [outage] = await performed.finally(() => clearInterval(asking));
    for (let count = 0; count < 4; count += 1) await ask(LONG_PATIENCE_MS);

    if (!outage) throw new Error('no outage was performed');
    const { begin, end, affectedFromMs } = outage;
    expect(outage).toMatchObject({ series: 'a', kind, plannedMs: LENGTH_MS });
    expect(affectedFromMs).toBeLessThanOrEqual(begin.fromMs);
    expect(begin.toMs).toBeGreaterThanOrEqual(begin.fromMs);
    expect(end.fromMs - begin.toMs).toBeGreaterThanOrEqual(LENGTH_MS - 0.01);
    // Requests entirely within the outage fail, and requests entirely outside succeed.
    const within = asked.filter(({ fromMs, toMs }) => fromMs > begin.toMs && toMs < end.fromMs);
    const without = asked.filter(({ fromMs, toMs }) => toMs < affectedFromMs || fromMs > end.toMs);
    expect(within.length).toBeGreaterThan(3);
    expect(new Set(within.map((one) => one.outcome))).toEqual(new Set([outcome]));
    expect(without.length).toBeGreaterThan(3);
    expect(new Set(without.map((one) => one.outcome))).toEqual(new Set(['200']));
    expect(await askOnce(server.ports.get('always') ?? 0)).toBe('200');
  });

  it('eventually answers a slow request', async () => {
    const bench = await ProbeBench.make();
    const { server, port } = await serverWith(bench, 'slow');
    const performed = server.perform(bench.clock);
    await sleep(LEAD_MS + PATIENCE_MS);
    const askedMs = bench.clock.now();
    const socket = connect({ host: '127.0.0.1', port });
    socket.write('GET / HTTP/1.1\r\nHost: a\r\n\r\n');
    const [chunk] = (await once(socket, 'data')) as [Buffer];
    socket.destroy();
    expect(chunk.toString()).toContain('200 OK');
    expect(bench.clock.now() - askedMs).toBeGreaterThanOrEqual(SLOW_MS - 2);
    await performed;
  });

  it.each(['refused', 'reset'] as const)('closes persistent connections when it is %s', async (kind) => {
    const bench = await ProbeBench.make();
    const { server, port } = await serverWith(bench, kind);
    const socket = connect({ host: '127.0.0.1', port });
    socket.on('error', () => undefined);
    socket.resume();
    await once(socket, 'connect');
    const closed = new Promise<number>((resolve) => socket.once('close', () => resolve(bench.clock.now())));
    const [outage] = await server.perform(bench.clock);
    expect(await closed).toBeGreaterThanOrEqual(outage?.begin.fromMs ?? Infinity);
    expect(await closed).toBeLessThan(outage?.end.fromMs ?? 0);
  });

  it('supports TLS and HTTP/2 with a certificate that it prints', async () => {
    const bench = await ProbeBench.make();
    const secure = await serverWith(bench, 'status', 'https');
    const ca = secure.server.certificatePem;
    expect(await askOn(connectTls({ host: '127.0.0.1', port: secure.port, ca }))).toBe('200');

    const { server, port } = await serverWith(bench, 'status', 'http2');
    const session = connectHttp2(`https://127.0.0.1:${port}`, { ca: server.certificatePem });
    const stream = session.request({ ':path': '/' });
    const [headers] = (await once(stream, 'response')) as [Record<string, unknown>];
    expect(headers[constants.HTTP2_HEADER_STATUS]).toBe(200);
    session.destroy();
  });

  it('ends with its input, and reports that to a waiting caller', async () => {
    const bench = await ProbeBench.make();
    const { server } = await serverWith(bench, 'refused');
    const performed = server.perform(bench.clock);
    const failed = expect(performed).rejects.toThrow('the reference server ended too soon');
    bench.host.endInput();
    await failed;
    await server.stop();
  });
});

// The real prober as a child process, against servers on loopback with scripted failures.
import { readFile } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import { waitFor } from '../../util/wait.ts';
import {
  IMPATIENT,
  INTERVAL_MS,
  ProbeBench,
  series,
  TIMEOUT_MS,
} from '../../../test/support/probes/probe-bench.ts';
import { ScriptedApi } from '../../../test/support/probes/scripted-api.ts';
import { makeCertificate, SLOW_MS } from '../../../test/support/probes/scripted-servers.ts';

describe('a healthy target', () => {
  it('succeeds for every kind of series, with the expected number of connections', async () => {
    const bench = await ProbeBench.make();
    const [plain, kept, secure, secureKept] = [
      await bench.server(),
      await bench.server(),
      await bench.server(bench.certificate),
      await bench.server(bench.certificate),
    ];
    const probes = await bench.start([
      series('http-new', plain),
      series('http-reused', kept, { connection: 'reused' }),
      series('https-new', secure, { kind: 'https' }),
      series('https-reused', secureKept, { kind: 'https', connection: 'reused' }),
      series(
        'control',
        { port: 0 },
        { capability: 'control', connection: 'reused', url: 'http://127.0.0.1/' },
      ),
    ]);
    await bench.sampled(6);
    await expect.poll(() => kept.requests).toBeGreaterThan(5);
    await probes.stop();
    for (const name of ['http-new', 'http-reused', 'https-new', 'https-reused', 'control']) {
      expect(bench.kinds(name), name).toEqual(new Set(['good']));
    }
    // One more than there are samples, because of the warm-up request.
    expect(plain.connections).toBe(bench.samples('http-new').length + 1);
    expect(secure.connections).toBe(bench.samples('https-new').length + 1);
    expect(secure.resumed).toBe(0);
    expect([kept.connections, secureKept.connections]).toEqual([1, 1]);
    // Samples that are due while a request is running share the next one, as happens when the machine stalls.
    expect(kept.requests).toBeLessThanOrEqual(bench.samples('http-reused').length + 1);
    // The server of this series is inside the prober and counts no requests.
    expect(bench.samples('control').every(({ connectMs }) => connectMs === undefined)).toBe(true);
  });

  it('has samples with their start in run time, on schedule', async () => {
    const bench = await ProbeBench.make();
    const target = await bench.server();
    const beforeMs = bench.clock.now();
    const probes = await bench.start(['a', 'b', 'c', 'd', 'e'].map((name) => series(name, target)));
    await bench.sampled(10);
    await probes.stop();
    const dueMs = bench.samples('a').map(({ atMs, lateMs }) => atMs - lateMs);
    expect(dueMs[0]).toBeGreaterThan(beforeMs);
    for (const due of dueMs) {
      const intervals = (due - (dueMs[0] ?? 0)) / INTERVAL_MS;
      expect(Math.abs(intervals - Math.round(intervals))).toBeLessThan(0.01);
    }
    // In groups of four, spread over the interval: with five series, the second starts half an interval after the first.
    const [{ atMs = 0, lateMs = 0 } = {}] = bench.samples('b');
    expect(Math.abs(atMs - lateMs - (dueMs[0] ?? 0)) % INTERVAL_MS).toBeCloseTo(INTERVAL_MS / 2, 1);
  });
});

describe('a failing target', () => {
  it('fails exactly while its listener is closed', async () => {
    const bench = await ProbeBench.make();
    const target = await bench.server(bench.certificate);
    const probes = await bench.start([series('api', target, { kind: 'https' })]);
    await bench.sampled(3);
    const closedMs = bench.clock.now();
    await target.close();
    const whollyClosedMs = bench.clock.now();
    await bench.sampled(7);
    await target.open();
    const openedMs = bench.clock.now();
    await bench.sampled(3);
    await probes.stop();
    const failed = bench.samples('api').filter(({ ok }) => !ok);
    expect(failed.length).toBeGreaterThanOrEqual(7);
    for (const { atMs, durationMs } of failed) {
      expect(atMs + durationMs).toBeGreaterThan(closedMs);
      expect(atMs).toBeLessThan(openedMs);
    }
    // Samples that were running when the listener closed may also have been reset.
    const refused = failed.filter(({ failure, atMs }) => failure !== 'reset' || atMs > whollyClosedMs);
    expect(new Set(refused.map(({ failure }) => failure))).toEqual(new Set(['refused']));
  });

  it.each([
    ['failing', 'status'],
    ['reset', 'reset'],
    ['truncated', 'reset'],
    ['hanging', 'timeout'],
    ['chunked', 'good'],
    ['slow', 'good'],
  ] as const)('that is %s is seen as %s, on new and reused connections', async (behaviour, kind) => {
    const bench = await ProbeBench.make();
    const [plain, secure] = [await bench.server(), await bench.server(bench.certificate)];
    plain.behaviour = secure.behaviour = behaviour;
    // Longer than the delay of the slow server, so that samples do not queue.
    const more = { intervalMs: 200, ...(kind === 'timeout' && IMPATIENT) };
    const probes = await bench.start([
      series('http-new', plain, more),
      series('http-reused', plain, { ...more, connection: 'reused' }),
      series('https-new', secure, { ...more, kind: 'https' }),
      series('https-reused', secure, { ...more, kind: 'https', connection: 'reused' }),
    ]);
    await probes.stop();
    for (const name of ['http-new', 'http-reused', 'https-new', 'https-reused']) {
      expect(bench.kinds(name), name).toEqual(new Set([kind]));
    }
    if (kind === 'status') expect(bench.samples().every(({ status }) => status === 500)).toBe(true);
    if (behaviour === 'slow')
      expect(bench.samples().every(({ durationMs }) => durationMs >= SLOW_MS - 2)).toBe(true);
  });

  it('with an untrusted certificate counts as a TLS failure', async () => {
    const bench = await ProbeBench.make();
    const target = await bench.server(await makeCertificate(bench.folder, 'impostor'));
    const plain = await bench.server();
    const probes = await bench.start([
      series('impostor', target, { kind: 'https' }),
      series('no-tls', plain, { kind: 'https' }),
    ]);
    await probes.stop();
    expect(bench.kinds('impostor')).toEqual(new Set(['tls']));
    expect(bench.kinds('no-tls')).toEqual(new Set(['tls']));
    expect(target.requests).toBe(0);
  });

  it('that hangs delays neither the schedule nor any sample beyond its timeout', async () => {
    const bench = await ProbeBench.make();
    const target = await bench.server();
    const probes = await bench.start([
      series('new', target, IMPATIENT),
      series('reused', target, { ...IMPATIENT, connection: 'reused' }),
    ]);
    target.behaviour = 'hanging';
    const fromMs = bench.clock.now();
    await bench.sampled(12);
    await probes.stop();
    for (const name of ['new', 'reused']) {
      const hung = bench.samples(name).filter(({ atMs }) => atMs > fromMs);
      const dueMs = hung.map(({ atMs, lateMs }) => atMs - lateMs);
      const gapsMs = dueMs.slice(1).map((due, index) => due - (dueMs[index] ?? NaN));
      expect(Math.max(...gapsMs), name).toBeLessThan(1.5 * INTERVAL_MS + bench.stallMs());
      for (const { failure, durationMs } of hung) {
        expect(failure, name).toBe('timeout');
        expect(durationMs, name).toBeLessThan(TIMEOUT_MS + 100 + bench.stallMs());
      }
    }
    for (const { durationMs, atMs } of bench.samples('new')) {
      if (atMs > fromMs) expect(durationMs).toBeGreaterThanOrEqual(TIMEOUT_MS - 2);
    }
  });

  it('that is slower than the interval answers all waiting samples of a persistent connection at once', async () => {
    const bench = await ProbeBench.make();
    const target = await bench.server();
    const probes = await bench.start([series('reused', target, { connection: 'reused' })]);
    target.behaviour = 'slow';
    await bench.sampled(15);
    await probes.stop();
    expect(bench.kinds('reused')).toEqual(new Set(['good']));
    // The request that was running when it became due, and the next one.
    for (const { durationMs } of bench.samples())
      expect(durationMs).toBeLessThan(2 * SLOW_MS + 100 + 2 * bench.stallMs());
    expect(target.requests).toBeLessThan(bench.samples('reused').length);
  });

  it('that recovers from hanging succeeds on a persistent connection within one timeout', async () => {
    const bench = await ProbeBench.make();
    const target = await bench.server();
    const probes = await bench.start([series('reused', target, { ...IMPATIENT, connection: 'reused' })]);
    target.behaviour = 'hanging';
    await bench.sampled(4);
    // Too slow for samples that have already waited.
    target.behaviour = 'slow';
    await bench.expectRecovery(probes);
    expect(target.connections).toBeGreaterThan(1);
  });
});

it('watches the cluster in another process, which is restarted if it fails and ends with the prober', async () => {
  const bench = await ProbeBench.make();
  const target = await bench.server();
  const { cert: certPem, key: keyPem } = bench.certificate;
  const api = await ScriptedApi.start(bench.certificate);
  bench.scope.push({ name: 'API', timeoutMs: 2000, undo: () => api.close() });
  for (let node = 0; node < 1000; node += 1)
    api.put('/api/v1/nodes', { metadata: { name: `n${node}` }, status: {} });
  const clusterWatch = { servers: [{ host: 'm1', url: api.url }], elections: '/leases' };
  const probes = await bench.start([series('api', target)], { client: { certPem, keyPem }, clusterWatch });
  const [prober = 0] = bench.host.pids;
  const watches = async (): Promise<readonly number[]> => {
    const children = await readFile(`/proc/${prober}/task/${prober}/children`, 'utf8');
    return children.split(' ').filter(Boolean).map(Number);
  };
  const isOpen = (times: number): Promise<void> =>
    waitFor('the watch', { timeoutMs: 15_000 }, () => {
      // The nodes follow when the watch is open, and a killed process loses what it has not sent.
      const nodes = bench.events.filter(({ type }) => type === 'node');
      return Promise.resolve(nodes.length >= 1000 * times ? { done: undefined } : { missing: 'not open' });
    });
  await isOpen(1);
  const [watch = 0] = await watches();
  process.kill(watch);
  await isOpen(2);
  const [second = 0] = await watches();
  await probes.stop();
  expect(() => process.kill(second, 0)).toThrow('ESRCH');
  const changes = bench.events.flatMap((one) => (one.type === 'cluster.watch' ? [one.change] : []));
  expect(changes).toEqual(['opened', 'closed', 'opened', 'closed']);
  expect(bench.events.filter(({ type }) => type === 'node')).toHaveLength(2000);
});

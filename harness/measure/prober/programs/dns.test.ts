// The real prober against a small UDP server with known answers.
import { describe, expect, it } from 'vitest';
import { IMPATIENT, ProbeBench, series, TIMEOUT_MS } from '../../../../test/support/probes/probe-bench.ts';
import type { ScriptedDnsServer } from '../../../../test/support/probes/scripted-servers.ts';
import type { ProbeDefinition } from '../../../record/events.ts';

const NAME = 'kubernetes.default.svc.cluster.local';

const dns = (
  name: string,
  { port }: Pick<ScriptedDnsServer, 'port'>,
  more: Partial<ProbeDefinition> = {},
): ProbeDefinition =>
  series(name, { port }, { kind: 'dns', url: `dns://127.0.0.1:${port}/${NAME}`, capability: 'dns', ...more });

describe('a DNS server', () => {
  it('that answers succeeds, with one query per sample and a new source port each', async () => {
    const bench = await ProbeBench.make();
    const server = await bench.dnsServer();
    const probes = await bench.start([dns('dns', server)]);
    await bench.sampled(5);
    await probes.stop();
    expect(bench.kinds('dns')).toEqual(new Set(['good']));
    // One more than there are samples, because of the warm-up request.
    expect(server.queries).toBe(bench.samples('dns').length + 1);
    expect(server.clientPorts.size).toBe(server.queries);
  });

  it.each([
    [undefined, 'good'],
    ['NXDOMAIN', 'status'],
    ['silent', 'timeout'],
  ] as const)('is asked from one port by a reused series (%s)', async (behaviour, kind) => {
    const bench = await ProbeBench.make();
    const server = await bench.dnsServer();
    if (behaviour) server.behaviour = behaviour;
    const more = { connection: 'reused', ...(kind === 'timeout' && IMPATIENT) } as const;
    await (await bench.start([dns('dns', server, more)])).stop();
    expect(bench.kinds('dns')).toEqual(new Set([kind]));
    expect([server.queries > 1, server.clientPorts.size]).toEqual([true, 1]);
  });

  it.each([
    ['NXDOMAIN', 'ENOTFOUND'],
    ['SERVFAIL', 'ESERVFAIL'],
  ] as const)('that answers %s has answered, but not with an address', async (behaviour, code) => {
    const bench = await ProbeBench.make();
    const server = await bench.dnsServer();
    server.behaviour = behaviour;
    const probes = await bench.start([dns('dns', server)]);
    await probes.stop();
    expect(bench.kinds('dns')).toEqual(new Set(['status']));
    expect(bench.samples('dns')[0]?.detail).toBe(`${code} ${NAME}`);
  });

  it('that does not answer causes timeouts, without retries', async () => {
    const bench = await ProbeBench.make();
    const server = await bench.dnsServer();
    server.behaviour = 'silent';
    const probes = await bench.start([dns('dns', server, IMPATIENT)]);
    await probes.stop();
    expect(bench.kinds('dns')).toEqual(new Set(['timeout']));
    for (const { durationMs } of bench.samples('dns')) {
      expect(durationMs).toBeGreaterThanOrEqual(TIMEOUT_MS - 2);
      expect(durationMs).toBeLessThan(TIMEOUT_MS + 100 + bench.stallMs());
    }
    expect(server.queries).toBe(bench.samples('dns').length + 1);
  });

  it('that is not running counts as refused', async () => {
    const bench = await ProbeBench.make();
    const server = await bench.dnsServer();
    const { port } = server;
    await server.close();
    const probes = await bench.start([dns('dns', { port })]);
    await probes.stop();
    expect(bench.kinds('dns')).toEqual(new Set(['refused']));
  });
});

// Phases, answering host and client certificate in the samples of the real prober.
import { X509Certificate } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { ProbeBench, series } from '../../../../test/support/probes/probe-bench.ts';
import { makeCertificate } from '../../../../test/support/probes/scripted-servers.ts';
import type { Sample } from '../../../record/events.ts';

const fingerprintOf = (pem: string): string =>
  new X509Certificate(pem).fingerprint256.replaceAll(':', '').toLowerCase();

const phasesOf = ({ connectMs, tlsMs, firstByteMs }: Sample): readonly boolean[] =>
  [connectMs, tlsMs, firstByteMs].map((phase) => phase !== undefined);

const PROTOCOLS = [['1.1', {}] as const, ['2', { httpVersion: '2' as const }] as const];

describe.each(PROTOCOLS)('a sample over HTTP/%s', (version, protocol) => {
  const secure = { kind: 'https' as const, ...protocol };
  const options = version === '2' ? { http2: true as const } : {};

  it('contains its phases; on a persistent connection only the last one', async () => {
    const bench = await ProbeBench.make();
    const server = await bench.server(bench.certificate, options);
    const probes = await bench.start([
      series('new', server, secure),
      series('reused', server, { ...secure, connection: 'reused' }),
    ]);
    await bench.sampled(3);
    await probes.stop();
    for (const sample of bench.samples('new')) {
      expect(phasesOf(sample)).toEqual([true, true, true]);
      const { connectMs = NaN, tlsMs = NaN, firstByteMs = NaN, durationMs } = sample;
      for (const phaseMs of [connectMs, tlsMs, firstByteMs]) expect(phaseMs).toBeGreaterThan(0);
      // Each value is rounded to a microsecond.
      expect(connectMs + tlsMs + firstByteMs).toBeLessThanOrEqual(durationMs + 0.002);
    }
    for (const sample of bench.samples('reused')) expect(phasesOf(sample)).toEqual([false, false, true]);
  });

  it('without a response contains the completed phases and the host', async () => {
    const bench = await ProbeBench.make();
    const server = await bench.server(bench.certificate, options);
    const servers = { [fingerprintOf(bench.certificate.cert)]: 'a.master' };
    server.behaviour = 'hanging';
    const probes = await bench.start([series('new', server, { ...secure, timeoutMs: 1_000 })], { servers });
    await probes.stop();
    for (const sample of bench.samples()) {
      expect(sample.failure).toBe('timeout');
      expect(phasesOf(sample)).toEqual([true, true, false]);
      expect(sample.answeredBy).toBe('a.master');
    }
  });

  it('identifies the host by its certificate, on new and on persistent connections', async () => {
    const bench = await ProbeBench.make();
    const other = await makeCertificate(bench.folder, 'other');
    const caPem = bench.certificate.cert + other.cert;
    const known = await bench.server(bench.certificate, options);
    const stranger = await bench.server(other, options);
    const servers = { [fingerprintOf(bench.certificate.cert)]: 'a.master' };
    const probes = await bench.start(
      [
        series('known', known, secure),
        series('kept', known, { ...secure, connection: 'reused' }),
        series('stranger', stranger, secure),
        series('plain', await bench.server()),
      ],
      { servers, caPem },
    );
    await bench.sampled(3);
    await probes.stop();
    const answered = (name: string): ReadonlySet<string | undefined> =>
      new Set(bench.samples(name).map(({ answeredBy }) => answeredBy));
    expect(answered('known')).toEqual(new Set(['a.master']));
    expect(answered('kept')).toEqual(new Set(['a.master']));
    expect(answered('stranger')).toEqual(new Set(['unknown']));
    expect(answered('plain')).toEqual(new Set([undefined]));
    expect(bench.samples().every(({ ok }) => ok)).toBe(true);
  });

  it('learns a new certificate from the apiserver itself', async () => {
    const bench = await ProbeBench.make();
    const [behindVip, direct] = [
      await bench.server(bench.certificate, options),
      await bench.server(bench.certificate),
    ];
    const kept = { ...secure, connection: 'reused' } as const;
    const probes = await bench.start(
      [
        series('vip', behindVip, kept),
        series('direct', direct, { kind: 'https', capability: 'apiserver', host: 'a.master' }),
      ],
      { servers: { '00': 'a.master' } },
    );
    await expect.poll(() => bench.samples('vip').at(-1)?.answeredBy, { timeout: 10_000 }).toBe('a.master');
    await probes.stop();
  });

  it('identifies no host without a configuration for it', async () => {
    const bench = await ProbeBench.make();
    const probes = await bench.start([series('new', await bench.server(bench.certificate, options), secure)]);
    await probes.stop();
    expect(bench.samples().every(({ ok, answeredBy }) => ok && answeredBy === undefined)).toBe(true);
  });

  it('rejects a trusted certificate for another address', async () => {
    const bench = await ProbeBench.make();
    const elsewhere = await makeCertificate(bench.folder, 'elsewhere', '127.0.0.9');
    const server = await bench.server(elsewhere, options);
    const probes = await bench.start([series('new', server, secure)], { caPem: elsewhere.cert });
    await probes.stop();
    expect(bench.kinds('new')).toEqual(new Set(['tls']));
    expect(bench.samples()[0]?.detail).toMatch(
      /^the certificate is not valid for 127\.0\.0\.1, only for .*127\.0\.0\.9/,
    );
    expect(server.requests).toBe(0);
  });

  it('accepts the name that pods use instead of the address only where it is expected', async () => {
    const bench = await ProbeBench.make();
    const serverName = 'kubernetes.default.svc';
    const named = await makeCertificate(bench.folder, 'named', `127.0.0.9,DNS:${serverName}`);
    const server = await bench.server(named, options);
    const both = [series('address', server, secure), series('name', server, { ...secure, serverName })];
    const probes = await bench.start(both, { caPem: named.cert });
    await probes.stop();
    expect(bench.kinds('address')).toEqual(new Set(['tls']));
    const ofName = bench.samples().filter(({ probe }) => probe === 'name');
    expect(ofName.length).toBeGreaterThan(0);
    expect(ofName.every(({ ok }) => ok)).toBe(true);
  });

  it('presents the client certificate only for authenticated series', async () => {
    const bench = await ProbeBench.make();
    const client = await makeCertificate(bench.folder, 'client');
    const server = await bench.server(bench.certificate, { ...options, clientPem: client.cert });
    const probes = await bench.start(
      [
        series('admin new', server, { ...secure, authenticated: true }),
        series('admin kept', server, { ...secure, authenticated: true, connection: 'reused' }),
        series('nobody', server, secure),
      ],
      { client: { certPem: client.cert, keyPem: client.key } },
    );
    await bench.sampled(3);
    await probes.stop();
    expect(bench.kinds('admin new')).toEqual(new Set(['good']));
    expect(bench.kinds('admin kept')).toEqual(new Set(['good']));
    expect(bench.kinds('nobody')).not.toContain('good');
  });
});

it('the client key is in no event and no file of the prober', async () => {
  const bench = await ProbeBench.make();
  const client = await makeCertificate(bench.folder, 'client');
  const server = await bench.server(bench.certificate, { clientPem: client.cert });
  const definition = series('admin', server, { kind: 'https', authenticated: true });
  const probes = await bench.start([definition], { client: { certPem: client.cert, keyPem: client.key } });
  const [, secret = ''] = client.key.split('\n');
  await probes.stop();
  expect(bench.samples().every(({ ok }) => ok)).toBe(true);
  expect(JSON.stringify(bench.events)).not.toContain(secret);
  const written = (await readdir(bench.folder)).filter((name) => name !== 'client.key');
  for (const name of written) {
    expect(await readFile(join(bench.folder, name), 'utf8'), name).not.toContain(secret);
  }
});

it('without a client certificate for an authenticated series, the prober ends with an error', async () => {
  const bench = await ProbeBench.make();
  const definition = series('admin', { port: 1 }, { kind: 'https', authenticated: true });
  await expect(bench.start([definition])).rejects.toThrow('authenticated probes require credentials');
});

it('the sample of a failure contains the reason given by the server', async () => {
  const bench = await ProbeBench.make();
  const server = await bench.server();
  server.behaviour = 'failing';
  const probes = await bench.start([series('a', server)]);
  await probes.stop();
  for (const { status, detail } of bench.samples()) {
    expect([status, detail]).toEqual([500, '[-]etcd failed: reason withheld']);
  }
});

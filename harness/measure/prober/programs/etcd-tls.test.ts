// An etcd member that requires a client certificate, with a real TLS server.
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { makeCertificate } from '../../../../test/support/probes/scripted-servers.ts';
import type { ProberConfig } from '../../probes/protocol.ts';
import type { ProbeReading } from '../series.ts';
import { parseTlsMaterial } from '../transport/tls-material.ts';
import { createSeriesPrograms } from './index.ts';

test('an etcd member with TLS gets only the etcd client certificate', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-etcd-tls-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [server, etcd, api] = await Promise.all(
    ['member', 'etcd-client', 'api-client'].map((name) => makeCertificate(folder, name)),
  );
  if (!server || !etcd || !api) throw new Error('no certificates');
  const options = { ...server, ca: [etcd.cert], requestCert: true, rejectUnauthorized: true };
  const member = createServer(options, (request, response) => {
    request.resume();
    response.end(request.url === '/health' ? '{"health":"true"}' : '{}');
  });
  await new Promise<void>((resolve) => member.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => {
    member.closeAllConnections();
    member.close();
  });
  const definition = {
    name: 'etcd-cp-1',
    kind: 'https',
    url: `https://127.0.0.1:${(member.address() as AddressInfo).port}/health`,
    connection: 'reused',
    intervalMs: 500,
    timeoutMs: 2000,
    capability: 'etcd',
    host: 'cp-1',
  } as const;
  const asked = async (client: typeof etcd): Promise<ProbeReading> => {
    const config: ProberConfig = {
      probes: [definition],
      caPem: api.cert,
      client: { certPem: api.cert, keyPem: api.key },
      etcd: { caPem: server.cert, certPem: client.cert, keyPem: client.key },
      servers: { '00': 'cp-1' },
      maxDurationMs: 10_000,
    };
    const [program] = createSeriesPrograms([
      { definition, config, tls: parseTlsMaterial(config), say: () => undefined },
    ]);
    const reading = await program?.take({ startNs: process.hrtime.bigint(), lateMs: 0, lost: 0 });
    if (!reading) throw new Error('no reading');
    return reading;
  };
  const good = await asked(etcd);
  expect(good.failure).toBeUndefined();
  // Its certificate is not that of an apiserver, and must not count as unknown.
  expect(JSON.stringify(good)).not.toContain('unknown');
  expect((await asked(api)).failure).toBeDefined();
});

test('without that certificate the series cannot be created', () => {
  const material = parseTlsMaterial({ probes: [], maxDurationMs: 10_000 });
  expect(() => material.contextFor('etcd')).toThrow(
    'probing etcd over TLS requires an etcd client certificate',
  );
});

// With the real curl, against a server on this machine that requires a client certificate.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { makeCertificate, startServer } from '../../../test/support/probes/scripted-servers.ts';
import { sharedClocks } from '../../../test/support/probes/shared-clocks.ts';
import { LocalHost } from '../../hosts/local-host.ts';
import type { JournalEvent, ProbeDefinition } from '../../record/events.ts';
import { clockOriginNow, createRunClock } from '../../util/clock.ts';
import { startNodeProbes } from './node-probes.ts';

const PATIENCE = { timeout: 10_000 };

async function bench(form: 'files' | 'data' | 'no certificate') {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-node-probes-'));
  const [own, client] = await Promise.all([
    makeCertificate(folder, 'api'),
    makeCertificate(folder, 'kubelet'),
  ]);
  const server = await startServer(own, { clientPem: client.cert });
  const user = {
    files: `client-certificate: ${folder}/kubelet.pem\n    client-key: "${folder}/kubelet.key"`,
    data: `client-certificate-data: ${btoa(client.cert)}\n    client-key-data: ${btoa(client.key)}`,
    'no certificate': 'username: anonymous',
  };
  const kubeconfig = join(folder, 'kubelet.conf');
  writeFileSync(kubeconfig, `users:\n- name: default\n  user:\n    ${user[form]}\n`);
  const definition: ProbeDefinition = {
    ...{
      name: 'api-from-w',
      kind: 'https',
      url: `https://127.0.0.1:${server.port}/readyz`,
      connection: 'new',
    },
    ...{ intervalMs: 100, timeoutMs: 500, capability: 'node-api', host: 'w', from: 'w', kubeconfig },
  };
  const events: JournalEvent[] = [];
  const clock = createRunClock(clockOriginNow());
  const journal = { append: (event: JournalEvent) => void events.push(event) };
  const options = { journal, clock, clocks: sharedClocks(clock), maxDurationMs: 30_000 };
  const watch = await startNodeProbes({ host: () => new LocalHost('w', '127.0.0.1') }, [definition], options);
  onTestFinished(async () => {
    await watch.stop();
    await server.close();
    rmSync(folder, { recursive: true });
  });
  return { server, events, watch };
}

test.each(['files', 'data'] as const)('the certificate of kubelet is presented, from %s', async (form) => {
  const { events, watch } = await bench(form);
  await watch.stop();
  expect(events.slice(0, 2)).toMatchObject([
    { type: 'probes.started', probes: [{ name: 'api-from-w' }] },
    { type: 'sample', probe: 'api-from-w', ok: true, status: 200 },
  ]);
  expect(events.at(-1)).toMatchObject({ type: 'probes.stopped', from: 'w', ordered: true });
});

test('each failure has its kind', async () => {
  const { server, events } = await bench('files');
  const seen = (failure: string): Promise<void> =>
    vi.waitFor(
      () => expect(events).toContainEqual(expect.objectContaining({ ok: false, failure })),
      PATIENCE,
    );
  server.behaviour = 'failing';
  await seen('status');
  server.behaviour = 'hanging';
  await seen('timeout');
  await server.close();
  await seen('refused');
});

test('a series that does not work before any fault is left out, with the reason', async () => {
  const { events } = await bench('no certificate');
  expect(events).toMatchObject([
    { type: 'note', text: expect.stringMatching(/^api-from-w is not measured: https:.* of curl$/) as string },
  ]);
});

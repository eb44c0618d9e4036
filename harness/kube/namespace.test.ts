// The namespace of a watch, on a server with scripted answers.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ScriptedApi } from '../../test/support/probes/scripted-api.ts';
import { makeCertificate } from '../../test/support/probes/scripted-servers.ts';
import { KubeClient } from '../kube/client.ts';
import { ManagedNamespace } from '../kube/namespace.ts';
import { waitFor } from '../util/wait.ts';
import { newProcessNamespace } from './namespace.ts';
import { requirePermissions } from './rights.ts';

const NAMESPACES = '/api/v1/namespaces';
const PACE = { beatMs: 50, silentMs: 1_500 };
const LABELS = { 'holdfast.purpose': 'watch' };

async function start(): Promise<{ api: ScriptedApi; client: KubeClient; names: () => readonly string[] }> {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-namespace-'));
  const certificate = await makeCertificate(folder, 'api');
  const api = await ScriptedApi.start(certificate);
  onTestFinished(async () => {
    await api.close();
    rmSync(folder, { recursive: true });
  });
  api.token = 'secret';
  const client = new KubeClient({
    url: api.url,
    caPem: certificate.cert,
    client: { headers: { Authorization: 'Bearer secret' } },
  });
  return { api, client, names: () => api.objects(NAMESPACES).map(({ metadata }) => metadata.name) };
}

test('missing rights are named, and nothing is created', async () => {
  const { api, client, names } = await start();
  api.denied.add('create namespaces').add('get pods/log');

  const rights = [{ verb: 'get', resource: 'pods/log' }];
  await expect(requirePermissions(client, '--writes', rights)).rejects.toThrow(
    /^--writes needs rights .*: create namespaces, get pods\/log$/,
  );
  expect(names()).toEqual([]);
  api.denied.clear();
  await requirePermissions(client, '--writes', rights);
});

test('the namespace of a killed watch is removed, that of a running one and others are not', async () => {
  const { api, client, names } = await start();
  api.put(NAMESPACES, { metadata: { name: 'holdfast-watch-killed', labels: LABELS } });
  api.put(NAMESPACES, { metadata: { name: 'holdfast', labels: { 'holdfast.purpose': 'ledger' } } });
  const [running, own] = [
    new ManagedNamespace(client, newProcessNamespace('watch'), PACE),
    new ManagedNamespace(client, newProcessNamespace('watch'), PACE),
  ];
  await running.create();
  await own.create();
  await waitFor('removal of the abandoned one', { timeoutMs: 20_000 }, () =>
    Promise.resolve(names().includes('holdfast-watch-killed') ? { missing: 'it exists' } : { done: true }),
  );
  expect(names()).toEqual(['holdfast', running.name, own.name]);
  await own.remove();
  expect(names()).toEqual(['holdfast', running.name]);
  await running.remove();
});

test('a short watch removes what a killed one left before it ends', async () => {
  const { api, client, names } = await start();
  api.put(NAMESPACES, { metadata: { name: 'holdfast-watch-killed', labels: LABELS } });
  const own = new ManagedNamespace(client, newProcessNamespace('watch'), PACE);
  await own.create();
  await own.remove();
  expect(names()).toEqual([]);
});

test('a namespace that someone deleted is not intact, even if there is a new one', async () => {
  const { api, client } = await start();
  const own = new ManagedNamespace(client, newProcessNamespace('watch'), PACE);
  await own.create();
  await own.requireIntact();
  api.remove(NAMESPACES, own.name);
  await expect(own.requireIntact()).rejects.toThrow(`${own.name} was deleted during the measurement`);
  api.put(NAMESPACES, { metadata: { name: own.name } });
  await expect(own.requireIntact()).rejects.toThrow('was deleted');
  await own.remove();
});
